# SPDX-License-Identifier: GPL-2.0-only
#
# The pure state machine, for all that compile it: the module, its unit tests, the
# simulator, the fuzzer, the tools. Only a shell in user space needs keep.c, and only
# tests need invariants.c.

cman_core := accounts admit change check coordinator decide detect emit evict form heard \
	join joiners learn leave link members nodes paxos pieces quorate quorum record recover \
	repeat replay sm tell text value view wire
