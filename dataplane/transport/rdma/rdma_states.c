/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of a connection's states and events; see rdma_states.h. No other file changes a state.
 *
 * An event that one of our threads causes can happen only in the states that its row names, because
 * notes keep their order. Anywhere else it fails an assertion. An event from outside is ignored in
 * every state that its row does not name, so that no peer and no network can end the daemon.
 */
#include "dataplane/transport/rdma/rdma_states.h"

#include "dataplane/transport/rdma/rdma_parts.h"
#include "rings/base/assert.h"

/* clang-format off */
#define IN(state)         (1u << CN_RDMA_##state)
#define SPAN(first, last) (2 * IN(last) - IN(first))
#define ANY_NEED          SPAN(BULK_FOR_NOBODY, BULK_FOR_PEER)
#define MOVE(from, to)    {from, CN_RDMA_##to}
#define ROW(of, event, by, ...) [CN_RDMA_##of##_##event] = \
	{.name = #of "_" #event, .variable = CN_RDMA_##of, .cause = CN_RDMA_BY_##by, __VA_ARGS__}

static const struct cn_rdma_states_row rows[CN_RDMA_EVENT_N] = {
	/*
	 * The manager connects. The side that asks finds the peer's address and route first. A
	 * connection with a receive queue of its own has that filled before the peer hears of it,
	 * because iWARP ends a connection that has no buffer. ANSWER is a valid hello in the peer's
	 * acceptance.
	 */
	ROW(STAGE, BEGIN,      MANAGER, {MOVE(IN(NEW), RESOLVING)}),
	ROW(STAGE, ADDRESS,    OUTSIDE, {MOVE(IN(RESOLVING), ROUTING)}),
	ROW(STAGE, ROUTE,      OUTSIDE, {MOVE(IN(ROUTING), ROUTED)}),
	ROW(STAGE, FILL,       MANAGER, {MOVE(IN(NEW) | IN(ROUTED), FILLING)}),
	ROW(STAGE, FILLED,     POLL,    .stays = IN(FILLING), .ignored = IN(ENDED)),
	ROW(STAGE, REQUEST,    MANAGER, {MOVE(IN(ROUTED), REQUESTED),
					 MOVE(IN(FILLING), FILLED_REQUESTED)}),
	ROW(STAGE, ACCEPT,     MANAGER, {MOVE(IN(NEW) | IN(FILLING), ACCEPTED)}),
	ROW(STAGE, ANSWER,     MANAGER, {MOVE(IN(REQUESTED) | IN(FILLED_REQUESTED), ACCEPTED)}),
	ROW(STAGE, CONFIRM,    OUTSIDE, {MOVE(IN(ACCEPTED), ESTABLISHED)}),
	ROW(STAGE, MAKE_BULK,  MANAGER, {MOVE(IN(NEW), BULK)}),
	ROW(STAGE, START_BULK, POLL,    .stays = IN(BULK), .ignored = IN(ENDED)),
	ROW(STAGE, USED,       POLL,    .stays = IN(ESTABLISHED) | IN(BULK), .ignored = IN(ENDED)),

	/*
	 * The manager takes a connection down. END is any reason that the manager learns first: a
	 * reject, a disconnect, a deadline, a failed call, a newer connection or a reload. Once the
	 * poll thread has been told of a connection, only its notes STOP, CLOSE and FREE lead on.
	 * Otherwise the manager would free what that thread or the device still uses.
	 */
	ROW(STAGE, END,        OUTSIDE, {MOVE(SPAN(NEW, REQUESTED), RELEASED),
					 MOVE(SPAN(FILLING, BULK), ENDED)}),
	ROW(STAGE, STOP,       POLL,    {MOVE(SPAN(FILLED_REQUESTED, ENDED), DRAINING)}),
	ROW(STAGE, DRAIN,      MANAGER, {MOVE(IN(DRAINING), DRAINED)}),
	ROW(STAGE, CLOSE,      POLL,    {MOVE(IN(DRAINED), CLOSED)}),
	ROW(STAGE, FREE,       POLL,    {MOVE(IN(CLOSED), RELEASED)}),

	/*
	 * The manager owes a bulk connection. The poll thread asks only once, so a need that could
	 * not be met remains. It then counts as ours, or the attempts would have no back-off.
	 */
	ROW(NEED, OURS,        POLL,    {MOVE(IN(BULK_FOR_NOBODY), BULK_FOR_US)},
					.stays = SPAN(BULK_FOR_US, BULK_FOR_PEER)),
	ROW(NEED, PEERS,       POLL,    {MOVE(ANY_NEED, BULK_FOR_PEER)}),
	ROW(NEED, MET,         MANAGER, {MOVE(ANY_NEED, BULK_FOR_NOBODY)}),
	ROW(NEED, UNMET,       MANAGER, {MOVE(SPAN(BULK_FOR_US, BULK_FOR_PEER), BULK_FOR_US)}),

	/*
	 * The poll thread follows the manager's notes. It may end a connection by itself as soon as
	 * it knows it, so the notes KNOWN and UP can cross its STOP. DRY means that the completion
	 * queue was seen empty.
	 */
	ROW(LIFE, FILL,        MANAGER, {MOVE(IN(UNKNOWN), KNOWN)}),
	ROW(LIFE, KNOWN,       MANAGER, {MOVE(IN(UNKNOWN), KNOWN)},
					.stays = IN(KNOWN) | IN(PROVEN) | IN(STOPPING)),
	ROW(LIFE, MESSAGE,     POLL,    {MOVE(IN(KNOWN), PROVEN)}),
	ROW(LIFE, UP,          MANAGER, {MOVE(IN(KNOWN) | IN(PROVEN), UP)},
					.ignored = IN(STOPPING)),
	ROW(LIFE, USE,         POLL,    {MOVE(IN(UP), USED)}),
	ROW(LIFE, END,         OUTSIDE, {MOVE(SPAN(KNOWN, USED), STOPPING)}),
	ROW(LIFE, STOPPED,     MANAGER, {MOVE(IN(STOPPING), STOPPED)}),
	ROW(LIFE, DRY,         POLL,    {MOVE(IN(STOPPED), CLOSING)}),
	ROW(LIFE, GONE,        MANAGER, {MOVE(IN(CLOSING), GONE)}),

	/*
	 * The poll thread agrees on a bulk connection with the peer, whose words are OFFER, READY
	 * and END. LOST is the end of our own queue pair.
	 *
	 * A second OFFER means that the peer has dropped the queue pair that ours is joined to. If
	 * ours were replaced, our new OFFER could do the same to the peer's, without end. So both
	 * sides start over.
	 */
	ROW(HANDSHAKE, WANT,    POLL,    {MOVE(IN(BULK_NONE), BULK_ASKED)}),
	ROW(HANDSHAKE, MADE,    MANAGER, {MOVE(IN(BULK_NONE) | IN(BULK_ASKED), BULK_MADE),
					  MOVE(IN(BULK_OFFERED), BULK_STARTING)}),
	ROW(HANDSHAKE, STARTED, MANAGER, {MOVE(IN(BULK_STARTING), BULK_STARTED),
					  MOVE(IN(BULK_AWAITED), BULK_OPEN)}),
	ROW(HANDSHAKE, LOST,    POLL,    {MOVE(SPAN(BULK_MADE, BULK_OPEN), BULK_NONE)}),
	ROW(HANDSHAKE, OFFER,   OUTSIDE, {MOVE(SPAN(BULK_NONE, BULK_OFFERED), BULK_OFFERED),
					  MOVE(IN(BULK_MADE), BULK_STARTING),
					  MOVE(SPAN(BULK_STARTING, BULK_OPEN), BULK_NONE)}),
	ROW(HANDSHAKE, READY,   OUTSIDE, {MOVE(IN(BULK_STARTING), BULK_AWAITED),
					  MOVE(IN(BULK_STARTED), BULK_OPEN)}),
	ROW(HANDSHAKE, END,     OUTSIDE, {MOVE(IN(BULK_OFFERED), BULK_ASKED),
					  MOVE(SPAN(BULK_MADE, BULK_OPEN), BULK_NONE)}),
};
/* clang-format on */

const struct cn_rdma_states_row *cn_rdma_states_row(enum cn_rdma_event event)
{
	cn_assert(event < CN_RDMA_EVENT_N && rows[event].name != NULL);
	return &rows[event];
}

/** @return false: the event is to be ignored in this state */
static bool apply(const struct cn_rdma_states_row *row, uint32_t *state)
{
	uint32_t bit = 1U << *state;

	for (uint32_t i = 0; i < CN_RDMA_MOVES; i++) {
		if ((row->move[i].from & bit) != 0) {
			*state = row->move[i].to;
			return true;
		}
	}
	if (((row->stays | row->ignored) & bit) == 0 && row->cause != CN_RDMA_BY_OUTSIDE) {
		cn_never(row->name);
	}
	return (row->stays & bit) != 0;
}

bool cn_rdma_states_manage(struct cn_rdma_link *l, enum cn_rdma_event event)
{
	const struct cn_rdma_states_row *row = cn_rdma_states_row(event);
	uint32_t state =
		row->variable == CN_RDMA_STAGE ? (uint32_t)l->stage : (uint32_t)l->attempts.need;
	bool handled = apply(row, &state);

	if (row->variable == CN_RDMA_STAGE) {
		l->stage = (enum cn_rdma_stage)state;
	} else {
		cn_assert(row->variable == CN_RDMA_NEED);
		l->attempts.need = (enum cn_rdma_bulk_need)state;
	}
	return handled;
}

bool cn_rdma_states_poll(struct cn_rdma_link *l, enum cn_rdma_event event)
{
	const struct cn_rdma_states_row *row = cn_rdma_states_row(event);
	uint32_t state =
		row->variable == CN_RDMA_LIFE ? (uint32_t)l->life : (uint32_t)l->bulk.state;
	bool handled = apply(row, &state);

	if (row->variable == CN_RDMA_LIFE) {
		l->life = (enum cn_rdma_life)state;
	} else {
		cn_assert(row->variable == CN_RDMA_HANDSHAKE);
		l->bulk.state = (enum cn_rdma_bulk_state)state;
	}
	return handled;
}
