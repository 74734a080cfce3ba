// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unfences a disk: checks the existing keys, registers the local key on one path, tests that the
 * disk supports fencing, and takes the reservation. vcs_reserve then registers the other paths.
 *
 * The daemon may stall or be killed at any step, and a late REGISTER must not undo a fence. A
 * successful fence always removes the key. If the key is already on the disk, the daemon therefore
 * sends a REGISTER that fails unless the key is still registered. If the key is not on the disk, a
 * majority of the nodes must first confirm that no fence has removed the key. The manual has the
 * details and the remaining cases (reserve.rst, R5).
 */
#include <inttypes.h>
#include <linux/vcs.h>
#include <poll.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include "lib/sys/array.h"
#include "lib/sys/clock.h"
#include "nodes.h"
#include "transport.h"
#include "unfence.h"

#define for_each_key(key, attempt)	for_each_in(key, (attempt)->list.keys, (attempt)->list.nr)

#define KEY_FIELD(key, mask)	((uint32_t)(((key) & (mask)) >> __builtin_ctzll(mask)))
#define key_nodeid(key)		KEY_FIELD(key, VCS_RESERVE_KEY_NODEID)
#define key_nr_disks(key)	KEY_FIELD(key, VCS_RESERVE_KEY_DISKS)

/* The fields of a reservation key that stay the same when a node joins the cluster again. */
#define KEY_OWNER	(VCS_RESERVE_KEY_CLUSTER | VCS_RESERVE_KEY_NODEID | VCS_RESERVE_KEY_MACHINE)

/* Maximum backoff while waiting for a majority to confirm that this node is not fenced. */
#define CONFIRM_PAUSE_MAX_MS	1024

struct attempt {
	const struct vcs_reserve_disk *disk;
	const struct path *path;
	const struct transport *transport;
	/* Descriptor of @path. An open descriptor keeps the device number from being reused. */
	int fd;
	struct key_list list;	/* the last result of READ KEYS */
	struct node_set nodes;
	bool key_is_new;	/* this attempt registered the key on a path that had none */
	enum unfence_result result;	/* overall result for the paths tried so far */
	char *problem;
};

[[gnu::format(printf, 2, 3)]]
static bool refuse(struct attempt *attempt, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(attempt->problem, VCS_RESERVE_TEXT_SIZE, format, ap);
	va_end(ap);
	return false;
}

static bool check_command_result(struct attempt *attempt, int err)
{
	switch (err) {
	case 0:
		return true;
	case -EOPNOTSUPP:
		return refuse(attempt,
			      "persistent reservations are not supported; use a power fence device");
	case -EBADE:
		return refuse(attempt, "the disk has a conflicting reservation; see sg_persist -r");
	case -ENOSPC:
		return refuse(attempt,
			      "the array has no room for another registration; use fewer paths");
	case -E2BIG:
		return refuse(attempt,
			      "the disk has more than %d reservation keys; remove some paths",
			      VCS_RESERVE_KEYS_MAX);
	default:
		return refuse(attempt, "a reservation command failed on %s; retrying",
			      attempt->path->name);
	}
}

static bool read_keys(struct attempt *attempt)
{
	return check_command_result(attempt,
				    attempt->transport->read_keys(attempt->fd, &attempt->list));
}

static bool key_belongs_to_this_host(const struct attempt *attempt, uint64_t key)
{
	return !((key ^ attempt->disk->key) & KEY_OWNER);
}

/* If a member is listed twice, this finds its entry from the view. */
static const struct node *find_node(const struct node_set *set, uint32_t nodeid)
{
	for_each_in(node, set->nodes, set->nr)
		if (node->nodeid == nodeid)
			return node;
	return NULL;
}

/* Fail if @key belongs to another cluster, or to another host with our ID (reserve.rst, R7). */
static bool check_key_owner(struct attempt *attempt, uint64_t key)
{
	const struct vcs_reserve_disk *disk = attempt->disk;
	uint32_t nodeid = key_nodeid(key);
	uint64_t diff = key ^ disk->key;

	if (key_belongs_to_this_host(attempt, key))
		return true;
	if (diff & VCS_RESERVE_KEY_CLUSTER)
		return refuse(attempt, "another cluster has registered key %#" PRIx64, key);
	if (!(diff & VCS_RESERVE_KEY_NODEID))
		return refuse(attempt,
			      "duplicate node ID: another host is also {node %u} of %s, with key %#llx",
			      nodeid, disk->cluster, (unsigned long long)key);
	if (attempt->nodes.has_nodelist && !find_node(&attempt->nodes, nodeid))
		return refuse(attempt,
			      "node ID %u of another cluster that is also named %s has registered key %#llx",
			      nodeid, disk->cluster, (unsigned long long)key);
	/* With different lists, a fence could miss some of the disks (reserve.rst, R3). */
	if (!(disk->flags & VCS_RESERVE_DISK_LIST_AGREED) && diff & VCS_RESERVE_KEY_DISKS)
		return refuse(attempt,
			      "{node %u} lists %u disks, but this node lists %u; the disk lists must be identical",
			      nodeid, key_nr_disks(key), key_nr_disks(disk->key));
	return true;
}

/* Call this after reading the keys, so that the key of a node that has just joined is known. */
static bool check_all_key_owners(struct attempt *attempt)
{
	int err = query_node_set(&attempt->nodes, attempt->disk->cluster);

	if (err)
		return refuse(attempt, "cannot list the nodes: %s; retrying", strerror(-err));
	for_each_key(key, attempt)
		if (!check_key_owner(attempt, *key))
			return false;
	return true;
}

static bool node_has_key(const struct attempt *attempt, uint32_t nodeid)
{
	for_each_key(key, attempt)
		if (key_nodeid(*key) == nodeid)
			return true;
	return false;
}

/*
 * Fail if a member that joined before this node has no key on the disk, because taking the
 * reservation would block that member's writes.
 */
static bool check_older_members_have_keys(struct attempt *attempt)
{
	const struct node_set *set = &attempt->nodes;
	const struct node *node, *self = find_node(set, key_nodeid(attempt->disk->key));

	for (node = set->nodes; self && node < set->nodes + set->nr; node++)
		if (node->joined_generation && node->joined_generation < self->joined_generation &&
		    !node_has_key(attempt, node->nodeid))
			return refuse(attempt,
				      "{node %u} has no reservation key on any disk; run \"vcsctl check\" on that node",
				      node->nodeid);
	return true;
}

/*
 * Repeat the ioctl @command (VCS_RESERVE_BEGIN_UNFENCE or VCS_RESERVE_END_UNFENCE) until a majority
 * of the nodes has confirmed that this node is not fenced. Returns false on error or timeout.
 */
static bool wait_for_majority_confirmation(struct attempt *attempt, int device,
					   unsigned long command)
{
	/* Round the time of the disk's last reply up, so that age_ms is rounded down. */
	uint64_t replied_ms = now_ms() + 1;
	struct vcs_reserve_path arg = {
		.disk_id = attempt->disk->id,
		.major = major(attempt->path->device),
		.minor = minor(attempt->path->device),
	};

	for (unsigned int pause_ms = 2; pause_ms <= CONFIRM_PAUSE_MAX_MS; pause_ms *= 2) {
		uint64_t now;

		poll(NULL, 0, pause_ms);
		now = now_ms();
		arg.age_ms = now > replied_ms ? now - replied_ms : 0;
		if (!ioctl(device, command, &arg))
			return true;
		if (errno != EAGAIN)
			break;
	}
	if (errno == EAGAIN)
		return refuse(attempt,
			      "waiting for a majority to confirm that this node is not fenced");
	if (errno == ENOLINK)
		return refuse(attempt, "waiting for quorum");
	if (errno == EBUSY)
		return refuse(attempt,
			      "waiting for outstanding commands on a removed disk path to time out");
	return refuse(attempt, "vcs_reserve cannot use %s: %m; retrying", attempt->path->name);
}

/*
 * Register this node's key. If the path already has a key, replace that key only if it belongs to
 * this host. Any other key on this path belongs to a cloned host that has the same initiator name.
 * Replacing that key would cut off the other host's access (reserve.rst, R7).
 */
static bool register_key(struct attempt *attempt)
{
	uint64_t key = attempt->disk->key;
	int err = attempt->transport->register_key(attempt->fd, 0, key);

	attempt->key_is_new = err != -EBADE;
	for (size_t i = 0; i < attempt->list.nr && err == -EBADE; i++)
		if (key_belongs_to_this_host(attempt, attempt->list.keys[i]))
			err = attempt->transport->register_key(attempt->fd, attempt->list.keys[i],
							       key);
	if (err == -EBADE)
		return refuse(attempt,
			      "another node has this host's iSCSI initiator name or NVMe host ID; make it unique");
	return check_command_result(attempt, err);
}

/*
 * Return true if another node could fence this node on this disk now. That requires that this
 * node's key is already on the disk. It also requires that the disk has been fully added to the
 * cluster, because fences ignore the disk until then (reserve.rst, R3).
 */
static bool own_key_can_be_preempted(const struct attempt *attempt)
{
	if (attempt->disk->state == VCS_DISK_STATE_REGISTERING)
		return false;
	for_each_key(key, attempt)
		if (*key == attempt->disk->key)
			return true;
	return false;
}

/*
 * Check that this node's key is registered on this path. An interrupted attempt to unfence may
 * continue only on the path on which that attempt registered the key (reserve.rst, R5).
 */
static bool reregister_existing_key(struct attempt *attempt)
{
	uint64_t key = attempt->disk->key;
	int err = attempt->transport->register_key(attempt->fd, key, key);

	if (err != -EBADE)
		return check_command_result(attempt, err);
	/* If unfencing failed on an earlier path, keep that error: the key may be on that path. */
	if (attempt->result == UNFENCE_FAILED)
		return false;
	return refuse(attempt,
		      "unfencing was interrupted after it registered this node's reservation key on another path; restore that path, or leave and rejoin the cluster");
}

/*
 * Test for PREEMPT AND ABORT by preempting a key that no node can have. A disk that implements the
 * command reports a reservation conflict (reserve.rst, R2).
 */
static bool probe_preempt_support(struct attempt *attempt)
{
	uint64_t key = attempt->disk->key;
	int err = attempt->transport->preempt(attempt->fd, key, key & ~VCS_RESERVE_KEY_CLUSTER);

	if (err == -EOPNOTSUPP)
		return refuse(attempt,
			      "the target does not support PREEMPT AND ABORT, so it cannot fence; use a power fence device");
	return err == -EBADE || check_command_result(attempt, err);
}

/* Return a key that an earlier incarnation of this node has left behind, or 0. */
static uint64_t find_stale_key(const struct attempt *attempt)
{
	for_each_key(key, attempt)
		if (*key != attempt->disk->key && key_belongs_to_this_host(attempt, *key))
			return *key;
	return 0;
}

/* Preempt the keys that earlier incarnations of this node have left on the other paths. */
static bool preempt_stale_keys(struct attempt *attempt)
{
	size_t attempts = attempt->list.nr;
	uint64_t stale;

	while ((stale = find_stale_key(attempt))) {
		attempt->key_is_new = false;
		if (!attempts--)
			return refuse(attempt, "PREEMPT left stale reservation key %#" PRIx64,
				      stale);
		if (!check_command_result(attempt, attempt->transport->preempt(attempt->fd,
									       attempt->disk->key,
									       stale)) ||
		    !read_keys(attempt))
			return false;
	}
	return true;
}

static bool send_reserve_command(struct attempt *attempt)
{
	return check_command_result(attempt,
				    attempt->transport->reserve(attempt->fd, attempt->disk->key));
}

/*
 * Take the reservation. First check the keys again, because another cluster may have registered a
 * key while this node was registering its own.
 */
static bool take_reservation(struct attempt *attempt)
{
	if (!read_keys(attempt) || !check_all_key_owners(attempt) ||
	    !probe_preempt_support(attempt) || !send_reserve_command(attempt))
		return false;
	/*
	 * Repeat RESERVE after preempting stale keys, to verify that this path still has access. An
	 * unpatched LIO target revokes the access when removing the key of an earlier session.
	 */
	return !find_stale_key(attempt) ||
	       (preempt_stale_keys(attempt) && send_reserve_command(attempt));
}

static void unfence_through_path(struct attempt *attempt, int device, bool is_first_disk)
{
	bool has_key;

	if (!check_all_key_owners(attempt) ||
	    (is_first_disk && !check_older_members_have_keys(attempt)) ||
	    !wait_for_majority_confirmation(attempt, device, VCS_RESERVE_BEGIN_UNFENCE))
		return;
	attempt->key_is_new = false;
	has_key = own_key_can_be_preempted(attempt) ? reregister_existing_key(attempt) :
						      register_key(attempt);
	if (has_key && take_reservation(attempt) &&
	    wait_for_majority_confirmation(attempt, device, VCS_RESERVE_END_UNFENCE)) {
		attempt->result = UNFENCE_DONE;
		return;
	}
	/*
	 * Roll back only a new registration. If the key replaced an earlier key, keep the new key:
	 * it may be the disk's last key, and its removal would release the reservation.
	 */
	if (attempt->key_is_new)
		attempt->transport->register_key(attempt->fd, attempt->disk->key, 0);
	attempt->result = UNFENCE_FAILED;
}

static bool path_leads_to_disk(struct attempt *attempt)
{
	const struct transport *transport = attempt->transport;
	const struct path *path = attempt->path;

	if (path_is_unchanged(path) &&
	    (!transport->leads_to || transport->leads_to(attempt->fd, path->wwid)))
		return true;
	return refuse(attempt, "%s does not respond, or now maps to a different disk", path->name);
}

enum unfence_result disk_unfence(int device, const struct vcs_reserve_disk *disk,
				 const struct path_list *paths, bool is_first_disk,
				 char problem[VCS_RESERVE_TEXT_SIZE])
{
	struct attempt attempt = { .disk = disk, .result = UNFENCE_WAITING, .problem = problem };

	refuse(&attempt, "the disk does not respond");
	/* Try all paths, because a path may report the keys but reject the other commands. */
	for_each_in(path, paths->paths, paths->nr) {
		autoclose int fd = path_transport(path)->open(path->name);

		attempt.path = path;
		attempt.transport = path_transport(path);
		attempt.fd = fd;
		if (fd >= 0 && path_leads_to_disk(&attempt) && read_keys(&attempt))
			unfence_through_path(&attempt, device, is_first_disk);
		if (attempt.result == UNFENCE_DONE)
			break;
	}
	return attempt.result;
}
