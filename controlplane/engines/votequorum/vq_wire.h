/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages of votequorum as bytes. Bodies are made without the header, which the daemon puts in
 * front; messages are read with it. Pure.
 */
#ifndef CN_VQ_WIRE_H
#define CN_VQ_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stdint.h>

/** Functions of the service. @source services-wire 5 */
enum cn_vq_wire_fn {
	CN_VQ_WIRE_NODEINFO,
	CN_VQ_WIRE_RECONFIGURE,
	CN_VQ_WIRE_QDEVICE_REG,
	CN_VQ_WIRE_QDEVICE_RECONFIGURE,
	CN_VQ_WIRE_FN_N
};

/** What RECONFIGURE changes. */
enum cn_vq_wire_param { CN_VQ_WIRE_EXPECTED = 1, CN_VQ_WIRE_VOTES = 2, CN_VQ_WIRE_CANCEL_WFA = 3 };

/** Room for a device's name, its NUL included. */
#define CN_VQ_WIRE_NAME 255u
/** Longest body [bytes]. */
#define CN_VQ_WIRE_BODY_MAX 512u

/** One message of any function; the others' fields are 0. */
struct cn_vq_wire {
	uint16_t fn;                     /**< enum cn_vq_wire_fn */
	uint32_t node;                   /**< NODEINFO, 0: the device; RECONFIGURE */
	uint32_t votes;                  /**< NODEINFO */
	uint32_t expected;               /**< NODEINFO */
	uint32_t flags;                  /**< NODEINFO */
	uint32_t value;                  /**< RECONFIGURE; QDEVICE_REG: 1 register, 0 unregister */
	uint8_t param;                   /**< RECONFIGURE: enum cn_vq_wire_param */
	char name[CN_VQ_WIRE_NAME + 1];  /**< QDEVICE_*; RECONFIGURE of it: the old name */
	char other[CN_VQ_WIRE_NAME + 1]; /**< QDEVICE_RECONFIGURE: the new name */
};

/**
 * Makes a body.
 *
 * @param w   message; names shorter than CN_VQ_WIRE_NAME (asserted)
 * @param buf written, padding is 0
 * @return length [bytes] @role any
 */
CN_MUST_CHECK uint32_t cn_vq_wire_encode(
	const struct cn_vq_wire *w, uint8_t buf[CN_VQ_WIRE_BODY_MAX]);

/**
 * Reads a message with its header.
 *
 * @param fn   function
 * @param data [len] any alignment
 * @param len  true length [bytes]
 * @param swap it is in the other byte order
 * @param ret  written on CN_OK
 * @return CN_OK; CN_DROP_SERVICE: no such function; CN_DROP_SHORT, CN_DROP_LONG; CN_DROP_BODY: a
 *   name without an end
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_vq_wire_decode(
	uint16_t fn, const uint8_t *data, uint32_t len, bool swap, struct cn_vq_wire *ret);

/**
 * QDEVICE_EXTRA_NODEINFO, the function behind those of Corosync 3.1, which drops it. Its length
 * varies, so it has a codec of its own. @source services-wire 5.5
 */
#define CN_VQ_WIRE_EXTRA_INFO 4u
/** Longest extra information, and the body that carries it [bytes]. */
#define CN_VQ_WIRE_EXTRA_MAX      4096u
#define CN_VQ_WIRE_EXTRA_BODY_MAX (8u + CN_VQ_WIRE_EXTRA_MAX)

/** A node's extra information. */
struct cn_vq_wire_extra {
	uint32_t node;
	uint32_t len;     /**< [bytes] at most CN_VQ_WIRE_EXTRA_MAX; 0: it has none */
	const void *data; /**< [len] */
};

/** Makes the body of a CN_VQ_WIRE_EXTRA_INFO. @return its length [bytes] @role any */
CN_MUST_CHECK uint32_t cn_vq_wire_extra_encode(
	const struct cn_vq_wire_extra *m, uint8_t buf[CN_VQ_WIRE_EXTRA_BODY_MAX]);

/**
 * Reads a CN_VQ_WIRE_EXTRA_INFO with its header. Padding behind the information is ignored.
 *
 * @param data [len] any alignment
 * @param len  true length [bytes]
 * @param swap it is in the other byte order
 * @param ret  written on CN_OK; points into data
 * @return CN_OK; CN_DROP_SHORT, CN_DROP_LONG
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_vq_wire_extra_decode(
	const uint8_t *data, uint32_t len, bool swap, struct cn_vq_wire_extra *ret);

#endif
