/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status page: a struct cn_status under a seqlock, in memory that `coronet` maps read-only.
 * The control thread is the only writer and never waits for a reader.
 */
#ifndef CN_STATUS_PAGE_H
#define CN_STATUS_PAGE_H

#include "controlplane/status/status.h"

/** Numbers of the daemon's pages in an offer; see enum cn_attach_page. */
#define CN_STATUS_PAGE_STATUS     2u /**< this one */
#define CN_STATUS_PAGE_COUNTERS   3u /**< struct cn_senders_page, the data plane's */
#define CN_STATUS_PAGE_MEMBERSHIP 4u /**< struct cn_stats_page, membership's */

#define CN_STATUS_PAGE_MAGIC 0x53004e43u

/** Where the fields behind the strings begin. */
#define CN_STATUS_FIELDS offsetof(struct cn_status, written_ns)
/** Where the paths begin and end. Those beyond n_peers^2 are never touched, to save memory. */
#define CN_STATUS_PATHS     offsetof(struct cn_status, path)
#define CN_STATUS_PATHS_END (CN_STATUS_PATHS + sizeof(((struct cn_status *)0)->path))
/** The same for the bytes of the sections. */
#define CN_STATUS_SECTIONS     offsetof(struct cn_status, sections.bytes)
#define CN_STATUS_SECTIONS_END (CN_STATUS_SECTIONS + CN_STATUS_SECTIONS_CAP)
/** The size of the struct in the oldest release that is read. */
#define CN_STATUS_SIZE_MIN 2825064u

_Static_assert(offsetof(struct cn_status, releases) + sizeof(uint32_t) == CN_STATUS_SIZE_MIN,
	"append new fields, or raise CN_STATUS_VERSION");

/** The page. All up to status.size is the same in every version. */
struct cn_status_page {
	uint8_t padding[248];
	uint32_t magic;
	uint32_t seq; /**< odd during a write; 0: nothing has been written */
	struct cn_status status;
};

/** Prepares a zeroed page, before it has readers. @role control, at start */
void cn_status_page_init(struct cn_status_page *p);

/** Replaces the status on the page. @role control */
void cn_status_page_write(struct cn_status_page *p, const struct cn_status *s);

/**
 * Copies and validates the status on another process's page. Fields that an older daemon lacks
 * read as zero. A status with fields unknown here is refused: they might report a fault.
 *
 * @param page   [len] mapped for reading; any content
 * @param ret    passes cn_status_check(); undefined on failure
 * @param errbuf [errlen] the cause and the remedy, on failure
 * @return 0; -EAGAIN: being written, or never written; -EPROTO: of another version; -EBADMSG
 * @role any
 */
CN_MUST_CHECK int cn_status_page_read(
	const void *page, size_t len, struct cn_status *ret, char *errbuf, size_t errlen);

#endif
