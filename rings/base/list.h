/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An intrusive, circular, doubly linked list. The head is a node of its own.
 */
#ifndef CN_LIST_H
#define CN_LIST_H

#include <stdbool.h>
#include <stddef.h>

/** A list head, or one object's membership in a list. */
struct cn_list {
	struct cn_list *next;
	struct cn_list *prev;
};

/** Makes an empty list, or a node that is in no list. */
static inline void cn_list_init(struct cn_list *l)
{
	l->next = l;
	l->prev = l;
}

/** True for an empty list, or a node that is in no list. */
static inline bool cn_list_empty(const struct cn_list *l)
{
	return l->next == l;
}

/** Adds n at the end, which is in front of the head. n is in no list. */
static inline void cn_list_add_tail(struct cn_list *head, struct cn_list *n)
{
	n->next = head;
	n->prev = head->prev;
	head->prev->next = n;
	head->prev = n;
}

/** Takes n out of its list, if it is in one; it can be added again. */
static inline void cn_list_del(struct cn_list *n)
{
	n->prev->next = n->next; // NOLINT(clang-analyzer-unix.Malloc): it overlooks the removal
	n->next->prev = n->prev;
	cn_list_init(n);
}

/** Makes n, which is in this list, its first node. Those before n go to the end. */
static inline void cn_list_rotate(struct cn_list *head, struct cn_list *n)
{
	cn_list_del(head);
	cn_list_add_tail(n, head);
}

/** The object whose node, at this offset in it, follows n; NULL if the head follows. */
static inline void *cn_list_after(
	const struct cn_list *head, const struct cn_list *n, size_t offset)
{
	if (n->next == head) {
		return NULL;
	}
	char *object = (char *)n->next - offset;

	if (object == NULL) {
		__builtin_unreachable(); /* saves the loops below a second comparison */
	}
	return object;
}

// NOLINTBEGIN(bugprone-macro-parentheses): a type, and names
/** Declares `type *it`, and points it at each object that is in the list by its `member`. */
#define CN_LIST_FOREACH(type, it, head, member)                                        \
	for (type *it = cn_list_after(head, head, offsetof(type, member)); it != NULL; \
		it = cn_list_after(head, &it->member, offsetof(type, member)))

/** As above; the body may take `it` out of the list, and free it. */
#define CN_LIST_FOREACH_SAFE(type, it, head, member)                                          \
	for (type * it##_next, *it = cn_list_after(head, head, offsetof(type, member));       \
		it != NULL &&                                                                 \
		(it##_next = cn_list_after(head, &it->member, offsetof(type, member)), true); \
		it = it##_next)
// NOLINTEND(bugprone-macro-parentheses)

#endif
