// SPDX-License-Identifier: GPL-2.0-only
/*
 * The protocol by which a mounting node verifies that it has the same disk as the other nodes.
 *
 * The mounting node sends a request, and every member of the health group answers it. Requests are
 * totally ordered, and that order serializes simultaneous mounts: a node whose own request came
 * first answers later requests only after its own check is over. The kernel creates one lockspace
 * at a time, so each node has at most one request.
 *
 * Each disk marker is written by a separate thread. If the health thread waited for a hung disk,
 * the core would regard the daemon as stalled.
 *
 * Locking: lock protects all mutable state, except the fields of @check that only one thread uses.
 * The lock is never held during disk I/O.
 */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/dlm_group.h"
#include "lib/fs_location.h"
#include "lib/gfs2_disk.h"
#include "lib/group_members.h"
#include "lib/log.h"
#include "disk_check.h"
#include "disk_marker.h"
#include "dlm.h"
#include "errors.h"
#include "gfs2.h"
#include "partition.h"
#include "thread.h"

#define REPEAT_MS	250		/* delay before an inconclusive request is repeated */
#define WRITE_HUNG_MS	1500		/* a disk is hung if no write completes for this long */
#define SLOW_MS		5000		/* log a message if a check takes this long */

/*
 * The message types: a request and its possible answers. If members give different answers, the one
 * with the highest value takes precedence.
 */
enum msg_type {
	MSG_REQUEST,
	MSG_NOT_MOUNTED,
	MSG_CANNOT_WRITE,
	MSG_WRITTEN,		/* the sender has written a new marker for this request */
};

/* An answer is a copy of the request with another @type. */
struct check_msg {
	/* always 0, to distinguish this message from a health report */
	uint64_t zero;
	uint64_t recovery_seq;
	uint64_t number;	/* the requester's sequence number for this request */
	uint32_t requester;	/* the requesting node's index in the member list */
	uint32_t type;
	char ls_name[DLM_NAME_MAX + 8];
};

/* A member's latest request, which passes through these states in order, and may skip some. */
struct request {
	enum {
		REQUEST_NONE,
		/* This node will answer once the check of its own disk has finished. */
		REQUEST_DEFERRED,
		REQUEST_RECEIVED,
		REQUEST_WRITING,
		REQUEST_ANSWERED,	/* the answer in @msg must still be sent */
	} state;
	struct check_msg msg;
	/* Position of this request among those delivered since the last recovery. */
	uint32_t position;
};

struct answers {
	uint64_t missing;	/* bitmap of the members that have not answered */
	enum msg_type best;	/* the answer with the highest precedence so far */
	uint32_t nodeid;	/* the first node that answered with @best */
	/*
	 * The node IDs of the members that answered MSG_CANNOT_WRITE. The array is indexed by
	 * member, and all other elements are 0.
	 */
	uint32_t cannot_write[GROUP_NODES_MAX];
};

enum verdict {
	VERDICT_WAIT,
	/* A member has written a marker, so look for it on the local disk. */
	VERDICT_COMPARE,
	/* Other nodes have the filesystem mounted, but none could write a marker. */
	VERDICT_UNVERIFIED,
	/* No member of the health group has the filesystem mounted. */
	VERDICT_FIRST,
};

/*
 * The local request passes through these states in order. The state returns to CHECK_IDLE when the
 * request has a result, or when a recovery starts.
 */
enum check_state {
	CHECK_IDLE,
	CHECK_UNSENT,
	CHECK_SENT,
	CHECK_DELIVERED,
};

struct write_job {
	struct check_msg msg;
	uint32_t position;
	dev_t device;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const char *cluster;
static void (*wake_health_thread)(void);
static struct lockspace_disk *admitted_disks;

/* The current members of the health group */
static uint64_t recovery_seq;
static uint32_t nodeids[GROUP_NODES_MAX];
static size_t nr_members, local;
static struct request requests[GROUP_NODES_MAX];
/* Number of requests delivered since the last recovery, which is the same on all members. */
static uint32_t nr_requests;

static unsigned int nr_writes;		/* threads that are writing a marker */
/* Start of the current wait for a marker write to complete, used to detect a hung disk. */
static uint64_t writes_progress_ms;

/*
 * The state of the check of a local disk. @before, @request_at_ms and @log_at_ms are used only by
 * the thread of @disk's lockspace.
 */
static struct {
	/* The disk that is being checked, or NULL if no check is in progress. */
	const struct lockspace_disk *disk;
	enum check_state state;
	struct check_msg request;
	struct answers answers;
	/* ID of a lockspace member that cannot answer because its vcs-dlmd is not running, or 0. */
	uint32_t absent_nodeid;
	struct disk_marker before;		/* the marker before the request was sent */
	uint64_t request_at_ms, log_at_ms;
} check;

/* Evaluation of the answers */

static void tally_member_answer(struct answers *answers, size_t member, uint32_t nodeid,
				enum msg_type type)
{
	answers->missing &= ~BIT(member);
	if (type > answers->best) {
		answers->best = type;
		answers->nodeid = nodeid;
	}
	if (type == MSG_CANNOT_WRITE)
		answers->cannot_write[member] = nodeid;
}

static bool node_cannot_write_marker(const struct answers *answers, uint32_t nodeid)
{
	for (size_t i = 0; i < GROUP_NODES_MAX; i++)
		if (answers->cannot_write[i] == nodeid)
			return true;
	return false;
}

/*
 * Decide the next step of the disk check. A marker from a single node is enough to compare the
 * disks, so a node with a hung disk delays a mount only if no other node can write the marker.
 */
static enum verdict decide_action_from_answers(const struct answers *answers)
{
	if (answers->best == MSG_WRITTEN)
		return VERDICT_COMPARE;
	if (answers->missing)
		return VERDICT_WAIT;
	return answers->best == MSG_CANNOT_WRITE ? VERDICT_UNVERIFIED : VERDICT_FIRST;
}

static bool is_same_request(const struct check_msg *a, const struct check_msg *b)
{
	return a->recovery_seq == b->recovery_seq && a->requester == b->requester &&
	       a->number == b->number;
}

/* Answering requests */

static void queue_marker_answer_locked(struct request *request, enum msg_type answer)
{
	request->msg.type = answer;
	request->state = REQUEST_ANSWERED;
}

static void *marker_write_thread(void *arg)
{
	struct write_job *job = arg;
	struct request *request = &requests[job->msg.requester];
	const char *error = "this is a spectator mount";

	disk_io_begin();
	if (!gfs2_is_spectator(cluster, job->msg.ls_name))
		error = disk_marker_write(job->device, job->msg.recovery_seq, job->position);
	disk_io_end();
	if (error)
		log_text(LOG_NOTICE,
			 "%s: cannot write the disk marker that a mounting node requested: %s",
			 job->msg.ls_name, error);
	pthread_mutex_lock(&lock);
	if (request->state == REQUEST_WRITING && is_same_request(&request->msg, &job->msg))
		queue_marker_answer_locked(request, error ? MSG_CANNOT_WRITE : MSG_WRITTEN);
	nr_writes--;
	writes_progress_ms = now_ms();
	pthread_mutex_unlock(&lock);
	free(job);
	wake_health_thread();
	return NULL;
}

/*
 * Start a thread that writes the marker. If that fails for lack of memory, @request keeps its
 * state, and disk_check_send_pending() tries again.
 */
static void start_marker_write_locked(struct request *request, dev_t device)
{
	struct write_job *job = malloc(sizeof(*job));

	if (!job)
		return;
	*job = (struct write_job){ request->msg, request->position, device };
	if (thread_start(marker_write_thread, job, DISK_THREAD_STACK)) {
		free(job);
		return;
	}
	request->state = REQUEST_WRITING;
	if (!nr_writes++)
		writes_progress_ms = now_ms();
}

static void serve_marker_request_locked(struct request *request)
{
	const struct lockspace_disk *disk = admitted_disks;

	while (disk && strcmp(disk->ls_name, request->msg.ls_name))
		disk = disk->next;
	if (disk && disk->device)
		start_marker_write_locked(request, disk->device);
	else
		queue_marker_answer_locked(request, disk ? MSG_CANNOT_WRITE : MSG_NOT_MOUNTED);
}

static void receive_marker_request_locked(const struct check_msg *msg)
{
	struct request *request = &requests[msg->requester];

	*request = (struct request){ REQUEST_RECEIVED, *msg, ++nr_requests };
	if (check.state == CHECK_SENT && is_same_request(msg, &check.request))
		check.state = CHECK_DELIVERED;
	else if (check.state == CHECK_DELIVERED && !strcmp(msg->ls_name, check.request.ls_name))
		request->state = REQUEST_DEFERRED;
}

void disk_check_receive(size_t member, const void *data, size_t len)
{
	struct check_msg msg;

	if (len != sizeof(msg))
		return;
	memcpy(&msg, data, len);
	if (msg.type > MSG_WRITTEN)
		return;
	msg.ls_name[DLM_NAME_MAX] = '\0';
	pthread_mutex_lock(&lock);
	if (msg.type == MSG_REQUEST) {
		if (msg.recovery_seq == recovery_seq && msg.requester == member)
			receive_marker_request_locked(&msg);
	} else if (check.state == CHECK_DELIVERED && is_same_request(&msg, &check.request)) {
		tally_member_answer(&check.answers, member, nodeids[member], msg.type);
	}
	pthread_mutex_unlock(&lock);
}

bool disk_check_send_pending(struct vcs_listener *listener)
{
	bool all_sent;

	pthread_mutex_lock(&lock);
	if (check.state == CHECK_UNSENT &&
	    !vcs_listener_send(listener, VCS_NO_RECOVERY, &check.request, sizeof(check.request)))
		check.state = CHECK_SENT;
	all_sent = check.state != CHECK_UNSENT;
	for (struct request *request = requests; request < requests + nr_members; request++) {
		if (request->state == REQUEST_RECEIVED)
			serve_marker_request_locked(request);
		if (request->state == REQUEST_ANSWERED &&
		    !vcs_listener_send(listener, VCS_NO_RECOVERY, &request->msg,
				       sizeof(request->msg)))
			request->state = REQUEST_NONE;
		if (request->state == REQUEST_RECEIVED || request->state == REQUEST_ANSWERED)
			all_sent = false;
	}
	pthread_mutex_unlock(&lock);
	return all_sent;
}

void disk_check_start_recovery(const struct vcs_change *change)
{
	pthread_mutex_lock(&lock);
	recovery_seq = change->id.seq;
	nr_members = change->nr_members;
	nr_requests = 0;
	for (size_t i = 0; i < nr_members; i++) {
		nodeids[i] = change->members[i].nodeid;
		requests[i].state = REQUEST_NONE;
		if (nodeids[i] == change->local->nodeid)
			local = i;
	}
	check.state = CHECK_IDLE;
	pthread_mutex_unlock(&lock);
}

bool disk_check_write_is_hung(void)
{
	bool hung;

	pthread_mutex_lock(&lock);
	hung = nr_writes && now_ms() - writes_progress_ms >= WRITE_HUNG_MS;
	pthread_mutex_unlock(&lock);
	return hung;
}

uint32_t disk_check_get_node_without_daemon(void)
{
	uint32_t nodeid;

	pthread_mutex_lock(&lock);
	nodeid = check.disk ? check.absent_nodeid : 0;
	pthread_mutex_unlock(&lock);
	return nodeid;
}

/* Checking the disk that this node is mounting */

struct member_query {
	const char *ls_name;
	const struct answers *answers;
	uint32_t local_nodeid;
	uint32_t found_nodeid;
};

static void note_possible_marker_writer(const struct group_member *member, void *arg)
{
	const char *ls_name = dlm_group_lockspace_name(member->group);
	struct member_query *query = arg;

	/*
	 * Skip the nodes that use the vcs_dlm module, because they never answer. That module uses a
	 * different listener level, so the core will not let this node join their group anyway.
	 */
	if (member->level != VCS_LEVEL_LOCK)
		return;
	if (ls_name && !strcmp(ls_name, query->ls_name) && member->nodeid != query->local_nodeid &&
	    !node_cannot_write_marker(query->answers, member->nodeid))
		query->found_nodeid = member->nodeid;
}

/*
 * Check whether all other members of the lockspace's group have answered MSG_CANNOT_WRITE. Returns
 * true only if the group could be read and all of them have.
 *
 * A member does not answer at all if its daemon has exited or is in a handover. The ID of such a
 * member is saved for disk_check_get_node_without_daemon().
 */
static bool no_peer_can_write_marker(const char *ls_name, const struct answers *answers,
				     uint32_t local_nodeid)
{
	struct member_query query = { ls_name, answers, local_nodeid, 0 };
	int err = group_members_walk(cluster, note_possible_marker_writer, &query);

	pthread_mutex_lock(&lock);
	check.absent_nodeid = query.found_nodeid;
	pthread_mutex_unlock(&lock);
	return !err && !query.found_nodeid;
}

static int log_disk_read_error(const struct lockspace_disk *disk)
{
	log_kmsg_error("%s: cannot mount: %s", disk->ls_name,
		       errno == EPROTONOSUPPORT ? "the disk marker is from a newer version of VCS" :
						  "cannot read the disk");
	return -EIO;
}

/*
 * Return true if @marker was written for the local request or for a later request in the current
 * recovery. (A later marker may have overwritten the marker for the local request.)
 *
 * A marker for an earlier request proves nothing, because its write may have been delayed. In the
 * meantime, the writer may have unmounted, and the other nodes may have mounted a different disk.
 */
static bool marker_is_recent_enough(const struct disk_marker *marker)
{
	bool current;

	pthread_mutex_lock(&lock);
	current = marker->recovery_seq == recovery_seq &&
		  marker->position >= requests[local].position;
	pthread_mutex_unlock(&lock);
	return current;
}

/*
 * Check that the marker that node @nodeid has written is visible on @disk. Returns 0 if it is,
 * -EAGAIN if the check is inconclusive, or an error that must fail the mount.
 */
static int verify_marker_is_on_disk(const struct lockspace_disk *disk, uint32_t nodeid)
{
	static const char remedy[] =
		"one disk may be a snapshot or clone: mount the original on all nodes";
	char path[DISK_PATH_MAX] = "the device";
	struct disk_marker after;

	if (!disk_marker_read(disk->device, &after))
		return log_disk_read_error(disk);
	if (memcmp(&after, &check.before, sizeof(after)))
		return marker_is_recent_enough(&after) ? 0 : -EAGAIN;
	disk_find_path(path, disk->device);
	log_kmsg_error("%s: cannot mount: %s is not the disk that node %u has mounted; %s",
		       disk->ls_name, path, nodeid, remedy);
	return -EMEDIUMTYPE;
}

/* Check a disk that no other node can confirm (safety.rst, D7). Returns true if it may be used. */
static bool disk_is_recorded_location(const struct lockspace_disk *disk)
{
	const char *cause = fs_location_check(disk->device);
	char path[DISK_PATH_MAX] = "DEVICE";

	if (!cause)
		return true;
	disk_find_path(path, disk->device);
	log_kmsg_error("%s: cannot mount: %s may be a copy: %s; %s \"vcsctl fs moved %s\"",
		       disk->ls_name, path, cause, "mount the original, or run", path);
	return false;
}

static void add_admitted_disk_locked(struct lockspace_disk *disk)
{
	disk->admitted = true;
	disk->next = admitted_disks;
	admitted_disks = disk;
}

/*
 * End the local request with @result, or repeat the request if @result is -EAGAIN. Returns the
 * value that disk_check_poll() must return.
 *
 * A successful check is also repeated if a recovery has started since the request. In that
 * recovery, another node may have joined the health group, received MSG_NOT_MOUNTED, and mounted
 * another disk.
 */
static int finish_or_retry_disk_check(struct lockspace_disk *disk, int result)
{
	pthread_mutex_lock(&lock);
	if (!result && check.state != CHECK_DELIVERED)
		result = -EAGAIN;
	if (!result)
		add_admitted_disk_locked(disk);
	if (result != -EAGAIN)
		check.disk = NULL;
	check.state = CHECK_IDLE;
	for (size_t i = 0; i < nr_members; i++)
		if (requests[i].state == REQUEST_DEFERRED)
			requests[i].state = REQUEST_RECEIVED;
	pthread_mutex_unlock(&lock);
	wake_health_thread();
	return result;
}

static int queue_marker_request(struct lockspace_disk *disk)
{
	if (now_ms() < check.request_at_ms)
		return -EAGAIN;
	if (!disk_marker_read(disk->device, &check.before))
		return finish_or_retry_disk_check(disk, log_disk_read_error(disk));
	pthread_mutex_lock(&lock);
	check.request = (struct check_msg){
		.recovery_seq = recovery_seq,
		.number = check.request.number + 1,
		.requester = local,
		.type = MSG_REQUEST,
	};
	snprintf(check.request.ls_name, sizeof(check.request.ls_name), "%s", disk->ls_name);
	check.answers = (struct answers){ .missing = UINT64_MAX >> (GROUP_NODES_MAX - nr_members) };
	check.state = CHECK_UNSENT;
	pthread_mutex_unlock(&lock);
	wake_health_thread();
	return -EAGAIN;
}

/* Act on the answers to the local request. The return values are those of disk_check_poll(). */
static int evaluate_marker_answers(struct lockspace_disk *disk, const struct answers *answers,
				   uint32_t local_nodeid)
{
	enum verdict verdict = decide_action_from_answers(answers);

	if (verdict == VERDICT_WAIT)
		return -EAGAIN;
	if (verdict == VERDICT_COMPARE)
		return finish_or_retry_disk_check(disk,
						  verify_marker_is_on_disk(disk, answers->nodeid));
	if (!no_peer_can_write_marker(disk->ls_name, answers, local_nodeid)) {
		check.request_at_ms = now_ms() + REPEAT_MS;
		return finish_or_retry_disk_check(disk, -EAGAIN);
	}
	if (!disk_is_recorded_location(disk))
		return finish_or_retry_disk_check(disk, -EMEDIUMTYPE);
	if (verdict == VERDICT_UNVERIFIED)
		log_text(LOG_WARNING,
			 "%s: mounting without verifying that the disk is not a copy: node %u cannot write the disk marker",
			 disk->ls_name, answers->nodeid);
	return finish_or_retry_disk_check(disk, 0);
}

int disk_check_poll(struct lockspace_disk *disk)
{
	enum check_state state;
	struct answers answers;
	uint32_t local_nodeid;
	bool may_proceed;

	if (!disk->device) {
		disk_check_add_admitted_disk(disk);
		return 0;
	}
	pthread_mutex_lock(&lock);
	if (!check.disk) {
		check.disk = disk;
		check.absent_nodeid = 0;
		check.log_at_ms = now_ms() + SLOW_MS;
	}
	/* After a handover, the health group has no members until its first recovery. */
	may_proceed = check.disk == disk && nr_members;
	state = check.state;
	answers = check.answers;
	local_nodeid = nodeids[local];
	pthread_mutex_unlock(&lock);
	if (!may_proceed)
		return -EAGAIN;
	if (now_ms() >= check.log_at_ms) {
		check.log_at_ms = UINT64_MAX;
		log_kmsg_error("%s: the mount is waiting for another node to verify the disk: %s",
			       disk->ls_name, "run \"vcsctl status\" to see why");
	}
	return state == CHECK_IDLE ? queue_marker_request(disk) :
				     evaluate_marker_answers(disk, &answers, local_nodeid);
}

void disk_check_add_admitted_disk(struct lockspace_disk *disk)
{
	pthread_mutex_lock(&lock);
	add_admitted_disk_locked(disk);
	pthread_mutex_unlock(&lock);
}

void disk_check_remove_disk(struct lockspace_disk *disk)
{
	struct lockspace_disk **pos = &admitted_disks;

	pthread_mutex_lock(&lock);
	while (*pos && *pos != disk)
		pos = &(*pos)->next;
	if (*pos)
		*pos = disk->next;
	/* An eviction can end the mount while the check of its disk is still in progress. */
	if (check.disk == disk) {
		check.disk = NULL;
		check.state = CHECK_IDLE;
	}
	pthread_mutex_unlock(&lock);
}

void disk_check_init(const char *name, void (*wake)(void))
{
	cluster = name;
	wake_health_thread = wake;
}
