/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The header that every message of a service begins with (group "a"): which service, which of its
 * functions, how long. Called by the switch that hands messages to engines, and by each engine's
 * own codec. Pure.
 */
#ifndef CN_EXEC_WIRE_H
#define CN_EXEC_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/bytes.h"
#include "rings/base/limits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Length of the header [bytes]; padding included. */
#define CN_EXEC_WIRE_LEN 16u
/** Length of the header of a cpg joinlist, which has an error word in addition [bytes]. */
#define CN_EXEC_WIRE_RESPONSE_LEN 24u

/** Services of Corosync, and our own: a number that Corosync does not have and drops silently. */
enum cn_exec_service {
	CN_EXEC_CMAP = 0,
	CN_EXEC_CFG = 1,
	CN_EXEC_CPG = 2,
	CN_EXEC_QUORUM = 3,
	CN_EXEC_PLOAD = 4,
	CN_EXEC_VOTEQUORUM = 5,
	CN_EXEC_CORONET = 40
};

/**
 * Function of CN_EXEC_CORONET for the cpg engine's backpressure. A message may be sent in the ring
 * after the one that it was made for, and Corosync would log an unknown function of cpg.
 */
#define CN_EXEC_FN_BACKPRESSURE 3u

/** The header in host order. */
struct cn_exec_header {
	uint32_t service;  /**< 0..CN_SERVICES_MAX - 1; need not be known */
	uint32_t function; /**< 0..65535; not checked against the service */
	uint32_t size;     /**< of the whole message [bytes]; equal to its true length */
};

/**
 * Decodes the header of a service message.
 *
 * @param msg     [len bytes] the message without its group prefix, any alignment
 * @param len     its true length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     the header
 * @return CN_OK; CN_DROP_BODY if it is short or its size field is not len; CN_DROP_SERVICE for a
 *         service id that does not exist
 * @role any
 * @source Corosync 3.1.7 include/corosync/coroapi.h; exec/main.c, delivery to services
 */
CN_MUST_CHECK enum cn_verdict cn_exec_wire_decode(
	const void *msg, size_t len, bool foreign, struct cn_exec_header *ret);

/**
 * Appends a header in host order, padding zero.
 *
 * @param w        where to; CN_EXEC_WIRE_LEN bytes are written
 * @param service  below CN_SERVICES_MAX
 * @param function at most 65535
 * @param size     length of the whole message with this header [bytes]
 * @role any
 * @source Corosync 3.1.7 include/corosync/coroapi.h
 */
void cn_exec_wire_put(struct cn_wr *w, uint32_t service, uint32_t function, uint32_t size);

#endif
