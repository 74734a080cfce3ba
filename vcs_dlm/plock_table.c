// SPDX-License-Identifier: GPL-2.0-only
/*
 * The rules for POSIX locks: conflicts, and the splitting and merging of ranges.
 *
 * Each lock is in two trees of its file. One is sorted by owner and offset, which works because the
 * locks of an owner never overlap. The other is an interval tree of the locks of its mode. So a
 * request takes logarithmic time for each lock that it replaces.
 */
#include <linux/minmax.h>
#include <linux/rbtree_augmented.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "plock_table.h"

/* A file that has locks. */
struct plock_file {
	struct rb_node node;
	u64 number;
	struct rb_root by_owner;
	struct rb_root by_range[2];	/* indexed by plock.exclusive */
};

/*
 * How far the locks in a subtree extend, as the offset after the last byte. With the second value,
 * the search for a conflict never visits the locks of the requesting owner one by one.
 */
struct reach {
	u64 end;
	u64 end_of_others;	/* without the owner below, who has a lock that extends to @end */
	u64 owner;
	u32 nodeid;
};

struct plock_held {
	struct rb_node by_owner;
	struct rb_node by_range;
	struct reach reach;
	struct plock lock;
};

struct plock_user {
	struct rb_node node;
	u32 uid;
	u32 usage;
};

/* Accounting */

static int compare_uid(const void *uid, const struct rb_node *node)
{
	return plock_cmp(*(const u32 *)uid, rb_entry(node, struct plock_user, node)->uid);
}

static bool user_is_less(struct rb_node *a, const struct rb_node *b)
{
	return compare_uid(&rb_entry(a, struct plock_user, node)->uid, b) < 0;
}

static struct plock_user *find_user(const struct plock_table *table, u32 uid)
{
	return rb_entry_safe(rb_find(&uid, &table->users, compare_uid), struct plock_user, node);
}

void plock_table_charge(struct plock_table *table, u32 uid, int delta)
{
	struct plock_user *user = find_user(table, uid);

	if (!user) {
		user = kzalloc(sizeof(*user), GFP_PLOCK);
		user->uid = uid;
		rb_add(&user->node, &table->users, user_is_less);
	}
	table->usage += delta;
	user->usage += delta;
	if (!user->usage) {
		rb_erase(&user->node, &table->users);
		kfree(user);
	}
}

u32 plock_table_user_usage(const struct plock_table *table, u32 uid)
{
	const struct plock_user *user = find_user(table, uid);

	return user ? user->usage : 0;
}

/* The interval trees */

static struct plock_held *range_entry(const struct rb_node *node)
{
	return rb_entry(node, struct plock_held, by_range);
}

static struct reach reach_of_lock(const struct plock *lock)
{
	return (struct reach){ .end = lock->end + 1, .owner = lock->owner, .nodeid = lock->nodeid };
}

static u64 reach_without_owner(const struct reach *reach, u32 nodeid, u64 owner)
{
	return reach->nodeid == nodeid && reach->owner == owner ? reach->end_of_others : reach->end;
}

static void reach_add_subtree(struct reach *reach, const struct rb_node *node)
{
	struct reach lesser;

	if (!node)
		return;
	lesser = range_entry(node)->reach;
	if (lesser.end > reach->end)
		swap(lesser, *reach);
	reach->end_of_others = max(reach->end_of_others,
				   reach_without_owner(&lesser, reach->nodeid, reach->owner));
}

static void reach_propagate(struct rb_node *node, struct rb_node *stop)
{
	struct plock_held *held;

	for (; node != stop; node = rb_parent(node)) {
		held = range_entry(node);
		held->reach = reach_of_lock(&held->lock);
		reach_add_subtree(&held->reach, node->rb_left);
		reach_add_subtree(&held->reach, node->rb_right);
	}
}

static void reach_copy(struct rb_node *old, struct rb_node *new)
{
	range_entry(new)->reach = range_entry(old)->reach;
}

static void reach_rotate(struct rb_node *old, struct rb_node *new)
{
	reach_copy(old, new);
	reach_propagate(old, rb_parent(old));
}

static const struct rb_augment_callbacks reach_callbacks = {
	.propagate = reach_propagate,
	.copy = reach_copy,
	.rotate = reach_rotate,
};

static void range_tree_insert(struct rb_root *tree, struct plock_held *held)
{
	struct rb_node **link = &tree->rb_node, *parent = NULL;

	while (*link) {
		parent = *link;
		link = held->lock.start < range_entry(parent)->lock.start ? &parent->rb_left :
									    &parent->rb_right;
	}
	rb_link_node(&held->by_range, parent, link);
	reach_propagate(&held->by_range, NULL);
	rb_insert_augmented(&held->by_range, tree, &reach_callbacks);
}

static bool others_reach(const struct reach *reach, const struct plock *request)
{
	return reach_without_owner(reach, request->nodeid, request->owner) > request->start;
}

/* Return the first lock of another owner that overlaps @request. */
static const struct plock *range_tree_find(const struct rb_root *tree, const struct plock *request)
{
	const struct rb_node *node = tree->rb_node;
	const struct plock *lock;
	struct reach reach;

	while (node) {
		if (node->rb_left && others_reach(&range_entry(node->rb_left)->reach, request)) {
			node = node->rb_left;
			continue;
		}
		lock = &range_entry(node)->lock;
		if (lock->start > request->end)
			break;
		reach = reach_of_lock(lock);
		if (others_reach(&reach, request))
			return lock;
		node = node->rb_right;
	}
	return NULL;
}

/* Files and their locks */

static int compare_number(const void *number, const struct rb_node *node)
{
	return plock_cmp(*(const u64 *)number, rb_entry(node, struct plock_file, node)->number);
}

static bool file_is_less(struct rb_node *a, const struct rb_node *b)
{
	return compare_number(&rb_entry(a, struct plock_file, node)->number, b) < 0;
}

static struct plock_file *find_file(const struct plock_table *table, u64 number)
{
	return rb_entry_safe(rb_find(&number, &table->files, compare_number), struct plock_file,
			     node);
}

bool plock_table_has_file(const struct plock_table *table, u64 number)
{
	return find_file(table, number);
}

/* Overlapping ranges of one owner compare as equal. */
static int compare_owner_range(const void *key, const struct rb_node *node)
{
	const struct plock *a = key, *b = &rb_entry(node, struct plock_held, by_owner)->lock;

	return plock_cmp(a->owner, b->owner) ?: (a->start > b->end) - (a->end < b->start);
}

static bool owner_range_is_less(struct rb_node *a, const struct rb_node *b)
{
	return compare_owner_range(&rb_entry(a, struct plock_held, by_owner)->lock, b) < 0;
}

static struct plock_held *find_held(const struct plock_table *table, const struct plock *range)
{
	const struct plock_file *file = find_file(table, range->number);

	return file ? rb_entry_safe(rb_find(range, &file->by_owner, compare_owner_range),
				    struct plock_held, by_owner) : NULL;
}

const struct plock *plock_table_find_owner_lock(const struct plock_table *table,
						const struct plock *range)
{
	const struct plock_held *held = find_held(table, range);

	return held ? &held->lock : NULL;
}

const struct plock *plock_table_find_conflict(const struct plock_table *table,
					      const struct plock *request)
{
	const struct plock_file *file = find_file(table, request->number);
	const struct plock *lock;

	if (!file)
		return NULL;
	lock = range_tree_find(&file->by_range[true], request);
	return lock || !request->exclusive ? lock :
					     range_tree_find(&file->by_range[false], request);
}

static void insert_lock(struct plock_table *table, const struct plock *lock)
{
	struct plock_file *file = find_file(table, lock->number);
	struct plock_held *held = kmalloc(sizeof(*held), GFP_PLOCK);

	if (!file) {
		file = kzalloc(sizeof(*file), GFP_PLOCK);
		file->number = lock->number;
		rb_add(&file->node, &table->files, file_is_less);
	}
	held->lock = *lock;
	rb_add(&held->by_owner, &file->by_owner, owner_range_is_less);
	range_tree_insert(&file->by_range[lock->exclusive], held);
	plock_table_charge(table, lock->uid, 1);
}

static void remove_lock(struct plock_table *table, struct plock_held *held)
{
	struct plock_file *file = find_file(table, held->lock.number);

	rb_erase(&held->by_owner, &file->by_owner);
	rb_erase_augmented(&held->by_range, &file->by_range[held->lock.exclusive],
			   &reach_callbacks);
	plock_table_charge(table, held->lock.uid, -1);
	kfree(held);
	if (RB_EMPTY_ROOT(&file->by_owner)) {
		rb_erase(&file->node, &table->files);
		kfree(file);
	}
	cond_resched();
}

void plock_table_unlock(struct plock_table *table, const struct plock *range)
{
	struct plock_held *held;
	struct plock head, tail;

	while ((held = find_held(table, range))) {
		head = held->lock;
		tail = held->lock;
		remove_lock(table, held);
		head.end = range->start - 1;
		tail.start = range->end + 1;
		if (head.start < range->start)
			insert_lock(table, &head);
		if (tail.end > range->end)
			insert_lock(table, &tail);
	}
}

/* Extend @lock over the owner's lock of the same mode at offset @byte. */
static void merge_with_neighbor(const struct plock_table *table, struct plock *lock, u64 byte)
{
	const struct plock *neighbor;
	struct plock range = *lock;

	range.start = byte;
	range.end = byte;
	neighbor = plock_table_find_owner_lock(table, &range);
	if (neighbor && neighbor->exclusive == lock->exclusive) {
		lock->start = min(lock->start, neighbor->start);
		lock->end = max(lock->end, neighbor->end);
	}
}

void plock_table_lock(struct plock_table *table, const struct plock *lock)
{
	struct plock merged = *lock;

	/* An offset of -1 wraps around to one that no lock has. */
	merge_with_neighbor(table, &merged, lock->start - 1);
	merge_with_neighbor(table, &merged, lock->end + 1);
	plock_table_unlock(table, &merged);
	insert_lock(table, &merged);
}

void plock_table_clear(struct plock_table *table)
{
	struct plock_file *file;

	while (!RB_EMPTY_ROOT(&table->files)) {
		file = rb_entry(table->files.rb_node, struct plock_file, node);
		remove_lock(table, rb_entry(file->by_owner.rb_node, struct plock_held, by_owner));
	}
}
