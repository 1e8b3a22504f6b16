/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules by which a replica that differs is barred; see barring.h. */
#include "ipc-shm/replication/consensus/barring.h"

#include "rings/base/bits.h"

static uint32_t count(uint32_t set)
{
	return (uint32_t)__builtin_popcount(set);
}

/**
 * A voter that is itself known to differ is no witness. Two replicas with the same faulty build
 * agree with each other, so they would clear each other, or help to outvote a healthy one.
 */
uint32_t cn_barring_witnesses(const struct cn_barring_facts *f)
{
	return f->voters & ~f->self & ~f->wrong_state & ~f->outvoted;
}

/**
 * Whether the witnesses could still be a majority that agrees against this replica. Once they are
 * seen to differ among themselves, as replies with stray bytes do, or to agree with this replica,
 * the comparison says nothing against it. A witness that is silent or has restarted refutes
 * nothing, or a restart of its peers would let a faulty replica serve.
 *
 * Where fewer witnesses are left than a majority, all of them are enough, or the removal of a
 * healthy voter would clear a faulty one. Where none is left, the other voters take their place,
 * or marks on all replicas could never be cleared.
 */
static bool is_unrefuted(const struct cn_barring_facts *f)
{
	const uint32_t witnesses = cn_barring_witnesses(f);
	const uint32_t all = witnesses != 0 ? witnesses : f->voters & ~f->self;
	const uint32_t needed = CN_MIN(count(all), count(f->voters) / 2 + 1);
	const uint32_t opposed = all & ~f->agreeing;

	for (uint32_t rest = opposed; rest != 0; rest &= rest - 1) {
		if (count(opposed & ~f->conflicts[__builtin_ctz(rest)]) >= needed) {
			return true;
		}
	}
	return false;
}

/**
 * Agreement takes two. A sole voter is a majority, but if its replies have stray bytes, it would
 * outvote each replica that is about to be added.
 */
bool cn_barring_could_outvote(const struct cn_barring_facts *f, uint32_t witnesses)
{
	const uint32_t n = count(witnesses & cn_barring_witnesses(f));

	return 2 * n > count(f->voters) && n >= 2 && is_unrefuted(f);
}

/**
 * A replica that was outvoted before its restart is outvoted again as soon as one witness differs
 * from it. Otherwise a restart with the same faulty program, while a healthy peer is down, would
 * let it serve. The majority that was seen earlier is the evidence.
 */
enum cn_outvoted cn_barring_next(const struct cn_barring_facts *f, enum cn_outvoted own)
{
	if (cn_barring_could_outvote(f, f->against)) {
		return CN_OUTVOTED_NOW;
	}
	if (!is_unrefuted(f)) {
		return CN_OUTVOTED_NEVER;
	}
	return own == CN_OUTVOTED_EARLIER && (f->differing & cn_barring_witnesses(f)) != 0
		       ? CN_OUTVOTED_NOW
		       : own;
}

/**
 * Findings of different times can add up to more than half of the voters: a check compares part by
 * part, voters are removed, and stored findings outlast their cause. Barring them all would
 * leave a majority in which nobody serves or gives a snapshot. Then none is barred. Exactly half
 * may be, since every majority is larger.
 */
static bool leaves_every_majority_a_server(uint32_t voters, uint32_t barred)
{
	return 2 * count(voters & barred) <= count(voters);
}

/**
 * A wrong state is the stronger finding, since a check has compared the states themselves. So
 * replies give way to it, but old findings on replies never let a damaged state serve.
 */
bool cn_barring_by_replies(const struct cn_barring_facts *f, enum cn_outvoted own)
{
	return own == CN_OUTVOTED_NOW &&
	       leaves_every_majority_a_server(f->voters, f->self | f->outvoted | f->wrong_state);
}

bool cn_barring_by_state(uint32_t voters, uint32_t wrong_state)
{
	return leaves_every_majority_a_server(voters, wrong_state);
}
