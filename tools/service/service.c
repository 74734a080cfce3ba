// SPDX-License-Identifier: GPL-2.0-only
/* The duties of vcs@.service. */
#include <fcntl.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include "lib/cluster/bootstrap_record.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "responder.h"
#include "service.h"
#include "store.h"

void service_set_status(const char *status, const char *reason)
{
	sd_notifyf(0, "STATUS=%s%s%s", status, *reason ? ": " : "", reason);
}

/*
 * Two processes would overwrite each other's temporary files when they store a nodelist, and
 * stopping either would leave the cluster.
 *
 * The lock is held until the process exits. Like a cluster name, it is specific to a network
 * namespace. If the lock file cannot be created, join anyway: the cluster may need this node.
 */
static int lock_instance(struct conf *conf)
{
	struct flock lock = { .l_type = F_WRLCK };
	struct stat netns = {};

	stat("/proc/self/ns/net", &netns);
	mkdir(RUN_DIR, 0755);
	autofree char *path = format(RUN_DIR "/%s.%ju.lock", conf->cluster,
				     (uintmax_t)netns.st_ino);
	int fd = file_open(O_RDWR | O_CREAT, "%s", path);

	if (fd >= 0 && !fcntl(fd, F_SETLK, &lock))
		return 0;
	if (fd >= 0 && errno == EAGAIN)
		return conf_fail(conf, EBUSY,
				 "\"vcsctl cluster up --foreground\" is already running for %s on this host; see \"systemctl status vcs@%s\", or omit --foreground to wait for quorum",
				 conf->cluster, conf->cluster);
	fprintf(stderr,
		"vcsctl: warning: cannot lock %s, so a second instance would not be detected: %m\n",
		path);
	return 0;
}

int service_start(struct service *service, struct conf *conf, uint32_t local)
{
	sigset_t stop;

	/* Before the threads start, which inherit the mask. */
	sigemptyset(&stop);
	sigaddset(&stop, SIGINT);
	sigaddset(&stop, SIGTERM);
	sigprocmask(SIG_BLOCK, &stop, NULL);
	signal(SIGPIPE, SIG_IGN);
	*service = (struct service){ .conf = conf, .signal_fd = signalfd(-1, &stop, SFD_CLOEXEC) };
	if (service->signal_fd < 0)
		return conf_fail(conf, EIO, "cannot wait for signals: %m");
	int err = lock_instance(conf);

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (!err)
		responders_start(conf->path, local);
	return err;
}

/*
 * A new cluster does not form until all nodes are up; otherwise it would fence a node that is still
 * being installed. With the record, a majority is enough from this host's next boot on. Safety does
 * not depend on this wait: absent nodes are always fenced before any I/O starts.
 */
void service_note_members(const struct service *service, uint32_t nr_members)
{
	const struct conf *conf = service->conf;

	if (conf->nr_nodes && nr_members == conf->nr_nodes &&
	    !bootstrap_record_update(conf->cluster, conf->nodes, conf->nr_nodes))
		fprintf(stderr,
			BOOTSTRAP_RECORD_PATH
			": %m; cannot save the list of cluster members, so the next boot will wait for all nodes to join\n",
			conf->cluster);
}

static int store_nodelist(struct service *service, const struct nodelist *nodelist,
			  struct vcs_client *client)
{
	struct conf *conf = service->conf;
	int err = nodelist->config_version ? store_nodelist_files(conf, nodelist) : 0;

	if (err) {
		if (strcmp(service->logged_error, conf->error))
			fprintf(stderr, "%s: cannot store the nodelist: %s\n", conf->cluster,
				conf->error);
		strcpy(service->logged_error, conf->error);
		return err;
	}
	*service->logged_error = '\0';
	return store_notify_kernel(conf, nodelist, client);
}

static void forget_nodeid_if_member(const struct vcs_message *member, void *nodeid)
{
	if (vcs_message_u32(member, VCS_A_NODEID) == *(uint32_t *)nodeid)
		*(uint32_t *)nodeid = 0;
}

/*
 * A removed node leaves (safety.rst, T3), which fails while local filesystems or services use the
 * cluster. Returns false once the node is out of the view.
 */
static bool try_leave_after_removal(struct service *service, struct vcs_client *client,
				    uint32_t nodeid)
{
	const char *cluster = service->conf->cluster;

	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	int err = vcs_client_dump(client, forget_nodeid_if_member, &nodeid);

	if (nodeid)
		return err;
	if (!service->has_logged_removal)
		fprintf(stderr,
			"%s: this node was removed from the nodelist, and will leave once its own cluster filesystems are unmounted and its cluster services have stopped\n",
			cluster);
	service->has_logged_removal = true;
	service_set_status("removed",
			   "unmount the cluster filesystems so that this node can leave");
	vcs_client_begin(client, VCS_CMD_LEAVE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_call(client, NULL, NULL);
	return true;
}

bool service_work(struct service *service, struct vcs_client *client)
{
	DEFINE_NODELIST(nodelist);

	if (!service->conf->nr_nodes || nodelist_read(&nodelist, client, service->conf->cluster) ||
	    (nodelist.config_version && !nodelist.blob_len))
		return false;
	/* The first time, store even an old nodelist, to regenerate NAME.key and NAME.conf. */
	if ((!service->has_stored || !nodelist_is_stored(&nodelist)) &&
	    store_nodelist(service, &nodelist, client)) {
		service_set_status("cannot store the nodelist", service->conf->error);
		return true;
	}
	service->has_stored = true;
	return local_node_is_removed(&nodelist) &&
	       try_leave_after_removal(service, client, nodelist.self);
}
