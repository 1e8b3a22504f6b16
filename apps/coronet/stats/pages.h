/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The pages of a running daemon, mapped read-only. Any user whom the daemon admits may look.
 */
#ifndef CN_PAGES_H
#define CN_PAGES_H

#include "controlplane/status/status_page.h"

#include <stddef.h>
#include <stdint.h>

/** Pages that an offer may hold, as we see them. */
struct cn_pages {
	uint32_t n;
	struct {
		uint32_t kind; /**< enum cn_attach_page, or a number of
				  controlplane/status/status_page.h */
		uint32_t size; /**< [bytes] */
		const void *mem;
	} page[4];
};

/**
 * Maps the pages of the daemon that serves the runtime directory.
 *
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -errno
 * @role any
 */
int cn_pages_open(struct cn_pages *ret, char *errbuf, size_t errlen);

/** The same from a socket on which an offer is due. Closes the socket. @return 0; -errno. @role any
 */
int cn_pages_receive(int fd, struct cn_pages *ret, char *errbuf, size_t errlen);

/** Unmaps them; a zeroed struct is fine. @role any */
void cn_pages_close(struct cn_pages *p);

/** @return the page of a kind, at least size bytes; NULL: the daemon has none. @role any */
const void *cn_pages_find(const struct cn_pages *p, uint32_t kind, uint32_t size);

/**
 * Copies the daemon's status. Waits up to two seconds for a daemon that is writing it.
 *
 * @param errbuf [errlen] what is wrong, on failure
 * @return as cn_status_page_read()
 * @role any
 */
CN_MUST_CHECK int cn_pages_read_status(
	const struct cn_pages *p, struct cn_status *ret, char *errbuf, size_t errlen);

/** Attaches, reads the status and detaches. @return 0, or -errno with errbuf filled. @role any */
CN_MUST_CHECK int cn_pages_fetch_status(struct cn_status *ret, char *errbuf, size_t errlen);

#endif
