/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tables; see lease_table.h. A row is an event, and a column the state in which it happens.
 * NEVER marks an event that cannot happen there. lease.c explains the rules that the rows name.
 */
#include "dataplane/detector/choice/lease_table.h"

#include "rings/base/assert.h"

#include <stdint.h>

#define N_STATES 3u
/** A cell holds its state plus one, so that one which was left out is NEVER too. */
#define NEVER 0u

#define COUNTED   (1u + CN_HOLD_COUNTED)
#define UNCLAIMED (1u + CN_HOLD_UNCLAIMED)
#define WAIVED    (1u + CN_HOLD_WAIVED)

#define BACKED    (1u + CN_STANDING_BACKED)
#define UNBACKED  (1u + CN_STANDING_UNBACKED)
#define WITHDRAWN (1u + CN_STANDING_WITHDRAWN)

_Static_assert(COUNTED == 1 && UNCLAIMED == 2 && WAIVED == N_STATES, "the columns of holds");
_Static_assert(BACKED == 1 && UNBACKED == 2 && WITHDRAWN == N_STATES, "the columns of standings");

/* clang-format off */

/* Only a renewal makes a lease count, and only a member's lease is ever waived. */
static const uint8_t holds[CN_HOLD_ON_N][N_STATES] = {
	/*                                COUNTED    UNCLAIMED  WAIVED */
	[CN_HOLD_ON_CLAIM]            = { COUNTED,   COUNTED,   WAIVED    }, /* CLAIM */
	[CN_HOLD_ON_AGREEMENT]        = { COUNTED,   COUNTED,   COUNTED   }, /* CROSSING */
	[CN_HOLD_ON_MEMBER_WANTED]    = { COUNTED,   UNCLAIMED, WAIVED    },
	[CN_HOLD_ON_MEMBER_DROPPED]   = { WAIVED,    WAIVED,    WAIVED    }, /* WAIVER */
	[CN_HOLD_ON_LEAVER_WANTED]    = { COUNTED,   UNCLAIMED, UNCLAIMED },
	[CN_HOLD_ON_LEAVER_DROPPED]   = { UNCLAIMED, UNCLAIMED, UNCLAIMED }, /* CLAIM */
	[CN_HOLD_ON_OUTSIDER_WANTED]  = { COUNTED,   UNCLAIMED, NEVER     },
	[CN_HOLD_ON_OUTSIDER_DROPPED] = { UNCLAIMED, UNCLAIMED, NEVER     }, /* CLAIM */
	[CN_HOLD_ON_RING_WITHOUT]     = { UNCLAIMED, UNCLAIMED, UNCLAIMED },
};

/* WITHDRAWAL: a node withdraws only by way of the grace period, which never begins afresh. */
static const uint8_t standings[CN_STANDING_ON_N][N_STATES] = {
	/*                              BACKED    UNBACKED   WITHDRAWN */
	[CN_STANDING_ON_ENOUGH]     = { BACKED,   BACKED,    BACKED    },
	[CN_STANDING_ON_TOO_FEW]    = { UNBACKED, UNBACKED,  WITHDRAWN },
	[CN_STANDING_ON_GRACE_OVER] = { NEVER,    WITHDRAWN, NEVER     },
};

/* clang-format on */

static uint32_t next_state(const uint8_t row[N_STATES], uint32_t state)
{
	cn_assert(state < N_STATES && row[state] != NEVER);
	return row[state] - 1u;
}

enum cn_hold cn_lease_table_hold(enum cn_hold hold, enum cn_hold_event event)
{
	cn_assert(event < CN_HOLD_ON_N);
	return (enum cn_hold)next_state(holds[event], hold);
}

enum cn_standing cn_lease_table_standing(enum cn_standing standing, enum cn_standing_event event)
{
	cn_assert(event < CN_STANDING_ON_N);
	return (enum cn_standing)next_state(standings[event], standing);
}
