/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the attacks of hostile_client.c share: a client that attaches by the real protocol, with
 * everything mapped for writing, and without the client library. One thread; a daemon that does not
 * answer ends the process with 1 and a text.
 */
#ifndef HOSTILE_H
#define HOSTILE_H

#include "ipc-shm/proto/attach.h"
#include "rings/arena/shm.h"
#include "rings/ring/spsc_var.h"
#include "rings/wake/wake.h"

#include <stdbool.h>
#include <stdint.h>

struct hostile {
	int sock;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n_fds;
	struct cn_shm_map map[CN_ATTACH_DOORBELL];
	struct cn_shared *shared;
	struct cn_spsc_var_prod prod;
	struct cn_wake doorbell;
};

/** State of the random numbers; set once, not 0. */
extern uint64_t hostile_seed;
/** When the attack is over [ns, hostile_now_ns()]. */
extern uint64_t hostile_end;
/** Times that a handshake was completed. */
extern unsigned hostile_attached;
/** The service that is attached to: enum cn_service. */
extern uint16_t hostile_service;

/** @return the next random number */
uint64_t hostile_rnd(void);
/** @return CLOCK_MONOTONIC [ns] */
uint64_t hostile_now_ns(void);
/** Ends the process with 1 and a line of text. */
__attribute__((noreturn, format(printf, 1, 2))) void hostile_fail(const char *format, ...);
/** Ends the process like that if something has happened. */
void hostile_must_not(bool happened, const char *what);

/** @return a socket that is connected to the daemon; it answers within ten seconds or fails */
int hostile_dial(void);
/** Disconnects without a word. */
void hostile_drop(struct hostile *h);
/** Up to the offer, everything mapped for writing. @return false: the daemon has no room now */
bool hostile_begin(struct hostile *h);
/** The rest of the handshake. @return false: the daemon refuses us */
bool hostile_complete(struct hostile *h);
/** Both. @return false: nothing is left to be dropped */
bool hostile_attach(struct hostile *h);

/** Rings the daemon. */
void hostile_ring_bell(struct hostile *h);
/** A request. body: NULL if len is 0. @return false: there is no room in the ring */
bool hostile_put(struct hostile *h, uint16_t type, uint16_t flags, const void *body, uint32_t len);
/** Waits up to two seconds for n answers since the beginning. @return false: they do not come */
bool hostile_await_answers(const struct hostile *h, uint32_t n);
/** Waits until there are as many answers as requests. @return false: the daemon has hung up; if it
 * does neither the process fails */
bool hostile_settle(struct hostile *h, uint32_t n);
/** Less than a millisecond of rest. */
void hostile_nap(void);

/* One round each of the attacks on services of the control plane (hostile_services.c). */

/** Requests of hostile_service: of every type, correct and malformed ones. */
void hostile_requests(void);
/** Mistakes, one by one: the daemon has to answer with the documented error, or hang up. */
void hostile_mistakes(void);
/** Ten clients that ask for what takes long, and never read an answer. */
void hostile_flood(void);
/** Requests of cfg, but none that may end the daemon. */
void hostile_manage(void);
/** Dies while cfg still owes it an answer: a reload, or a shutdown that waits for others. */
void hostile_manage_half(void);
/** A thousand clients at the same time, of all services; some ask, all go at once. */
void hostile_crowd(void);

#endif
