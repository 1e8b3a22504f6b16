/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of the RDMA transport, each with its owner: buffers, send queues, connections, peers.
 * Internal; for rdma.h.
 */
#ifndef CN_RDMA_PARTS_H
#define CN_RDMA_PARTS_H

#include "dataplane/detector/path_mtu/mtu_search.h"
#include "dataplane/transport/rdma/rdma_bulk_parts.h"
#include "dataplane/transport/rdma/rdma_seal.h"
#include "dataplane/transport/rdma/rdma_states.h"
#include "dataplane/transport/rdma/verbs.h"
#include "dataplane/transport/transport.h"
#include "rings/arena/arena.h"
#include "rings/ring/pool.h"
#include "rings/ring/spsc.h"

#include <netinet/in.h>

/** Most connections at a time, including those being taken down; a power of two. */
#define CN_RDMA_LINKS 1024u
/** Work requests of one post. */
#define CN_RDMA_BATCH 16u
/** Completions taken by one poll. */
#define CN_RDMA_POLL 64u
/** Receive buffers that go back to the device at a time. */
#define CN_RDMA_REFILL 32u
/** Most sends without a buffer for which one completion is requested. */
#define CN_RDMA_SIGNAL 16u
/** What the device puts in front of a UD packet [bytes]. */
#define CN_RDMA_GRH 40u
/** Room for it, so that what follows is aligned [bytes]. */
#define CN_RDMA_HEAD 64u
/** Longest message that is sent inside the work request, if the device can [bytes]. */
#define CN_RDMA_INLINE 256u
/** Receive buffers for tokens and membership packets, on top of those for the window. */
#define CN_RDMA_RESERVE 256u
/** Work requests of tx_direct() in one send queue, on top of the ring's. */
#define CN_RDMA_DIRECT 256u
/** Receive buffers for direct datagrams: a group's stream of 1 MiB at RoCE's usual MTU. */
#define CN_RDMA_DIRECT_RECEIVES 1024u
/** Copies under way of frames that the device cannot reach. */
#define CN_RDMA_COPIES 1024u
/** Most notes between the threads. */
#define CN_RDMA_NOTES 8192u
/** Peers whose state stands on the statistics page: room for those at start and some more. */
#define CN_RDMA_PEERS_SHOWN 32u
#define CN_RDMA_PEERS_SPARE 8u
/**
 * On a connection, between frames, a message of four bytes is a word, not a frame: one of these and
 * a value in the lower half, in network order.
 */
#define CN_RDMA_WORD_PIECES 0x00010000u /**< the next VALUE messages are one frame */
#define CN_RDMA_WORD_GROUP  0x00020000u /**< how the sender hears its peer: enum cn_rdma_hears */
#define CN_RDMA_WORD_PING   0x00050000u /**< only to a peer with CN_RDMA_HELLO_PINGS */
#define CN_RDMA_WORD_PONG   0x00060000u /**< returns a ping's VALUE */
#define CN_RDMA_WORD_SEARCH 0x00070000u /**< this and the next three need CN_RDMA_HELLO_PROBES */
#define CN_RDMA_WORD_ASK    0x00080000u /**< which probes have arrived since the SEARCH? */
#define CN_RDMA_WORD_ANSWER 0x00090000u /**< to either: the longest had VALUE bytes */
#define CN_RDMA_WORD_GAP    0x000a0000u /**< VALUE numbered probes in a row were lost */
#define CN_RDMA_WORD_VALUE  0x0000ffffu

/** Whether a node hears another by multicast. */
enum cn_rdma_hears {
	CN_RDMA_HEARS_NOT,    /**< it has not joined the group */
	CN_RDMA_HEARS,        /**< it has; that it hears is taken for granted */
	CN_RDMA_HEARS_NOTHING /**< it has, and no datagram comes */
};

/** In the id of a work request: it is a send. */
#define CN_RDMA_WR_SEND (UINT64_C(1) << 63)

/** Receive queues, as a buffer names them: none, the port's, and from here on by link slot. */
enum { CN_RDMA_RQ_NONE, CN_RDMA_RQ_PORT, CN_RDMA_RQ_LINK };
/** The second port's queues have numbers that are higher by this. */
#define CN_RDMA_RQ_RAIL (CN_RDMA_RQ_LINK + CN_RDMA_LINKS)
/** Instead of a queue: the frame's bytes are in the bundle's buffer that `priv` points to. */
#define CN_RDMA_RQ_LENT UINT16_MAX

/** A buffer; the frame in it is its first member, so that a frame is its buffer. */
struct cn_rdma_buf {
	struct cn_frame frame;
	uint32_t holds; /**< work requests under way that read it */
	uint16_t queue; /**< CN_RDMA_RQ_*: where the device has it, to receive into */
	uint8_t epoch;  /**< times that it was taken back without a completion */
	bool given;     /**< only work requests still hold it */
};

/** See rdma_bulk_mem.h. Role data's. */
struct cn_rdma_bulk_mem {
	struct cn_arena *arena; /**< NULL: there is none */
	uint32_t lkey;
	uint32_t current; /**< the block that was written to last */
	uint32_t used;    /**< of it [bytes] */
	uint64_t idle;    /**< receive buffers that are to be posted, a bit for each */
	struct cn_rdma_buf block[CN_RDMA_BLOCKS];
	/** `queue` is CN_RDMA_RQ_PORT while one is posted, and CN_RDMA_RQ_LINK while it is read. */
	struct cn_rdma_buf receive[CN_RDMA_BULK_RECEIVES];
};

/** Buffers that the devices of all links can reach. Role data's. */
struct cn_rdma_mem {
	struct cn_pool_source source; /**< of the data plane's pool; env is this struct */
	struct cn_arena *arena;
	struct cn_rdma_buf *buf; /**< [n] */
	uint32_t *free;          /**< [n_free] the last one given back is taken first */
	uint32_t n;
	uint32_t n_free;
	uint32_t elem_size; /**< bytes of a frame's buffer */
	uint32_t n_ports;   /**< that use it */
	uint32_t ud_lead;   /**< the device writes a datagram so far ahead of frame.buf [bytes] */
	uint32_t rc_lead;   /**< and a connection's message */
};

/** A send queue, its batch under construction, and what its work requests still read. */
struct cn_rdma_sq {
	struct ibv_qp *qp;
	uint32_t serial;      /**< goes into the ids of its work requests */
	uint32_t cap;         /**< work requests; a power of two */
	uint32_t head;        /**< work requests built so far */
	uint32_t tail;        /**< of them, completed */
	uint32_t reported;    /**< head at the last posted request whose completion is to come */
	uint32_t silent;      /**< built since one was signalled */
	uint32_t n;           /**< in the batch */
	uint32_t n_direct;    /**< at most so many that have not completed are of tx_direct() */
	uint32_t direct_head; /**< head after the last of those */
	uint32_t inline_max;
	bool dirty;      /**< in the list of those with a batch */
	bool failed;     /**< a post was refused; nothing more is posted */
	bool holds;      /**< a request of the batch holds a buffer */
	bool inside;     /**< in the middle of a frame of several pieces */
	uint32_t needed; /**< a bit for each request of the batch: without it the peer misreads what
			    follows */
	uint32_t word[CN_RDMA_BATCH]; /**< bytes of the words in the batch */
	struct ibv_send_wr wr[CN_RDMA_BATCH];
	struct ibv_sge sge[CN_RDMA_BATCH];
	struct cn_rdma_buf **held; /**< [cap]; NULL: inline */
};

/**
 * Most pieces of a frame: twice what the longest frame needs in buffers of 1,024 bytes. Until the
 * last one has come, each occupies a buffer that all connections share.
 */
#define CN_RDMA_PIECES_MAX 128u

/** Where a search of the MTU stands; see rdma_mtu.h. */
enum cn_rdma_search_step {
	CN_RDMA_SEARCH_IDLE,
	CN_RDMA_SEARCH_TO_BEGIN,
	CN_RDMA_SEARCH_BEGUN, /**< the answer will show that the peer accepts our datagrams */
	CN_RDMA_SEARCH_TO_PROBE,
	CN_RDMA_SEARCH_PROBING, /**< the manager sends the probe */
	CN_RDMA_SEARCH_TO_ASK,
	CN_RDMA_SEARCH_ASKED
};

/** Our search on a connection, and our part in the peer's. */
struct cn_rdma_search {
	enum cn_rdma_search_step step;
	struct cn_mtu_search lengths;
	uint32_t arrived; /**< the longest probe of the peer's search [bytes] */
	uint32_t queued;  /**< position in the datagrams' send queue when our search began */
	bool owes_answer;
	bool is_first; /**< no search of ours has ended since the path's MTU is in doubt */
};

/** One connection, one incarnation: made and freed by the manager, lent to the poll thread. */
struct cn_rdma_link {
	/* Constant from CN_RDMA_NOTE_KNOWN on; node, qpn and rq_depth from CN_RDMA_NOTE_FILL on. */
	uint32_t node;
	uint32_t qpn;
	uint32_t rq_depth;        /**< of its own receive queue; 0: it uses the shared one */
	uint32_t elem;            /**< longest piece that the peer takes [bytes] */
	uint32_t mtu;             /**< longest datagram that it takes [bytes] */
	uint32_t path_mtu;        /**< longest payload of its packets [bytes]; 0: iWARP */
	struct ibv_ah *ah;        /**< to it; CN_RDMA_NOTE_RETIRE replaces it. NULL: none */
	struct ibv_ah *direct_ah; /**< the same in the data's class; NULL: tx_direct() uses `sq` */
	uint32_t ud_qpn;          /**< its queue pair for datagrams */
	uint32_t main_serial; /**< it is the bulk connection beside that one; 0: it is a main one */
	bool takes_bulk;      /**< CN_RDMA_HELLO_BULK */
	bool takes_pings;     /**< CN_RDMA_HELLO_PINGS */
	bool takes_probes;    /**< CN_RDMA_HELLO_PROBES */
	bool candidate;       /**< it ends at its deadline unless CN_RDMA_NOTE_USED comes first */

	/* The poll thread's. */
	enum cn_rdma_life life;
	struct cn_rdma_sq sq;
	uint32_t piece; /**< longest message [bytes]: `elem`, unless the path may be narrow */
	uint32_t rq_posted;
	bool in_group;           /**< the peer says that it hears us by multicast */
	bool hears_nothing;      /**< it says that it does not, although it has joined the group */
	enum cn_rdma_hears told; /**< what it was told of how we hear it */
	bool broken;             /**< it broke the rules: nothing more is read from it */
	bool authentic;          /**< the peer has returned our challenge */
	uint64_t challenge;      /**< ours; 0: not sent yet */
	uint64_t peer_challenge;
	bool owes_offer;        /**< the peer lacks our latest offer of AES-GCM */
	uint64_t next_number;   /**< of the sealed piece that is to come */
	uint32_t n_left;        /**< pieces of a frame that are still to come; 0: between frames */
	struct cn_frame *first; /**< those that are there */
	struct cn_frame *last;
	struct cn_rdma_bulk bulk;
	struct cn_rdma_search search;
	struct cn_rdma_link *next_qpn; /**< in its chain of by_qpn */

	/* The manager's. */
	enum cn_rdma_stage stage;
	struct cn_rdma_conn *conn; /**< NULL: the peer has a newer one, or is gone */
	struct rdma_cm_id *id;
	struct ibv_qp *qp;
	bool active;       /**< we asked for it */
	bool failed;       /**< it ended by an error on this side; the peer may not know */
	bool unstopped;    /**< the device has refused to stop its queue pair */
	bool drained;      /**< the device has reported its last receive */
	bool is_too_old;   /**< its hello lacks CN_RDMA_HELLO_REQUIRED */
	bool watched;      /**< CN_RDMA_HELLO_WATCHED */
	uint32_t peer_qpn; /**< of a bulk connection */
	struct cn_rdma_bulk_attempts attempts;
	cn_ns deadline;
};

/** A peer as the poll thread sees it. */
struct cn_rdma_peer {
	uint32_t node;
	uint8_t gid[16];           /**< its address, as RoCE has it */
	struct cn_rdma_link *link; /**< to send by; NULL: not connected */
	bool asked;                /**< the manager is finding out how datagrams reach it */
	bool known;                /**< the following are valid; they survive the connection */
	bool in_group;
	bool takes_bulk;
	bool takes_probes;
	bool standby; /**< its frames take the other link */
	bool awaited; /**< no datagram has come from it since the last check() */
	bool unheard; /**< nor until the one after: it is to use the connection */
	bool heard;   /**< one has come since it last announced a probe of the group */
	uint32_t mtu;
	uint32_t narrow; /**< longest datagram that passes, if the path limits it [bytes]; or 0 */
	uint32_t ud_qpn;
	struct ibv_ah *ah;
	struct cn_rdma_replay replay;
	struct cn_gcm_peer sessions;
	cn_ns heard_at; /**< cn_gcm.now when a datagram of it was last accepted */
};

/** A peer as the manager sees it. */
struct cn_rdma_conn {
	uint32_t node;
	struct sockaddr_storage addr;
	bool active; /**< we ask: the lower node id */
	struct cn_rdma_link *link;
	struct cn_rdma_link *successor; /**< replaces `link` once it is authenticated, or NULL */
	bool reported;                  /**< the log has said that it does not authenticate */
	cn_ns next_at;                  /**< next attempt, if there is no link */
	cn_ns ask_at; /**< not active: when we connect after all; 0: not waiting yet */
	cn_ns backoff;
};

#endif
