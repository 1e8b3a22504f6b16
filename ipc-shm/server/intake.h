/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of one client: two cursors in its ring. Scanning looks at each request once, in
 * order, ahead of sending, so that a client gets its answers while its messages wait for the token.
 * Sending follows, and skips the records that scanning has already handled. Called by the desk.
 * Nothing here allocates, locks, blocks or makes a system call.
 *
 * The memory is the client's and may change between the two looks: sending reads each record again,
 * and the service checks it again. What scanning decided is kept in private memory.
 */
#ifndef CN_INTAKE_H
#define CN_INTAKE_H

#include "ipc-shm/server/desk_client.h"
#include "rings/base/assert.h"
#include "rings/base/batch.h"
#include "rings/base/bits.h"

#include <errno.h>

/** Room is given back at the latest after so many bytes, so that the client can go on. */
#define CN_INTAKE_RELEASE_BYTES (64u * 1024u)

/**
 * Starts the submit side.
 *
 * @param c client, its constant part filled
 * @return nothing
 * @role owner
 */
void cn_intake_init(struct cn_client *c);

/**
 * Whether there are new requests, by the shared index.
 *
 * @param c client
 * @return true; also false if the current request has to wait
 * @role owner
 */
CN_MUST_CHECK static inline bool cn_intake_more(struct cn_client *c)
{
	return !cn_spsc_var_is_drained(&c->submit, c->scan) && !c->deaf && !c->waiting &&
	       c->scan < c->stop;
}

/** @return the cursor behind all that the client has published. @role owner */
static inline uint64_t cn_intake_end(struct cn_client *c)
{
	return c->scan + cn_spsc_var_pending(&c->submit, c->scan);
}

/**
 * Looks at new requests.
 *
 * @param c   client that its service has opened
 * @param max requests to look at
 * @return how many were handled; -EPROTO: the client broke the rules
 * @role owner
 */
CN_MUST_CHECK int cn_intake_scan(struct cn_client *c, uint32_t max);

/** @return true if the direct queue has requests, or is corrupt. @role owner */
static inline bool cn_intake_more_direct(struct cn_client *c)
{
	return c->direct_data != NULL &&
	       !cn_spsc_var_is_drained(&c->direct, cn_spsc_var_released(&c->direct)) && !c->deaf;
}

/** Handles and frees requests of the direct queue. @return as cn_intake_scan(). @role owner */
CN_MUST_CHECK int cn_intake_direct(struct cn_client *c, uint32_t max);

/**
 * Gives room back to the client.
 *
 * @param c client
 * @return nothing
 * @role owner
 */
static inline void cn_intake_release(struct cn_client *c)
{
	cn_spsc_var_release(&c->submit, c->send);
}

/**
 * Sends the next requests, as long as they are like the last one and the client has credit. It
 * stops at anything else, also at a malformed record, which cn_intake_first() then finds.
 *
 * @param like     the last one, which the service has called uniform
 * @param head     its first head_len bytes go in front of each body
 * @role owner
 */
void cn_intake_send_batch(struct cn_client *c, struct cn_request like, uint64_t head,
	uint32_t head_len, struct cn_batch_space *space);

/** @return true if scanning has handled the record at pos. @role owner */
static inline bool cn_intake_is_skipped(const struct cn_client *c, uint64_t pos)
{
	uint64_t at;

	if (CN_LIKELY(pos >= c->skip_end)) {
		return false;
	}
	at = (pos & (c->ring_cap - 1)) / CN_SPSC_VAR_ALIGN;
	return (c->skip[at / 64] >> (at % 64) & 1) != 0;
}

/** Sets or clears the mark of a record that scanning has handled. @role owner */
static inline void cn_intake_set_skipped(struct cn_client *c, uint64_t pos, bool set)
{
	uint64_t at = (pos & (c->ring_cap - 1)) / CN_SPSC_VAR_ALIGN;
	uint64_t bit = (uint64_t)1 << (at % 64);

	c->skip[at / 64] = set ? c->skip[at / 64] | bit : c->skip[at / 64] & ~bit;
}

/**
 * The record that is to be sent first.
 *
 * @param c      client
 * @param budget counted down by each record that is skipped
 * @param ret    set if 1 is returned; stays first until cn_intake_pass()
 * @return 1; 0: none, or the budget is used up; -EPROTO: the client broke the rules
 * @role owner
 */
CN_MUST_CHECK static inline int cn_intake_first(
	struct cn_client *c, uint32_t *budget, struct cn_spsc_var_rec *ret)
{
	while (c->send < c->scan) {
		uint64_t at = c->send;
		uint64_t end = at;

		if (*budget == 0) {
			return 0;
		}
		/* It is published, so that 0 cannot come. */
		if (cn_spsc_var_next(&c->submit, &end, ret) != 1 || end > c->scan) {
			return -EPROTO;
		}
		if (!cn_intake_is_skipped(c, at)) {
			return c->kept != 0 ? 1 : -EPROTO;
		}
		cn_intake_set_skipped(c, at, false);
		(*budget)--;
		c->send = end;
	}
	/* Lengths that were changed may hide a message: its service would wait for its turn. */
	return c->kept == 0 ? 0 : -EPROTO;
}

/**
 * The first record has been sent, or is dropped. Its room is given back with cn_intake_release().
 *
 * @param c client
 * @param r as cn_intake_first() gave it
 * @return nothing
 * @role owner
 */
static inline void cn_intake_pass(struct cn_client *c, const struct cn_spsc_var_rec *r)
{
	c->send += CN_SPSC_VAR_BYTES(r->len);
	cn_assert(c->send <= c->scan && c->kept != 0);
	c->kept--;
	if (c->send - cn_spsc_var_released(&c->submit) >= CN_INTAKE_RELEASE_BYTES) {
		cn_intake_release(c);
	}
}

/**
 * Bytes that have been scanned but not sent.
 *
 * @param c client
 * @return bytes
 * @role owner
 */
static inline uint64_t cn_intake_backlog(const struct cn_client *c)
{
	return c->scan - c->send;
}

#endif
