# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the user-space programs of the benchmarks. See Kbuild for the modules.

here := $(dir $(abspath $(lastword $(MAKEFILE_LIST))))
tools := $(here)../../../build/tools
O := $(here)../../../build/bench
CFLAGS ?= -O2 -g -Wall -Wextra

nl := libnl-3.0 libnl-genl-3.0
corosync := libcpg libcorosync_common

all: $(O)/viewbench $(O)/cpgbench

# The library, with its headers, is built by tools/Makefile.
$(O)/viewbench: $(here)viewbench.c $(here)change.h $(tools)/lib/libvcs.a $(here)Makefile | $(O)
	$(CC) $(CFLAGS) -D_GNU_SOURCE -I$(tools)/include $$(pkg-config --cflags $(nl)) \
		$(LDFLAGS) -o $@ $< $(tools)/lib/libvcs.a $$(pkg-config --libs $(nl))

$(O)/cpgbench: $(here)cpgbench.c $(here)Makefile | $(O)
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $< $$(pkg-config --libs $(corosync))

$(O):
	mkdir -p $@

.PHONY: all
