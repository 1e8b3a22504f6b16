/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The seqlock of the status page, and the reader's checks of version and size.
 */
#include "controlplane/status/status_page.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define STRINGS offsetof(struct cn_status, strings)
#define STATUS  offsetof(struct cn_status_page, status)

_Static_assert(STATUS == 256 && STRINGS % sizeof(uint64_t) == 0, "copied in words");
_Static_assert(CN_STATUS_PATHS % sizeof(uint64_t) == 0, "copied in words");
_Static_assert(CN_STATUS_SECTIONS % sizeof(uint64_t) == 0, "copied in words");

/**
 * Copies the words that hold bytes [begin, end). Each is released after the writer's odd sequence
 * number and acquired before the reader loads the number again, so a reader that sees any new word
 * also sees that the number has changed.
 */
static void copy(struct cn_status *to, const struct cn_status *from, size_t begin, size_t end)
{
	uint64_t *dst = (uint64_t *)to;
	const uint64_t *src = (const uint64_t *)from;

	for (size_t i = begin / sizeof *src; i * sizeof *src < end; i++) {
		__atomic_store_n(
			&dst[i], __atomic_load_n(&src[i], __ATOMIC_ACQUIRE), __ATOMIC_RELEASE);
	}
}

/** Copies what lies behind the strings and below `end`, but for unused paths and sections. */
static void copy_fields(struct cn_status *to, const struct cn_status *from, size_t end)
{
	size_t n;

	copy(to, from, CN_STATUS_FIELDS, CN_MIN(CN_STATUS_PATHS, end));
	n = CN_MIN(to->n_peers, CN_NODES_MAX); /* only this thread writes `to` */
	copy(to, from, CN_STATUS_PATHS, CN_MIN(CN_STATUS_PATHS + n * n * sizeof to->path[0], end));
	copy(to, from, CN_STATUS_PATHS_END, CN_MIN(CN_STATUS_SECTIONS, end));
	n = CN_MIN(to->sections.len, CN_STATUS_SECTIONS_CAP);
	copy(to, from, CN_STATUS_SECTIONS, CN_MIN(CN_STATUS_SECTIONS + n, end));
	copy(to, from, CN_STATUS_SECTIONS_END, end);
}

void cn_status_page_init(struct cn_status_page *p)
{
	p->magic = CN_STATUS_PAGE_MAGIC;
}

void cn_status_page_write(struct cn_status_page *p, const struct cn_status *s)
{
	uint32_t seq = p->seq;

	__atomic_store_n(&p->seq, seq + 1, __ATOMIC_RELAXED);
	copy(&p->status, s, 0, STRINGS + s->strings_len);
	copy_fields(&p->status, s, sizeof *s);
	/* Pairs with the first load in cn_status_page_read(). The number skips 0 when it wraps. */
	__atomic_store_n(&p->seq, CN_MAX(seq + 2, 2u), __ATOMIC_RELEASE);
}

/** Copies as much as the header announces, but never beyond len bytes or the end of ret. */
static void copy_out(const struct cn_status *shared, size_t len, struct cn_status *ret)
{
	len = CN_MIN(len, sizeof *ret) / sizeof(uint64_t) * sizeof(uint64_t);
	cn_status_init(ret);
	copy(ret, shared, 0, STRINGS);
	copy(ret, shared, STRINGS, CN_MIN(STRINGS + (size_t)ret->strings_len, len));
	copy_fields(ret, shared, CN_MIN(ret->size, len));
}

/** @param len bytes that the page has for the status */
static int validate(const struct cn_status *s, size_t len, char *errbuf, size_t errlen)
{
	const char *field = "size";

	if (s->version != CN_STATUS_VERSION || s->size < CN_STATUS_SIZE_MIN ||
		(s->size > sizeof *s && s->size <= len)) {
		(void)snprintf(errbuf, errlen,
			"the daemon's status has version %u (%u bytes), and this coronet reads "
			"version %u (%zu bytes): use the coronet that came with the running daemon",
			s->version, s->size, CN_STATUS_VERSION, sizeof *s);
		return -EPROTO;
	}
	if (s->size <= len) {
		field = cn_status_check(s);
	}
	if (field != NULL) {
		(void)snprintf(errbuf, errlen, "the daemon's status is corrupt: bad %s", field);
		return -EBADMSG;
	}
	return 0;
}

int cn_status_page_read(
	const void *page, size_t len, struct cn_status *ret, char *errbuf, size_t errlen)
{
	const struct cn_status_page *p = page;
	uint32_t seq;

	if (len < STATUS + STRINGS || p->magic != CN_STATUS_PAGE_MAGIC) {
		(void)snprintf(errbuf, errlen,
			"the daemon's status page has an unknown format: use the coronet that came "
			"with the running daemon");
		return -EPROTO;
	}
	seq = __atomic_load_n(&p->seq, __ATOMIC_ACQUIRE); /* pairs with cn_status_page_write() */
	copy_out(&p->status, len - STATUS, ret);
	if (seq == 0 || seq % 2 != 0 || __atomic_load_n(&p->seq, __ATOMIC_RELAXED) != seq) {
		(void)snprintf(errbuf, errlen, "the daemon has not written its status yet");
		return -EAGAIN;
	}
	return validate(ret, len - STATUS, errbuf, errlen);
}
