/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Events put aside: a thread that waits for the daemon's answer, or keeps trying, does not
 * dispatch, and a daemon that cannot deliver slows the ring that the answer needs. So a call that
 * waits, or returns CS_ERR_TRY_AGAIN, moves events out of the deliver ring into the client's own
 * memory, and dispatch.c serves those first. The descriptor stays readable meanwhile: its byte is
 * taken only when nothing waits in either place.
 */
#ifndef CN_ASIDE_H
#define CN_ASIDE_H

#include "rings/ring/spsc_var.h"

#include <stdint.h>

struct cn_conn;

/** Most that is put aside [bytes]; beyond that the daemon buffers and slows the ring. */
#define CN_ASIDE_MAX (256u << 20)

/**
 * Makes room in the deliver ring, if it is more than half full and no other thread dispatches.
 *
 * @param conn the connection (struct cn_conn)
 * @return when to look again [ns]: soon if something had to be moved
 * @role any
 */
int64_t cn_aside_relieve(void *conn);

/**
 * Reads the oldest event that was put aside. There is one, and the dispatch lock is held.
 *
 * @param c      connection
 * @param cursor the event's position; moved behind it if 1 is returned
 * @param ret    set if 1 is returned; valid while the lock is held
 * @return 1; -ENOMEM: it stays the next one; -EPROTO: it breaks the ring's rules, or only
 *         another process has it (spill.h)
 * @role any
 */
CN_MUST_CHECK int cn_aside_next(struct cn_conn *c, uint64_t *cursor, struct cn_spsc_var_rec *ret);

/**
 * Frees the memory of the events put aside, once the last is taken. The dispatch lock is held.
 *
 * @param c connection
 * @return nothing
 * @role any
 */
void cn_aside_drained(struct cn_conn *c);

/**
 * Frees this process's copy of what was put aside. No thread uses the connection any longer.
 *
 * @param c connection
 * @return nothing
 * @role any
 */
void cn_aside_free(struct cn_conn *c);

#endif
