<!-- vcs-guestd: uuid=22222222-2222-2222-2222-222222222222 wanted=stopped host=1 prefer=0 memory_mib=8 -->
<domain type='test'>
  <name>uefi</name>
  <uuid>22222222-2222-2222-2222-222222222222</uuid>
  <memory unit='KiB'>8192</memory>
  <currentMemory unit='KiB'>8192</currentMemory>
  <vcpu placement='static'>1</vcpu>
  <os>
    <type arch='i686'>hvm</type>
    <loader type='pflash'>/code</loader>
    <nvram>/proc/self/cwd/uefi_VARS.fd</nvram>
    <boot dev='hd'/>
  </os>
  <clock offset='utc'/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type='file' device='disk'>
      <source file='/proc/self/cwd/uefi.img'/>
      <target dev='vda' bus='virtio'/>
    </disk>
  </devices>
</domain>
