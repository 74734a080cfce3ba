// SPDX-License-Identifier: GPL-2.0-only
/*
 * Attributing journals to live peers. The kernel knows which nodes have a filesystem mounted, and
 * vcs-dlmd knows their journal IDs. Counting active journals would not be enough: a peer that is
 * idle, or blocked on a missing node's lock, would mask the writes of that missing node.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>
#include "lib/dlmd_socket.h"
#include "journal_peers.h"
#include "vcsctl.h"

#define KEY_MAX	128

static FILE *connect_dlmd(void)
{
	const struct timeval timeout = { DLMD_REPLY_TIMEOUT_MS / 1000,
					 DLMD_REPLY_TIMEOUT_MS % 1000 * 1000 };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	FILE *reply = NULL;

	if (fd < 0)
		return NULL;
	if (!setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) &&
	    !setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) &&
	    !connect(fd, (const struct sockaddr *)&dlmd_socket_address,
		     sizeof(dlmd_socket_address)))
		reply = fdopen(fd, "r");
	if (!reply)
		close(fd);
	return reply;
}

json_t *journal_ids_query(void)
{
	char line[256], filesystem[65], incarnation[17], key[KEY_MAX];
	FILE *reply = connect_dlmd();
	json_t *ids = json_object();
	int journal;

	if (!reply)
		return ids;
	/* A reply that does not fit into the socket may end in the middle of a number. */
	while (fgets(line, sizeof(line), reply) && strchr(line, '\n') &&
	       sscanf(line, "journal %64s %16s %d", filesystem, incarnation, &journal) == 3) {
		snprintf(key, sizeof(key), "%s %s", filesystem, incarnation);
		json_object_set_new(ids, key, json_integer(journal));
	}
	fclose(reply);
	return ids;
}

static bool snapshot_is_local(const struct cluster_snapshot *snapshot, int64_t nodeid)
{
	return nodeid == vcs_json_int(snapshot->cluster, "local_node");
}

bool snapshot_has_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid)
{
	const json_t *member;
	size_t i;

	json_array_foreach(snapshot->members, i, member)
		if (vcs_json_int(member, "nodeid") == nodeid &&
		    !strcmp(vcs_json_str(member, "node_state"), "member"))
			return !snapshot_is_local(snapshot, nodeid);
	return false;
}

const char *group_lockspace(const json_t *member)
{
	const char *group = vcs_json_str(member, "listener");

	return strncmp(group, "dlm:", 4) ? NULL : group + 4;
}

static bool member_in_phase(const json_t *member, const char *phase)
{
	return !strcmp(vcs_json_str(member, "group_phase"), phase);
}

/* Returns false if the journal ID of @member is unknown. */
static bool peers_add_journal(struct journal_peers *peers, const json_t *ids, const json_t *member)
{
	char key[KEY_MAX];
	const json_t *id;
	uint64_t journal;

	snprintf(key, sizeof(key), "%s %s", group_lockspace(member),
		 vcs_json_str(member, "incarnation"));
	id = json_object_get(ids, key);
	if (!id)
		return false;
	/* A spectator mount has ID -1. */
	journal = json_integer_value(id);
	if (journal < sizeof(peers->journals) * CHAR_BIT)
		peers->journals |= 1ull << journal;
	return true;
}

struct journal_peers journal_peers_find(const struct cluster_snapshot *snapshot,
					const char *filesystem)
{
	/* Without quorum, the missing nodes may have mounted it since they were last seen. */
	bool used_by_missing_node = !vcs_json_true(snapshot->cluster, "quorate");
	struct journal_peers peers = { 0 };
	unsigned int unidentified = 0;
	const json_t *member;
	size_t i;

	json_array_foreach(snapshot->groups, i, member) {
		const char *lockspace = group_lockspace(member);
		int64_t nodeid = vcs_json_int(member, "nodeid");

		if (!lockspace || strcmp(lockspace, filesystem) ||
		    snapshot_is_local(snapshot, nodeid) || member_in_phase(member, "left"))
			continue;
		if (member_in_phase(member, "failed") ||
		    !snapshot_has_live_peer(snapshot, nodeid)) {
			used_by_missing_node = true;
		} else if (!member_in_phase(member, "joining") &&
			   !peers_add_journal(&peers, snapshot->journal_ids, member)) {
			peers.unidentified_node = peers.unidentified_node ?: nodeid;
			unidentified++;
		}
	}
	/* If no missing node has the filesystem mounted, an override recovers nothing on it. */
	peers.tolerated = used_by_missing_node ? 0 : unidentified;
	return peers;
}
