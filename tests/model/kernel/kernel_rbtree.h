/* SPDX-License-Identifier: GPL-2.0-only */
/* The parts of linux/rbtree.h and linux/rbtree_augmented.h that vcs_dlm uses. */
#ifndef _MODEL_RBTREE_H
#define _MODEL_RBTREE_H

struct rb_node {
	struct rb_node *parent, *rb_left, *rb_right;
	u32 priority;
};

struct rb_root {
	struct rb_node *rb_node;
};

struct rb_augment_callbacks {
	void (*propagate)(struct rb_node *node, struct rb_node *stop);
	void (*copy)(struct rb_node *old, struct rb_node *new);
	void (*rotate)(struct rb_node *old, struct rb_node *new);
};

#define RB_EMPTY_ROOT(root)	(!(root)->rb_node)
#define rb_parent(node)		((node)->parent)
#define rb_entry(p, type, member) container_of(p, type, member)
#define rb_entry_safe(p, type, member) \
	({ typeof(p) _p = (p); _p ? rb_entry(_p, type, member) : NULL; })
#define rb_erase(node, root)	rb_erase_augmented(node, root, NULL)
#define rb_for_each(node, key, root, cmp) \
	for (node = rb_find(key, root, cmp); node && !cmp(key, node); node = rb_next(node))

void rb_link_node(struct rb_node *node, struct rb_node *parent, struct rb_node **link);
void rb_insert_augmented(struct rb_node *node, struct rb_root *root,
			 const struct rb_augment_callbacks *augment);
void rb_erase_augmented(struct rb_node *node, struct rb_root *root,
			const struct rb_augment_callbacks *augment);
void rb_add(struct rb_node *node, struct rb_root *root,
	    bool (*less)(struct rb_node *a, const struct rb_node *b));
/* Returns the first match. */
struct rb_node *rb_find(const void *key, const struct rb_root *root,
			int (*cmp)(const void *key, const struct rb_node *node));
struct rb_node *rb_next(const struct rb_node *node);

#endif /* _MODEL_RBTREE_H */
