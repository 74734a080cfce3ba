// SPDX-License-Identifier: GPL-2.0-only
/* See watch.h. */
#include <libxml/parser.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/clock.h"
#include "firmware.h"
#include "hook.h"
#include "threads.h"
#include "virt.h"
#include "events.h"

#define PROBE		"<domain type='qemu'><name>" HOOK_PROBE "</name>" \
			"<memory unit='MiB'>8</memory><os><type>hvm</type></os></domain>"
#define TICK_MS		1000
#define PROBE_MS	15000

#define FIRMWARE_POLL_MS	100
#define FIRMWARE_REPORT_MS	1000	/* the sustained rate of reports for one file */
#define FIRMWARE_BURST		10

static int definitions;		/* inotify */
static int state_watch;		/* its watch on VIRT_STATE */

static pthread_mutex_t firmware_lock = PTHREAD_MUTEX_INITIALIZER;
/* By place in the table. */
static struct firmware_file {
	char guest[NAME_SIZE];	/* protected by firmware_lock */
	char *path;		/* the same; NULL if unused */
	struct timespec mtime;	/* only the watch thread uses it */
	uint64_t refilled_ms;	/* the same; when a full burst is allowed again */
} firmware_files[GUESTS_MAX][FIRMWARE_KINDS];

static void tell(int kind, const char *text)
{
	struct news news = { .kind = kind };

	snprintf(news.text, sizeof(news.text), "%s", text);
	threads_tell(&news);
}

static int on_lifecycle(virConnectPtr libvirt, virDomainPtr domain, int event, int detail,
			void *arg)
{
	(void)libvirt;
	(void)event;
	(void)detail;
	(void)arg;
	tell(NEWS_GUEST, virDomainGetName(domain));
	return 0;
}

/*
 * libvirt has no event for a snapshot or the start of a block job. But it rewrites its file with
 * the live definition after these and all other changes.
 */
static void on_definition(int watch, int fd, int events, void *arg)
{
	char buffer[4096] __attribute__((aligned(8))), *at, *dot;
	ssize_t len = read(fd, buffer, sizeof(buffer));
	struct inotify_event *event;

	(void)watch;
	(void)events;
	(void)arg;
	for (at = buffer; at < buffer + len; at += sizeof(*event) + event->len) {
		event = (struct inotify_event *)at;
		dot = event->len ? strrchr(event->name, '.') : NULL;
		if (dot) {
			*dot = '\0';
			tell(event->wd == state_watch ? NEWS_GUEST_STATE : NEWS_GUEST, event->name);
		}
	}
}

void watch_firmware(const struct shared *shared, uint32_t place, const char *name, const char *xml)
{
	char path[PATH_MAX];

	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++) {
		struct firmware_file *file = &firmware_files[place][kind];
		bool exists = firmware_path(shared, xml, kind, path);

		pthread_mutex_lock(&firmware_lock);
		free(file->path);
		file->path = exists ? strdup(path) : NULL;
		strcpy(file->guest, name);
		pthread_mutex_unlock(&firmware_lock);
	}
}

/* Rate-limited: each report restarts the save, which a drain and other changes wait for. */
static void poll_firmware(struct firmware_file *file, uint64_t now)
{
	char path[PATH_MAX], guest[NAME_SIZE];
	struct stat status;

	if (file->refilled_ms >= now + FIRMWARE_BURST * FIRMWARE_REPORT_MS)
		return;
	pthread_mutex_lock(&firmware_lock);
	strcpy(path, file->path ?: "");
	strcpy(guest, file->guest);
	pthread_mutex_unlock(&firmware_lock);
	if (!*path || stat(path, &status) ||
	    !memcmp(&file->mtime, &status.st_mtim, sizeof(file->mtime)))
		return;
	file->mtime = status.st_mtim;
	file->refilled_ms = MAX(file->refilled_ms, now) + FIRMWARE_REPORT_MS;
	tell(NEWS_GUEST_STATE, guest);
}

/* Not inotify: UEFI writes its variables byte by byte, and swtpm may write through a mapping. */
static void on_tick(int timer, void *arg)
{
	uint64_t now = now_ms();

	(void)timer;
	(void)arg;
	for (int place = 0; place < GUESTS_MAX; place++)
		for (int kind = 0; kind < FIRMWARE_KINDS; kind++)
			poll_firmware(&firmware_files[place][kind], now);
}

static void on_error(void *arg, virErrorPtr error)
{
	(void)arg;
	(void)error;
}

/* libvirtd looks for hooks only when it starts. Without ours any "virsh start" would go through. */
static bool calls_hook(virConnectPtr libvirt, char *trouble)
{
	const unsigned int flags = VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY;
	virDomainPtr domain = virDomainCreateXML(libvirt, PROBE, flags);

	*trouble = '\0';
	if (!domain)
		return strstr(virGetLastErrorMessage(), HOOK_PROBE_ANSWER) || virt_fail(trouble);
	virDomainDestroy(domain);
	virDomainFree(domain);
	return fail(trouble,
		    "libvirt does not call /etc/libvirt/hooks/qemu.d/vcs: systemctl restart libvirtd");
}

/* Until the connection is lost. */
static void follow(virConnectPtr libvirt, char *trouble)
{
	int id = virConnectDomainEventRegisterAny(libvirt, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
						  VIR_DOMAIN_EVENT_CALLBACK(on_lifecycle), NULL,
						  NULL);
	uint64_t probe_ms = 0;

	if (id < 0 || virConnectSetKeepAlive(libvirt, 5, 5) < 0) {
		virt_fail(trouble);
		return;
	}
	if (inotify_add_watch(definitions, VIRT_FOLDER, IN_MOVED_TO) < 0) {
		fail(trouble, VIRT_FOLDER ": %m");
		return;
	}
	state_watch = inotify_add_watch(definitions, VIRT_STATE, IN_MOVED_TO);
	if (state_watch < 0) {
		fail(trouble, VIRT_STATE ": %m");
		return;
	}
	while (virConnectIsAlive(libvirt) == 1) {
		if (now_ms() >= probe_ms) {
			probe_ms = calls_hook(libvirt, trouble) ? UINT64_MAX : now_ms() + PROBE_MS;
			tell(NEWS_LIBVIRT, trouble);
		}
		virEventRunDefaultImpl();
	}
	virConnectDomainEventDeregisterAny(libvirt, id);
	fail(trouble, "libvirtd has ended, or does not answer");
}

static void *watch(void *arg)
{
	char trouble[TEXT_SIZE];
	virConnectPtr libvirt;

	for (;; usleep(TICK_MS * 1000)) {
		libvirt = virConnectOpen(VIRT_URI);
		if (libvirt) {
			follow(libvirt, trouble);
			virConnectClose(libvirt);
		} else {
			virt_fail(trouble);
		}
		tell(NEWS_LIBVIRT, trouble);
		/* It frees the connections that are closed. */
		virEventRunDefaultImpl();
	}
	return arg;
}

bool watch_start(void)
{
	xmlInitParser();
	virSetErrorFunc(NULL, on_error);
	definitions = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	return definitions >= 0 && !virInitialize() && !virEventRegisterDefaultImpl() &&
	       virEventAddTimeout(FIRMWARE_POLL_MS, on_tick, NULL, NULL) >= 0 &&
	       virEventAddHandle(definitions, VIR_EVENT_HANDLE_READABLE, on_definition, NULL,
				 NULL) >= 0 &&
	       threads_start(watch, NULL);
}
