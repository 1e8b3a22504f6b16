/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status in words: the output of `coronet status`, and the phrases that JSON, `diagnose` and
 * `top` share with it. Every function takes a status that has passed cn_status_check().
 */
#ifndef CN_STATUS_TEXT_H
#define CN_STATUS_TEXT_H

#include "apps/coronet/status/fold.h"
#include "controlplane/status/status_page.h"

#include <stdio.h>

/** A phrase, returned by value. It has space for three lists of all nodes. */
struct cn_phrase {
	size_t len;
	char text[3 * CN_NODES_MAX * sizeof ", 4294967295" + 256];
};

/** Appends to a phrase, as far as there is space. @role any */
__attribute__((format(printf, 2, 3))) void cn_phrase_append(
	struct cn_phrase *p, const char *fmt, ...);

/** Prints the status. @param now_ns monotonic time @role any */
void cn_status_text_print(
	const struct cn_status *s, enum cn_detail detail, uint64_t now_ns, FILE *out);

/** @return the name of membership's state. @role any */
const char *cn_status_text_state(const struct cn_status *s);
/** @return whether the node has quorum. @role any */
const char *cn_status_text_quorum(const struct cn_status *s);
/** @return the state of the quorum device. @role any */
const char *cn_status_text_device(const struct cn_status *s);
/** @return a node's name or address, or that it is not in the node list. @role any */
const char *cn_status_text_name(const struct cn_status *s, uint32_t id);
/** @return the state of a link that n has. @role any */
const char *cn_status_text_link(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link);

/** @return the ring id, as the log has it. @role any */
struct cn_phrase cn_status_text_ring(const struct cn_status *s);
/** @return id and name of a member, marked if it is the local node. @role any */
struct cn_phrase cn_status_text_member(const struct cn_status *s, uint32_t id);
/** @return what the member with that index runs; empty: that is not known. @role any */
struct cn_phrase cn_status_text_release(const struct cn_status *s, uint32_t i);
/** @return name, service, plane and state of an engine. @role any */
struct cn_phrase cn_status_text_engine(const struct cn_status *s, const struct cn_status_engine *e);
/** @return the window and what limits it. @role any */
struct cn_phrase cn_status_text_window(const struct cn_status *s);
/** @return when and why the ring changed last, which it must have. @role any */
struct cn_phrase cn_status_text_change(const struct cn_status *s, enum cn_detail detail);
/** @return every id of a list, with runs as ranges: "1-40, 42". @role any */
struct cn_phrase cn_status_text_ranges(const struct cn_status_ids *ids);
/** @return the configured nodes that are not in the ring. @role any */
struct cn_status_ids cn_status_text_missing(const struct cn_status *s);
/** @return "node 1" or "nodes 1, 2"; of a long list, the first few and a count. @role any */
struct cn_phrase cn_status_text_nodes(const struct cn_status_ids *ids);
/** @return which step of a synchronisation waits for which nodes. @role any */
struct cn_phrase cn_status_text_sync(const struct cn_status *s);

#endif
