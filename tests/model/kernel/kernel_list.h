/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of linux/list.h that the core uses. */
#ifndef _MODEL_LIST_H
#define _MODEL_LIST_H

struct list_head {
	struct list_head *next, *prev;
};

#define LIST_HEAD_INIT(name)	{ &(name), &(name) }
#define LIST_HEAD(name)		struct list_head name = LIST_HEAD_INIT(name)
#define list_empty(head)	(READ_ONCE((head)->next) == (head))
#define list_is_singular(head)	(!list_empty(head) && (head)->next == (head)->prev)
#define list_add_tail(entry, head) list_add(entry, (head)->prev)
#define list_entry(p, type, member) container_of(p, type, member)
#define list_first_entry(head, type, member) list_entry((head)->next, type, member)
#define list_first_entry_or_null(head, type, member) \
	(list_empty(head) ? NULL : list_first_entry(head, type, member))
#define list_walk(pos, head, member, link)					\
	for (pos = list_entry((head)->link, typeof(*pos), member);		\
	     &pos->member != (head); pos = list_entry(pos->member.link, typeof(*pos), member))
#define list_for_each_entry(pos, head, member) list_walk(pos, head, member, next)
#define list_for_each_entry_reverse(pos, head, member) list_walk(pos, head, member, prev)
#define list_for_each_entry_safe(pos, n, head, member)				\
	for (pos = list_first_entry(head, typeof(*pos), member);		\
	     n = list_entry(pos->member.next, typeof(*pos), member), &pos->member != (head); \
	     pos = n)

static inline void INIT_LIST_HEAD(struct list_head *head)
{
	*head = (struct list_head){ head, head };
}

static inline void list_add(struct list_head *entry, struct list_head *head)
{
	*entry = (struct list_head){ .next = head->next, .prev = head };
	head->next->prev = entry;
	WRITE_ONCE(head->next, entry);
}

static inline void list_del(struct list_head *entry)
{
	WRITE_ONCE(entry->prev->next, entry->next);
	entry->next->prev = entry->prev;
	*entry = (struct list_head){ NULL, NULL };
}

#define list_del_init(entry)	(list_del(entry), INIT_LIST_HEAD(entry))
#define list_replace_init(old, new) (list_add(new, old), list_del_init(old))
#define list_move_tail(entry, head) (list_del(entry), list_add_tail(entry, head))
#define list_move(entry, head)	(list_del(entry), list_add(entry, head))

#endif /* _MODEL_LIST_H */
