# SPDX-License-Identifier: GPL-2.0-only
#
# Part of tests/model/Makefile: builds each module of tests/kunit/Kbuild that
# needs no kernel as a program, and lists them in $(out)/kunit/list. With
# SUITE=NAME, only the program that contains this suite is built.

# These suites test netlink, sysfs, sockets, timers, crypto, the VFS or the kernel log.
needs_kernel := cman_options cman_peer cman_crypto cman_timer cman_module cman_transport \
	cman_deliver cluster debugfs event pm memory net_exit netlink netlink_dump \
	netlink_fence netlink_fill netlink_policy notify ended listing sysfs ub_netlink ub_owner \
	ub_state dlm_posix

# Kbuild calls this with the name of a module, its suites and its other files.
# If those files include no product source, the program links and initializes the whole core.
override define module
$(eval $(if $(filter $(or $(SUITE),%),$(filter-out $(needs_kernel),$(2))), \
	$(call kunit_program,$(out)/kunit/$(1), \
	$(2:%=tests/kunit/%_test) $(3), \
	$(if $(filter vcs/% cman_plugin/% reserve_plugin/% vcs_dlm/%,$(3)),%/core_init.o))))
endef

define kunit_program
kunit_programs += $(1)
$(1): $(patsubst %,$(out)/%.o,tests/kunit/userspace/main $(2)) $(filter-out $(3),$(shim)) \
	$(out)/core.a
endef

src := $(top)/tests/kunit
include $(src)/Kbuild

$(kunit_programs):
	@mkdir -p $(@D)
	$(CC) $(options) -o $@ $^

kunit: $(kunit_programs)
	$(if $^,,$(error no suite $(SUITE) runs without a kernel))
	echo $(notdir $^) >$(out)/kunit/list
