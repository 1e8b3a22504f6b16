/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The data half of one client. Private to the server: the control half makes and frees it
 * (session.c), the desk owns it in between (desk.c), intake.c and flow.c work on its two
 * directions.
 */
#ifndef CN_DESK_CLIENT_H
#define CN_DESK_CLIENT_H

#include "ipc-shm/proto/service.h"
#include "ipc-shm/proto/shared.h"
#include "ipc-shm/server/barrier.h"
#include "ipc-shm/server/barrier_marker.h"
#include "ipc-shm/server/desk_item.h"
#include "ipc-shm/server/flow.h"
#include "rings/base/list.h"
#include "rings/wake/wake.h"

/** Words of the map of positions at which a record of a ring may begin. */
#define CN_DESK_SKIP_WORDS(cap) ((cap) / CN_SPSC_VAR_ALIGN / 64u)

/** Events to the control half that could not be sent yet. */
enum cn_desk_due { CN_DESK_DUE_OPENED = 1, CN_DESK_DUE_CUT = 2, CN_DESK_DUE_RELEASED = 4 };

/** Not in the array of idle clients. */
#define CN_DESK_AWAKE UINT32_MAX

struct cn_desk;
struct cn_idle_set;

struct cn_client {
	/* Set by the control half before it hands the client over; constant then. */
	uint64_t id;      /**< names the client: generation and slot */
	uint32_t slot;    /**< in the desk's table */
	uint32_t pid;     /**< of the process, as the kernel says */
	uint16_t service; /**< enum cn_service */
	int fd;           /**< socket; the desk sends the bell's bytes */
	struct cn_shared *shared;
	const void *submit_data; /**< [2 * ring_cap] */
	void *deliver_data;      /**< [2 * ring_cap] */
	uint32_t ring_cap;       /**< of either ring [bytes] */
	const void *direct_data; /**< [2 * CN_SHARED_DIRECT]; NULL: it has no direct queue */
	struct cn_wake doorbell;
	uint64_t *skip; /**< [CN_DESK_SKIP_WORDS(ring_cap)] zeroed */

	/* The desk's. */
	struct cn_desk *desk;
	uint8_t *copy;     /**< [copy_max] where a request is copied to; NULL: nowhere */
	uint32_t copy_max; /**< longest request that is allowed then [bytes] */
	const struct cn_client_ops *ops;
	const struct cn_batch_ops *batches; /**< or NULL */
	void *svc;
	void *priv; /**< the service's */

	struct cn_list all;     /**< in the list of all clients */
	struct cn_list hot;     /**< in the list of clients that are polled */
	struct cn_list ready;   /**< in the list of clients with messages to send */
	struct cn_list dirty;   /**< in the list of clients with something to publish or release */
	struct cn_list tight;   /**< in the list of clients whose ring is nearly full */
	struct cn_list owing;   /**< in the list of clients with due events */
	struct cn_list leaving; /**< in the list of clients that are gone and wait to end */
	struct cn_list report;  /**< in the list of clients whose lag is to be reported */
	struct cn_list ordered; /**< in the list of clients with barriers */
	uint32_t idle_idx;      /**< place in the array of idle clients, or CN_DESK_AWAKE */
	cn_ns active_ns;        /**< last request */

	struct cn_idle_set *idle_set; /**< the array that `idle_idx` refers to */
	cn_ns sent_ns;                /**< ranks it among the recent senders; 0: it is none */
	bool has_sent;                /**< a message or datagram, since `sent_ns` was set */

	struct cn_spsc_var_cons direct;
	struct cn_spsc_var_cons submit;
	uint64_t scan;        /**< cursor: all before it has been looked at */
	uint64_t send;        /**< cursor: all before it has been sent or dropped */
	uint64_t mark;        /**< cursor: `scan` at the last cn_desk_mark() */
	uint64_t limit;       /**< cursor: barriers let its turn send all before it */
	uint64_t skip_end;    /**< cursor: no record from here on is marked in `skip` */
	uint32_t kept;        /**< messages between the two, at the time of the scan */
	uint64_t stop;        /**< once gone: nothing behind it is looked at */
	int64_t credit;       /**< bytes that it may send before others have their turn */
	uint32_t replies;     /**< answers given */
	uint32_t refused;     /**< of them, those that say "try again" */
	uint32_t holds;       /**< times that a request had to wait */
	bool waiting;         /**< the request at `scan` cannot be looked at now */
	bool direct_waiting;  /**< nor can the first of the direct queue */
	bool held;            /**< its service holds its messages back */
	bool awaits_turn;     /**< it has not had one since then */
	bool no_backpressure; /**< it slows no sender */
	enum cn_lag lag;
	bool opened;          /**< the service has taken it */
	bool gone;            /**< the control half says so */
	bool deaf;            /**< its requests are no longer handled */
	uint8_t cut;          /**< enum cn_desk_cut */
	uint8_t due;          /**< enum cn_desk_due */
	uint64_t cut_backlog; /**< bytes that were buffered when it was cut off */
	int refusal;          /**< -errno of opened() */

	struct cn_flow flow;
	struct cn_list marking; /**< in the list of clients that are registered for markers */
	struct cn_marker_search markers;
	struct cn_barriers barriers;
};

#endif
