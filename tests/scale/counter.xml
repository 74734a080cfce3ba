<!-- SPDX-License-Identifier: GPL-2.0-only -->
<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>{name}</name>
  <memory unit='MiB'>{mib}</memory>
  <os><type machine='pc'>hvm</type></os>
  <features><acpi/></features>
  <sysinfo type='fwcfg'><entry name='opt/host' file='/run/host'/></sysinfo>
  <devices>
    <disk type='file'>
      <driver type='raw'/>
      <source file='{disk}'/>
      <target dev='hda'/>
    </disk>
    <serial type='file'><source path='/run/serial/{name}' append='on'/></serial>
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
  </devices>
  <!-- With it libvirt asks QEMU 400 questions at each start, and QEMU reads them byte by byte.
       System calls are so slow in User-mode Linux that this takes seven seconds. -->
  <qemu:capabilities><qemu:del capability='cpu-unavailable-features'/></qemu:capabilities>
</domain>
