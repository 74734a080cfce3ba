<!-- vcs-guestd: uuid=11111111-1111-1111-1111-111111111111 wanted=running host=1 prefer=2 memory_mib=8 -->
<domain type='test'>
  <name>web</name>
  <uuid>11111111-1111-1111-1111-111111111111</uuid>
  <memory unit='KiB'>8192</memory>
  <currentMemory unit='KiB'>8192</currentMemory>
  <vcpu placement='static'>1</vcpu>
  <os>
    <type arch='i686'>hvm</type>
    <boot dev='hd'/>
  </os>
  <clock offset='utc'/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type='file' device='disk'>
      <source file='/proc/self/cwd/web.img'/>
      <target dev='vda' bus='virtio'/>
    </disk>
  </devices>
</domain>
