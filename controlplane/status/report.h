/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control thread tells people: the text of the status page, and the log lines about
 * membership and about packets that were dropped. It changes nothing else.
 */
#ifndef CN_STATUS_REPORT_H
#define CN_STATUS_REPORT_H

#include "controlplane/config/conf.h"
#include "controlplane/engines/loader.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/recent_errors.h"
#include "controlplane/status/status_page.h"
#include "dataplane/totem/ring.h"
#include "rings/base/limits.h"
#include "rings/base/stats_page.h"
#include "rings/base/time.h"

/** Drops are reported at most this often. */
#define CN_REPORT_DROPS_INTERVAL CN_SEC(60)

/** The last change of the ring. */
struct cn_report_change {
	cn_ns at; /**< when the ring was installed; 0: none yet */
	enum cn_memb_cause cause;
	uint32_t node;    /**< the cause's detail, 0: none */
	char joined[256]; /**< "; joined: ...", or empty */
	char left[256];   /**< "; left: ...", or empty */
};

/** What the status page is written from. */
struct cn_report {
	const struct cn_conf *conf;
	const char *version;   /**< of the daemon */
	const char *memory;    /**< what was taken */
	uint32_t me;           /**< own node id */
	uint32_t rx_capacity;  /**< frames that the own receive buffer holds */
	uint32_t window_offer; /**< largest window that this node would allow [frames] */
	uint32_t n_clients;
	uint32_t fill_to;   /**< the fullest ring to a client [%] */
	uint32_t fill_from; /**< the fullest ring from a client [%] */
	enum cn_memb_state state;
	bool link_up;                         /**< one of them, if there are several */
	const struct cn_stats_page *counters; /**< the data plane's; NULL: not known */
	struct cn_ring_id ring;
	uint32_t n_members;
	uint32_t members[CN_NODES_MAX]; /**< [n_members] */
	struct cn_limits limits;        /**< in effect; window_size 0: being agreed on */
	cn_ns now;
	bool votes; /**< votes are counted: a provider of quorum was configured at the start */
	bool quorate;
	char waits[192];          /**< whom a synchronisation waits for; empty: nobody */
	enum cn_memb_cause cause; /**< why the ring is being formed anew */
	uint32_t cause_node;
	struct cn_report_change change;
	const struct cn_hearing *hearing; /**< NULL: not known */
	const struct cn_recent *recent;   /**< NULL: not known */
};

/** Writes the whole status. @return nothing. @role control */
void cn_report_status(
	const struct cn_report *r, const struct cn_loader *engines, struct cn_status_text *ret);

/** Notes why a ring is to be formed: the first cause counts. @return nothing. @role control */
void cn_report_cause(struct cn_report *r, const struct cn_memb_trace *t);

/** Notes a ring that is about to be installed as the last change. @return nothing. @role control */
void cn_report_changed(struct cn_report *r, const struct cn_install *in, cn_ns now);

/** Logs a ring that is about to be installed: who came, who went. @return nothing. @role control */
void cn_report_ring(const struct cn_install *in);

/**
 * Logs a change of membership's state: why a ring ended in the daemon's log, everything else for
 * debugging.
 *
 * @return nothing. @role control
 */
void cn_report_state(const struct cn_memb_trace *t);

/** Drops that have been reported. All zero at first. */
struct cn_report_drops {
	cn_ns next; /**< not before this time */
	uint64_t told[CN_VERDICT_N];
	uint64_t told_source; /**< datagrams from addresses that are not configured */
	uint64_t told_late;   /**< tokens that came late */
	uint64_t told_claims; /**< of other stations to our address */
};

/**
 * Logs which packets were dropped since the last report, by cause, how often the token came late,
 * and how often our address was claimed, unless that report was less than a minute ago. Ordinary
 * drops (late, double, of another ring) are not reported.
 *
 * @param page the data plane's counters
 * @param memb membership's, for packets that came while it owned the ring
 * @return lines logged. @role control
 */
uint32_t cn_report_drops(struct cn_report_drops *d, const struct cn_stats_page *page,
	const struct cn_memb_stats *memb, cn_ns now);

#endif
