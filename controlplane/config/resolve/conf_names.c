/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Answers of the resolver and of the user database, in an array with a hash table over it: 384
 * nodes with 8 links have 3072 names.
 */
#include "controlplane/config/resolve/conf_names.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <stdlib.h>
#include <string.h>

static bool is_same_question(const struct cn_conf_answer *a, const struct cn_conf_answer *b)
{
	if (a->what != b->what) {
		return false;
	}
	if (a->what == CN_CONF_ASKED_NAME) {
		return cn_conf_addr_equal(&a->addr, &b->addr);
	}
	cn_assert(a->text != NULL && b->text != NULL);
	return a->version == b->version && strcmp(a->text, b->text) == 0;
}

/** The slot of a question, or the free one where it belongs. The table is at most half full. */
static uint32_t *slot_of(const struct cn_conf_names *names, const struct cn_conf_answer *question)
{
	char address[INET6_ADDRSTRLEN];
	const char *key = question->what == CN_CONF_ASKED_NAME
				  ? cn_conf_addr_text(&question->addr, address, sizeof address)
				  : question->text;
	size_t mask = 2 * names->cap - 1;
	size_t i;

	cn_assert(key != NULL);
	i = cn_hash32(key, strlen(key)) & mask;
	while (names->index[i] != 0 &&
		!is_same_question(&names->a[names->index[i] - 1], question)) {
		i = (i + 1) & mask;
	}
	return &names->index[i];
}

struct cn_conf_answer *cn_conf_names_find(
	const struct cn_conf_names *names, const struct cn_conf_answer *question)
{
	uint32_t at = names != NULL && names->n != 0 ? *slot_of(names, question) : 0;

	return at != 0 ? &names->a[at - 1] : NULL;
}

/** Of two answers to one question the first counts. */
static void index_answer(struct cn_conf_names *names, size_t at)
{
	uint32_t *slot = slot_of(names, &names->a[at]);

	*slot = *slot != 0 ? *slot : (uint32_t)at + 1;
}

static bool grow(struct cn_conf_names *names)
{
	size_t cap = names->cap == 0 ? 16 : 2 * names->cap;
	uint32_t *index = calloc(2 * cap, sizeof *index);
	struct cn_conf_answer *grown;

	cn_assert(names->n == 0 || names->a != NULL);
	grown = index != NULL ? realloc(names->a, cap * sizeof *grown) : NULL;
	if (grown == NULL) {
		free(index);
		return false;
	}
	free(names->index);
	names->index = index;
	names->a = grown;
	names->cap = cap;
	for (size_t i = 0; i < names->n; i++) {
		index_answer(names, i);
	}
	return true;
}

void cn_conf_names_add(struct cn_conf_names *names, const struct cn_conf_answer *answer)
{
	struct cn_conf_answer a = *answer;

	if (names->n == names->cap && !grow(names)) {
		return;
	}
	cn_assert(names->a != NULL);
	if (a.text != NULL) {
		a.text = strdup(a.text);
		if (a.text == NULL) {
			return;
		}
	}
	names->a[names->n] = a;
	index_answer(names, names->n++);
}

static bool is_id(const struct cn_conf_answer *a)
{
	return a->what == CN_CONF_ASKED_USER || a->what == CN_CONF_ASKED_GROUP;
}

void cn_conf_names_renew(struct cn_conf_names *names, struct cn_conf_names *fresh)
{
	for (size_t i = 0; i < fresh->n; i++) {
		const struct cn_conf_answer *new = &fresh->a[i];
		struct cn_conf_answer *known = cn_conf_names_find(names, new);

		if (known == NULL) {
			cn_conf_names_add(names, new);
		} else if (new->found || is_id(new)) {
			struct cn_conf_answer old = *known;
			*known = *new;
			fresh->a[i] = old;
		}
	}
	cn_conf_names_fini(fresh);
}

void cn_conf_names_copy(const struct cn_conf_names *from, struct cn_conf_names *to)
{
	for (size_t i = 0; i < from->n; i++) {
		cn_conf_names_add(to, &from->a[i]);
	}
}

void cn_conf_names_fini(struct cn_conf_names *names)
{
	for (size_t i = 0; i < names->n; i++) {
		free((void *)(uintptr_t)names->a[i].text); /* the list's own copy */
	}
	free(names->a);
	free(names->index);
	*names = (struct cn_conf_names){0};
}
