# SPDX-License-Identifier: GPL-2.0-only
#
# The targets "install" and "uninstall" of tools/Makefile.

PREFIX ?= /usr
LIBDIR ?= $(PREFIX)/lib
UNITDIR ?= /lib/systemd/system
UDEVDIR ?= /lib/udev/rules.d
MODPROBEDIR ?= /lib/modprobe.d

# pkg-config sorts a release candidate before its release only if the version has a tilde.
version := $(subst -,~,$(shell sed -n 's/.*VCS_VERSION "\(.*\)"/\1/p' $(top)/include/vcs_version.h))
sbin := $(DESTDIR)$(PREFIX)/sbin
man := $(DESTDIR)$(PREFIX)/share/man
doc := $(DESTDIR)$(PREFIX)/share/doc/vcs
share := $(DESTDIR)$(PREFIX)/share/vcs
units := $(DESTDIR)$(UNITDIR)
udev := $(DESTDIR)$(UDEVDIR)
modprobe := $(DESTDIR)$(MODPROBEDIR)
sysctl := $(DESTDIR)$(PREFIX)/lib/sysctl.d
bash_completion := $(DESTDIR)$(PREFIX)/share/bash-completion/completions
zsh_completion := $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions
daemons := vcs-fenced vcs-dlmd@ vcs-pathd vcs-watchdogd \
	$(if $(has_corosync),vcs-corosyncd) $(if $(has_libvirt),vcs-guestd@)
# For uninstall, which must also remove the optional daemons.
all_daemons := vcs-fenced vcs-dlmd vcs-pathd vcs-watchdogd vcs-corosyncd vcs-guestd
hook := $(DESTDIR)/etc/libvirt/hooks/qemu.d/vcs
helper_units := vcs@ vcs-leave vcs-unmount vcs-fence-test vcs-metrics
services := $(helper_units) $(daemons)
lib := $(DESTDIR)$(LIBDIR)
include := $(DESTDIR)$(PREFIX)/include/vcs
# Headers and samples for out-of-tree modules.
src := $(DESTDIR)$(PREFIX)/src/vcs
kernel_include := $(src)/include
sample_files := $(patsubst $(top)/%,%,$(wildcard \
	$(addprefix $(top)/samples/*/,*.[ch] Kbuild dkms.conf)))
pages := $(basename $(notdir $(wildcard $(top)/Documentation/man/*.rst)))

# Only "install" needs docutils. Some of its releases name the program rst2man.py.
RST2MAN ?= $(or $(shell command -v rst2man || command -v rst2man.py), \
	$(error rst2man is missing: install python3-docutils))

$(out)/man/%: $(top)/Documentation/man/%.rst
	@mkdir -p $(@D)
	$(call run,RST2MAN,$(RST2MAN) --halt=warning $< $@.$$$$ && mv $@.$$$$ $@)

# No default fence.conf is installed: vcs-fenced must not start until fencing is configured.
install: product $(addprefix $(out)/man/,$(pages))
ifeq ($(DESTDIR),)
	sh $(top)/debian/vcs-tools.preinst upgrade
endif
	install -d $(sbin) $(addprefix $(man)/man,3 5 8) $(doc) $(share) $(units) $(udev) \
		$(modprobe) $(lib)/pkgconfig $(include)/linux \
		$(addprefix $(kernel_include)/,linux uapi/linux) \
		$(bash_completion) $(zsh_completion)
	install -d -m 700 $(DESTDIR)/etc/vcs
	install -m 755 $(addprefix $(out)/,$(programs)) $(sbin)
	install -m 644 $(out)/lib/$(libvcs_soname) $(out)/lib/libvcs.a $(lib)
	ln -sf $(libvcs_soname) $(lib)/libvcs.so
	$(foreach header,$(headers),install -m 644 $(out)/include/$(header) $(include)/$(header);)
	install -m 644 $(top)/include/linux/vcs*.h $(kernel_include)/linux
	install -m 644 $(top)/include/uapi/linux/vcs*.h $(kernel_include)/uapi/linux
	install -m 644 $(top)/include/Makefile.* $(kernel_include)
	for file in $(sample_files); do install -D -m 644 $(top)/$$file $(src)/$$file || exit; done
	sed -e 's,@prefix@,$(PREFIX),' -e 's,@libdir@,$(LIBDIR),' \
		-e 's,@version@,$(version),' \
		$(here)/libvcs/libvcs.pc.in >$(lib)/pkgconfig/libvcs.pc
	chmod 644 $(lib)/pkgconfig/libvcs.pc
	install -m 644 $(out)/man/*.3 $(man)/man3
	install -m 644 $(out)/man/*.5 $(man)/man5
	install -m 644 $(out)/man/*.8 $(man)/man8
	install -m 644 $(top)/packaging/fence.conf.example $(doc)
	install -m 644 $(top)/packaging/completion/vcsctl.bash $(bash_completion)/vcsctl
	install -m 644 $(top)/packaging/completion/vcsctl.zsh $(zsh_completion)/_vcsctl
	install -m 644 $(top)/packaging/udev/*.rules $(udev)
	sed 's,@sbindir@,$(PREFIX)/sbin,' $(top)/packaging/udev/61-vcs-reserve.rules.in \
		>$(udev)/61-vcs-reserve.rules
	chmod 644 $(udev)/61-vcs-reserve.rules
	install -D -m 644 -t $(sysctl) $(top)/packaging/sysctl/60-vcs.conf
	sed 's,@sbindir@,$(PREFIX)/sbin,' $(top)/packaging/modprobe/vcs-dlm.conf.in \
		>$(modprobe)/vcs-dlm.conf
	chmod 644 $(modprobe)/vcs-dlm.conf
	rm -f $(share)/dlm.nft $(units)/vcs-dlm-port.service
	install -m 755 $(top)/packaging/systemd/unmount-gfs2 $(share)
	install -m 644 $(top)/packaging/systemd/*.timer $(units)
	install -m 644 $(top)/packaging/prometheus/vcs.rules.yml $(doc)
	for service in $(services); do \
		sed -e 's,@sbindir@,$(PREFIX)/sbin,' -e 's,@share@,$(PREFIX)/share/vcs,' \
			$(top)/packaging/systemd/$$service.service.in \
			>$(units)/$$service.service && \
		chmod 644 $(units)/$$service.service || exit; \
	done
ifneq ($(has_libvirt),)
	install -d $(dir $(hook))
	sed 's,@sbindir@,$(PREFIX)/sbin,g' $(top)/packaging/libvirt/vcs.in >$(hook)
	chmod 755 $(hook)
	install -m 644 $(top)/packaging/systemd/vcs-guestd-libvirt.target $(units)
endif
ifeq ($(DESTDIR),)
	$(sbin)/vcs-upgrade
endif
	echo "install: programs are in $(sbin), libvcs in $(lib), systemd units in $(units), kernel headers and samples in $(src)"

# The keys and configuration in /etc/vcs are preserved.
uninstall:
	rm -f $(addprefix $(sbin)/,vcsctl vcs-gfs2-guard vcs-upgrade $(all_daemons)) \
		$(patsubst %,$(units)/%.service,$(helper_units) vcs-dlmd@ vcs-guestd@ $(all_daemons)) \
		$(units)/vcs-fence-test.timer $(units)/vcs-metrics.timer \
		$(units)/vcs-guestd-libvirt.target \
		$(foreach page,$(pages),$(man)/man$(subst .,,$(suffix $(page)))/$(page))
	rm -f $(hook) $(udev)/60-vcs-dlmd.rules $(udev)/61-vcs-reserve.rules
	rm -f $(sysctl)/60-vcs.conf $(modprobe)/vcs-dlm.conf
	rm -f $(bash_completion)/vcsctl $(zsh_completion)/_vcsctl
	rm -f $(lib)/$(libvcs_soname) $(lib)/libvcs.so $(lib)/libvcs.a \
		$(lib)/pkgconfig/libvcs.pc
	rm -rf $(doc) $(share) $(include) $(src)
