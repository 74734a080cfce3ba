# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the programs that run the real core on the kernel shim in kernel/.
# The programs share their object files.
#
#   make listeners dlmd guestd   the models
#   make kunit                   the KUnit suites that need no kernel
#
# VARIANT selects the compiler options and the directory build/model-VARIANT:
# asan (the default, with UBSan), tsan, or fast for many seeds.

top := $(abspath $(dir $(lastword $(MAKEFILE_LIST)))/../..)
here := $(top)/tests/model
VARIANT := asan
out := $(top)/build/model-$(VARIANT)

options_asan := -Og -fsanitize=address,undefined -fno-sanitize-recover=all
options_tsan := -Og -fsanitize=thread
options_fast := -O2
options := $(options_$(VARIANT))
cflags := -std=gnu11 -g1 -fno-omit-frame-pointer -Wall -D_GNU_SOURCE -U_FORTIFY_SOURCE -MMD -MP
kernel_flags := -Wno-pointer-sign -Wno-address -Wno-unused-value -Wno-nonnull \
	-D__KERNEL__ -I$(here)/kernel -I$(out)/include -I$(top)/include -I$(top)/include/uapi \
	-I$(top)/vcs -I$(top)
user_flags := -std=gnu23 -Wextra -Wno-unused-parameter -DGUESTS_MAX=64 -I$(top)/include/uapi \
	-I$(top)/include -I$(top)/tools/libvcs -I$(top)/tools -I$(here) \
	-include $(here)/cluster/libvcs_names.h

# $(call objects,PATTERNS): for source files, relative to the top directory.
objects = $(patsubst $(top)/%.c,$(out)/%.o,$(wildcard $(addprefix $(top)/,$(1))))

# Omit trace.o and pm.o, which only vcs/admin and vcs/main.c need.
core := $(filter-out %/trace.o %/pm.o, \
	$(call objects,$(patsubst %,vcs/%/*.c,core msg fence listener membership)))
shim := $(call objects,tests/model/kernel/*.c tests/model/driver.c)

all: listeners dlmd guestd kunit

flags = $(kernel_flags) $(options)
# Build the shim without instrumentation. The shim reports task switches and synchronization to the
# sanitizers explicitly.
$(shim): flags = $(kernel_flags) -O2
$(out)/tests/model/driver.o $(out)/tests/model/kernel/task.o: flags = -Wextra -O2
$(out)/tests/kunit/%.o: flags += -DIS_TEST -Wno-unused-variable

$(out)/%.o: $(top)/%.c | $(out)/include/.made
	@mkdir -p $(@D)
	$(CC) $(cflags) $(flags) -MT $@ -c -o $@ $<

# Every kernel header that a source file includes is a link to kernel.h.
$(out)/include/.made: $(wildcard $(top)/vcs/*/*.[ch] $(top)/vcs_dlm/*.[ch] \
	$(top)/reserve_plugin/*.[ch] $(top)/tests/kunit/*.[ch])
	cd $(top) && grep -rhoP '^#include <\K(linux|net|scsi|asm|trace|kunit)/[^>]+' \
		include vcs vcs_dlm cman_plugin reserve_plugin tests/kunit | sort -u | \
		grep -vxE 'linux/(errno|vcs.*)\.h' | while read -r header; do \
		[ -e $(@D)/$$header ] && continue; \
		mkdir -p $(@D)/$${header%/*} && ln -sf $(here)/kernel/kernel.h $(@D)/$$header; done
	ln -sf $(top)/tests/kunit/include/linux/dlm_manager.h $(@D)/linux/
	ln -sf $(top)/tests/kunit/userspace/kunit.h $(@D)/kunit/test.h
	touch $@

$(out)/core.a: $(core)
	rm -f $@ && $(AR) rc $@ $^

# The models

cluster := $(call objects,tests/model/cluster/*.c) $(shim) $(core)
user_dirs := tests/model/dlmd/% tests/model/guestd/% tests/model/cluster/process.o
$(addprefix $(out)/,$(user_dirs)): flags = $(user_flags) $(options)
$(out)/tools/%: flags = $(user_flags) $(options) -fPIC
# The tasks of a model share its state without locks, so ThreadSanitizer checks only the core.
ifeq ($(VARIANT),tsan)
$(out)/tests/model/%.o: options := -O1
endif

listeners dlmd guestd: %: $(out)/%

$(out)/listeners: $(call objects,tests/model/listeners/*.c)
$(out)/dlmd: $(call objects,tests/model/dlmd/*.c) | $(out)/dlmd.so
$(out)/guestd: $(call objects,tests/model/guestd/*.c \
	$(patsubst %,tools/vcs-guestd/%.c,guest_list message node reconcile)) | $(out)/guestd.so
$(out)/listeners $(out)/dlmd $(out)/guestd: $(cluster)
	$(CC) $(options) -rdynamic -o $@ $^ -ldl

# A daemon is a shared object whose undefined symbols come from its model.
wrapped := poll read write close clock_gettime time _exit

dlmd_replaced := disk_marker failover failover_ping failover_route fs_health gfs2_replay \
	heartbeat kmsg lock_deadlock nodelist_check port_filter procfs replay_monitor sysfs tcp_conn
$(out)/dlmd.so: $(filter-out $(dlmd_replaced:%=\%/%.o), \
	$(call objects,tools/vcs-dlmd/*.c \
		$(patsubst %,tools/lib/%.c,file group_members reserved_disks scsi_pr)))
$(out)/dlmd.so: wrapped += open fcntl eventfd socket setsockopt bind recvfrom pthread_create \
	pthread_mutex_lock pthread_mutex_unlock handover_exec libvcs_listener_set_waiting_for
$(out)/dlmd.so: libs := -lz
$(out)/guestd.so: $(call objects,tools/vcs-guestd/main.c tools/lib/text.c)
$(out)/guestd.so: wrapped += node_init node_recovery_start node_recovery_finish node_receive

# Link without libgcc, which has a __wrap_pthread_create() of its own.
$(out)/%.so:
	$(CC) -shared -nodefaultlibs -Wl,-Bsymbolic $(wrapped:%=-Wl,--wrap=%) -o $@ $^ $(libs) -lc

include $(top)/tests/kunit/userspace/programs.mk

-include $(shell find $(out) -name '*.d' 2>/dev/null)
.PHONY: all listeners dlmd guestd kunit
