# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the programs that run the real core on the kernel shim in kernel/.
# The programs share their object files.
#
#   make listeners dlm guestd    the models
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

all: listeners dlm guestd kunit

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
	ln -sf $(here)/dlm/dlm_manager.h $(@D)/linux/
	ln -sf $(top)/tests/kunit/userspace/kunit.h $(@D)/kunit/test.h
	touch $@

$(out)/core.a: $(core)
	rm -f $@ && $(AR) rc $@ $^

# The models

cluster := $(call objects,tests/model/cluster/*.c) $(shim) $(core)
user_dirs := tests/model/guestd/% tests/model/cluster/process.o
$(addprefix $(out)/,$(user_dirs)): flags = $(user_flags) $(options)
$(out)/tools/%: flags = $(user_flags) $(options) -fPIC
# The tasks of a model share its state without locks, so ThreadSanitizer checks only the core.
ifeq ($(VARIANT),tsan)
$(out)/tests/model/%.o: options := -O1
endif

listeners dlm guestd: %: $(out)/%

$(out)/listeners: $(call objects,tests/model/listeners/*.c)
$(out)/dlm: $(filter-out %/module.o,$(call objects,tests/model/dlm/*.c \
	$(patsubst %,vcs_dlm/%.c,plock plock_image plock_msg plock_queue plock_table))) | \
	$(out)/dlm.so
$(out)/dlm: link_flags := -Wl,--wrap=vcs_listener_send
$(out)/guestd: $(call objects,tests/model/guestd/*.c \
	$(patsubst %,tools/vcs-guestd/%.c,guest_list message node reconcile recovery schedule)) | \
	$(out)/guestd.so
$(out)/listeners $(out)/dlm $(out)/guestd: $(cluster)
	$(CC) $(options) -rdynamic $(link_flags) -o $@ $^ -ldl

# Code that has global variables is a shared object, whose undefined symbols come from its model.
dlm_module := $(call objects,vcs_dlm/lockspace.c vcs_dlm/nodes.c tests/model/dlm/module.c)
$(dlm_module): flags += -fPIC '-Dinit_net=(*module_net)'
$(out)/dlm.so: $(dlm_module)
$(out)/dlm.so: wrapped := plocks_init vcs_listener_send vcs_register_listener \
	vcs_unregister_listener
$(out)/guestd.so: $(call objects,tools/vcs-guestd/main.c tools/lib/sys/text.c)
$(out)/guestd.so: wrapped := read clock_gettime time _exit node_init \
	node_recovery_start node_recovery_finish node_receive

$(out)/%.so:
	$(CC) -shared -Wl,-Bsymbolic $(wrapped:%=-Wl,--wrap=%) -o $@ $^

include $(top)/tests/kunit/userspace/programs.mk

-include $(shell find $(out) -name '*.d' 2>/dev/null)
.PHONY: all listeners dlm guestd kunit
