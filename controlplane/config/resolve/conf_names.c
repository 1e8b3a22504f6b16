/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Answers of the resolver and of the user database, in an array with a hash table over it: 384
 * nodes with 8 links have 3072 names.
 */
#include "controlplane/config/resolve/conf_names.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <errno.h>
#include <stdio.h>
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

static struct cn_conf_answer *find(
	const struct cn_conf_names *names, const struct cn_conf_answer *question)
{
	uint32_t at = names != NULL && names->n != 0 ? *slot_of(names, question) : 0;

	return at != 0 ? &names->a[at - 1] : NULL;
}

bool cn_conf_names_addr(const struct cn_conf_names *names, const char *text,
	enum cn_conf_ip_version version, int *ret_rc, union cn_conf_sockaddr *ret)
{
	struct cn_conf_answer question = {
		.what = CN_CONF_ASKED_ADDR, .text = (char *)(uintptr_t)text, .version = version};
	const struct cn_conf_answer *a = find(names, &question);

	if (a != NULL) {
		*ret_rc = a->found ? 0 : -ENOENT;
		*ret = a->found ? a->addr : *ret;
	}
	return a != NULL;
}

bool cn_conf_names_name(const struct cn_conf_names *names, const union cn_conf_sockaddr *addr,
	int *ret_rc, char *ret, size_t cap)
{
	struct cn_conf_answer question = {.what = CN_CONF_ASKED_NAME, .addr = *addr};
	const struct cn_conf_answer *a = find(names, &question);

	if (a == NULL) {
		return false;
	}
	*ret_rc = a->found ? 0 : -ENOENT;
	if (a->found) {
		(void)snprintf(ret, cap, "%s", a->text);
	}
	return true;
}

bool cn_conf_names_id(const struct cn_conf_names *names, enum cn_conf_asked what, const char *text,
	int *ret_rc, uint32_t *ret)
{
	struct cn_conf_answer question = {.what = what, .text = (char *)(uintptr_t)text};
	const struct cn_conf_answer *a = find(names, &question);

	if (a != NULL) {
		*ret_rc = a->found ? 0 : -ENOENT;
		*ret = a->found ? a->id : *ret;
	}
	return a != NULL;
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
	struct cn_conf_answer *grown =
		index != NULL ? realloc(names->a, cap * sizeof *grown) : NULL;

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

static void add(struct cn_conf_names *names, const struct cn_conf_answer *what, const char *text)
{
	struct cn_conf_answer a = *what;

	if (names->n == names->cap && !grow(names)) {
		return;
	}
	cn_assert(names->a != NULL);
	if (text != NULL) {
		a.text = strdup(text);
		if (a.text == NULL) {
			return;
		}
	}
	names->a[names->n] = a;
	index_answer(names, names->n++);
}

void cn_conf_names_add_addr(struct cn_conf_names *names, const char *text,
	enum cn_conf_ip_version version, const union cn_conf_sockaddr *addr)
{
	struct cn_conf_answer a = {
		.what = CN_CONF_ASKED_ADDR, .version = version, .found = addr != NULL};

	if (addr != NULL) {
		a.addr = *addr;
	}
	add(names, &a, text);
}

void cn_conf_names_add_name(
	struct cn_conf_names *names, const union cn_conf_sockaddr *addr, const char *text)
{
	struct cn_conf_answer a = {
		.what = CN_CONF_ASKED_NAME, .addr = *addr, .found = text != NULL};

	add(names, &a, text);
}

void cn_conf_names_add_id(
	struct cn_conf_names *names, enum cn_conf_asked what, const char *text, const uint32_t *id)
{
	struct cn_conf_answer a = {.what = what, .id = id != NULL ? *id : 0, .found = id != NULL};

	add(names, &a, text);
}

static bool is_id(const struct cn_conf_answer *a)
{
	return a->what == CN_CONF_ASKED_USER || a->what == CN_CONF_ASKED_GROUP;
}

void cn_conf_names_renew(struct cn_conf_names *names, struct cn_conf_names *fresh)
{
	for (size_t i = 0; i < fresh->n; i++) {
		const struct cn_conf_answer *new = &fresh->a[i];
		struct cn_conf_answer *known = find(names, new);

		if (known == NULL) {
			add(names, new, new->text);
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
		add(to, &from->a[i], from->a[i].text);
	}
}

void cn_conf_names_fini(struct cn_conf_names *names)
{
	for (size_t i = 0; i < names->n; i++) {
		free(names->a[i].text);
	}
	free(names->a);
	free(names->index);
	*names = (struct cn_conf_names){0};
}
