/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between membership and the channel: turns events of the data plane into membership events and
 * carries the effects out. Used by the control thread and, unchanged, by the simulator; it makes no
 * system call of its own.
 */
#ifndef CN_EFFECTS_H
#define CN_EFFECTS_H

#include "controlplane/membership/membership.h"
#include "dataplane/core/channel.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

struct cn_effects_host;
struct cn_pool;

/** Operations that the channel does not carry out. @role control */
struct cn_effects_ops {
	/** Write ring_seq to stable storage; cn_effects_persisted() when it is there. */
	void (*persist)(void *env, uint64_t ring_seq);
	/** A change of state, for log and recorder. */
	void (*trace)(void *env, const struct cn_memb_trace *t);
	/** A ring is being handed to the data plane; `in` is read-only. */
	void (*installing)(void *env, const struct cn_install *in);
	/** An event of kind CN_EVT_OTHER or above, or one that is not membership's. */
	void (*event)(void *env, const struct cn_channel_item *it);
	/** Nobody needs the content of slot [CN_SLOT_BYTES]: its pages may be released now. NULL:
	 * they stay. */
	void (*slot_idle)(void *env, void *slot);
	/** The interface went up or down. */
	void (*link_state)(void *env, uint32_t state);
	/**
	 * There is no memory for a ring that is being formed, or for assembling its members'
	 * messages. The next attempt asks again, but without it this node can be in no ring. Act on
	 * it after the running call. NULL: ignored.
	 */
	void (*no_memory)(void *env, size_t bytes);
	/** With each proposal: whether clients are to be told "no quorum". NULL: ignored. */
	void (*suspension)(void *env, bool suspended);
};

struct cn_effects_conf {
	uint32_t size; /**< sizeof this struct */
	struct cn_memb_conf memb;
	struct cn_channel *channel;
	struct cn_pool *pool; /**< the control plane's frames */
};

/** @return 0; -ENOMEM. @role control */
CN_MUST_CHECK int cn_effects_open(const struct cn_effects_conf *conf,
	const struct cn_effects_ops *ops, void *env, struct cn_effects_host **ret);
/** NULL is fine. The data plane has ended. @role control */
void cn_effects_close(struct cn_effects_host *h);

/** Handles at most max events of the channel. @return how many. @role control */
uint32_t cn_effects_poll(struct cn_effects_host *h, cn_ns now, uint32_t max);
/** @return when cn_effects_poll() is due although no event waits. @role control */
cn_ns cn_effects_deadline(const struct cn_effects_host *h);
/** Begins, once the interface is known. @role control */
void cn_effects_start(struct cn_effects_host *h, cn_ns now);
/** ring_seq is on disk. @role control */
void cn_effects_persisted(struct cn_effects_host *h, uint64_t ring_seq, cn_ns now);

/**
 * A ring number cannot be written: rings do not wait for the disk until cn_effects_persisted().
 *
 * @param start_number not 0; on disk, and never the same for two starts of this node's daemon
 * @return nothing
 * @role control
 */
void cn_effects_persist_failed(struct cn_effects_host *h, uint64_t start_number, cn_ns now);
/** Takes the ring back, if it is up, so that it forms again. @role control */
void cn_effects_reform(struct cn_effects_host *h);
/** Timers and limits change, from now on. @role control */
void cn_effects_reconf(struct cn_effects_host *h, const struct cn_memb_conf *conf);
/** Leaves the cluster: takes the ring back, sends the leave message. @role control */
void cn_effects_leave(struct cn_effects_host *h, cn_ns now);
/** @return true once the leave message is out. @role control */
bool cn_effects_left(const struct cn_effects_host *h);
/** The transport is sure that a node is gone. @role control */
void cn_effects_suspect(struct cn_effects_host *h, uint32_t node, cn_ns now);

/** The membership object, for status and tests. @return still the host's. @role control */
struct cn_memb *cn_effects_memb(struct cn_effects_host *h);

/** @return what cn_effects_prefault() takes [bytes]. @role control */
uint64_t cn_effects_prefault_bytes(uint32_t n_nodes);

/**
 * Makes the assembly buffers of so many nodes resident now, because mapping megabytes while a ring
 * forms could outlast a short timeout. From then on all buffers keep their pages, and new rings are
 * resident too.
 *
 * @role control
 */
void cn_effects_prefault(struct cn_effects_host *h, uint32_t n_nodes);

#endif
