/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The states of a connection, and the events that change them. rdma_states.c has the table.
 *
 * A connection has four variables. Each belongs to one thread, which alone reads and changes it, so
 * the two threads' views differ while a note is under way.
 */
#ifndef CN_RDMA_STATES_H
#define CN_RDMA_STATES_H

#include <stdbool.h>
#include <stdint.h>

struct cn_rdma_link;

/** A connection as the manager sees it. Code relies on the order of the three groups. */
enum cn_rdma_stage {
	/* The poll thread does not know it. */
	CN_RDMA_NEW,
	CN_RDMA_RESOLVING,
	CN_RDMA_ROUTING,
	CN_RDMA_ROUTED,    /**< its queue pair is being made */
	CN_RDMA_REQUESTED, /**< we have asked */
	/* The poll thread has been told of it. */
	CN_RDMA_FILLING,          /**< the poll thread posts its first receive buffers */
	CN_RDMA_FILLED_REQUESTED, /**< we have asked after that */
	CN_RDMA_ACCEPTED,         /**< one side has accepted; the confirmation is missing */
	CN_RDMA_ESTABLISHED,
	CN_RDMA_BULK, /**< a bulk connection, whose handshake is the poll thread's */
	/* It is over. */
	CN_RDMA_ENDED,    /**< the poll thread has been told so */
	CN_RDMA_DRAINING, /**< stopped; the device's last receive is awaited until the deadline */
	CN_RDMA_DRAINED,  /**< the poll thread reads what it has received */
	CN_RDMA_CLOSED,   /**< its queue pair is destroyed */
	CN_RDMA_RELEASED, /**< it is freed at its deadline, or once the port is up */
	CN_RDMA_STAGE_N
};

/** Who waits for the manager to make a bulk connection beside a main one. */
enum cn_rdma_bulk_need {
	CN_RDMA_BULK_FOR_NOBODY,
	CN_RDMA_BULK_FOR_US,   /**< it is made after the back-off */
	CN_RDMA_BULK_FOR_PEER, /**< it is made at once */
	CN_RDMA_BULK_NEED_N
};

/** A connection as the poll thread sees it. From CN_RDMA_STOPPING on it is over. */
enum cn_rdma_life {
	CN_RDMA_UNKNOWN,
	CN_RDMA_KNOWN,    /**< may receive */
	CN_RDMA_PROVEN,   /**< has received */
	CN_RDMA_UP,       /**< may send, too */
	CN_RDMA_USED,     /**< has become its peer's connection */
	CN_RDMA_STOPPING, /**< the manager was told to stop it */
	CN_RDMA_STOPPED,  /**< what was received is still being read */
	CN_RDMA_CLOSING,  /**< the manager was told to destroy its queue pair */
	CN_RDMA_GONE,     /**< the manager may free it */
	CN_RDMA_LIFE_N
};

/** The handshake of the bulk connection, as the poll thread keeps it in the main one. */
enum cn_rdma_bulk_state {
	CN_RDMA_BULK_NONE,
	CN_RDMA_BULK_ASKED,    /**< the manager is to make a queue pair, if it can */
	CN_RDMA_BULK_OFFERED,  /**< the same, and the peer has named its own */
	CN_RDMA_BULK_MADE,     /**< we have one; the peer's is not known yet */
	CN_RDMA_BULK_STARTING, /**< the manager joins the two */
	CN_RDMA_BULK_AWAITED,  /**< the same, and the peer's receives already */
	CN_RDMA_BULK_STARTED,  /**< ours receives */
	CN_RDMA_BULK_OPEN,     /**< both do */
	CN_RDMA_BULK_STATE_N
};

/** The table explains each event. */
enum cn_rdma_event {
	CN_RDMA_STAGE_BEGIN,
	CN_RDMA_STAGE_ADDRESS,
	CN_RDMA_STAGE_ROUTE,
	CN_RDMA_STAGE_FILL,
	CN_RDMA_STAGE_FILLED,
	CN_RDMA_STAGE_REQUEST,
	CN_RDMA_STAGE_ACCEPT,
	CN_RDMA_STAGE_ANSWER,
	CN_RDMA_STAGE_CONFIRM,
	CN_RDMA_STAGE_MAKE_BULK,
	CN_RDMA_STAGE_START_BULK,
	CN_RDMA_STAGE_USED,
	CN_RDMA_STAGE_END,
	CN_RDMA_STAGE_STOP,
	CN_RDMA_STAGE_DRAIN,
	CN_RDMA_STAGE_CLOSE,
	CN_RDMA_STAGE_FREE,

	CN_RDMA_NEED_OURS,
	CN_RDMA_NEED_PEERS,
	CN_RDMA_NEED_MET,
	CN_RDMA_NEED_UNMET,

	CN_RDMA_LIFE_FILL,
	CN_RDMA_LIFE_KNOWN,
	CN_RDMA_LIFE_MESSAGE,
	CN_RDMA_LIFE_UP,
	CN_RDMA_LIFE_USE,
	CN_RDMA_LIFE_END,
	CN_RDMA_LIFE_STOPPED,
	CN_RDMA_LIFE_DRY,
	CN_RDMA_LIFE_GONE,

	CN_RDMA_HANDSHAKE_WANT,
	CN_RDMA_HANDSHAKE_MADE,
	CN_RDMA_HANDSHAKE_STARTED,
	CN_RDMA_HANDSHAKE_LOST,
	CN_RDMA_HANDSHAKE_OFFER,
	CN_RDMA_HANDSHAKE_READY,
	CN_RDMA_HANDSHAKE_END,

	CN_RDMA_EVENT_N
};

/** The first two are the manager's, and the others the poll thread's. */
enum cn_rdma_variable { CN_RDMA_STAGE, CN_RDMA_NEED, CN_RDMA_LIFE, CN_RDMA_HANDSHAKE };

/** Who causes an event. If that is the other thread, it does so by a note. */
enum cn_rdma_cause {
	CN_RDMA_BY_MANAGER,
	CN_RDMA_BY_POLL,
	CN_RDMA_BY_OUTSIDE /**< the peer, the network, the kernel or the device */
};

/** Most moves of one event. */
#define CN_RDMA_MOVES 3u

/** What an event does. Sets of states have a bit for each. */
struct cn_rdma_states_row {
	const char *name;
	enum cn_rdma_variable variable;
	enum cn_rdma_cause cause;
	struct {
		uint32_t from; /**< a set */
		uint32_t to;
	} move[CN_RDMA_MOVES];
	uint32_t stays;   /**< the set in which it is handled without a change of state */
	uint32_t ignored; /**< the set in which it comes too late to matter */
};

/** @return an event's row of the table. @role any */
const struct cn_rdma_states_row *cn_rdma_states_row(enum cn_rdma_event event);

/**
 * Applies an event to `stage` or `attempts.need`, and asserts that it can happen.
 *
 * @return false: the event is to be ignored
 * @role helper
 */
bool cn_rdma_states_manage(struct cn_rdma_link *l, enum cn_rdma_event event);

/** The same for `life` and `bulk.state`. @return as there. @role data */
bool cn_rdma_states_poll(struct cn_rdma_link *l, enum cn_rdma_event event);

/** @return whether a connection with this life may send. @role data */
static inline bool cn_rdma_states_is_up(enum cn_rdma_life life)
{
	return life == CN_RDMA_UP || life == CN_RDMA_USED;
}

#endif
