/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ways in which a session can reach its group (--api): load_cpg.c is libcpg, load_native.c
 * libcoronet, through the daemon or on an embedded node. Each keeps its one connection in its own
 * file, hands what arrives to the functions at the end of load_session.h, and reports its failures
 * there.
 */
#ifndef CN_LOAD_API_H
#define CN_LOAD_API_H

#include "apps/bench/load_session.h"

#include <corosync/corotypes.h>

/** One way. */
struct cn_load_api {
	/** Joins the group, and sets s->nodeid and s->pid. @return 0; -1: the session has failed */
	int (*open)(struct cn_load_session *s);
	/** Sends a control message, AGREED. */
	cs_error_t (*send)(const void *msg, size_t len);
	/** Builds a message of the load, len bytes long, and sends it. */
	cs_error_t (*send_load)(
		const struct cn_load_session *s, const struct cn_load_header *h, uint32_t len);
	/**
	 * Delivers some of what has arrived.
	 *
	 * @param now  there is more to send: do not wait
	 * @param wait how long to sleep otherwise if nothing has arrived; 0 with --spin
	 */
	void (*receive)(struct cn_load_session *s, bool now, cn_ns wait);
	/** Leaves the group; also after open() has failed. */
	void (*close)(struct cn_load_session *s);
};

extern const struct cn_load_api cn_load_cpg;
extern const struct cn_load_api cn_load_native;
extern const struct cn_load_api cn_load_embedded;

#endif
