/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages to packets and back. A packet is the payload of one ordinary MCAST (pack_wire.h): pieces
 * of messages. The first may continue the sender's previous packet, the last may continue in its
 * next one. Packets are made when they are sent, straight from the memory where messages wait; what
 * arrives is assembled per sender, separately for normal traffic and for synchronisation.
 *
 * Called by the token's visit (sending) and by delivery (receiving), which own one cn_pack_tx for
 * each set and one cn_pack_rx. Nothing here knows of sequence numbers.
 */
#ifndef CN_PACK_H
#define CN_PACK_H

#include "dataplane/totem/ring.h"
#include "dataplane/totem/seq.h"
#include "dataplane/totem/totem.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/limits.h"
#include "rings/base/msg.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stdint.h>

/**
 * Pieces in one packet of ours at most; a frame that would hold more ends early. Each message grows
 * by up to 150 bytes in a client's queue, so this bounds what a window adds to a reader's backlog.
 */
#define CN_PACK_PIECES 128u

/** Longest message, group prefix included [bytes]: a longer one ends a Corosync receiver. */
#define CN_PACK_MSG_MAX 1048576u

/** Sets of messages that are numbered and assembled separately. */
#define CN_PACK_SETS 2u

/** How far one set of outgoing messages has been sent. */
struct cn_pack_tx {
	uint32_t off;   /**< bytes of its first message that have been sent; 0: none */
	uint32_t guess; /**< pieces in the previous packet: where the table will probably end */
	uint8_t cont;   /**< number of the fragment that ended the previous packet; 0: none */
	bool alone;     /**< nothing may follow the end of the half-sent message */
	bool passed;    /**< the previous packet was interleaved */
	uint16_t lens[CN_PACK_PIECES]; /**< the table of the packet that is being made */
};

/** Where a packet's messages come from: the core's table. */
struct cn_pack_source {
	const struct cn_totem_ops *ops; /**< only those that give messages are called */
	void *env;
	enum cn_out_set set;
};

/** A packet that has been made. */
struct cn_pack_filled {
	uint32_t len;    /**< of the packet [bytes]; 0: nothing waited */
	uint32_t n_done; /**< messages that are completely sent now */
	bool safe;       /**< its messages are SAFE */
	bool drained;    /**< it ends because the source has no further message */
};

/** What is known of one sender whose last packet ended in the middle of a message. */
struct cn_pack_sender {
	uint8_t *slot; /**< [CN_SLOT_BYTES] beginning of the message; NULL: it is not kept */
	uint32_t node; /**< 0: this entry is free */
	uint32_t len;  /**< bytes in slot */
	uint16_t next; /**< next entry of the same hash, or of the free ones; CN_PACK_NONE: last */
	uint8_t last;  /**< number of the fragment that ended its last packet */
	bool outdated; /**< the message began in an earlier configuration: not to be delivered */
};

/** Buffers at most: one for each sender, and one that may be away; see cn_pack_rx_lend(). */
#define CN_PACK_SLOTS (CN_PACK_SETS * CN_NODES_MAX + 1u)

#define CN_PACK_NONE 0xFFFFu
#define CN_PACK_HASH 512u

/** Fragments that stay in their frames, at most: those of the longest message, with MTU 1500. */
#define CN_PACK_FRAGMENTS 800u

/**
 * The unfinished message that grew last. Its newest fragments are still in their frames, from where
 * a batch copies them straight to the clients. Its sender's `len` counts them.
 */
struct cn_pack_in_place {
	struct cn_pack_sender *sender; /**< NULL: none */
	enum cn_out_set set;           /**< the sender's */
	uint32_t seq;                  /**< of the oldest of those frames */
	uint32_t n;
	struct cn_fragment of[CN_PACK_FRAGMENTS]; /**< [n] the first is what its slot has */
};

/** Assembly of what arrives. Treat its fields as private. */
struct cn_pack_rx {
	struct cn_pack_sender senders[CN_PACK_SETS * CN_NODES_MAX];
	uint16_t heads[CN_PACK_SETS][CN_PACK_HASH]; /**< index of a sender, or CN_PACK_NONE */
	uint16_t free_sender;                       /**< first free entry, or CN_PACK_NONE */
	uint32_t n_all;                             /**< all buffers, wherever they are */
	uint32_t n_slots;                           /**< free ones; taken from the end */
	uint32_t n_clean; /**< of the free ones, those at the beginning whose memory is untouched */
	uint32_t n_idle;  /**< of the touched ones behind them, those not needed lately */
	uint8_t *slots[CN_PACK_SLOTS]; /**< [n_slots] */
	struct cn_pack_in_place in_place;
	bool interleaves; /**< cn_pack_rx_interleave() */
	uint64_t
		n_missed; /**< clients' messages of members that were dropped for their beginning */
};

/** One packet to be taken apart. */
struct cn_pack_in {
	const struct cn_frame *frame; /**< the whole MCAST; its header has been decoded */
	const uint8_t *bytes;         /**< [cn_frame_len(frame)] the same bytes in one piece */
	uint32_t node;                /**< who sent it; not 0 */
	uint32_t seq;                 /**< for the messages that end in it */
	enum cn_out_set set; /**< the set that is being assembled at this place of the order */
	bool member;         /**< the sender is a member: only then unfinished messages are kept */
	bool foreign;        /**< it is of the other byte order */
	bool safe;           /**< its guarantee is SAFE */
	bool stays;          /**< `bytes` is valid until cn_pack_rx_release() for seq */
	/** Is offered messages ahead of `deliver`, with the same arg; may not call rx. Or NULL. */
	bool (*deliver_batch)(void *arg, struct cn_batch *b);
};

/** Takes a message that is complete; m lives for the call. Must not call cn_pack_receive(). */
typedef void (*cn_pack_deliver_fn)(void *arg, const struct cn_msg *m);

/** Makes a set that has sent nothing. @return nothing. @role owner of tx */
void cn_pack_tx_init(struct cn_pack_tx *tx);

/**
 * Makes one packet of messages that wait. Frames are filled to the last byte by splitting messages;
 * the guarantee is the frame's, so a packet ends where the guarantee changes.
 *
 * @param tx  the set; src->set
 * @param src where messages come from; done() is called for those completely sent
 * @param dst [cap bytes]
 * @param cap room for the packet [bytes], at least 16
 * @param ret the packet
 * @role owner of tx
 * @source Corosync 3.1.7 exec/totempg.c, mcast_msg(): what receivers expect of the numbers
 */
void cn_pack_fill(struct cn_pack_tx *tx, const struct cn_pack_source *src, uint8_t *dst,
	uint32_t cap, struct cn_pack_filled *ret);

/**
 * cn_pack_fill() for the usual packet of a long message: one fragment that neither begins nor ends
 * it. The packet is `cap` bytes long.
 *
 * @param m the half-sent message
 * @return false: the next packet is another, and nothing has changed
 * @role owner of tx
 */
CN_MUST_CHECK bool cn_pack_fill_inner(
	struct cn_pack_tx *tx, const struct cn_out *m, uint8_t *dst, uint32_t cap);

/**
 * Makes an *interleaved* packet: whole messages that pass the half-sent one. It looks like any
 * other, so that any member accepts it inside a frame of a recovery. Arguments as for
 * cn_pack_fill().
 *
 * @role owner of tx
 */
void cn_pack_fill_interleaved(struct cn_pack_tx *tx, const struct cn_pack_source *src, uint8_t *dst,
	uint32_t cap, struct cn_pack_filled *ret);

/**
 * Starts the half-sent message, if any, from its beginning: receivers have dropped their part of
 * it.
 *
 * @role owner of tx
 */
void cn_pack_tx_restart(struct cn_pack_tx *tx);

/**
 * Lets the half-sent message, if any, end in a packet with nothing behind it, so that a receiver
 * that missed its beginning loses nothing else.
 *
 * @role owner of tx
 */
void cn_pack_tx_alone(struct cn_pack_tx *tx);

/** Makes an empty assembly without buffers. @return nothing. @role owner of rx */
void cn_pack_rx_init(struct cn_pack_rx *rx);

/**
 * Says what a packet of whole messages means for its sender's unfinished message: that it passes
 * that message, or, as at first, that the message's end was lost.
 *
 * @role owner of rx
 */
static inline void cn_pack_rx_interleave(struct cn_pack_rx *rx, bool passes)
{
	rx->interleaves = passes;
}

/**
 * Adds buffers; a member needs one for each set.
 *
 * @param slots [n] of CN_SLOT_BYTES each; they stay in use for good. CN_PACK_SLOTS at most, in all
 * calls together (asserted)
 * @role owner of rx
 */
void cn_pack_rx_slots(struct cn_pack_rx *rx, uint8_t *const *slots, uint32_t n);

/**
 * Takes one packet apart and delivers the messages that it completes.
 *
 * A message whose beginning is missing is dropped, and nothing else is. Corosync also drops the
 * complete messages behind it, until one of the sender's packets ends with a message.
 *
 * @return CN_OK; CN_DROP_PACK: header and content disagree, nothing has changed; CN_DROP_FRAGMENT:
 * a part of a message was dropped
 * @role owner of rx; O(pieces), copies only what is not complete in this packet
 * @source Corosync 3.1.7 exec/totempg.c, totempg_deliver_fn()
 */
CN_MUST_CHECK enum cn_verdict cn_pack_receive(
	struct cn_pack_rx *rx, const struct cn_pack_in *in, cn_pack_deliver_fn deliver, void *arg);

/**
 * cn_pack_receive() for the usual packet of a long message: one fragment that continues the message
 * that grew last, and does not end it. Such a packet delivers nothing.
 *
 * @param f in host order, and valid until cn_pack_rx_release() for its number
 * @return false: it is another packet, and nothing has changed
 * @role owner of rx
 */
CN_MUST_CHECK bool cn_pack_receive_inner(
	struct cn_pack_rx *rx, const struct cn_frame *f, uint32_t node, enum cn_out_set set);

/** @return true if cn_pack_rx_release() for seq would copy several fragments. @role owner of rx */
static inline bool cn_pack_rx_needs(const struct cn_pack_rx *rx, uint32_t seq)
{
	return rx->in_place.sender != NULL && rx->in_place.n > 2 &&
	       cn_seq_lte(rx->in_place.seq, seq);
}

/** Copies what is still needed of the frames up to seq, before they go. @role owner of rx */
void cn_pack_rx_release(struct cn_pack_rx *rx, uint32_t seq);

/**
 * Lends a buffer that was written to but not needed since the previous call, so that its pages can
 * be released. To be called now and then.
 *
 * @param need buffers that must stay, free or in use; one a member and set
 * @return a buffer, until cn_pack_rx_return(); NULL: none is idle, or none can be done without.
 * @role owner of rx; no more than one may be away
 */
uint8_t *cn_pack_rx_lend(struct cn_pack_rx *rx, uint32_t need);

/** Takes a lent buffer back, its memory untouched. @role owner of rx */
void cn_pack_rx_return(struct cn_pack_rx *rx, uint8_t *slot);

/** Forgets what is unfinished of this node, in both sets. @role owner of rx */
void cn_pack_rx_forget(struct cn_pack_rx *rx, uint32_t node);

/** Forgets everything that is unfinished in one set. @role owner of rx */
void cn_pack_rx_clear(struct cn_pack_rx *rx, enum cn_out_set set);

/**
 * Unfinished messages of one set are still assembled, because their senders continue them, but not
 * delivered: members that missed their beginning could not deliver them either.
 *
 * @role owner of rx
 */
void cn_pack_rx_outdate(struct cn_pack_rx *rx, enum cn_out_set set);

/** Forgets, in both sets, the nodes that are not members of r. @role owner of rx */
void cn_pack_rx_keep(struct cn_pack_rx *rx, const struct cn_ring *r);

/** Asserts every invariant; for tests and the simulator. @role owner of rx */
void cn_pack_rx_check(const struct cn_pack_rx *rx);

#endif
