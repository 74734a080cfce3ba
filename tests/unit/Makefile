# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the cmocka programs: PROGRAM/NAME_test.c becomes
# build/unit/PROGRAM/NAME_test. "make PROGRAM/NAME_test" builds one of them.
# A test is linked with an archive of its program's objects, so it gets only the
# files that it needs, and can replace a file by defining its functions.

include ../../tools/Makefile

unit := $(top)/build/unit
tests := $(basename $(wildcard */*_test.c))
unit_objects := $(patsubst %.c,$(unit)/%.o,$(wildcard *.c */*.c))

comma := ,
wrap = $(patsubst %,-Wl$(comma)--wrap=%,$(1))
tests_of = $(addprefix $(unit)/,$(filter $(addsuffix /%,$(1)),$(tests)))

.DEFAULT_GOAL := tests
.PHONY: tests $(tests)
tests: $(tests)
$(tests): %: $(unit)/%
	@:

# Only the linker refers to the __wrap_ functions, so they have no prototypes.
test_flags = -Wno-unused-parameter -Wno-missing-prototypes $(extra) -I$(CURDIR)

$(unit_objects): $(unit)/%.o: %.c | $(exported)
	@mkdir -p $(@D)
	$(call run,CC,$(compile) $(test_flags))

$(addprefix $(unit)/,$(tests) fenced/fence_node vcsctl/scenario vcsctl/extra_rule): \
		%: %.o $(libraries)
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) $(extra) -o $@ $(filter %.o,$^) \
		$(filter $(unit)/%.a,$^) $(libraries) $(call wrap,$(mocked)) \
		$(ldlibs) -lcmocka)

$(programs:%=$(unit)/%.a): $$(call objects_in,tools/$$(basename $$(@F)))
$(unit)/vcs-corosyncd.a: $(cman_objects)
$(call tests_of,corosyncd): $(unit)/vcs-corosyncd.a
$(call tests_of,dlmd): $(unit)/vcs-dlmd.a
$(call tests_of,fenced) $(unit)/fenced/fence_node: $(unit)/vcs-fenced.a
$(call tests_of,guard): $(unit)/vcs-gfs2-guard.a
$(call tests_of,guestd): $(unit)/vcs-guestd.a
$(call tests_of,pathd): $(unit)/vcs-pathd.a
$(call tests_of,upgrade): $(unit)/vcs-upgrade.a
$(call tests_of,vcsctl): $(unit)/vcsctl.a
$(call tests_of,watchdogd): $(unit)/vcs-watchdogd.a
$(unit)/lib/text_test: $(unit)/vcsctl.a

# test_scenarios.py runs vcsctl's own main() in these programs.
scenario := $(unit)/vcsctl/scenario $(unit)/vcsctl/extra_rule
$(unit)/vcsctl/extra_rule: $(unit)/vcsctl/scenario.o
.PHONY: vcsctl/scenario
vcsctl/scenario: $(scenario)
	@:
$(scenario): $(unit)/vcsctl.a $(unit)/vcsctl/scenario_kernel.o $(unit)/fake_kernel.o
$(scenario): $(unit)/vcsctl/scenario_kmod.o
$(scenario): mocked += kmod_new kmod_module_get_info kmod_list_next kmod_module_info_get_key \
	kmod_module_info_get_value kmod_module_info_free_list
$(scenario): mocked += main send recvfrom sendto time clock_gettime poll __poll_chk sleep \
	usleep geteuid isatty ioctl connect uname sysinfo adjtimex sd_event_add_time \
	sd_event_source_set_time

# fake_kernel.c answers the netlink requests of these tests.
netlink_tests := $(addprefix $(unit)/,fenced/request_test \
	libvcs/bridge_test libvcs/client_test libvcs/listener_test \
	dlmd/nodelist_check_test fenced/distrust_share_test \
	lib/group_members_test)
$(netlink_tests): $(unit)/fake_kernel.o
$(netlink_tests): mocked += send recvfrom

$(unit)/fenced/agent_test: mocked += kill distrust_lookup
$(unit)/fenced/config_test: mocked += lstat
$(unit)/fenced/device_monitor_test: mocked += fence_run_start distrust_lookup \
	target_free file_read_line
$(unit)/fenced/distrust_share_test: mocked += log_text
$(unit)/fenced/distrust_test: mocked += file_sync
$(unit)/fenced/keys_test: mocked += ioctl scsi_pr_open path_init_from_sysfs
$(unit)/fenced/request_test: mocked += syslog distrust_sync_with_peers
$(unit)/lib/exchange_test: mocked += tagged_ping_send
$(unit)/vcsctl/host_test: mocked += stat mkdir file_read_number file_replace
$(unit)/vcsctl/interface_test: mocked += file_read_line glob globfree
$(unit)/vcsctl/journal_activity_test: mocked += glob fopen poll disk_open layout_read \
	layout_open_journal layout_map_block gfs2_fstab_find
$(unit)/vcsctl/journals_test: mocked += glob fopen stat fsopen fsconfig \
	fsmount disk_open vcsctl_fail
$(unit)/vcsctl/module_rules_test: mocked += file_glob uname vcsctl_connect grub_default_kernel \
	patched_package_is_installed patched_modules_are_installed patched_loaded_version \
	patched_installed_version patched_build_error module_differs_from_installed_file \
	module_try_load module_loaded_version module_installed_version modules_are_installed
$(unit)/vcsctl/monitor_test: mocked += vcsctl_subscribe vcsctl_try_subscribe \
	record_fetch poll vcs_client_close vcs_client_fd vcs_client_dispatch \
	vcs_watch_open vcs_watch_fd vcs_watch_present vcs_watch_dispatch
$(unit)/vcsctl/node_name_test: mocked += fopen vcsctl_connect record_fetch nodelist_read
$(unit)/vcsctl/override_test: mocked += record_fetch nodelist_read icmp_find_reachable \
	packet_open_sniffer_socket poll journal_activity_find distrust_lookup declared_off_hold \
	declared_off_add dlm_reports_walk
$(unit)/lib/probe_test: mocked += sendto

# world.c replaces the kernel and corosync.
$(call tests_of,corosyncd): $(unit)/corosyncd/world.o
$(unit)/corosyncd/reload_test: mocked += fsync

$(unit)/dlmd/admit_test: mocked += access file_read_devno file_read_line file_read_value \
	loaded_module_has_fixes nodelist_verify_and_save device_uses_only_cluster_disks \
	fs_claim_find_holder vcs_client_open fs_location_check fs_location_add
$(unit)/dlmd/fs_health_test: mocked += clock_gettime file_read_line file_read_value
$(unit)/dlmd/nodelist_check_test: mocked += bootstrap_record_check bootstrap_record_update

$(unit)/guestd/job_test: mocked += virConnectOpen virDomainGetState virDomainGetXMLDesc \
	virDomainMigrateToURI3 virGetLastError virGetLastErrorCode shared_mounts_find \
	fsync fopen glob \
	shared_fs_open_failed_locks store_read_file
$(unit)/guestd/hook_test: mocked += clock_gettime usleep shared_mounts_find \
	guestd_call node_name_read
$(unit)/guestd/watch_test: mocked += clock_gettime inotify_add_watch virConnectOpen \
	virConnectSetKeepAlive virEventAddHandle virEventAddTimeout virEventRunDefaultImpl

$(unit)/lib/disk_list_test: mocked += access fopen __realpath_chk open ioctl
$(unit)/lib/disk_test: mocked += fopen __open_2 fdatasync
$(unit)/lib/disk_identity_test: mocked += disk_open disk_close
$(unit)/lib/fs_location_test: mocked += disk_open disk_close disk_identity_read fopen \
	file_replace mkdir poll

# The journals are located from untrusted disk contents, so that code runs with sanitizers.
sanitized := $(unit)/sanitized/lib/disk/gfs2_layout.o
$(unit)/lib/gfs2_layout_test: $(sanitized)
$(unit)/lib/gfs2_layout_test $(unit)/lib/gfs2_layout_test.o $(sanitized): \
	private extra := -fsanitize=address,undefined -fno-sanitize-recover=all
$(sanitized): $(unit)/sanitized/%.o: $(here)/%.c | $(exported)
	@mkdir -p $(@D)
	$(call run,CC,$(compile) $(test_flags))

# scale_test.c counts the basic blocks that these files execute.
counted := $(patsubst %,$(unit)/counted/vcs-guestd/%.o,guest_list node reconcile recovery \
	schedule)
$(unit)/guestd/scale_test: $(counted)
$(counted): $(unit)/counted/%.o: $(here)/%.c | $(exported)
	@mkdir -p $(@D)
	$(call run,CC,$(compile) $(test_flags) -fsanitize-coverage=trace-pc)

$(unit)/pathd/nodes_test: mocked += vcs_client_open vcs_client_close vcs_client_begin \
	vcs_client_put_string vcs_client_dump vcs_client_call
$(unit)/pathd/unfence_test: mocked += ioctl close file_read_line open path_is_unchanged \
	poll clock_gettime

$(unit)/watchdogd/daemon_test: mocked += access open close write ioctl readlink symlink unlink \
	mkdir reboot nanosleep file_read_line file_write_synced file_sync log_text \
	reserve_device_wait

-include $(unit_objects:.o=.d) $(sanitized:.o=.d) $(counted:.o=.d)
