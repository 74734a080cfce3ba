// SPDX-License-Identifier: GPL-2.0-only
/* The trees of the kernel shim. They are treaps, so equal contents can have different shapes. */
#include "kernel.h"

static struct rb_node **link_to(const struct rb_node *node, struct rb_root *root)
{
	if (!node->parent)
		return &root->rb_node;
	return node->parent->rb_left == node ? &node->parent->rb_left : &node->parent->rb_right;
}

static void rotate_up(struct rb_node *node, struct rb_root *root,
		      const struct rb_augment_callbacks *augment)
{
	struct rb_node *old = node->parent, **from = link_to(node, root);
	struct rb_node **inner = from == &old->rb_left ? &node->rb_right : &node->rb_left;

	*link_to(old, root) = node;
	node->parent = old->parent;
	*from = *inner;
	if (*inner)
		(*inner)->parent = old;
	*inner = old;
	old->parent = node;
	if (augment)
		augment->rotate(old, node);
}

void rb_link_node(struct rb_node *node, struct rb_node *parent, struct rb_node **link)
{
	*node = (struct rb_node){ .parent = parent, .priority = get_random_u32() };
	*link = node;
}

void rb_insert_augmented(struct rb_node *node, struct rb_root *root,
			 const struct rb_augment_callbacks *augment)
{
	while (node->parent && node->parent->priority < node->priority)
		rotate_up(node, root, augment);
}

void rb_erase_augmented(struct rb_node *node, struct rb_root *root,
			const struct rb_augment_callbacks *augment)
{
	struct rb_node *left, *right;

	while (left = node->rb_left, right = node->rb_right, left || right)
		rotate_up(!right || (left && left->priority > right->priority) ? left : right, root,
			  augment);
	*link_to(node, root) = NULL;
	if (augment)
		augment->propagate(node->parent, NULL);
}

void rb_add(struct rb_node *node, struct rb_root *root,
	    bool (*less)(struct rb_node *a, const struct rb_node *b))
{
	struct rb_node **link = &root->rb_node, *parent = NULL;

	while (*link) {
		parent = *link;
		link = less(node, parent) ? &parent->rb_left : &parent->rb_right;
	}
	rb_link_node(node, parent, link);
	rb_insert_augmented(node, root, NULL);
}

struct rb_node *rb_find(const void *key, const struct rb_root *root,
			int (*cmp)(const void *key, const struct rb_node *node))
{
	struct rb_node *node = root->rb_node, *match = NULL;

	while (node) {
		int order = cmp(key, node);

		if (!order)
			match = node;
		node = order <= 0 ? node->rb_left : node->rb_right;
	}
	return match;
}

struct rb_node *rb_next(const struct rb_node *node)
{
	struct rb_node *next = node->rb_right;

	if (next) {
		while (next->rb_left)
			next = next->rb_left;
		return next;
	}
	while (node->parent && node->parent->rb_right == node)
		node = node->parent;
	return node->parent;
}
