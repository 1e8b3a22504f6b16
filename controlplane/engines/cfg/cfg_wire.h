/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What cfg engines send each other: the end of a node, the leaving of one, a reload. Pure.
 */
#ifndef CN_CFG_WIRE_H
#define CN_CFG_WIRE_H

#include "controlplane/engines/manage.h"
#include "rings/base/bits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Functions of the service. Nobody sends the first, only nodes with encryption the last. */
enum cn_cfg_wire_fn {
	CN_CFG_WIRE_RING_ENABLE = 0,
	CN_CFG_WIRE_KILL = 1,
	CN_CFG_WIRE_SHUTDOWN = 2,
	CN_CFG_WIRE_RELOAD = 3,
	CN_CFG_WIRE_CRYPTO = 4,
	CN_CFG_WIRE_FN_N
};

/** Length of the bodies, without the executive header [bytes]; that of SHUTDOWN is empty. */
#define CN_CFG_WIRE_KILL_LEN   272u
#define CN_CFG_WIRE_RELOAD_LEN 16u
/** Room for a reason with its NUL [bytes]. */
#define CN_CFG_WIRE_REASON 256u

/** A node is to end. */
struct cn_cfg_wire_kill {
	uint32_t node;
	char reason[CN_CFG_WIRE_REASON]; /**< ends with a NUL */
};

/** Everybody reads the configuration anew. */
struct cn_cfg_wire_reload {
	uint32_t node; /**< who asks */
	uint64_t conn; /**< the asking node's own; others ignore it */
};

/**
 * Decodes KILL.
 *
 * @param msg     [len bytes] with its executive header, any alignment
 * @param len     its true length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     the message
 * @return CN_OK, CN_DROP_BODY
 * @role any
 * @source Corosync 3.1.7 exec/cfg.c
 */
CN_MUST_CHECK enum cn_verdict cn_cfg_wire_kill_decode(
	const void *msg, size_t len, bool foreign, struct cn_cfg_wire_kill *ret);

/**
 * Writes the body of KILL in host order.
 *
 * @param m   message; its reason ends with a NUL
 * @param dst [CN_CFG_WIRE_KILL_LEN]
 * @return nothing
 * @role any
 * @source Corosync 3.1.7 exec/cfg.c
 */
void cn_cfg_wire_kill_encode(const struct cn_cfg_wire_kill *m, uint8_t *dst);

/** Decodes RELOAD. @return as cn_cfg_wire_kill_decode(). @role any @source as there */
CN_MUST_CHECK enum cn_verdict cn_cfg_wire_reload_decode(
	const void *msg, size_t len, bool foreign, struct cn_cfg_wire_reload *ret);

/** Writes the body of RELOAD to [CN_CFG_WIRE_RELOAD_LEN]. @return nothing. @role any @source as
 * above */
void cn_cfg_wire_reload_encode(const struct cn_cfg_wire_reload *m, uint8_t *dst);

/**
 * Decodes a phase of a key change: u32 phase (1 or 2) and 4 bytes of padding; from a Coronet node
 * also the key's u64 fingerprint. Parameters as for the others; `node` is left 0.
 *
 * @return CN_OK, CN_DROP_BODY
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_cfg_wire_crypto_decode(
	const void *msg, size_t len, bool foreign, struct cn_key_phase *ret);

#endif
