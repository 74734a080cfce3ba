# SPDX-License-Identifier: GPL-2.0-only
#
# make            build libvcs, the programs and the samples in build/tools
# make install    install them, the samples as source; DESTDIR=, PREFIX=, LIBDIR=,
#                 UNITDIR= and UDEVDIR= choose where
# make uninstall  remove them again
# V=1             print the full commands
#
# A program consists of the .c files in its directory and its subdirectories.
# Code that programs share is in lib/, and what vcsctl does as vcs@.service is in
# service/. vcs-corosyncd and vcs-guestd are built only if the
# development files of corosync and libvirt are installed.

top := $(abspath $(dir $(lastword $(MAKEFILE_LIST)))/..)
here := $(top)/tools
out := $(top)/build/tools

CFLAGS ?= -O2 -g
PKG_CONFIG ?= pkg-config

ifeq ($(V),1)
run = $(2)
else
run = @printf '  %-7s %s\n' $(1) $(patsubst $(top)/%,%,$@); $(2)
.SILENT: install uninstall
endif

ifeq ($(filter clean uninstall,$(MAKECMDGOALS)),)
if_installed = $(shell $(PKG_CONFIG) --exists $(1) && echo $(1))
has_corosync := $(call if_installed,libcpg libquorum libcmap libcfg)
has_libvirt := $(call if_installed,libvirt libxml-2.0)
packages := libnl-3.0 libnl-genl-3.0 jansson expat libkmod libsystemd \
	mount smartcols zlib $(has_corosync) $(has_libvirt)
cc_major := $(firstword $(subst ., ,$(shell $(CC) -dumpversion)))
ifneq ($(shell [ 0$(cc_major) -ge 16 ] && echo ok),ok)
$(error The tools need GCC 16 or later, but "$(CC)" is $(if $(cc_major),version $(cc_major),missing); \
	install it, and put it first in PATH or set CC)
endif
# A flag in CFLAGS overrides the part of -fhardened that it concerns.
hardened := -fhardened -Wno-hardened
flags := -std=gnu23 -Wall -Wextra -Wmissing-prototypes -Werror $(hardened) -D_GNU_SOURCE \
	-MMD -MP -I$(out)/include -I$(here) $(shell $(PKG_CONFIG) --cflags $(packages))
# A variable, because $(call) would split the text at its commas.
link_hardening := -Wl,-z,relro,-z,now
# The pkg-config file of libnvme requires packages on which libnvme-dev does not depend.
ldlibs := -pthread -Wl,--as-needed $(shell $(PKG_CONFIG) --libs $(packages)) -lnvme
endif

programs := vcsctl vcs-fenced vcs-dlmd vcs-gfs2-guard vcs-pathd vcs-upgrade vcs-watchdogd \
	$(if $(has_corosync),vcs-corosyncd) $(if $(has_libvirt),vcs-guestd)
samples := lone address
headers := libvcs.h linux/vcs.h linux/vcs_userbridge.h
# Programs link libvcs statically, so they run from the build directory.
libraries := $(out)/obj/libtools.a $(out)/lib/libvcs.a
# Increment this when a function is removed or changed, or a struct of libvcs.h
# changes its size.
libvcs_soname := libvcs.so.6

# $(call objects_in,DIRECTORY), relative to the top directory.
objects_in = $(patsubst $(top)/%.c,$(out)/obj/%.o, \
	$(wildcard $(top)/$(1)/*.c $(top)/$(1)/*/*.c))
link_flags := -pie
link = $(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) $(link_flags) $(link_hardening) -o $@ \
	$(filter %.o,$^) $(filter %.a,$^) $(ldlibs))
skip_notice = $(if $(filter install,$(MAKECMDGOALS)),,echo "skipping $(1):" \
	"the $(2) headers are missing; run scripts/deps $(2) to install them")

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SECONDEXPANSION:
.PHONY: all product install uninstall clean

all: product $(addprefix $(out)/,$(samples))
	@:

product: $(addprefix $(out)/,$(programs) lib/libvcs.so lib/libvcs.a)
	@$(if $(has_corosync),:,$(call skip_notice,vcs-corosyncd,corosync))
	@$(if $(has_libvirt),:,$(call skip_notice,vcs-guestd,libvirt))

$(addprefix $(out)/,$(programs)): $$(call objects_in,tools/$$(@F)) $(libraries)
	$(link)

# vcs-corosyncd runs the same state machine as vcs_cman.ko.
include $(top)/cman_plugin/proto/Makefile
cman_objects := $(patsubst %,$(out)/obj/cman_plugin/proto/%.o,$(cman_proto) checkpoint)
$(out)/vcs-corosyncd: $(cman_objects)

$(out)/lone: $(call objects_in,samples/bridge)
$(out)/address: $(call objects_in,samples/group)
$(addprefix $(out)/,$(samples)): $(out)/lib/libvcs.a
	$(link)

$(out)/obj/libtools.a: $(call objects_in,tools/lib) $(call objects_in,tools/service)
$(out)/lib/libvcs.a $(out)/lib/$(libvcs_soname): $(call objects_in,tools/libvcs)
$(out)/obj/tools/libvcs/%.o: flags += -fPIC

$(out)/lib/$(libvcs_soname): private link_flags := -shared -Wl,-soname,$(libvcs_soname) \
	-Wl,-z,defs -Wl,--version-script,$(here)/libvcs/libvcs.map,--no-undefined-version
$(out)/lib/$(libvcs_soname): $(here)/libvcs/libvcs.map
	@mkdir -p $(@D)
	$(link)

$(out)/lib/libvcs.so: $(out)/lib/$(libvcs_soname)
	@ln -sf $(libvcs_soname) $@

%.a:
	@mkdir -p $(@D) && rm -f $@
	$(call run,AR,$(AR) rcs $@ $^)

# Only the UAPI headers are exported: the rest of include/ is not for user space.
exported := $(addprefix $(out)/include/,$(headers) linux/vcs_reserve.h uapi/linux/vcs.h)
.SECONDARY: $(exported)

# ccache shares objects between checkouts by making paths relative, also in the .d files. Compile
# in the top directory, so that those paths mean the same to each Makefile that includes this one.
VPATH := $(top)
compile = cd $(top) && $(CC) $(CPPFLAGS) $(CFLAGS) $(flags) -MT $@ -c -o $@ $(abspath $<)

$(out)/obj/%.o: $(top)/%.c | $(exported)
	@mkdir -p $(@D)
	$(call run,CC,$(compile))

$(out)/include/linux/%.h: $(top)/include/uapi/linux/%.h
	@mkdir -p $(@D)
	@sed 's/_UAPI_LINUX_VCS/_LINUX_VCS/' $< >$@

$(out)/include/libvcs.h: $(here)/libvcs/libvcs.h
	@mkdir -p $(@D)
	@cp $< $@

# cman_plugin/proto includes linux/vcs.h by its in-kernel path, uapi/linux/vcs.h.
$(out)/include/uapi/linux/vcs.h:
	@mkdir -p $(@D)
	@echo '#include <linux/vcs.h>' >$@

include $(here)/install.mk

clean:
	rm -rf $(out)

-include $(shell find $(out)/obj -name '*.d' 2>/dev/null)
.SUFFIXES:
