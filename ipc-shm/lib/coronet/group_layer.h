/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a group offers to a layer of the library beyond ordered messages and views: the boundaries
 * of configurations, progress records and datagrams that travel outside the order, a membership
 * that never slows its group, joining again under the same handle, and a replica's report to the
 * administrator. All calls are for the owner of the group.
 */
#ifndef CN_GROUP_LAYER_H
#define CN_GROUP_LAYER_H

#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/proto/replica_report.h"
#include "rings/base/time.h"

/** What a member can ask for. */
enum cn_group_option {
	/** CN_GROUP_EVENT_TRANSITIONAL and CN_GROUP_EVENT_REGULAR. */
	CN_GROUP_BOUNDARIES = 0x1,
	/** CN_GROUP_EVENT_PROGRESS. */
	CN_GROUP_PROGRESS = 0x2,
	/** A slow member slows nobody, and is disconnected at ipc.client_backlog. */
	CN_GROUP_NO_BACKPRESSURE = 0x4,
	/**
	 * With CN_GROUP_PROGRESS: the replicas' reports, as messages of CN_NATIVE_KIND_REPORT. One
	 * of node 0 is what this node remembers of the group.
	 */
	CN_GROUP_REPORTS = 0x8,
	/** With CN_GROUP_PROGRESS: CN_GROUP_EVENT_DIRECT. */
	CN_GROUP_DIRECT = 0x10
};

/** Further types of struct coronet_event. Their position is zero. */
enum cn_group_event {
	/**
	 * The regular configuration has ended. Until REGULAR, other members may get other messages
	 * and views. A member whose first view is not followed by this at once has joined in a
	 * regular configuration.
	 */
	CN_GROUP_EVENT_TRANSITIONAL = 0x80,
	/**
	 * A regular configuration begins: from here until TRANSITIONAL, its members get prefixes of
	 * one order. It follows the new ring's view, also if the members are the same; `view` is
	 * that view. The two events alternate.
	 */
	CN_GROUP_EVENT_REGULAR = 0x81,
	/**
	 * The latest record of another member of the last view, in `sender`, `data` (aligned to 8)
	 * and `len`. Records can be skipped or repeated, but an older one never follows a newer one
	 * of the same membership. They have no order with messages: one can arrive before a message
	 * that its sender had already received. After REGULAR, and after a join, the latest record
	 * of every member comes again.
	 */
	CN_GROUP_EVENT_PROGRESS = 0x82,
	/**
	 * A datagram of another member of the last view, in `sender`, `data` (aligned to 8) and
	 * `len`, within the regular configuration in which it was sent. Datagrams can be lost,
	 * duplicated and reordered, and have no order with messages. They are dropped while 2 MiB
	 * of events are unread. Nodes can differ in cn_group_direct_max(), so it may exceed ours.
	 */
	CN_GROUP_EVENT_DIRECT = 0x83
};

/**
 * Sets the options, before the first poll. They hold from the member's first event on, and after
 * cn_group_rejoin().
 *
 * @param options enum cn_group_option
 * @return CS_OK; CS_ERR_BAD_OPERATION: an event has been polled, or a claim is open
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_options(struct cn_group *g, uint32_t options);

/**
 * Replaces this member's progress record. The node sends it at once, without the token, and repeats
 * it against loss. In a ring with a node that lacks the feature it travels as an ordered message.
 * A record that cannot leave now (no regular configuration, a full queue, an open claim) leaves
 * with a later poll. Needs CN_GROUP_PROGRESS.
 *
 * @param len [bytes] 1 to CN_NATIVE_PROGRESS_MAX (asserted)
 * @role owner of g
 */
void cn_group_publish(struct cn_group *g, const void *record, size_t len);

/**
 * The longest datagram, which fills one packet. It is constant from the poll that hands out the
 * first view or CN_GROUP_EVENT_REGULAR to the one that hands out CN_GROUP_EVENT_TRANSITIONAL.
 *
 * @return [bytes] a multiple of 8; 0: a node of the ring lacks the feature, the configuration is
 *   not regular, or CN_GROUP_DIRECT is not set
 * @role owner of g
 */
size_t cn_group_direct_max(const struct cn_group *g);

/** @return true if the configuration is regular, and its ring is hot. @role owner of g */
bool cn_group_is_hot(const struct cn_group *g);

/** A datagram in two parts; either may be empty. */
struct cn_group_datagram {
	const void *head;
	size_t head_len;
	const void *body;
	size_t len;
};

/**
 * Queues one datagram for other members of the view. It needs no token, and waits
 * for no message. Datagrams of one length for the same list of members travel in batches. While
 * cn_group_direct_max() is 0 they are dropped; otherwise that is their limit (asserted).
 *
 * @param to [n_to] at most CN_NATIVE_DIRECT_TO_MAX (asserted)
 * @return false: the queue of 1 MiB is full. Flush, and try later; no event says when
 * @role owner of g
 */
bool cn_group_send_direct(struct cn_group *g, const struct coronet_member *to, uint32_t n_to,
	const struct cn_group_datagram *d);

/**
 * Queues a hint that datagrams to this node are lost again and again. The own node then checks the
 * path's MTU and pauses segmentation offload. A full queue drops the hint.
 *
 * @role owner of g
 */
void cn_group_direct_stalled(struct cn_group *g, uint32_t node);

/** Hands the queued datagrams to the node. An embedded one sends them now. @role owner of g */
void cn_group_flush_direct(struct cn_group *g);

/**
 * Ends the membership, if a daemon still knows it, and joins again: for use after CS_ERR_LIBRARY.
 * Handle, layer, options and the descriptor of coronet_fd() stay. Events that were handed out, an
 * open claim and the progress record are gone, and messages that had not come back may or may not
 * have been delivered. The next event is a first view, and g->link.self may have changed.
 *
 * After a failure the group is detached: polls and claims return CS_ERR_LIBRARY, the descriptor is
 * quiet, and coronet_wait() sleeps. Try again some milliseconds later.
 *
 * @return as coronet_join(); CS_ERR_BAD_HANDLE, which is final: the embedded node is closed
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_rejoin(struct cn_group *g);

/**
 * Lets one descriptor of the layer, such as an eventfd of its disk thread, end coronet_wait() and
 * make coronet_fd() readable. The layer reads it, and may close it in its close().
 *
 * @return CS_OK; CS_ERR_NO_RESOURCES
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_watch(struct cn_group *g, int fd);

/**
 * Asks the node whether the shared keys record a durable group of this name, and waits for its
 * control thread. The answer is by keys that are no older than the last regular configuration.
 *
 * @return CS_OK: they do; CS_ERR_NOT_EXIST: they do not, or the daemon is of 0.9.0;
 *   CS_ERR_LIBRARY: there is no answer
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_find_record(struct cn_group *g);

/**
 * Tells whether a replica is to call cn_group_report(): after each view, when `summary` changes,
 * and every CN_REPLICA_REPORT_INTERVAL. Cheap enough for every poll. A replica must not sleep for
 * longer than that interval, or it is shown as not responding.
 *
 * @param summary any number that changes with the state, the reason, `is_copy` and the voters
 * @return true: a report is due
 * @role owner of g
 */
bool cn_group_report_due(struct cn_group *g, uint64_t summary, cn_ns now);

/**
 * Sends a replica's status to all nodes. If that is not possible now, it stays due.
 *
 * @param report its `ring` is filled in here
 * @role owner of g
 */
void cn_group_report(struct cn_group *g, const struct cn_replica_report *report, cn_ns now);

#endif
