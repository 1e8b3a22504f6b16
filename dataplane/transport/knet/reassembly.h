/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Puts fragmented messages together. Fragments may come in any order, and mixed with those of other
 * messages. All senders share the slots; when none is free, the message that has waited longest for
 * a fragment is given up. Pure.
 */
#ifndef CN_KNET_REASSEMBLY_H
#define CN_KNET_REASSEMBLY_H

#include "dataplane/transport/knet/wire.h"

/** Unfinished messages. A Corosync node sends up to 17 at a visit of the token. */
#define CN_KNET_REASSEMBLY_SLOTS 64u

/** One unfinished message. */
struct cn_knet_partial {
	uint64_t position; /**< in its sender's window */
	uint64_t used;     /**< value of `clock` at its last fragment */
	uint16_t node;     /**< 0: the slot is free */
	uint8_t n_fragments;
	uint8_t n_present;
	uint32_t size;     /**< of every fragment but the last [bytes]; 0: not known yet */
	uint32_t last_len; /**< of the last one; 0: it has not come */
	uint64_t present[(CN_KNET_FRAGMENTS_MAX + 64) / 64];
};

/** Empty if zeroed. The buffer of a slot is touched only once the slots before it are in use. */
struct cn_knet_reassembly {
	uint64_t clock;    /**< counts fragments */
	uint64_t given_up; /**< counts messages */
	uint32_t recent;   /**< slot of the last fragment */
	struct cn_knet_partial slot[CN_KNET_REASSEMBLY_SLOTS];
	uint8_t buf[CN_KNET_REASSEMBLY_SLOTS][CN_KNET_MESSAGE_MAX];
};

/**
 * Takes a fragment.
 *
 * @param node     its sender, not 0
 * @param position of its message: see cn_knet_window_admit()
 * @param d        as decoded, with n_fragments above 1. If it completes the message, `payload` and
 *                 `len` become the message's, valid until the next call; else `len` becomes 0
 * @return CN_OK; CN_DROP_DUP; CN_DROP_FIELD: it contradicts the other fragments; CN_DROP_LONG: the
 *         message would be longer than CN_KNET_MESSAGE_MAX
 * @role owner
 */
CN_MUST_CHECK enum cn_verdict cn_knet_reassembly_add(
	struct cn_knet_reassembly *r, uint16_t node, uint64_t position, struct cn_knet_data *d);

/** Forgets the unfinished messages of a node. @role owner */
void cn_knet_reassembly_forget(struct cn_knet_reassembly *r, uint16_t node);

#endif
