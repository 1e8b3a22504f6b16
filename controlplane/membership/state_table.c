/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table. Used by cn_memb_step() and cn_memb_move(). `ignore` is an event that means nothing
 * there; `never` is one that our own host cannot send there.
 */
#include "controlplane/membership/state_table.h"

#include "controlplane/membership/commit.h"
#include "controlplane/membership/gather.h"
#include "controlplane/membership/memb_out.h"
#include "controlplane/membership/proposed.h"
#include "controlplane/membership/recovery.h"
#include "rings/base/assert.h"

#include <string.h>

#define BIT(s) (1u << (s))
#define CELL(h)         \
	{               \
		(h), #h \
	}

static enum cn_verdict ignore(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)ev;
	return m->frame != NULL ? CN_DROP_STATE : CN_OK;
}

static enum cn_verdict never(struct cn_memb *m, const struct cn_memb_event *ev)
{
	(void)m;
	(void)ev;
	cn_never("an event that this state cannot get");
	return CN_DROP_STATE;
}

/* The data plane is done with an install object, and with the ring before. */
static enum cn_verdict installed(struct cn_memb *m, const struct cn_memb_event *ev)
{
	if (ev->install->old != NULL) {
		cn_memb_out_keep(m, ev->install->old);
	}
	m->ops->install_free(m->env, ev->install);
	return CN_OK;
}

/* The ring that was still out when we left. */
static enum cn_verdict bury_ring(struct cn_memb *m, const struct cn_memb_event *ev)
{
	cn_memb_out_bury(m, ev->ring);
	return CN_OK;
}

static const struct cn_state_table_row rows[CN_STATE_N] = {
	[CN_STATE_START] = {"START", BIT(CN_STATE_GATHER) | BIT(CN_STATE_LEFT),
		{
			[CN_ON_IFACE] = CELL(cn_gather_iface),
			[CN_ON_RING_DOWN] = CELL(never),
			[CN_ON_TIME] = CELL(ignore),
			[CN_ON_PERSISTED] = CELL(ignore),
			[CN_ON_INSTALLED] = CELL(never),
			[CN_ON_SUSPECT] = CELL(ignore),
			[CN_ON_PROPOSAL] = CELL(cn_proposed_keep),
			[CN_ON_LEAVE] = CELL(cn_gather_leave),
			[CN_ON_TOKEN] = CELL(ignore),
			[CN_ON_MCAST] = CELL(ignore),
			[CN_ON_MERGE] = CELL(ignore),
			[CN_ON_JOIN] = CELL(ignore),
			[CN_ON_COMMIT_TOKEN] = CELL(ignore),
			[CN_ON_HOLD_CANCEL] = CELL(ignore),
		}},
	/* The ring is the data plane's: what happens to it comes as RING_DOWN. */
	[CN_STATE_OPERATIONAL] = {"OPERATIONAL", BIT(CN_STATE_GATHER) | BIT(CN_STATE_LEFT),
		{
			[CN_ON_IFACE] = CELL(ignore),
			[CN_ON_RING_DOWN] = CELL(cn_gather_ring_down),
			[CN_ON_TIME] = CELL(ignore),
			[CN_ON_PERSISTED] = CELL(cn_recovery_persisted),
			[CN_ON_INSTALLED] = CELL(installed),
			[CN_ON_SUSPECT] = CELL(cn_gather_suspect_later),
			[CN_ON_PROPOSAL] = CELL(cn_proposed_keep),
			[CN_ON_LEAVE] = CELL(cn_gather_leave),
			[CN_ON_TOKEN] = CELL(ignore),
			[CN_ON_MCAST] = CELL(ignore),
			[CN_ON_MERGE] = CELL(ignore),
			[CN_ON_JOIN] = CELL(ignore),
			[CN_ON_COMMIT_TOKEN] = CELL(ignore),
			[CN_ON_HOLD_CANCEL] = CELL(ignore),
		}},
	[CN_STATE_GATHER] = {"GATHER",
		BIT(CN_STATE_GATHER) | BIT(CN_STATE_COMMIT) | BIT(CN_STATE_LEFT),
		{
			[CN_ON_IFACE] = CELL(cn_gather_iface_again),
			[CN_ON_RING_DOWN] = CELL(never),
			[CN_ON_TIME] = CELL(cn_gather_time),
			[CN_ON_PERSISTED] = CELL(cn_gather_persisted),
			[CN_ON_INSTALLED] = CELL(installed),
			[CN_ON_SUSPECT] = CELL(cn_gather_suspect),
			[CN_ON_PROPOSAL] = CELL(cn_proposed_gather),
			[CN_ON_LEAVE] = CELL(cn_gather_leave),
			[CN_ON_TOKEN] = CELL(ignore),
			[CN_ON_MCAST] = CELL(cn_gather_mcast),
			[CN_ON_MERGE] = CELL(cn_gather_merge),
			[CN_ON_JOIN] = CELL(cn_gather_join),
			[CN_ON_COMMIT_TOKEN] = CELL(cn_commit_first),
			[CN_ON_HOLD_CANCEL] = CELL(ignore),
		}},
	/* What we wrote into the commit token must stay true: no more old frames are stored. */
	[CN_STATE_COMMIT] = {"COMMIT",
		BIT(CN_STATE_GATHER) | BIT(CN_STATE_RECOVERY) | BIT(CN_STATE_LEFT),
		{
			[CN_ON_IFACE] = CELL(cn_gather_iface_again),
			[CN_ON_RING_DOWN] = CELL(never),
			[CN_ON_TIME] = CELL(cn_commit_time),
			[CN_ON_PERSISTED] = CELL(cn_recovery_persisted),
			[CN_ON_INSTALLED] = CELL(installed),
			[CN_ON_SUSPECT] = CELL(cn_gather_suspect),
			[CN_ON_PROPOSAL] = CELL(cn_proposed_gather),
			[CN_ON_LEAVE] = CELL(cn_gather_leave),
			[CN_ON_TOKEN] = CELL(ignore),
			[CN_ON_MCAST] = CELL(ignore),
			[CN_ON_MERGE] = CELL(ignore),
			[CN_ON_JOIN] = CELL(cn_commit_join),
			[CN_ON_COMMIT_TOKEN] = CELL(cn_commit_second),
			[CN_ON_HOLD_CANCEL] = CELL(ignore),
		}},
	[CN_STATE_RECOVERY] = {"RECOVERY",
		BIT(CN_STATE_GATHER) | BIT(CN_STATE_OPERATIONAL) | BIT(CN_STATE_LEFT),
		{
			[CN_ON_IFACE] = CELL(cn_recovery_iface),
			[CN_ON_RING_DOWN] = CELL(never),
			[CN_ON_TIME] = CELL(cn_recovery_time),
			[CN_ON_PERSISTED] = CELL(cn_recovery_persisted),
			[CN_ON_INSTALLED] = CELL(installed),
			[CN_ON_SUSPECT] = CELL(cn_recovery_suspect),
			[CN_ON_PROPOSAL] = CELL(cn_proposed_recovery),
			[CN_ON_LEAVE] = CELL(cn_recovery_leave),
			[CN_ON_TOKEN] = CELL(cn_recovery_token),
			[CN_ON_MCAST] = CELL(cn_recovery_mcast),
			[CN_ON_MERGE] = CELL(ignore),
			[CN_ON_JOIN] = CELL(cn_recovery_join),
			[CN_ON_COMMIT_TOKEN] = CELL(cn_recovery_commit_token),
			[CN_ON_HOLD_CANCEL] = CELL(cn_recovery_hold_cancel),
		}},
	[CN_STATE_LEFT] = {"LEFT", 0,
		{
			[CN_ON_IFACE] = CELL(ignore),
			[CN_ON_RING_DOWN] = CELL(bury_ring),
			[CN_ON_TIME] = CELL(ignore),
			[CN_ON_PERSISTED] = CELL(ignore),
			[CN_ON_INSTALLED] = CELL(installed),
			[CN_ON_SUSPECT] = CELL(ignore),
			[CN_ON_PROPOSAL] = CELL(ignore),
			[CN_ON_LEAVE] = CELL(ignore),
			[CN_ON_TOKEN] = CELL(ignore),
			[CN_ON_MCAST] = CELL(ignore),
			[CN_ON_MERGE] = CELL(ignore),
			[CN_ON_JOIN] = CELL(ignore),
			[CN_ON_COMMIT_TOKEN] = CELL(ignore),
			[CN_ON_HOLD_CANCEL] = CELL(ignore),
		}},
};

const struct cn_state_table_row *cn_state_table_row(enum cn_memb_state s)
{
	cn_assert(s < CN_STATE_N);
	return &rows[s];
}

bool cn_state_table_may(enum cn_memb_state from, enum cn_memb_state to)
{
	return (cn_state_table_row(from)->next & BIT(to)) != 0;
}
