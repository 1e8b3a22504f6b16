/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state table of membership: which handler answers which event in which state, and where a
 * state may lead. Nothing else depends on the state. Printed into docs/internals/protocol.md.
 */
#ifndef CN_STATE_TABLE_H
#define CN_STATE_TABLE_H

#include "controlplane/membership/memb_in.h"
#include "controlplane/membership/memb_state.h"

/** Answers one event; the frame, if any, is m->frame until it is taken. */
typedef enum cn_verdict cn_state_table_handler(struct cn_memb *m, const struct cn_memb_event *ev);

/** One cell. */
struct cn_state_table_cell {
	cn_state_table_handler *handler;
	const char *name; /**< its name, for the printed table */
};

/** One state. */
struct cn_state_table_row {
	const char *name;
	uint32_t next; /**< bit mask of the states that it may lead to */
	struct cn_state_table_cell cells[CN_ON_N];
};

/** @return the row of a state. @role any */
const struct cn_state_table_row *cn_state_table_row(enum cn_memb_state s);

/** @return true if `from` may lead to `to`. @role any */
bool cn_state_table_may(enum cn_memb_state from, enum cn_memb_state to);

#endif
