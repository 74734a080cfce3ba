# SPDX-License-Identifier: GPL-2.0-only
"""Hosts behind a Linux bridge, for faults of the path MTU."""

# Less than Ethernet's 1500 bytes, but more than the size that TCP's MTU probing falls back to.
PATH_MTU = 1200

# Move the host's address behind a bridge, as on a hypervisor. A bridge silently
# drops frames that are too long for the network card.
ADD_BRIDGE = '''
set -e
mac=$(cat /sys/class/net/eth0/address)
ip link set eth0 down
ip address flush dev eth0
ip link set eth0 address 02:00:00:00:00:0$NODEID
ip link add br0 type bridge
ip link set br0 up
ip link add v0 address $mac type veth peer name v1
ip link set v1 master br0 up
ip link set eth0 master br0 up
ip address add 10.77.0.$NODEID/24 dev v0
ip link set v0 up
'''
