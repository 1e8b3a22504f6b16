/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of the links to one node, and the choice among them. Only pongs count, since only they
 * prove both directions. Pure: it says when a ping is due, and is told of pongs and of data sent.
 *
 * A link is down after the ping timeout, during which the ping is repeated. Data leaves it much
 * sooner: a link that carries data is pinged every few milliseconds, and is avoided as soon as its
 * pong is late and another link answers a later ping. A node that answers on no link is stalled or
 * dead, which is for the failure detector to say; data for it takes all links.
 *
 * A lossy link (loss.h) is held down: it carries data only while no better link answers.
 *
 * @source docs/internals/decisions/029-knet-links.md
 */
#ifndef CN_KNET_LINKSTATE_H
#define CN_KNET_LINKSTATE_H

#include "dataplane/transport/knet/loss.h"
#include "dataplane/transport/links.h"

/** Between two pings on a link that carries data, if there is another to change to; and after a
 * gap, until the link is known to be sound or lossy. */
#define CN_KNET_CHECK_INTERVAL CN_MS(8)
/** Between two pings on a lossy link; bounds the hold-down of a repaired link. */
#define CN_KNET_LOSS_INTERVAL CN_MS(100)

/** One link to the node. */
struct cn_knet_link {
	bool up;
	bool avoided;        /**< its pong is late, and another link has answered */
	bool flapped;        /**< it went down while another stayed up: it needs pong_count more */
	uint32_t pongs;      /**< since it was last silent for the timeout */
	uint32_t unanswered; /**< pings since the last pong */
	cn_ns asked_at;      /**< when the first of those was sent */
	cn_ns pinged_at;     /**< when the last ping was */
	cn_ns proven_at;     /**< when the last ping that has been answered was */
	cn_ns data_at;       /**< when data was last sent, if there is another link to change to */
	cn_ns ping_at;       /**< when the next is due */
	cn_ns rtt_ns;        /**< recent round-trip time, for timeouts */
	cn_ns slack_ns;      /**< cn_knet_linkstate_slack(); the owner's to set */
	cn_ns mean_ns;       /**< mean round-trip time, for the report, as are the following */
	cn_ns mean_min_ns;
	cn_ns mean_max_ns;
	uint32_t n_samples;
	uint32_t up_count;
	uint32_t down_count;
	struct cn_knet_loss loss;
};

/** The links to one node. Sets of links have a bit for each number. Zeroed: there are none. */
struct cn_knet_linkstate {
	uint8_t configured; /**< links that both nodes have; the owner's to set */
	uint8_t up;
	uint8_t chosen; /**< those that carry data; with CN_LINK_RR, one of them at a time */
	struct cn_knet_link link[CN_LINKS_MAX];
};

/** Renews `up` and `chosen` after a change of settings, or of `configured`. @role owner */
void cn_knet_linkstate_choose(struct cn_knet_linkstate *s, const struct cn_links_conf *conf);

/**
 * A link's ping_at has come, and the owner pings it. That may take it down, and may make pings on
 * the other links due.
 *
 * @role owner
 */
void cn_knet_linkstate_on_due(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link, cn_ns now);

/**
 * A pong came.
 *
 * @param sent_at the time that it gives back; untrusted
 * @return false if it does not count: slower than the timeout, or from the future
 * @role owner
 */
bool cn_knet_linkstate_on_pong(struct cn_knet_linkstate *s, const struct cn_links_conf *conf,
	uint32_t link, cn_ns sent_at, cn_ns now);

/** A ping came: a link that is down may work now, so its own ping becomes due. @role owner */
void cn_knet_linkstate_on_ping(struct cn_knet_linkstate *s, uint32_t link);

/** The owner knows that a link has failed, so it is down without a timeout. @role owner */
void cn_knet_linkstate_on_failure(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link);

/** The node says that its daemon has restarted. @role owner */
void cn_knet_linkstate_on_restart(struct cn_knet_linkstate *s);

/** Data was sent on a link, which may bring its ping forward. @role owner */
void cn_knet_linkstate_on_data(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link, cn_ns now);

/** @return how much later answers may come, and checks be made, among so many nodes. @role any */
cn_ns cn_knet_linkstate_slack(uint32_t n_nodes);

/** @return how long an answer may take on this link before it counts as late. @role owner */
cn_ns cn_knet_linkstate_patience(const struct cn_knet_link *l);

/** Fills in what it knows of a link, and zeroes the rest. @role owner */
void cn_knet_linkstate_report(
	const struct cn_knet_linkstate *s, uint32_t link, struct cn_link_status *ret);

/** Asserts the invariants of the links and of the choice. @role owner */
void cn_knet_linkstate_check(const struct cn_knet_linkstate *s, const struct cn_links_conf *conf);

#endif
