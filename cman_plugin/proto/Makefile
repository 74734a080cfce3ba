# SPDX-License-Identifier: GPL-2.0-only
#
# The protocol's source files, for the module, the unit tests, the simulator and
# the tools. Two files are not listed: only user space needs checkpoint.c, and
# only tests need invariants.c.

cman_proto := admit agreed bootstrap consensus detect emit join leave link_health liveness \
	members nodelist paxos quorum reconfig recover replay sm text value view wire
