/* SPDX-License-Identifier: GPL-2.0-only */
/* Guests in libvirt's test driver. The current directory stands in for GFS2. */
#include <libvirt/libvirt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define GFS2	"/proc/self/cwd"
#define DOMAIN	"<domain type='test'><name>%s</name><uuid>%s</uuid><memory>8192</memory>" \
		"<os><type>hvm</type>%s</os><devices><disk type='file'><source file='" GFS2 \
		"/%s'/><target dev='vda'/></disk></devices></domain>"

static virConnectPtr libvirt;

virConnectPtr __wrap_virConnectOpen(const char *uri)
{
	virConnectRef(libvirt);
	return libvirt;
}

static dev_t gfs2_device(void)
{
	struct stat status;

	stat(GFS2, &status);
	return status.st_dev;
}

static void write_text(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	if (!file || fputs(text, file) < 0 || fclose(file))
		exit(1);
}

static void define_guests(const char *nvram)
{
	char xml[1024], firmware[256];

	libvirt = virConnectOpenAuth("test:///default", NULL, 0);
	write_text("web.img", "");
	write_text("uefi.img", "");
	write_text(nvram, "boot order\n");
	sprintf(xml, DOMAIN, "web", "11111111-1111-1111-1111-111111111111", "", "web.img");
	virDomainCreate(virDomainDefineXML(libvirt, xml));
	sprintf(firmware, "<loader type='pflash'>/code</loader><nvram>%s</nvram>", nvram);
	sprintf(xml, DOMAIN, "uefi", "22222222-2222-2222-2222-222222222222", firmware, "uefi.img");
	virDomainDefineXML(libvirt, xml);
}
