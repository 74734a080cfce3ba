#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-only
#
# hypervisor.sh: prepare the namespaces of mock_devices.py for a real sshd and libvirtd.
#
# On 192.0.2.200, virsh reaches the default host of libvirt's test driver, which keeps its state
# while a connection is open. On 192.0.2.199, it reaches a host that is read from a file for each
# connection, so that its guests never leave their state.
#
# The accounts "root", "dash", "admin" and "nosudo" accept the key $MOCK_STATE/id and the password
# "secret". Their messages are in German.

set -eu
cd "$MOCK_STATE"
[ "$(stat -c %d:%i /dev)" = "$(stat -c %d:%i dev)" ] # fails outside the namespaces

for dir in /run /var/lib /var/log /var/cache; do
	mount -t tmpfs -o mode=755 none $dir
done
umask 022
mkdir -p /run/sshd /run/home /run/no-drivers /run/etc/libvirt /run/etc/pam.d /run/etc/ssh
ssh-keygen -q -t ed25519 -N '' -f id
ssh-keygen -q -t ed25519 -N '' -f /run/host_key
cp id.pub /run/authorized_keys

cd /run/etc
cat >passwd <<EOF
root:x:0:0::/run/home:/bin/bash
dash:x:0:0::/run/home:/bin/dash
admin:x:1000:1000::/run/home:/bin/dash
nosudo:x:1001:1000::/run/home:/bin/bash
sshd:x:100:1000::/run/sshd:/bin/false
EOF
sed "s|:.*|:$(openssl passwd -6 secret):::::::|" passwd >shadow
printf '%s: files\n' passwd shadow group hosts sudoers >nsswitch.conf
printf '%s required pam_permit.so\n' auth account session >pam.d/sudo
printf 'Defaults env_reset, use_pty\nadmin ALL = NOPASSWD: /usr/bin/virsh\n' >sudoers
echo 'uri_default = "test+unix:///default"' >libvirt/libvirt.conf
printf 'auth_unix_%s = "none"\n' ro rw >libvirt/libvirtd.conf
# vcs-fenced.service cannot write to /root, so ssh asks about the host key at each login.
echo 'UserKnownHostsFile /dev/null' >ssh/ssh_config
cat >ssh/sshd_config <<EOF
ListenAddress 192.0.2.199
ListenAddress 192.0.2.200
HostKey /run/host_key
AuthorizedKeysFile /run/authorized_keys
PermitRootLogin yes
KexAlgorithms curve25519-sha256
SetEnv LANG=C.UTF-8 LANGUAGE=de
Match LocalAddress 192.0.2.199
SetEnv LIBVIRT_DEFAULT_URI=test+unix:///run/stuck.xml
EOF
mount -t overlay -o lowerdir=/run/etc:/etc none /etc

print_guest()
{
	echo "<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'>"
	echo "<name>$1</name><memory>1024</memory><os><type>hvm</type></os>${2-}</domain>"
}

print_guest vm-node1 >/run/vm-node1.xml
print_guest vm-node3 '<uuid>33333333-3333-3333-3333-333333333333</uuid>' >/run/vm-node3.xml
print_guest vm-node2 >/run/vm-node2.xml
print_guest 'vm(4)' >/run/vm-node4.xml
{
	echo '<node>'
	print_guest in-shutdown '<test:runstate>4</test:runstate>'
	print_guest crashed '<test:runstate>6</test:runstate>'
	print_guest pmsuspended '<test:runstate>7</test:runstate>'
	echo '</node>'
} >/run/stuck.xml
