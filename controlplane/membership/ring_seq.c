/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses ring sequence numbers and decides when one may be used; see ring_seq.h. Called by the
 * files of GATHER, COMMIT and RECOVERY. Changes no state of the protocol.
 */
#include "controlplane/membership/ring_seq.h"

#include "controlplane/membership/memb_out.h"
#include "rings/base/bits.h"

#define HALF_BLOCK (CN_RING_SEQ_BLOCK / 2)

/** The lowest number from seq on that is private to this start of the daemon. */
static uint64_t next_private(const struct cn_memb *m, uint64_t seq)
{
	uint64_t own = seq - seq % CN_RING_SEQ_BLOCK + HALF_BLOCK + m->start_number % HALF_BLOCK;

	return own >= seq ? own : own + CN_RING_SEQ_BLOCK;
}

uint64_t cn_ring_seq_ordinary(uint64_t seq)
{
	uint64_t offset = seq % CN_RING_SEQ_BLOCK;

	return offset < HALF_BLOCK ? seq : seq - offset + CN_RING_SEQ_BLOCK;
}

uint64_t cn_ring_seq_choose(const struct cn_memb *m)
{
	uint64_t lowest = m->seen_seq + CN_MEMB_SEQ_STEP;
	uint64_t seq = cn_ring_seq_ordinary(lowest);

	return m->disk_failed && seq > m->persisted ? next_private(m, lowest) : seq;
}

void cn_ring_seq_write_ahead(struct cn_memb *m)
{
	if (m->persisting < m->ring_id.seq + CN_MEMB_SEQ_AHEAD / 2) {
		m->persisting = m->ring_id.seq + CN_MEMB_SEQ_AHEAD;
		cn_memb_out_add(m, CN_EF_PERSIST)->ring_seq = m->persisting;
	}
}

void cn_ring_seq_written(struct cn_memb *m, const struct cn_memb_event *ev)
{
	m->disk_failed = ev->start_number != 0;
	if (m->disk_failed) {
		m->start_number = ev->start_number;
	} else {
		m->persisted = CN_MAX(m->persisted, ev->ring_seq);
	}
}

bool cn_ring_seq_usable(const struct cn_memb *m)
{
	uint64_t seq = m->ring_id.seq;

	if (seq <= m->persisted) {
		return true;
	}
	return m->disk_failed &&
	       (m->ring_id.rep != m->conf.totem.me || seq == next_private(m, seq));
}
