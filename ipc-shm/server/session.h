/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One client of the server's control half: its socket, its memory, its place in the handshake.
 * Private to the server: server.c drives it. Role control.
 *
 * The client is not trusted. Its memory is sealed against truncation before it gets the
 * descriptors, and against holes once it has mapped it; the daemon touches it only then.
 */
#ifndef CN_SESSION_H
#define CN_SESSION_H

#include "ipc-shm/proto/attach.h"
#include "ipc-shm/server/desk_client.h"
#include "rings/arena/shm.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

struct cn_server_client;
struct cn_server_page;

/** How far a client has come. */
enum cn_session_state {
	CN_SESSION_HELLO,   /**< connected, no HELLO yet */
	CN_SESSION_OFFERED, /**< has the memory, but has not mapped it yet */
	CN_SESSION_MAPPED,  /**< waits in prefault_queue.h */
	CN_SESSION_OPENING, /**< handed to the desk, no answer yet */
	CN_SESSION_OPEN,    /**< works */
	CN_SESSION_GOING    /**< hung up or cut off; the desk still has it */
};

/** Objects of memory: those of enum cn_attach_fd before the doorbell, and cpg's direct queue. */
#define CN_SESSION_DIRECT ((unsigned)CN_ATTACH_DOORBELL)
#define CN_SESSION_SHMS   (CN_SESSION_DIRECT + 1)

/** Of a client's `skip`. */
#define CN_SESSION_SKIP_BYTES (CN_DESK_SKIP_WORDS(CN_SHARED_RING) * sizeof(uint64_t))

struct cn_session {
	uint64_t id; /**< generation in the upper half, slot in the lower */
	enum cn_session_state state;
	int fd;
	uint32_t pid; /**< of the peer, as the kernel says */
	uint32_t uid;
	uint32_t gid;
	uint16_t service;
	cn_ns born;               /**< connected */
	bool gone_due;            /**< CN_DESK_CMD_GONE could not be sent yet */
	uint32_t replies;         /**< answers given by the control thread */
	uint32_t in_len;          /**< bytes in `in` */
	struct cn_client *client; /**< the desk's from OPENING until it is released */
	uint64_t hugepage_bytes;  /**< charged to the hugepage budget */
	bool is_prefaulted;       /**< charged to the prefault budget */
	struct cn_session *prefault_next;
	struct cn_shm shm[CN_SESSION_SHMS];
	struct cn_shm_map map[CN_SESSION_SHMS];
	/** What the client has sent, until it is complete. */
	uint8_t in[sizeof(struct cn_ask_hdr) + CN_ASK_MAX];
};

/**
 * Makes a session for a connection.
 *
 * @param fd connection, non-blocking; the session's on success
 * @param id names it
 * @return the session; NULL: no memory
 * @role control
 */
struct cn_session *cn_session_new(int fd, uint64_t id, cn_ns now);

/**
 * Closes and frees everything. The desk has released the client, or never had it. NULL is fine.
 *
 * @param s session
 * @return nothing
 * @role control
 */
void cn_session_free(struct cn_session *s);

/**
 * Makes the client's memory and its data half.
 *
 * @param s    session whose service is known
 * @param want hugepages
 * @return 0, -errno; what was made stays the session's
 * @role control
 */
CN_MUST_CHECK int cn_session_build(struct cn_session *s, enum cn_hugepages_want want);

/**
 * Puts the daemon's pages [n] into an offer. A cpg client gets its direct queue in the place of the
 * status pages, which no library reads on such a connection.
 *
 * @param fds [CN_ATTACH_PAGES_MAX] their descriptors, lent
 * @role control
 */
void cn_session_offer_pages(const struct cn_session *s, const struct cn_server_page *pages,
	uint32_t n, struct cn_attach_offer *offer, int *fds);

/**
 * Seals the memory for good. Afterwards it may be touched, and the descriptors are closed.
 *
 * @param s session whose client has mapped it
 * @return 0, -errno: do not touch it
 * @role control
 */
CN_MUST_CHECK int cn_session_seal(struct cn_session *s);

/**
 * Reads what the client has sent.
 *
 * @param s session
 * @return bytes that wait in s->in; -ECONNRESET: it has hung up; -errno
 * @role control
 */
CN_MUST_CHECK int cn_session_read(struct cn_session *s);

/**
 * Takes len bytes from the front of what was read.
 *
 * @param s   session
 * @param ret [len bytes] a private copy
 * @param len bytes
 * @return false: there are fewer, nothing is taken
 * @role control
 */
CN_MUST_CHECK bool cn_session_take(struct cn_session *s, void *ret, uint32_t len);

/**
 * Answers an ask.
 *
 * @param s     session that is OPEN
 * @param error cs_error_t
 * @param data  [len bytes]
 * @param len   at most CN_REPLY_MAX (asserted)
 * @return nothing
 * @role control
 */
void cn_session_reply(struct cn_session *s, uint32_t error, const void *data, uint32_t len);

/** Shows the client, in its memory and on its socket, that it is disconnected. @role control */
void cn_session_shut(struct cn_session *s);

/** The statistics of a session that is OPEN. @role control */
void cn_session_figures(const struct cn_session *s, struct cn_server_client *ret);

#endif
