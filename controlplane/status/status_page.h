/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status page: a daemon's state as text, in memory that `coronet status` maps read-only. One
 * writer, the control thread; a reader that finds it being written tries again.
 */
#ifndef CN_STATUS_PAGE_H
#define CN_STATUS_PAGE_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Numbers of the daemon's pages in an offer; see enum cn_attach_page. */
#define CN_STATUS_PAGE_TEXT       2u /**< this one */
#define CN_STATUS_PAGE_COUNTERS   3u /**< struct cn_senders_page, the data plane's */
#define CN_STATUS_PAGE_MEMBERSHIP 4u /**< struct cn_stats_page, membership's */

/** Bytes of the page. */
#define CN_STATUS_PAGE_SIZE 65536u
/** Words of its text. */
#define CN_STATUS_WORDS (CN_STATUS_PAGE_SIZE / 8u - 1u)

/** The page. */
struct cn_status_page {
	uint32_t seq;                   /**< odd while it is being written */
	uint32_t len;                   /**< bytes of text, without a final zero */
	uint64_t text[CN_STATUS_WORDS]; /**< the text, eight bytes a word */
};

_Static_assert(sizeof(struct cn_status_page) == CN_STATUS_PAGE_SIZE, "whole pages");

/** Text that grows line by line, cut where the room ends. */
struct cn_status_text {
	size_t len;
	union {
		char text[CN_STATUS_WORDS * 8u];
		uint64_t words[CN_STATUS_WORDS]; /**< the same, as it is published */
	};
};

/** Appends a line, as printf would; a newline is added. @role control */
void cn_status_line(struct cn_status_text *t, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/** Replaces the page's text. @role control */
void cn_status_publish(struct cn_status_page *p, const struct cn_status_text *t);

/**
 * Reads the text of another process's page.
 *
 * @param p   the page, mapped for reading
 * @param ret the text; ret->len bytes, no final zero
 * @return true; false: nothing has been written yet, or each try found it being written
 * @role any
 */
CN_MUST_CHECK bool cn_status_read(const struct cn_status_page *p, struct cn_status_text *ret);

#endif
