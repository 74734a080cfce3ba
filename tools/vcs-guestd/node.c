// SPDX-License-Identifier: GPL-2.0-only
/* See node.h. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "node.h"

#define TICK_MS		250
#define BLOCKED_MS	20
#define AGAIN_MS	15000
#define SETTLE_MS	30000	/* or the first daemon of a cluster would get all guests */
#define TAKEN_MS	30000	/* a drain waits so long for the next host of a guest */
#define BETWEEN_MS	1000
#define MIGRATE_MS	60000	/* then a drain begins with the next guest: this one may hang */

void node_begin(struct node *node, uint64_t tag, uint64_t now_ms)
{
	node->tag = tag;
	node->heard_tag = node->tag;
	node->begin_ms = now_ms;
	strcpy(node->libvirt, "libvirt has not answered yet");
}

struct local *node_local(struct node *node, const struct guest *guest)
{
	return &node->locals[guest - node->table.guests];
}

static bool send_word(struct node *node, uint64_t round, struct word *word)
{
	word->magic = WORD_MAGIC;
	word->time = node->time;
	if (!outside_send(node, round, word))
		return true;
	node->is_blocked = true;
	return false;
}

static bool node_say(struct node *node, struct word *word)
{
	word->tag = node->tag + 1;
	if (!send_word(node, 0, word))
		return false;
	node->tag++;
	return true;
}

static bool begin_job(struct node *node, const struct job *job)
{
	if (node->nr_jobs == JOBS_MAX || !outside_work(node, job))
		return false;
	node->nr_jobs++;
	return true;
}

/* See ask.h. */

#define WAIT_MS		30000
#define COMES_MS	10000

static void answer(struct node *node, struct ask *ask, enum verdict verdict, const char *text)
{
	int id = ask->id;

	ask->id = 0;
	outside_answer(node, id, verdict, text);
}

__attribute__((format(printf, 3, 4)))
static void refuse(struct node *node, struct ask *ask, const char *fmt, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	answer(node, ask, VERDICT_NO, text);
}

enum verdict ask_expect(struct node *node, const char *name)
{
	const struct guest *guest = table_guest(&node->table, name);

	if (!guest)
		return VERDICT_UNKNOWN;
	/* Its definition would arrive where the table does not have it, and be undefined. */
	if (guest->state < GUEST_RUNS && guest->state != GUEST_ARRIVES)
		return VERDICT_NO;
	node_local(node, guest)->comes_ms = node->now_ms + COMES_MS;
	return VERDICT_YES;
}

void ask_begin(struct node *node, int id, enum word_kind kind, const char *name, uint32_t prefer)
{
	const struct guest *guest = table_guest(&node->table, name);
	struct ask *ask = node->asks;
	struct local *local;

	if (!guest || !node->has_table) {
		outside_answer(node, id, VERDICT_UNKNOWN, "");
		return;
	}
	local = node_local(node, guest);
	/* A look from before would say that no QEMU is here. */
	local->fresh = false;
	if (kind == WORD_STARTS) {
		kind = node->now_ms < local->comes_ms ? WORD_HAS : WORD_STARTS;
		local->comes_ms = 0;
	}
	while (ask < node->asks + ASKS_MAX && ask->id)
		ask++;
	if (ask == node->asks + ASKS_MAX) {
		outside_answer(node, id, VERDICT_NO, "too many questions at once: try again");
		return;
	}
	*ask = (struct ask){
		.id = id, .end_ms = node->now_ms + WAIT_MS,
		.word = { .kind = kind, .guest = *guest },
	};
	ask->word.guest.prefer = prefer;
}

static bool would_be_taken(const struct guest *guest, uint32_t nodeid, enum word_kind kind)
{
	if (kind == WORD_STARTS)
		return guest_may_start(guest, nodeid);
	return kind != WORD_HAS || guest_may_come(guest, nodeid);
}

static void serve(struct node *node, struct ask *ask)
{
	const struct guest *guest = table_guest(&node->table, ask->word.guest.name);
	enum word_kind kind = ask->word.kind;
	uint32_t nodeid = node->self.nodeid;

	if (node->now_ms >= ask->end_ms)
		refuse(node, ask, "the cluster has not agreed in %d s: see \"vcsctl %s\"",
		       WAIT_MS / 1000, ask->tag ? "listeners" : "guest");
	else if (ask->tag)
		return;
	else if (!guest)
		answer(node, ask, VERDICT_UNKNOWN, "");
	else if (kind >= WORD_STARTS && node->self.drains)
		refuse(node, ask, "node %u drains, and takes no guest", nodeid);
	else if (kind == WORD_STARTS && guest->host && guest->host != nodeid)
		refuse(node, ask, "%s belongs to node %u: start it there", guest->name,
		       guest->host);
	else if (kind == WORD_STARTS && guest->state < GUEST_STOPPED)
		refuse(node, ask, "%s is not ready here: \"vcsctl guest\" says why", guest->name);
	else if (kind == WORD_HAS && guest->state == GUEST_STOPS)
		refuse(node, ask, "%s is being shut down by a drain, and cannot migrate",
		       guest->name);
	else if (would_be_taken(guest, nodeid, kind) && node_say(node, &ask->word))
		ask->tag = ask->word.tag;
}

static void ask_serve(struct node *node)
{
	struct ask *ask;

	for (ask = node->asks; ask < node->asks + ASKS_MAX; ask++)
		if (ask->id)
			serve(node, ask);
}

static void ask_heard(struct node *node, uint64_t tag, bool taken)
{
	struct ask *ask;

	for (ask = node->asks; ask < node->asks + ASKS_MAX; ask++) {
		if (!ask->id || ask->tag != tag)
			continue;
		ask->tag = 0;
		if (taken)
			answer(node, ask, VERDICT_YES, "");
	}
}

/* The table */

static bool is_here(const struct node *node, const struct guest *guest)
{
	return guest->host == node->self.nodeid || guest->other == node->self.nodeid;
}

static void follow_entry(struct node *node, struct local *local, const struct guest *guest)
{
	const struct guest *known = &local->known;
	uint64_t bit = table_bit(&node->table, node->self.nodeid);
	struct facts *facts = &local->facts;

	if (strcmp(known->name, guest->name)) {
		local->fresh = false;
		local->comes_ms = 0;
		*facts = (struct facts){ 0 };
		node->survey_ms = 0;
	}
	if (known->turn != guest->turn) {
		facts->done = 0;
		local->turn_ms = node->now_ms;
		local->fresh &= !is_here(node, guest);
	}
	if (known->wanted != guest->wanted || known->prefer != guest->prefer)
		facts->done &= ~JOB_BIT(JOB_SAVE);
	/* The table knows of the failure now. */
	if (guest->refused & bit)
		facts->failed &= ~(JOB_BIT(JOB_START) | JOB_BIT(JOB_TAKE));
	if (known->host != guest->host)
		*facts = (struct facts){ .look = facts->look, .unsaved = guest->unsaved };
}

static void follow_table(struct node *node, bool is_news)
{
	uint32_t i;

	for (i = 0; i < node->table.nr_guests; i++) {
		const struct guest *guest = &node->table.guests[i];
		struct local *local = &node->locals[i];

		if (!memcmp(&local->known, guest, sizeof(*guest)))
			continue;
		follow_entry(node, local, guest);
		if (is_news)
			outside_changed(node, &local->known, guest);
		local->known = *guest;
	}
}

void node_stop(struct node *node)
{
	node->is_stopped = true;
	node->round.number = 0;
	node->round.tells = false;
}

void node_start(struct node *node, const struct vcs_group_change *change)
{
	node->self.nodeid = change->local;
	round_start(&node->round, &node->table, change);
}

void node_finish(struct node *node)
{
	/* It may be that of a round which the daemon before this one has done. */
	if (!node->round.number)
		return;
	round_finish(&node->round, &node->table);
	follow_table(node, node->has_table);
	node->has_table = true;
	node->is_stopped = false;
	node->survey_ms = 0;
}

bool node_hear(struct node *node, uint32_t nodeid, const void *data, size_t len)
{
	struct word word;
	bool taken;
	uint32_t i;

	if (len != sizeof(word))
		return false;
	memcpy(&word, data, len);
	if (!word_is_valid(&word))
		return false;
	if (word.kind <= WORD_END) {
		if (round_hear(&node->round, &node->table, &word))
			outside_done(node, node->round.number);
		return true;
	}
	taken = table_apply(&node->table, nodeid, &word);
	place_all(&node->table, word.time);
	follow_table(node, true);
	/* A word of the daemon before this one has another tag. */
	if (nodeid != node->self.nodeid || word.tag != node->heard_tag + 1)
		return true;
	node->heard_tag++;
	for (i = 0; i < node->table.nr_guests; i++)
		if (node->locals[i].tag == word.tag)
			node->locals[i].tag = 0;
	ask_heard(node, word.tag, taken);
	return true;
}

/* This host */

static bool has_refused(const struct node *node)
{
	uint64_t bit = table_bit(&node->table, node->self.nodeid);
	const struct guest *guest;

	for_each_guest(guest, &node->table) {
		if ((guest->refused & bit) && (!guest->host || is_here(node, guest)))
			return true;
	}
	return false;
}

static unsigned int nr_open(const struct table *table)
{
	const struct host *host;
	unsigned int nr = 0;

	for_each_host(host, table)
		nr += !*host->closed;
	return nr;
}

static void surveyed(struct node *node, const struct job *job)
{
	uint32_t i;

	if (job->survey.storage_failed && !node->survey.storage_failed)
		for (i = 0; i < node->table.nr_guests; i++)
			node->locals[i].fresh = false;
	node->surveys = false;
	node->has_room = true;
	free(node->survey.files);
	node->survey = job->survey;
	strcpy(node->surveyed, job->trouble);
}

static void survey(struct node *node)
{
	static const struct job job = { .kind = JOB_SURVEY };

	if (node->surveys || node->now_ms < node->survey_ms || !begin_job(node, &job))
		return;
	/* Only time makes it try again: a survey that was asked for would make it spin. */
	if (node->survey_ms && has_refused(node))
		node->says_room = true;
	node->surveys = true;
	node->survey_ms = node->now_ms + AGAIN_MS;
	node->survey.nr_files = 0;
	node->survey_removals = node->table.removals;
}

/* False: the table does not know yet how this host fares. */
static bool tell_room(struct node *node)
{
	const struct host *host = table_host(&node->table, node->self.nodeid);
	struct word word = { .kind = WORD_ROOM, .host.room_mib = node->survey.room_mib };

	word.host.drains = node->self.drains;
	word.host.storage_failed = node->survey.storage_failed;
	strcpy(word.host.closed, *node->libvirt ? node->libvirt : node->surveyed);
	if (node->self.drains && !*word.host.closed)
		strcpy(word.host.closed, "it drains");
	if (!node->says_room && host->room_mib == word.host.room_mib &&
	    host->storage_failed == word.host.storage_failed &&
	    host->drains == word.host.drains && !strcmp(host->closed, word.host.closed))
		return true;
	/* The last word on its way may be this one. */
	if (node->heard_tag >= node->room_tag && node_say(node, &word)) {
		node->room_tag = node->tag;
		node->says_room = false;
	}
	return false;
}

static void tell_files(struct node *node)
{
	struct word word = { .kind = WORD_FOUND, .number = node->survey_removals };
	struct survey *survey = &node->survey;

	if (node->now_ms - node->begin_ms >= SETTLE_MS ||
	    nr_open(&node->table) >= survey->nr_members)
		node->is_settled = true;
	for (; node->is_settled && survey->nr_files; survey->nr_files--) {
		word.guest = survey->files[survey->nr_files - 1];
		if (!table_guest(&node->table, word.guest.name) && !node_say(node, &word))
			return;
	}
	node->knows_all_guests |= node->is_settled && !node->surveys && !survey->storage_failed;
}

/* Its guests */

void node_notice(struct node *node, const char *name)
{
	const struct guest *guest;
	struct local *local;

	for_each_guest(guest, &node->table) {
		if (name && strcmp(name, guest->name))
			continue;
		local = node_local(node, guest);
		local->fresh = false;
		local->facts.done &= ~(JOB_BIT(JOB_SAVE) | JOB_BIT(JOB_UNDEFINE));
		local->facts.failed &= ~JOB_BIT(JOB_SAVE);
		/* An offline migration has brought a definition, and no start follows it. */
		local->comes_ms = 0;
	}
	if (!name || !table_guest(&node->table, name))
		node->survey_ms = 0;
}

void node_libvirt(struct node *node, const char *trouble)
{
	uint32_t i;

	strcpy(node->libvirt, trouble);
	node_notice(node, NULL);
	for (i = 0; i < node->table.nr_guests; i++)
		node->locals[i].facts.failed &= ~JOB_BIT(JOB_LOOK);
}

void node_added(struct node *node)
{
	node->is_settled = true;
	node->survey_ms = 0;
}

static void looked(struct node *node, struct local *local, const struct look *look)
{
	/* The final save is due even if libvirt's event has not arrived yet. */
	if (local->facts.look.sight >= SIGHT_BETWEEN && look->sight < SIGHT_BETWEEN)
		local->facts.done &= ~JOB_BIT(JOB_SAVE);
	local->facts.look = *look;
	/* Somebody else has started it at the same time. */
	if (look->sight >= SIGHT_BETWEEN && local->facts.failed & JOB_BIT(JOB_START)) {
		local->facts.failed &= ~JOB_BIT(JOB_START);
		*local->facts.trouble = '\0';
	}
	/* libvirt has no event for a start that fails. */
	if (look->sight == SIGHT_BETWEEN)
		local->again_ms = node->now_ms + BETWEEN_MS;
}

void node_worked(struct node *node, const struct job *job)
{
	struct local *local = &node->locals[job->place];
	struct facts *facts = &local->facts;

	node->nr_jobs--;
	if (job->kind == JOB_SURVEY) {
		surveyed(node, job);
		return;
	}
	local->works = false;
	if (job->kind == JOB_MIGRATE) {
		node->migrates_ms = 0;
		facts->tried |= table_bit(&node->table, job->target);
	}
	if (job->kind == JOB_SAVE)
		facts->unsaved = job->guest.unsaved;
	if (*job->trouble) {
		/* A definition that has changed during the save is saved at once. */
		if (job->kind != JOB_SAVE || facts->done & JOB_BIT(JOB_SAVE))
			facts->failed |= JOB_BIT(job->kind);
		facts->done &= ~JOB_BIT(job->kind);
		strcpy(facts->trouble, job->trouble);
		local->again_ms = node->now_ms + AGAIN_MS;
	} else if (job->kind == JOB_LOOK) {
		looked(node, local, &job->look);
	} else if (!facts->failed) {
		*facts->trouble = '\0';
	}
	if (*job->trouble || (job->kind != JOB_LOOK && job->kind != JOB_SAVE))
		local->fresh = false;
}

static void take_step(struct node *node, const struct guest *guest, struct step step)
{
	struct local *local = node_local(node, guest);
	struct job job = {
		.kind = step.job, .guest = *guest, .target = step.number,
		.place = guest - node->table.guests,
		.storage_failed = node->survey.storage_failed,
	};
	struct word word = { .kind = step.word, .number = step.number, .guest = *guest };

	if (step.word) {
		word.guest.memory_mib = local->facts.look.memory_mib ?: guest->memory_mib;
		word.guest.unsaved = local->facts.unsaved;
		strcpy(word.guest.trouble, local->facts.trouble);
		if (node_say(node, &word))
			local->tag = word.tag;
	} else if (step.job && begin_job(node, &job)) {
		local->works = true;
		local->fresh |= step.job == JOB_LOOK;
		local->facts.done |= JOB_BIT(step.job);
		if (step.job == JOB_MIGRATE)
			node->migrates_ms = node->now_ms + MIGRATE_MS;
	}
}

static void follow_time(struct node *node, const struct guest *guest, struct local *local)
{
	/* libvirt does not tell each change, and a guest may miss its power button. */
	if (local->again_ms && node->now_ms >= local->again_ms) {
		local->fresh = false;
		local->facts.done &= JOB_BIT(JOB_TAKE) | JOB_BIT(JOB_ERASE);
		local->facts.failed = 0;
		local->again_ms = 0;
	}
	if (!local->again_ms && is_here(node, guest))
		local->again_ms = node->now_ms + AGAIN_MS;
	local->facts.age_ms = node->now_ms - local->turn_ms;
}

static void serve_guest(struct node *node, const struct guest *guest)
{
	struct local *local = node_local(node, guest);

	if (local->works || local->tag)
		return;
	follow_time(node, guest, local);
	node->self.migrates = node->now_ms < node->migrates_ms;
	if (local->fresh)
		take_step(node, guest, step_next(&node->table, guest, &local->facts, &node->self));
	else if (!(local->facts.failed & JOB_BIT(JOB_LOOK)))
		take_step(node, guest, (struct step){ .job = JOB_LOOK });
}

static void tell_table(struct node *node)
{
	struct word word;

	while (node->round.tells) {
		round_word(&node->round, &node->table, &word);
		if (!send_word(node, node->round.number, &word))
			return;
		round_told(&node->round, &word);
	}
}

int node_run(struct node *node, uint64_t now_ms, uint64_t time)
{
	const struct guest *guest;

	node->now_ms = now_ms;
	node->time = time;
	node->is_blocked = false;
	tell_table(node);
	ask_serve(node);
	if (node->has_table)
		survey(node);
	/* Its room comes first: the table places a guest as soon as all hosts have looked. */
	if (node->has_room && tell_room(node)) {
		tell_files(node);
		for_each_guest(guest, &node->table)
			serve_guest(node, guest);
	}
	return node->is_blocked ? BLOCKED_MS : TICK_MS;
}

/* Its end */

void node_drain(struct node *node, bool forced)
{
	uint32_t i;

	node->self.drains = true;
	node->self.forced |= forced;
	for (i = 0; i < node->table.nr_guests; i++)
		node->locals[i].facts.tried = 0;
	node_added(node);
}

static bool is_kept_by(const struct node *node, const struct guest *guest)
{
	const struct local *local = &node->locals[guest - node->table.guests];

	if (local->works || local->facts.look.sight >= SIGHT_BETWEEN)
		return true;
	if (guest->other == node->self.nodeid ||
	    guest->unsure & table_bit(&node->table, node->self.nodeid))
		return true;
	if (guest->host == node->self.nodeid)
		return guest->state != GUEST_STOPPED;
	/* People would start a definition that stays behind, or delete it with its disks. */
	return guest->host && local->facts.look.sight != SIGHT_ABSENT && !local->facts.failed &&
	       node->now_ms - local->turn_ms < TAKEN_MS;
}

const char *node_kept_by(const struct node *node)
{
	const struct guest *guest;

	for_each_guest(guest, &node->table)
		if (is_kept_by(node, guest))
			return guest->name;
	/* The table may lack a guest whose file this daemon has never been able to read. */
	if (!node->knows_all_guests && node->survey.has_unknown_qemu)
		return "";
	/* A guest may run here that the table does not have yet. */
	if (!node->has_room || node->surveys || !node->survey_ms || node->survey.nr_files ||
	    node->tag != node->heard_tag || node->is_blocked)
		return "";
	return NULL;
}
