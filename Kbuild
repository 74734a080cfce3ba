# SPDX-License-Identifier: GPL-2.0-only
#
# The kernel modules. The KUnit tests are built separately, and the DKMS sources omit samples/.

include $(src)/include/Makefile.compat

obj-m += vcs/
obj-m += cman_plugin/
obj-m += userbridge_plugin/
obj-m += reserve_plugin/
obj-m += $(if $(wildcard $(src)/samples),samples/)
