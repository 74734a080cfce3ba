// SPDX-License-Identifier: GPL-2.0-only
/*
 * A floating IP address. Run "address CLUSTER ADDRESS/LENGTH DEVICE" on each node. The oldest
 * member of the group holds the address. When that member leaves or is fenced, the next oldest
 * takes over.
 *
 * If this program is killed, the address stays configured. To keep two nodes from holding the
 * address, the node then leaves the cluster and is fenced, unless a new instance of the program
 * joins the group within 10 s. Use a service manager to restart the program.
 */
#include <err.h>
#include <errno.h>
#include <libvcs.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *cidr, *device;
static char address[64];

/* Run @program without a shell, and return its wait status or -1. */
static int run_command(const char *program, const char *a, const char *b, const char *c,
		       const char *d, const char *e, const char *f)
{
	int status;
	pid_t pid = fork();

	if (!pid) {
		execlp(program, program, a, b, c, d, e, f, NULL);
		_exit(1);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid ? status : -1;
}

static int address_acquire(void)
{
	if (run_command("ip", "address", "replace", cidr, "dev", device, NULL))
		return -1;
	/* Send gratuitous ARP, so that neighbours update their ARP caches immediately. */
	if (run_command("arping", "-U", "-c3", "-I", device, address, NULL))
		warnx("cannot send gratuitous ARP for %s; is arping installed?", address);
	printf("address %s acquired\n", address);
	return 0;
}

/* Remove the address from the device. Succeeds even if the address is not configured. */
static int address_release(void)
{
	if (run_command("ip", "address", "flush", "to", address, "dev", device))
		return -1;
	printf("address %s released\n", address);
	return 0;
}

/* Nothing to stop: the address does not move until the current holder has left or is fenced. */
static void on_group_stop(struct vcs_listener *listener, void *arg)
{
	(void)arg;
	vcs_listener_stopped(listener);
}

static void acquire_or_release_address(struct vcs_listener *listener, bool is_owner)
{
	/*
	 * Mark the listener dirty while the address may be configured, so that this node is fenced
	 * if the program crashes and is not restarted.
	 */
	if (is_owner)
		vcs_listener_set_dirty(listener, true);
	if (is_owner ? address_acquire() : address_release()) {
		if (!address_release())
			vcs_unregister_listener(listener);
		errx(1, "cannot update address %s on device %s", address, device);
	}
	if (!is_owner)
		vcs_listener_set_dirty(listener, false);
}

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *arg)
{
	const struct vcs_group_member *oldest = change->members;
	static int was_owner = -1;
	size_t i;
	int is_owner;

	(void)arg;
	for (i = 1; i < change->nr_members; i++)
		if (change->members[i].joined_seq < oldest->joined_seq)
			oldest = &change->members[i];
	is_owner = oldest == change->local;
	if (is_owner != was_owner)
		acquire_or_release_address(listener, is_owner);
	was_owner = is_owner;
	vcs_listener_done(listener, change->id, 0);
}

static void on_listener_ended(struct vcs_listener *listener, int error, void *evicted)
{
	/* Any error but an eviction means that the join failed; no address was acquired. */
	if (error != -ECONNABORTED)
		errx(1, "cannot join the group: %s", vcs_listener_error(listener)->text);
	*(bool *)evicted = true;
}

int main(int argc, char **argv)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .start_clean = true,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_group_stop, .start = on_group_start,
		.ended = on_listener_ended,
	};
	struct pollfd fds[2] = { { .events = POLLIN }, { .events = POLLIN } };
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct vcs_listener *listener;
	bool evicted = false;
	int ret;
	struct vcs_error e;
	sigset_t signals;

	if (argc != 4)
		errx(2, "usage: address CLUSTER ADDRESS/LENGTH DEVICE");
	cidr = argv[2];
	device = argv[3];
	if (sscanf(cidr, "%63[^/]", address) != 1)
		errx(2, "invalid address \"%s\"", cidr);
	snprintf(name, sizeof(name), "address:%s", address);
	if (!if_nametoindex(device))
		err(1, "%s", device);
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGTSTP, SIG_IGN);
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGHUP);
	sigprocmask(SIG_BLOCK, &signals, NULL);

	if (vcs_register_listener(&listener, argv[1], name, &options, &ops, &evicted, &e))
		errx(1, "%s", e.text);
	fds[0].fd = vcs_listener_fd(listener);
	fds[1].fd = signalfd(-1, &signals, SFD_CLOEXEC);
	while (!evicted && !fds[1].revents) {
		ret = vcs_listener_dispatch(listener);
		if (ret && ret != -ENOMEM && ret != -ENOBUFS)
			errx(1, "%s", vcs_listener_error(listener)->text);
		if (!evicted && poll(fds, 2, -1) < 0)
			err(1, "poll");
	}
	if (address_release())
		errx(1, "cannot remove %s from %s", address, device);
	vcs_unregister_listener(listener);
	return 0;
}
