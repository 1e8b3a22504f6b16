/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the engines of the control plane, as core, sync and desk run those of the data plane: it
 * hands them the ordered stream and their turns in synchronisation, takes their messages for the
 * ring, serves their clients with a desk of its own, and keeps their timers. Driven by the control
 * thread's loop; role control unless stated otherwise.
 */
#ifndef CN_ENGINE_RUNTIME_H
#define CN_ENGINE_RUNTIME_H

#include "controlplane/engine_runtime/event_queue.h"
#include "controlplane/engines/loader.h"
#include "ipc-shm/server/desk.h"
#include "ipc-shm/server/port.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

struct cn_office;

struct cn_office_conf {
	uint32_t size;      /**< sizeof this struct */
	uint32_t n_clients; /**< as many as the server's */
	uint64_t backlog;   /**< bytes buffered for a slow client */
	cn_ns patience;     /**< how long a client may take too little */
	/** Tells the control thread that the relay holds something; see cn_relay_open(). */
	void (*tell)(void *env);
	cn_ns (*clock)(void *env); /**< same clock as the `now` of cn_office_poll() */
	/** An event of the desk: cn_server_event(). Not called from within a call of the server. */
	void (*event)(void *env, const struct cn_desk_item *it);
	/** A view at its place in the order, before any engine sees it. NULL: not wanted. */
	void (*change)(void *env, bool transitional, const struct cn_view *v);
	/** A message for which cn_sync_wire_is_for_daemon(). NULL: not wanted. */
	enum cn_verdict (*agree)(void *env, const struct cn_svc_msg *m);
	/** Passes the answer to CN_SYNC_EV_QUORUM on. @return false: no room, try again later */
	bool (*quorum)(void *env, uint16_t ticket, bool quorate);
	void *env;
};

/** @return 0; -errno. *ret untouched on failure. @role control, at start */
CN_MUST_CHECK int cn_office_open(const struct cn_office_conf *conf, struct cn_office **ret);

/** Adds the engines that run on the control plane. @return 0; -errno. @role control, at start */
CN_MUST_CHECK int cn_office_engines(struct cn_office *o, struct cn_loader *l);

/** Frees everything; engines may still exist. NULL is fine. @role control, after the loops */
void cn_office_close(struct cn_office *o);

/** @return parts that others use: the server the desk, the data plane port and relay. @role any */
struct cn_desk *cn_office_desk(struct cn_office *o);
struct cn_port *cn_office_port(struct cn_office *o);
struct cn_relay *cn_office_relay(struct cn_office *o);

/** @return services whose clients are the office's, a bit each. @role control */
uint64_t cn_office_services(const struct cn_office *o);

/** What engines ask; see struct cn_loader_ops. @return as there. @role control */
bool cn_office_send(struct cn_office *o, const struct cn_loader_msg *m);
bool cn_office_sync_send(struct cn_office *o, const struct cn_loader_msg *m);
void cn_office_sync_done(struct cn_office *o, uint16_t service);

/** Operations of struct cn_sync_ops. @return as there. @role data */
const struct cn_out *cn_office_state(struct cn_office *o, uint16_t turn, bool *ret_done);
void cn_office_state_sent(struct cn_office *o);

/**
 * Does what there is to do: the ordered stream, clients' requests and events, timers. After a
 * millisecond of requests the rest wait for the next call.
 *
 * @return units of work done; 0: nothing, the loop may sleep until cn_office_deadline()
 * @role control
 */
uint32_t cn_office_poll(struct cn_office *o, cn_ns now);

/** @return when cn_office_poll() is due without a wake-up; CN_NEVER. @role control */
cn_ns cn_office_deadline(struct cn_office *o);

/** @return descriptor that is readable when a client has rung. @role any */
int cn_office_fd(struct cn_office *o);

/** Before the thread sleeps. @return false: work is there already. @role control */
CN_MUST_CHECK bool cn_office_arm(struct cn_office *o);
/** After the sleep. @role control */
void cn_office_disarm(struct cn_office *o);

/** @return counters of its clients, still the office's. @role control */
const struct cn_ipc_stats *cn_office_stats(const struct cn_office *o);

#endif
