/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control plane's own path to the ring: whole messages, in a byte ring like the clients', sent
 * before theirs. The control thread puts them in, the desk takes them out.
 */
#ifndef CN_PORT_H
#define CN_PORT_H

#include "rings/base/bits.h"
#include "rings/base/msg.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_port;
struct cn_spsc_var_cons;

/** Longest message [bytes]: 1 MiB and its headers. */
#define CN_PORT_MSG_MAX ((1u << 20) + 4096u)

/** @return 0, -errno. *ret untouched on failure. @role control, at start */
CN_MUST_CHECK int cn_port_open(struct cn_port **ret);

/** Frees it; what was not sent is forgotten. NULL is fine. @role control, at the end */
void cn_port_close(struct cn_port *p);

/**
 * Accepts a message and wakes the data plane if it sleeps.
 *
 * @param p    port
 * @param head [head_len bytes] group prefix and headers
 * @param body [body_len bytes] or NULL with 0
 * @param safe deliver SAFE
 * @return true; false: no room now, nothing has been taken
 * @role control
 */
CN_MUST_CHECK bool cn_port_send(struct cn_port *p, const void *head, uint32_t head_len,
	const void *body, uint32_t body_len, bool safe);

/**
 * The same with a tag that stays with the message; cn_port_send() uses 0.
 *
 * @return as cn_port_send()
 * @role control
 */
CN_MUST_CHECK bool cn_port_send_tagged(
	struct cn_port *p, uint16_t tag, const void *msg, uint32_t len);

/** @return true: everything that was accepted is in frames. @role control */
bool cn_port_empty(struct cn_port *p);

/** @return the tag of the first message; there has to be one. @role owner */
uint16_t cn_port_tag(const struct cn_port *p);

/** @return first waiting message, or NULL; it stays first until cn_port_sent() @role owner */
const struct cn_out *cn_port_next(struct cn_port *p);
/** @return the queue, for a poll loop to see without a call that it is drained. @role any */
const struct cn_spsc_var_cons *cn_port_queue(const struct cn_port *p);
/** Marks the messages that wait. @role owner */
void cn_port_mark(struct cn_port *p);
/** @return as cn_port_next(), but only a marked message @role owner */
const struct cn_out *cn_port_next_marked(struct cn_port *p);
/** It is in frames now. @role owner */
void cn_port_sent(struct cn_port *p);
/** @return bytes that wait; these do not keep the data plane awake @role owner */
uint64_t cn_port_backlog(struct cn_port *p);

/** @return true: more waits than cn_port_backlog() has counted. @role owner */
bool cn_port_fresh(struct cn_port *p);

/**
 * Before the data plane sleeps.
 *
 * @return false: there is more than cn_port_backlog() has counted
 * @role owner
 */
CN_MUST_CHECK bool cn_port_arm(struct cn_port *p);
/** Once it is awake. @role owner */
void cn_port_disarm(struct cn_port *p);
/** @return descriptor that becomes readable when an armed port is rung; edge-triggered @role any */
int cn_port_fd(const struct cn_port *p);

#endif
