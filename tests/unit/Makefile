# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the cmocka programs: PROGRAM/NAME_test.c becomes
# build/unit/PROGRAM/NAME_test. "make PROGRAM/NAME_test" builds one of them.
# The code under test is linked from the objects of tools/Makefile.

include ../../tools/Makefile

unit := $(top)/build/unit
tests := $(basename $(wildcard */*_test.c))
unit_objects := $(patsubst %.c,$(unit)/%.o,$(wildcard *.c */*.c))

comma := ,
wrap = $(patsubst %,-Wl$(comma)--wrap=%,$(1))
tests_of = $(addprefix $(unit)/,$(filter $(addsuffix /%,$(1)),$(tests)))
objects_of = $(patsubst %,$(out)/obj/$(1)/%.o,$(2))
log := $(call objects_of,common,log)

.DEFAULT_GOAL := tests
.PHONY: tests $(tests)
tests: $(tests)
$(tests): %: $(unit)/%
	@:

compile = $(CC) $(CPPFLAGS) $(CFLAGS) $(flags) -Wno-unused-parameter $(extra) \
	-I. -I$(here) -c -o $@ $<

$(unit_objects): $(unit)/%.o: %.c \
		$(addprefix $(out)/include/,$(headers) uapi/linux/vcs.h)
	@mkdir -p $(@D)
	$(call run,CC,$(compile))

$(addprefix $(unit)/,$(tests)): %: %.o
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) $(extra) -pthread -o $@ \
		$(filter %.o,$^) $(filter %.a,$^) $(call wrap,$(mocked)) \
		$(lib_ldlibs) $(ldlibs) -lz -lcmocka)

# fake_kernel.c answers the netlink requests of these tests.
netlink_tests := $(addprefix $(unit)/,fenced/request_test vcsctl/prompt_test \
	libvcs/bridge_test libvcs/client_test libvcs/group_test dlmd/lockspace_test)
$(netlink_tests): $(unit)/fake_kernel.o $(out)/lib/libvcs.a
$(netlink_tests): mocked += send recvfrom

# vcsctl and vcs-fenced share code, so their tests get both, without main().
$(call tests_of,common fenced vcsctl): $(reach) $(layout) $(out)/lib/libvcs.a \
	$(filter-out %/main.o,$(call object,$(common) $(fenced) $(vcsctl)))
$(unit)/fenced/agent_test: mocked += kill
$(unit)/fenced/config_test: mocked += lstat
$(unit)/fenced/request_test: mocked += syslog
$(unit)/vcsctl/journal_activity_test: mocked += glob disk_open
$(unit)/vcsctl/journals_test: mocked += glob fopen stat fsopen fsconfig \
	fsmount disk_open vcsctl_fail
$(unit)/vcsctl/monitor_test: mocked += vcsctl_watch vcsctl_subscribe \
	vcsctl_try_dump poll vcs_client_close vcs_client_fd vcs_client_dispatch \
	vcs_watch_open vcs_watch_fd vcs_watch_there vcs_watch_dispatch
$(unit)/vcsctl/prompt_test: mocked += isatty icmp_ask icmp_find_reachable conf_locate \
	override_verify_off override_verify_alone

# world.c replaces the kernel and corosync.
$(call tests_of,corosyncd): $(unit)/corosyncd/world.o $(filter-out \
	%/main.o %/corosync.o %/facts.o %/goodbye.o,$(corosyncd_objects))
$(unit)/corosyncd/reload_test: mocked += fsync
$(unit)/corosyncd/corosync_test: $(call objects_of,vcs-corosyncd,facts goodbye)
$(unit)/corosyncd/corosync_test: ldlibs = $(corosync_ldlibs)

# The tests of vcs-dlmd get only the files under test and define the rest.
$(unit)/dlmd/connectivity_test: $(log) $(call objects_of,vcsctl,raw running) \
	$(call objects_of,vcs-dlmd,callers files links reach watch)
$(unit)/dlmd/disk_list_test: $(call objects_of,vcs-dlmd,listed)
$(unit)/dlmd/disk_list_test: mocked += fopen realpath open ioctl
$(unit)/dlmd/disk_test: $(call objects_of,vcs-dlmd,disk)
$(unit)/dlmd/disk_test: mocked += fopen open fdatasync
$(unit)/dlmd/expel_test: $(log) $(call objects_of,vcs-dlmd,apart expel)
$(unit)/dlmd/gfs2_sysfs_test: $(call objects_of,vcs-dlmd,dlm files uevent)
$(unit)/dlmd/gfs2_sysfs_test: mocked += file_get file_may_exist file_put \
	file_put_number folder_make folder_drop recvfrom
$(unit)/dlmd/handover_test: $(call objects_of,vcs-dlmd,handover)
$(unit)/dlmd/lockspace_test: $(log) $(filter-out %/main.o %/space.o,$(call object,$(dlmd)))
$(unit)/dlmd/lockspace_test: mocked += give_up dlm_progress dlm_device disks_are_listed \
	dlm_add_node callers_refuse_strangers orphans_count orphans_replay nodes_tidy \
	vcs_group_done vcs_group_open
$(unit)/dlmd/orphan_journal_test: $(log) \
	$(call objects_of,vcs-dlmd,handover journal orphans)
$(unit)/dlmd/partition_test: $(call objects_of,vcs-dlmd,apart)
$(unit)/dlmd/plock_table_test: $(call objects_of,vcs-dlmd,held plock)
$(unit)/dlmd/posix_lock_test: $(log) \
	$(call objects_of,vcs-dlmd,asked handover held owners plock posix)
$(unit)/dlmd/posix_lock_test: mocked += kill
$(unit)/dlmd/proc_locks_test: $(call objects_of,vcs-dlmd,proc)
$(unit)/dlmd/replay_stall_test: $(call objects_of,vcs-dlmd,stall)

# Journal replay parses untrusted disk contents, so it runs with sanitizers.
sanitized := $(unit)/dlmd/layout.o $(unit)/dlmd/replay.o
$(unit)/dlmd/journal_replay_test: $(sanitized)
$(unit)/dlmd/journal_replay_test: extra := -fsanitize=address,undefined \
	-fno-sanitize-recover=all
$(sanitized): $(unit)/dlmd/%.o: $(here)/vcs-dlmd/%.c
	@mkdir -p $(@D)
	$(call run,CC,$(compile))

$(unit)/guestd/job_test: $(call objects_of,common,log text) \
	$(call objects_of,vcs-guestd,disks firmware images job shared store table xml)
$(unit)/guestd/job_test: mocked += virConnectOpen virDomainGetState virDomainGetXMLDesc \
	virDomainMigrateToURI3 virGetLastErrorCode shared_list fsync fopen glob
$(unit)/guestd/hook_test: $(call objects_of,common,json log text) $(out)/lib/libvcs.a \
	$(call objects_of,vcs-guestd,ask clients disks firmware hook images node place round \
		shared show step store table xml)
$(unit)/guestd/hook_test: mocked += clock_gettime usleep epoll_wait shared_list
$(unit)/guestd/watch_test: $(call objects_of,common,text) $(call objects_of,vcs-guestd,watch)
$(unit)/guestd/watch_test: mocked += clock_gettime inotify_add_watch virConnectOpen \
	virConnectSetKeepAlive virEventAddHandle virEventAddTimeout virEventRunDefaultImpl
$(unit)/guestd/%: extra = $(shell $(PKG_CONFIG) --cflags $(libvirt))
$(unit)/guestd/%: ldlibs = $(shell $(PKG_CONFIG) --libs jansson $(libvirt))

-include $(unit_objects:.o=.d) $(sanitized:.o=.d)
