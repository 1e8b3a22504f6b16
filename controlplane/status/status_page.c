/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writing and reading the status page: a sequence number around the text.
 */
#include "controlplane/status/status_page.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/** A reader gives up after so many tries; the writer needs microseconds. */
#define READ_TRIES 1000u

void cn_status_line(struct cn_status_text *t, const char *fmt, ...)
{
	size_t room = sizeof t->text - t->len;
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(t->text + t->len, room, fmt, ap);
	va_end(ap);
	if (n >= 0 && (size_t)n + 1 < room) {
		t->len += (size_t)n;
		t->text[t->len++] = '\n';
	}
}

void cn_status_publish(struct cn_status_page *p, const struct cn_status_text *t)
{
	uint32_t seq = p->seq;

	/* Each word is released after the odd number and acquired before the number is looked at
	 * again: a reader that sees any new word sees that the number has changed. Pairs with
	 * cn_status_read(). */
	__atomic_store_n(&p->seq, seq + 1, __ATOMIC_RELAXED);
	for (size_t i = 0; i * sizeof t->words[0] < t->len; i++) {
		__atomic_store_n(&p->text[i], t->words[i], __ATOMIC_RELEASE);
	}
	__atomic_store_n(&p->len, (uint32_t)t->len, __ATOMIC_RELEASE);
	__atomic_store_n(&p->seq, seq + 2, __ATOMIC_RELEASE);
}

/** One attempt. @return false: it was being written */
static bool try_read(const struct cn_status_page *p, struct cn_status_text *t)
{
	uint32_t before = __atomic_load_n(&p->seq, __ATOMIC_ACQUIRE);
	uint32_t len = __atomic_load_n(&p->len, __ATOMIC_ACQUIRE);

	t->len = CN_MIN(len, sizeof t->text);
	for (size_t i = 0; i * sizeof t->words[0] < t->len; i++) {
		t->words[i] = __atomic_load_n(&p->text[i], __ATOMIC_ACQUIRE);
	}
	return (before & 1) == 0 && __atomic_load_n(&p->seq, __ATOMIC_RELAXED) == before;
}

bool cn_status_read(const struct cn_status_page *p, struct cn_status_text *ret)
{
	for (uint32_t i = 0; i < READ_TRIES; i++) {
		if (try_read(p, ret)) {
			return ret->len != 0;
		}
	}
	return false;
}
