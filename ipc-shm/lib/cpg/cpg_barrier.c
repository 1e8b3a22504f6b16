/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg: the barrier of cpg_zcb_mcast_joined(). On Corosync that call waits for the daemon, so its
 * message follows what the process has sent, and precedes what any client sends later. Here markers
 * in the submit queues give that order (ipc-shm/server/barrier_marker.h).
 */
#include "ipc-shm/lib/cpg/cpg_handle.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"
#include "rings/base/clock.h"

#include <time.h>

/** A marker waits this long, since Corosync takes a burst without CS_ERR_TRY_AGAIN. */
#define PATIENCE CN_MS(200)
#define NAP_NS   50000L

static bool takes_markers(const struct cn_conn *c)
{
	return c->page != NULL && (c->page->features & CN_IPC_BARRIER_MARKERS) != 0;
}

static cs_error_t register_handle(struct cn_cpg *h)
{
	const struct cn_conn_req req = {
		.type = CN_REQ_CPG_LOCAL_GET, .flags = CN_REQ_CPG_WILL_MARK};

	return cn_conn_call(h->life.conn, &req, NULL);
}

/** Without markers, an answered call is the barrier. The daemon sets that after its answer, where
 * it could take in the process's next message. A second call waits until it is set. */
static cs_error_t await_barrier(struct cn_cpg *h)
{
	const cs_error_t err = register_handle(h);

	return err != CS_OK ? err : register_handle(h);
}

bool cn_cpg_barrier_prepare(struct cn_cpg *h)
{
	/* Relaxed: the daemon has the state, and a second registration does no harm. */
	if (__atomic_load_n(&h->common->is_registered, __ATOMIC_RELAXED)) {
		return true;
	}
	if (!takes_markers(h->life.conn) || register_handle(h) != CS_OK) {
		return false;
	}
	__atomic_store_n(&h->common->is_registered, true, __ATOMIC_RELAXED);
	return true;
}

/**
 * Only the handles that cpg_mcast_joined() has flagged are checked, or idle ones would slow each
 * call.
 *
 * @return true if another handle of this process has messages that no call has ordered
 */
static bool mark_other_handles(const struct cn_cpg *h)
{
	bool has_any = false;

	for (uint64_t handle = 0;
		(handle = cn_handle_next_flagged(&cn_cpg_handles, handle)) != 0;) {
		struct cn_cpg *other CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);

		if (other != NULL && other != h && takes_markers(other->life.conn) &&
			cn_conn_has_backlog(
				other->life.conn, cn_handle_flag(&cn_cpg_handles, handle))) {
			cn_conn_mark(other->life.conn, 0);
			has_any = true;
		}
	}
	return has_any;
}

cs_error_t cn_cpg_barrier_begin(struct cn_cpg *h)
{
	struct cn_conn *c = h->life.conn;

	if (!cn_cpg_barrier_prepare(h)) {
		return await_barrier(h);
	}
	for (cn_ns deadline = 0; !cn_conn_may_mark(c);) {
		(void)cn_aside_relieve(c); /* the messages may wait for events to go out */
		if (deadline == 0) {
			deadline = cn_clock_now() + PATIENCE;
		} else if (cn_clock_now() >= deadline) {
			return cn_conn_is_dead(c, true) ? CS_ERR_LIBRARY : CS_ERR_TRY_AGAIN;
		}
		(void)nanosleep(&(struct timespec){.tv_nsec = NAP_NS}, NULL);
	}
	if (mark_other_handles(h)) {
		cn_conn_mark(c, CN_REQ_CPG_AFTER_PROCESS);
	}
	return CS_OK;
}

void cn_cpg_barrier_end(struct cn_cpg *h)
{
	/* Relaxed: as above. */
	if (__atomic_load_n(&h->common->is_registered, __ATOMIC_RELAXED)) {
		cn_conn_mark(h->life.conn, 0);
	} else {
		/* The message is accepted, and the next call meets a failure too. */
		(void)!await_barrier(h);
	}
}
