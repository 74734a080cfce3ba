// SPDX-License-Identifier: GPL-2.0-only
/* A thread that monitors libvirt, its definition files and the firmware state of the guests. */
#include <libxml/parser.h>
#include <limits.h>
#include <pthread.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include "lib/sys/clock.h"
#include "storage.h"

#define PROBE		"<domain type='qemu'><name>" HOOK_PROBE "</name>" \
			"<memory unit='MiB'>8</memory><os><type>hvm</type></os></domain>"
#define TICK_MS		1000
#define PROBE_MS	15000

#define FIRMWARE_POLL_MS	100
/* After a burst of FIRMWARE_BURST events, post at most one event per file in this interval. */
#define FIRMWARE_REPORT_MS	1000
#define FIRMWARE_BURST		10

static int inotify_fd;
static int state_watch;		/* inotify watch on VIRT_STATE_DIR */

static pthread_mutex_t firmware_lock = PTHREAD_MUTEX_INITIALIZER;
/* The monitored firmware files, indexed by guest list slot and firmware kind. */
static struct firmware_file {
	char guest[NAME_SIZE];	/* protected by firmware_lock */
	char *path;		/* the same; NULL if this entry is unused */
	/* Only the event thread accesses these: */
	struct timespec mtime;
	uint64_t refilled_ms;	/* when the token bucket that limits the events is full again */
} firmware_files[GUESTS_MAX][FIRMWARE_KINDS];

static void post_event(int kind, const char *text)
{
	struct event new_event = { .kind = kind };

	snprintf(new_event.text, sizeof(new_event.text), "%s", text);
	threads_post_event(&new_event);
}

static int on_domain_lifecycle(virConnectPtr, virDomainPtr domain, int event, int detail, void *)
{
	if (event == VIR_DOMAIN_EVENT_SHUTDOWN && detail == VIR_DOMAIN_EVENT_SHUTDOWN_HOST)
		post_event(EVENT_TERMINATED, virDomainGetName(domain));
	else if (event == VIR_DOMAIN_EVENT_STARTED)
		post_event(EVENT_STARTED, virDomainGetName(domain));
	else
		post_event(EVENT_LIFECYCLE, virDomainGetName(domain));
	return 0;
}

/*
 * Posts an event for each rewritten definition file. libvirt sends no event for a snapshot or the
 * start of a block job, but does rewrite the live definition file after every change.
 */
static void on_definition_file_changed(int, int fd, int, void *)
{
	[[gnu::aligned(8)]] char buffer[4096];
	ssize_t len = read(fd, buffer, sizeof(buffer));

	for (ssize_t at = 0; at < len;) {
		struct inotify_event *event = (struct inotify_event *)(buffer + at);
		char *dot = event->len ? strrchr(event->name, '.') : NULL;

		at += sizeof(*event) + event->len;
		if (!dot)
			continue;
		*dot = '\0';
		post_event(event->wd == state_watch ? EVENT_LIVE_CHANGE : EVENT_LIFECYCLE,
			   event->name);
	}
}

void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml)
{
	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++) {
		struct firmware_file *file = &firmware_files[slot][kind];
		char *path = firmware_local_path(shared, xml, kind);

		pthread_mutex_lock(&firmware_lock);
		free(file->path);
		file->path = path;
		strcpy(file->guest, name);
		pthread_mutex_unlock(&firmware_lock);
	}
}

/*
 * Posts an event if @file has changed. The events are rate-limited: each event triggers a new
 * JOB_SAVE, and continuous saves would delay a host drain and other work on the guest.
 */
static void poll_firmware_file(struct firmware_file *file, uint64_t now)
{
	char path[PATH_MAX], guest[NAME_SIZE];
	struct stat status;

	if (file->refilled_ms >= now + FIRMWARE_BURST * FIRMWARE_REPORT_MS)
		return;
	pthread_mutex_lock(&firmware_lock);
	snprintf(path, sizeof(path), "%s", file->path ?: "");
	strcpy(guest, file->guest);
	pthread_mutex_unlock(&firmware_lock);
	if (!*path || stat(path, &status) ||
	    !memcmp(&file->mtime, &status.st_mtim, sizeof(file->mtime)))
		return;
	file->mtime = status.st_mtim;
	file->refilled_ms = MAX(file->refilled_ms, now) + FIRMWARE_REPORT_MS;
	post_event(EVENT_LIVE_CHANGE, guest);
}

/*
 * Polls the firmware files for changes. inotify is unsuitable: it fires for each byte that is
 * written to the UEFI variables, and misses swtpm's writes through mmap.
 */
static void poll_firmware_files(int, void *)
{
	uint64_t now = now_ms();

	for (int slot = 0; slot < GUESTS_MAX; slot++)
		for (int kind = 0; kind < FIRMWARE_KINDS; kind++)
			poll_firmware_file(&firmware_files[slot][kind], now);
}

static void ignore_libvirt_error(void *, virErrorPtr)
{
}

/* Tests that libvirtd calls the vcs-guestd hook. libvirtd loads hooks only at startup. */
static bool verify_libvirt_calls_hook(virConnectPtr libvirt, char *error)
{
	const unsigned int flags = VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY;
	virDomainPtr domain = virDomainCreateXML(libvirt, PROBE, flags);

	*error = '\0';
	if (!domain)
		return strstr(virGetLastErrorMessage(), HOOK_PROBE_TOKEN) || set_virt_error(error);
	virDomainDestroy(domain);
	virDomainFree(domain);
	return set_error(error,
			 "libvirt does not call the hook qemu.d/vcs; run \"systemctl restart libvirtd\"");
}

/* Monitors libvirt until the connection is lost. Returns false, and sets @error. */
static bool monitor_connection(virConnectPtr libvirt, char *error)
{
	/* Only a function of this type may be cast to another without a warning. */
	void (*callback)(void) = (void (*)(void))on_domain_lifecycle;
	int id = virConnectDomainEventRegisterAny(libvirt, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
						  VIR_DOMAIN_EVENT_CALLBACK(callback),
						  NULL, NULL);
	uint64_t probe_ms = 0;

	if (id < 0 || virConnectSetKeepAlive(libvirt, 5, 5) < 0)
		return set_virt_error(error);
	if (inotify_add_watch(inotify_fd, VIRT_CONFIG_DIR, IN_MOVED_TO) < 0)
		return set_error(error, VIRT_CONFIG_DIR ": %m");
	state_watch = inotify_add_watch(inotify_fd, VIRT_STATE_DIR, IN_MOVED_TO);
	if (state_watch < 0)
		return set_error(error, VIRT_STATE_DIR ": %m");
	while (virConnectIsAlive(libvirt) == 1) {
		if (now_ms() >= probe_ms) {
			probe_ms = verify_libvirt_calls_hook(libvirt, error) ?
				   UINT64_MAX : now_ms() + PROBE_MS;
			post_event(EVENT_LIBVIRT_STATUS, error);
		}
		virEventRunDefaultImpl();
	}
	virConnectDomainEventDeregisterAny(libvirt, id);
	return set_error(error, "lost the connection to libvirtd");
}

static void *event_thread_main(void *arg)
{
	for (;; usleep(TICK_MS * 1000)) {
		virConnectPtr libvirt = virConnectOpen(VIRT_URI);
		char error[TEXT_SIZE];

		if (libvirt) {
			monitor_connection(libvirt, error);
			virConnectClose(libvirt);
		} else {
			set_virt_error(error);
		}
		post_event(EVENT_LIBVIRT_STATUS, error);
		/* Run libvirt's event loop once, so that libvirt frees the closed connection. */
		virEventRunDefaultImpl();
	}
	return arg;
}

bool events_start(void)
{
	xmlInitParser();
	virSetErrorFunc(NULL, ignore_libvirt_error);
	inotify_fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	return inotify_fd >= 0 && !virInitialize() && !virEventRegisterDefaultImpl() &&
	       virEventAddTimeout(FIRMWARE_POLL_MS, poll_firmware_files, NULL, NULL) >= 0 &&
	       virEventAddHandle(inotify_fd, VIR_EVENT_HANDLE_READABLE, on_definition_file_changed,
				 NULL, NULL) >= 0 &&
	       daemon_start_thread(event_thread_main, NULL);
}
