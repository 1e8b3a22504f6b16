/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the links on which this node's own interface has failed. A socket stays open when its
 * interface goes down or loses the carrier, so the transports cannot tell. Called by the control
 * loop.
 */
#ifndef CN_LOCAL_LINKS_H
#define CN_LOCAL_LINKS_H

#include "controlplane/config/conf.h"
#include "controlplane/status/status.h"

/** The kernel is asked at most this often, and only about links that reach no other node. */
#define CN_LOCAL_LINKS_INTERVAL CN_SEC(1)

/** What the kernel has said. All zero at first. The fields are private. */
struct cn_local_links {
	cn_ns ask_at;
	bool has_failed[CN_CONF_LINKS];
};

/** Marks such links as down in a status that has been collected. @role control */
void cn_local_links_look(struct cn_local_links *l, const struct cn_conf *conf, struct cn_status *s);

#endif
