# SPDX-License-Identifier: GPL-2.0-only
#
# make		libvcs, vcsctl and vcs-fenced, into build/tools at the top; and
#		vcs-corosyncd and vcs-guestd where the development files of corosync
#		and of libvirt are
# make install	programs, library, headers, manual pages, completion, systemd units, an
#		example of fence.conf; make uninstall removes them (DESTDIR=, PREFIX=,
#		LIBDIR=, UNITDIR=, UDEVDIR=)
# V=1		says the whole commands

# As Kbuild says it.
ifeq ($(V),1)
run = $(2)
else
run = @printf '  %-7s %s\n' $(1) $(patsubst $(top)/%,%,$@); $(2)
.SILENT: install uninstall
endif

top := $(abspath $(dir $(lastword $(MAKEFILE_LIST)))/..)
here := $(top)/tools
out := $(top)/build/tools

PREFIX ?= /usr
LIBDIR ?= $(PREFIX)/lib
UNITDIR ?= /lib/systemd/system
UDEVDIR ?= /lib/udev/rules.d
DESTDIR ?=
CC ?= cc
CFLAGS ?= -O2 -g
PKG_CONFIG ?= pkg-config

libs := libnl-3.0 libnl-genl-3.0 jansson inih
ifeq ($(filter clean uninstall,$(MAKECMDGOALS)),)
lib_cflags := $(shell $(PKG_CONFIG) --cflags $(libs))
lib_ldlibs := $(shell $(PKG_CONFIG) --libs $(libs))
nl_ldlibs := $(shell $(PKG_CONFIG) --libs libnl-3.0 libnl-genl-3.0)
corosync := libcpg libquorum libcmap libcfg
has_corosync := $(shell $(PKG_CONFIG) --exists $(corosync) && echo yes)
corosync_ldlibs := $(if $(has_corosync),$(shell $(PKG_CONFIG) --libs $(corosync)))
libvirt := libvirt libxml-2.0
has_libvirt := $(shell $(PKG_CONFIG) --exists $(libvirt) && echo yes)
endif

flags := -std=gnu11 -Wall -Wextra -Werror -D_GNU_SOURCE -MMD -MP \
	-I$(out)/include $(lib_cflags)

# A function that is taken away, or changed, makes a new soname; so does a struct of
# libvcs.h that gets another size, for programs have them on their stacks.
libvcs_soname := libvcs.so.5
version := $(shell sed -n 's/.*VCS_VERSION "\(.*\)"/\1/p' $(top)/include/vcs_version.h)
libvcs_ldflags := -shared -Wl,-soname,$(libvcs_soname) -Wl,-z,defs \
	-Wl,--version-script,$(here)/libvcs/libvcs.map,--no-undefined-version

libvcs := $(wildcard $(here)/libvcs/*.c)
common := $(wildcard $(here)/common/*.c)
vcsctl := $(wildcard $(here)/vcsctl/*.c)
fenced := $(wildcard $(here)/vcs-fenced/*.c)
# What vcsctl knows of fence.conf.
fence_conf := $(patsubst %,$(here)/vcs-fenced/%.c,agent ask config config_build config_parse \
	distrust loop secret trust words)
# What vcsctl knows of the port of the DLM.
reach := $(out)/obj/vcs-dlmd/reach.o
# And of the disk of a GFS2.
layout := $(patsubst %,$(out)/obj/vcs-dlmd/%.o,disk layout listed)
examples := $(here)/lone/lone.c $(here)/address/address.c
corosyncd := $(wildcard $(here)/vcs-corosyncd/*.c)
dlmd := $(wildcard $(here)/vcs-dlmd/*.c)
guestd := $(wildcard $(here)/vcs-guestd/*.c)

# Cman's state machine, which runs in the kernel as well.
include $(top)/cman_plugin/core/Makefile
core := $(patsubst %,$(top)/cman_plugin/core/%.c,$(cman_core) keep)

object = $(patsubst $(here)/%.c,$(out)/obj/%.o,$(1))
libvcs_objects = $(call object,$(libvcs))
objects := $(libvcs_objects) $(call object,$(common) $(vcsctl) $(fenced)) \
	$(call object,$(examples) $(dlmd))
core_objects := $(patsubst $(top)/cman_plugin/core/%.c,$(out)/obj/core/%.o,$(core))
corosyncd_objects := $(call object,$(corosyncd)) $(core_objects)
daemon_common := $(addprefix $(out)/obj/common/,log.o notify.o protect.o signals.o)
programs := $(out)/vcsctl $(out)/vcs-fenced $(out)/vcs-dlmd
ifeq ($(has_corosync),yes)
objects += $(corosyncd_objects)
programs += $(out)/vcs-corosyncd
else
product: without_corosync
endif
ifeq ($(has_libvirt),yes)
objects += $(call object,$(guestd))
programs += $(out)/vcs-guestd
else
product: without_libvirt
endif
# make would remove them as intermediate, and say so.
.SECONDARY: $(objects) $(core_objects)

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.PHONY: all product without_corosync without_libvirt install uninstall clean

all: product $(out)/lone $(out)/address
	@:

# What is installed.
product: $(programs) $(out)/lib/libvcs.so $(out)/lib/libvcs.a
	@:

# "make install" at the top has said it before.
without_corosync:
	$(if $(filter install,$(MAKECMDGOALS)),@:,@echo "vcs-corosyncd is left out: the headers of corosync are missing; scripts/deps corosync installs them")

without_libvirt:
	$(if $(filter install,$(MAKECMDGOALS)),@:,@echo "vcs-guestd is left out: the headers of libvirt are missing; scripts/deps libvirt installs them")

# The UAPI header alone: the kernel's other headers are not for user space.
$(out)/include/linux/vcs.h: $(top)/include/uapi/linux/vcs.h
	@mkdir -p $(@D)
	@sed 's/_UAPI_LINUX_VCS_H/_LINUX_VCS_H/' $< >$@

$(out)/include/linux/vcs_userbridge.h: $(top)/include/uapi/linux/vcs_userbridge.h
	@mkdir -p $(@D)
	@sed 's/_UAPI_LINUX_VCS/_LINUX_VCS/' $< >$@

# What a program finds with the flags of libvcs.pc.
$(out)/include/libvcs.h: $(here)/libvcs/libvcs.h
	@mkdir -p $(@D)
	@cp $< $@

$(libvcs_objects): flags += -fPIC

# By the name that the state machine's files know it by.
$(out)/include/uapi/linux/vcs.h: $(out)/include/linux/vcs.h
	@mkdir -p $(@D)
	@echo '#include <linux/vcs.h>' >$@

$(corosyncd_objects): $(out)/include/uapi/linux/vcs.h

headers := libvcs.h linux/vcs.h linux/vcs_userbridge.h
$(objects): $(addprefix $(out)/include/,$(headers))

$(out)/obj/core/%.o: $(top)/cman_plugin/core/%.c
	@mkdir -p $(@D)
	$(call run,CC,$(CC) $(CPPFLAGS) $(CFLAGS) $(flags) -c -o $@ $<)

$(out)/obj/%.o: $(here)/%.c
	@mkdir -p $(@D)
	$(call run,CC,$(CC) $(CPPFLAGS) $(CFLAGS) $(flags) -c -o $@ $<)

# Programs of this tree have the library within them: they run where they were
# built, and are of one version with it.
$(out)/vcsctl: $(call object,$(vcsctl) $(fence_conf) $(common)) $(reach) $(layout) \
		$(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(lib_ldlibs))

$(out)/vcs-fenced: $(call object,$(fenced) $(common)) $(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(lib_ldlibs))

$(out)/lib/libvcs.a: $(libvcs_objects)
	@mkdir -p $(@D)
	@rm -f $@
	$(call run,AR,$(AR) rcs $@ $^)

# The build fails when the map names what is not there.
$(out)/lib/$(libvcs_soname): $(libvcs_objects) $(here)/libvcs/libvcs.map
	@mkdir -p $(@D)
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) $(libvcs_ldflags) -o $@ $(libvcs_objects) $(nl_ldlibs))

$(out)/lib/libvcs.so: $(out)/lib/$(libvcs_soname)
	@ln -sf $(libvcs_soname) $@

# Examples: a membership daemon, and a program in a group; not installed.
$(out)/lone: $(out)/obj/lone/lone.o
$(out)/address: $(out)/obj/address/address.o
$(out)/lone $(out)/address: $(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(nl_ldlibs))

$(out)/vcs-corosyncd: $(corosyncd_objects) $(daemon_common) $(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -pthread -o $@ $^ $(nl_ldlibs) $(corosync_ldlibs))

$(out)/vcs-dlmd: $(call object,$(dlmd)) $(daemon_common) $(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -pthread -o $@ $^ $(nl_ldlibs) -lz)

$(call object,$(guestd)): flags += $(shell $(PKG_CONFIG) --cflags $(libvirt))
$(out)/vcs-guestd: $(call object,$(guestd)) $(daemon_common) \
		$(addprefix $(out)/obj/common/,guestd.o json.o text.o) $(out)/lib/libvcs.a
	$(call run,LD,$(CC) $(CFLAGS) $(LDFLAGS) -pthread -o $@ $^ \
		$(shell $(PKG_CONFIG) --libs $(libvirt) jansson) $(nl_ldlibs))

sbin := $(DESTDIR)$(PREFIX)/sbin
man := $(DESTDIR)$(PREFIX)/share/man
doc := $(DESTDIR)$(PREFIX)/share/doc/vcs
share := $(DESTDIR)$(PREFIX)/share/vcs
units := $(DESTDIR)$(UNITDIR)
udev := $(DESTDIR)$(UDEVDIR)
bash_completion := $(DESTDIR)$(PREFIX)/share/bash-completion/completions
zsh_completion := $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions
daemons := vcs-fenced vcs-dlmd@ $(if $(has_corosync),vcs-corosyncd) \
	$(if $(has_libvirt),vcs-guestd@)
# Also what a build with corosync has installed.
all_daemons := vcs-fenced vcs-dlmd vcs-corosyncd vcs-guestd
hook := $(DESTDIR)/etc/libvirt/hooks/qemu.d/vcs
others := vcs@ vcs-leave vcs-fence-test vcs-metrics vcs-dlm-port
services := $(others) $(daemons)
lib := $(DESTDIR)$(LIBDIR)
include := $(DESTDIR)$(PREFIX)/include/vcs
# For modules of others.
kernel_include := $(DESTDIR)$(PREFIX)/src/vcs/include
pages := $(notdir $(wildcard $(top)/Documentation/man/*.[358]))

# No /etc/vcs/fence.conf: without one the daemon does not start, and that is
# right until somebody has said which agent fences which node.
install: product
	install -d $(sbin) $(addprefix $(man)/man,3 5 8) $(doc) $(share) $(units) $(udev) \
		$(lib)/pkgconfig $(include)/linux \
		$(addprefix $(kernel_include)/,linux uapi/linux) \
		$(bash_completion) $(zsh_completion)
	install -d -m 700 $(DESTDIR)/etc/vcs
	install -m 755 $(programs) $(sbin)
	install -m 644 $(out)/lib/$(libvcs_soname) $(out)/lib/libvcs.a $(lib)
	ln -sf $(libvcs_soname) $(lib)/libvcs.so
	$(foreach header,$(headers),install -m 644 $(out)/include/$(header) $(include)/$(header);)
	install -m 644 $(top)/include/linux/vcs*.h $(kernel_include)/linux
	install -m 644 $(top)/include/uapi/linux/vcs*.h $(kernel_include)/uapi/linux
	sed -e 's,@prefix@,$(PREFIX),' -e 's,@libdir@,$(LIBDIR),' \
		-e 's,@version@,$(version),' \
		$(here)/libvcs/libvcs.pc.in >$(lib)/pkgconfig/libvcs.pc
	chmod 644 $(lib)/pkgconfig/libvcs.pc
	install -m 644 $(top)/Documentation/man/*.3 $(man)/man3
	install -m 644 $(top)/Documentation/man/*.5 $(man)/man5
	install -m 644 $(top)/Documentation/man/*.8 $(man)/man8
	install -m 644 $(top)/packaging/fence.conf.example $(doc)
	install -m 644 $(top)/packaging/completion/vcsctl.bash $(bash_completion)/vcsctl
	install -m 644 $(top)/packaging/completion/vcsctl.zsh $(zsh_completion)/_vcsctl
	install -m 644 $(top)/packaging/udev/*.rules $(udev)
	install -m 644 $(top)/packaging/nftables/dlm.nft $(share)
	install -m 644 $(top)/packaging/systemd/*.timer $(units)
	install -m 644 $(top)/packaging/prometheus/vcs.rules.yml $(doc)
	for service in $(services); do \
		sed -e 's,@sbindir@,$(PREFIX)/sbin,' -e 's,@share@,$(PREFIX)/share/vcs,' \
			$(top)/packaging/systemd/$$service.service.in \
			>$(units)/$$service.service && \
		chmod 644 $(units)/$$service.service || exit; \
	done
ifeq ($(has_libvirt),yes)
	install -d $(dir $(hook))
	sed 's,@sbindir@,$(PREFIX)/sbin,g' $(top)/packaging/libvirt/vcs.in >$(hook)
	chmod 755 $(hook)
endif
	echo "install: programs are in $(sbin), libvcs in $(lib), systemd units in $(units), headers for other modules in $(kernel_include)"

# Keys and configuration in /etc/vcs stay.
uninstall:
	rm -f $(addprefix $(sbin)/,vcsctl $(all_daemons)) \
		$(patsubst %,$(units)/%.service,$(others) vcs-dlmd@ vcs-guestd@ $(all_daemons)) \
		$(units)/vcs-fence-test.timer $(units)/vcs-metrics.timer \
		$(foreach page,$(pages),$(man)/man$(subst .,,$(suffix $(page)))/$(page))
	rm -f $(hook) $(udev)/60-vcs-dlmd.rules $(bash_completion)/vcsctl $(zsh_completion)/_vcsctl
	rm -f $(lib)/$(libvcs_soname) $(lib)/libvcs.so $(lib)/libvcs.a \
		$(lib)/pkgconfig/libvcs.pc
	rm -rf $(doc) $(share) $(include) $(dir $(kernel_include))

clean:
	rm -rf $(out)

-include $(objects:.o=.d)
# What an earlier build relied on may have moved since.
.SUFFIXES:
$(top)/%.c: ;
