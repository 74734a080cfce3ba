# SPDX-License-Identifier: GPL-2.0-only
#
# make                the modules and tools, for the running kernel or KDIR=
# make modules        only the modules; W=1 and C=2 add the kernel's checks
# make tools          only the programs and libvcs
# make kernel-dlm     the fixed dlm.ko and gfs2.ko, and vcs_dlm.ko, which GFS2 needs; KSRC=
# make install        install them; DESTDIR= and PREFIX= choose where
# make uninstall      remove them again
# make deb            Debian packages in build/deb; VERSION= overrides the version
# make htmldocs       the manual, as HTML in build/html
# make demo           three hosts, a failure and the recovery; KEEP=1 leaves them up
#                     PROVIDER=cman|userbridge, CONSUMER=gfs2|kernel-dlm|minigfs|guests
#                     (kernel-dlm is GFS2 without the daemon vcs-dlmd)
# make quick          unit tests and models; needs no kernel
# make check          also KUnit, and one cluster test for each feature
# make check-slow     style, packages and more cluster tests; SHARE=K/N runs fewer of those
# make check-release  every test once; PART=code|packages|cluster|machines|debian
#                     SEED= repeats a run, PYTEST= passes arguments such as -x
# make soak           random tests, variants and seeds; MINUTES=, VARIANTS=
# make conformance    test a provider: PROVIDER=NAME; for your own also SOURCE=DIR, OPTIONS=
# make bench          benchmarks; PARTS=, ROUNDS=, DOCUMENT=1; PARTS=--help lists them
# make clean          remove build/
#
# Results are in build/. Downloads and kernels are in ~/.cache/vcs, which is safe
# to delete. The manual, demo, tests and benchmarks install the packages they need.

.DEFAULT_GOAL := all
.PHONY: all modules tools kernel-dlm install uninstall deb htmldocs demo quick check check-slow \
	check-release soak conformance bench clean help

KDIR ?= $(shell scripts/kernel-headers)
override DESTDIR := $(if $(DESTDIR),$(abspath $(DESTDIR)))
PREFIX ?= /usr
PROVIDER ?= cman
CONSUMER ?= gfs2
MINUTES ?= 60

python := scripts/isolate /usr/bin/python3

all: modules tools

modules:
	@scripts/module-build stock "$(KDIR)" $(if $(W),W=$(W)) $(if $(C),C=$(C))

tools:
	@$(MAKE) --no-print-directory -C tools
	@$(MAKE) --no-print-directory -C samples/gfslike

kernel-dlm: modules
	@$(if $(KSRC),,scripts/deps kunit)
	@scripts/dlm-build -v build/stock/Module.symvers "$(KDIR)" \
		"$(or $(KSRC),$$(scripts/kernel-source -k "$(KDIR)"))" build/kernel-dlm-stock
	@echo build/kernel-dlm-stock

install: all
	@DESTDIR="$(DESTDIR)" scripts/install
	@$(MAKE) --no-print-directory -C tools install DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)"

uninstall:
	@DESTDIR="$(DESTDIR)" scripts/install -r
	@$(MAKE) --no-print-directory -C tools uninstall DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)"

deb:
	@scripts/deps deb
	@scripts/deb $(VERSION)

htmldocs:
	@scripts/deps htmldocs
	@scripts/htmldocs build/html -W --keep-going
	@echo "The manual is at file://$(CURDIR)/build/html/index.html"

demo:
	@scripts/deps qemu $(if $(filter userbridge,$(PROVIDER)),corosync) \
		$(if $(filter guests,$(CONSUMER)),libvirt kunit)
	@$(python) -m demo --provider $(PROVIDER) --consumer $(CONSUMER)

# Kernels are built before pytest starts, so that their progress is visible.
check check-slow: kernels := uml-plain
check-release: kernels := uml-plain uml-debug $(if $(filter-out machines,$(PART)),,uml-smp-debug)
ifneq ($(filter packages debian,$(PART)),)
check-release: kernels :=
endif

quick check check-slow check-release:
	@scripts/deps $@
	@$(foreach kernel,$(kernels),scripts/kernel-build $(kernel) >/dev/null &&) true
	@tests/run --tier=$(@:check-%=%) -n $$(nproc) --dist=loadgroup $(PART:%=--part=%) \
		$(SHARE:%=--share=%) $(PYTEST)

soak:
	@scripts/deps check-release
	@tests/soak $(MINUTES) $(VARIANTS)

conformance:
	@scripts/deps check
	@scripts/kernel-build uml-plain >/dev/null
	@tests/run -v tests/cluster/test_conformance.py -k test_provider --provider=$(PROVIDER) \
		$(if $(SOURCE),--provider-source="$(abspath $(SOURCE))") \
		--provider-options="$(OPTIONS)" $(PYTEST)

bench:
	@scripts/deps qemu corosync kunit
	@$(python) -m bench $(PARTS) $(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(DOCUMENT),--document)

clean:
	rm -rf build

help:
	@sed -n '3,/^$$/s/^# \{0,1\}//p' Makefile
