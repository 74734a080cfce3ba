# SPDX-License-Identifier: GPL-2.0-only
#
# The lab's programs. The lab builds them on first use. Everything in build/cluster/guest is
# installed in each host's /usr/sbin. Build the project's tools first, because some of these
# programs link with libvcs.

top := $(abspath ../..)
out := $(top)/build/cluster
tools := $(top)/build/tools
cman := $(top)/cman_plugin/proto

CFLAGS := -std=gnu23 -O2 -Wall -Wextra -Werror -pthread
libvcs_flags := -D_GNU_SOURCE -I$(tools)/include $(shell pkg-config --cflags libnl-genl-3.0)
libvcs_libs := $(shell pkg-config --libs libnl-genl-3.0)

simple := $(filter-out agent,$(patsubst guest/%.c,%,$(wildcard guest/*.c)))
with_libvcs := $(addprefix $(out)/guest/,nltest bridgetest flood member scripted)
programs := $(addprefix $(out)/,agent switch tsckhz nbdlog.so uml_preload.so corosync_preload.so) \
	$(addprefix $(out)/,hardware_watchdog.so stop_pathd.so) \
	$(simple:%=$(out)/guest/%) $(with_libvcs)

all: $(programs) $(out)/counter.img

$(out)/agent: guest/agent.c
$(out)/agent: FLAGS := -static
$(out)/switch: programs/switch.c
$(out)/tsckhz: programs/tsckhz.c
$(out)/nbdlog.so: $(wildcard programs/nbdlog/*)
$(out)/nbdlog.so: FLAGS := -fPIC -shared -lz
$(out)/corosync_preload.so: programs/corosync_preload.c
$(out)/corosync_preload.so: FLAGS := -fPIC -shared
$(out)/uml_preload.so: programs/uml_preload.c ../kernels/um-xsave.c
$(out)/uml_preload.so: FLAGS := -fPIC -shared -Wl,-z,now
$(out)/hardware_watchdog.so: guest/preload/hardware_watchdog.c
$(out)/hardware_watchdog.so: FLAGS := -fPIC -shared
$(out)/stop_pathd.so: guest/preload/stop_pathd.c
$(out)/stop_pathd.so: FLAGS := -fPIC -shared

$(simple:%=$(out)/guest/%): $(out)/guest/%: guest/%.c
# badpackets uses the project's packet decoder and an independent cipher library.
$(out)/guest/badpackets: $(cman)/wire.c $(wildcard $(cman)/*.h)
$(out)/guest/badpackets: FLAGS := -I$(cman) -I$(top)/include -lsodium

$(out)/guest/nltest: guest/netlink/nltest.c guest/netlink/nl.c guest/netlink/nl.h
$(out)/guest/bridgetest: guest/netlink/bridgetest.c
$(out)/guest/flood: guest/netlink/flood.c
$(out)/guest/member: guest/netlink/member.c
$(out)/guest/scripted: $(wildcard guest/bridge/*.[ch])
$(with_libvcs): $(tools)/lib/libvcs.a
$(with_libvcs): FLAGS := $(libvcs_flags) $(libvcs_libs)

$(programs): Makefile
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -s -o $@ $(filter %.c,$^) $(filter %.a,$^) $(FLAGS)

$(out)/counter.img: guest/libvirt/counter.S
	@mkdir -p $(@D)
	$(CC) -c -o $@.o $<
	$(LD) -Ttext 0x7c00 -o $@.elf $@.o
	objcopy -O binary -j .text $@.elf $@

.PHONY: all
