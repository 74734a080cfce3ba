# SPDX-License-Identifier: GPL-2.0-only
# Builds the user-space mkfs.minigfs. See Kbuild for the module.

here := $(dir $(abspath $(lastword $(MAKEFILE_LIST))))
top := $(abspath $(here)../..)
O ?= $(top)/build/tools
CFLAGS ?= -O2 -g -Wall -Wextra

all: $(O)/mkfs.minigfs
	@:

$(O)/mkfs.minigfs: $(here)mkfs.c $(here)minigfs_format.h $(here)Makefile | $(O)
	@echo '  CC      $(patsubst $(top)/%,%,$(abspath $@))'
	@$(CC) -std=gnu23 $(CFLAGS) $(LDFLAGS) -o $@ $< -lz

$(O):
	mkdir -p $@

clean:
	rm -f $(O)/mkfs.minigfs

.PHONY: all clean
