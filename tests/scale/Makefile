# SPDX-License-Identifier: GPL-2.0-only
# The programs of this laboratory, into build/scale; it calls this by itself.

O := ../../build/scale
CFLAGS ?= -O2 -g -Wall -Wextra

all: $(O)/world.so $(O)/agent $(O)/writers $(O)/scribble $(O)/counter

$(O)/counter: counter.S | $(O)
	$(CC) -c -o $@.o $<
	$(LD) -Ttext 0x7c00 -o $@.elf $@.o
	objcopy -O binary -j .text $@.elf $@

$(O)/world.so: world.c wire.h | $(O)
	$(CC) $(CFLAGS) -fPIC -shared -o $@ $<

$(O)/%: %.c wire.h | $(O)
	$(CC) $(CFLAGS) -static -s -pthread -o $@ $<

$(O):
	mkdir -p $@

.PHONY: all
