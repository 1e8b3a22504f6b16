/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sealed messages: what the RDMA transport sends if it has a key. Each datagram and each message
 * of a connection is sealed by itself (crypto.h), behind a header that names sender and receiver
 * and numbers the message.
 *
 * Numbers count within an epoch, a random value that a node draws once. A receiver learns a peer's
 * epoch and its current numbers when it authenticates a connection (rdma_auth.h). It then accepts
 * each later number once, so a recorded message is refused, also after a restart of either side.
 *
 * Frames to peers that have agreed on it are sealed with AES-GCM (gcm.h), in the same layout.
 */
#ifndef CN_RDMA_SEAL_H
#define CN_RDMA_SEAL_H

#include "dataplane/transport/crypto/gcm.h"
#include "dataplane/transport/transport.h"

/** Length of struct cn_rdma_header on the wire, where its fields are big-endian [bytes]. */
#define CN_RDMA_SEAL_HEADER 28U
/** Messages that are encrypted by one call. */
#define CN_RDMA_SEAL_BATCH 32U

/** What a sealed message carries. */
enum cn_rdma_content {
	CN_RDMA_FRAME,    /**< a frame, or a piece of one */
	CN_RDMA_WORD,     /**< any but CN_RDMA_WORD_PIECES */
	CN_RDMA_GREETING, /**< see rdma_auth.h */
	CN_RDMA_BUNDLED,  /**< a direct datagram in a bundle (rdma_bundle.h) */
	CN_RDMA_CONTENT_N
};

/** Each of these is numbered by itself, because it may overtake the others by any distance. */
enum cn_rdma_stream {
	CN_RDMA_STREAM_ORDERED, /**< datagrams with ordered frames */
	CN_RDMA_STREAM_CONTROL, /**< other datagrams, which may have a traffic class of their own */
	CN_RDMA_STREAM_CONNECTED, /**< messages of all connections */
	CN_RDMA_STREAM_N,
	/*
	 * Direct datagrams are CN_RDMA_STREAM_ORDERED on the wire, which has no number for
	 * another. A receiver tells them by their content, which the tag covers, and keeps their
	 * numbers apart.
	 */
	CN_RDMA_STREAM_DIRECT = CN_RDMA_STREAM_N,
	CN_RDMA_STREAM_BUNDLED,
	CN_RDMA_WINDOW_N
};

/** How a message is sealed. */
enum cn_rdma_form {
	CN_RDMA_CONFIGURED, /**< with the configured cipher and hash */
	CN_RDMA_GCM,
	CN_RDMA_FORM_N
};

/** The header of a sealed message. */
struct cn_rdma_header {
	uint8_t content; /**< enum cn_rdma_content */
	uint8_t stream;  /**< enum cn_rdma_stream */
	uint8_t piece;   /**< from 0; the pieces of a frame have consecutive numbers */
	uint8_t n_pieces;
	uint32_t from;
	uint32_t to; /**< or CN_TO_ALL */
	uint64_t epoch;
	uint64_t number;
};

/** Which of a peer's messages have been accepted. Zeroed: none is. */
struct cn_rdma_replay {
	uint64_t epoch;
	uint64_t newest[CN_RDMA_WINDOW_N];
	uint64_t seen[CN_RDMA_WINDOW_N]; /**< bit i: number newest - i */
};

/** The sending side. Role data's. */
struct cn_rdma_sealer {
	uint64_t epoch;                    /**< 0: not drawn yet */
	uint64_t number[CN_RDMA_STREAM_N]; /**< the last that was used */
	struct cn_frame *taken;            /**< buffers until the next release, linked by priv */
	struct cn_gcm sessions;
	uint32_t n_pending;
	struct cn_crypto_buf pending[CN_RDMA_SEAL_BATCH]; /**< not encrypted yet */
};

/** What cn_rdma_seal_open() finds. */
enum cn_rdma_opened { CN_RDMA_DROPPED, CN_RDMA_CLEAR, CN_RDMA_SEALED };

/** @return most bytes that sealing adds to a message; 0 without a key. @role data */
static inline uint32_t cn_rdma_seal_overhead(const struct cn_keyring *keys)
{
	return keys->send != NULL ? CN_RDMA_SEAL_HEADER + cn_crypto_sealed_len(keys->send, 0) : 0;
}

/**
 * Copies a frame into sealed messages. The transport has a key to send with.
 *
 * @param h    content, stream and receiver; the rest is filled in
 * @param form CN_RDMA_GCM only for a frame whose receivers have agreed on it
 * @param max  longest message [bytes], more than the overhead
 * @return the messages as a chain, valid until cn_rdma_seal_release(), and to be posted only after
 * cn_rdma_seal_finish(); NULL: no buffer, which is counted
 * @role data
 */
CN_MUST_CHECK struct cn_frame *cn_rdma_seal_frame(struct cn_transport *t, const struct cn_frame *f,
	struct cn_rdma_header h, enum cn_rdma_form form, uint32_t max);

/**
 * As cn_rdma_seal_frame(), as one message in the caller's memory.
 *
 * @param ret [f->total + cn_rdma_seal_overhead()]
 * @return the message's length
 * @role data
 */
uint32_t cn_rdma_seal_into(struct cn_transport *t, const struct cn_frame *f,
	struct cn_rdma_header h, enum cn_rdma_form form, uint8_t *ret);

/** Encrypts the pending messages together, which is faster than one by one. @role data */
void cn_rdma_seal_finish(struct cn_transport *t);

/** Gives the messages' buffers back, after all of them have been posted. @role data */
void cn_rdma_seal_release(struct cn_transport *t);

/**
 * Checks a message's tag, decrypts it in place and checks its header.
 *
 * @param from the node that it must be from
 * @param buf  the message, untrusted; if it is sealed, then its content
 * @param ret  its header, if it is sealed
 * @return CN_RDMA_CLEAR only while the keyring accepts that; CN_RDMA_DROPPED is counted
 * @role data
 */
CN_MUST_CHECK enum cn_rdma_opened cn_rdma_seal_open(struct cn_transport *t, uint32_t from,
	struct cn_crypto_buf *buf, struct cn_rdma_header *ret);

/** Marks a message as accepted. @return false: a replay, or over 63 numbers late. @role data */
CN_MUST_CHECK bool cn_rdma_seal_accept(struct cn_rdma_replay *r, const struct cn_rdma_header *h);

/** From now on accepts only this epoch, and only numbers above these. @role data */
void cn_rdma_seal_expect(
	struct cn_rdma_replay *r, uint64_t epoch, const uint64_t number[CN_RDMA_STREAM_N]);

#endif
