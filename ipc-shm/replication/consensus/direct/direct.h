/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Direct epochs: one replica, the sequencer, takes the ring's place as the source of order. The
 * others submit their messages to it, and it streams them to each follower at that follower's pace.
 * Every replica then numbers, appends and commits as in an ordered epoch.
 *
 *   stream.c, datagram.c   reliable streams, and their wire format
 *   connection.c           the streams to and from each peer
 *   sequencer.c            submitting and ordering
 *   follower.c             reading the streams
 *   throttle.c             room on full links for a voter that returns
 *   choice.c               the mode and the sequencer of the next epoch, and when to call for one
 *   hand_over.c            a sequencer that stops as planned, or that an administrator chooses
 *   fallback.c             ordered epochs while the network does not carry a stream
 */
#ifndef CN_DURABLE_DIRECT_H
#define CN_DURABLE_DIRECT_H

#include "ipc-shm/replication/consensus/direct/datagram.h"
#include "ipc-shm/replication/consensus/meter.h"
#include "ipc-shm/replication/consensus/version_request.h"

struct cn_durable_peer;

/** throttle.c: how a peer has fared since its join. */
struct cn_direct_return {
	enum { CN_RETURN_UNAIDED, CN_RETURN_HELPED, CN_RETURN_OVER } phase;
	uint32_t n_periods; /**< without a gain */
	uint64_t logged;    /**< when the period began */
};

/** throttle.c */
struct cn_direct_throttle {
	uint64_t budget;  /**< of the stream in a period [bytes]; 0: no limit */
	cn_ns backlogged; /**< for so long in this period, the windows have held the stream back */
	cn_ns sampled_at;
	/* When the period began. */
	cn_ns since;
	uint64_t sent, commit;
};

/** connection.c: a part of each peer. The buffers are allocated at their first use. */
struct cn_direct_connection {
	struct cn_direct_inbound {
		struct cn_stream_buffer buffer;
		struct cn_stream_ack state;
		cn_ns ack_at; /**< CN_NEVER: no ACK is due */
	} in[CN_N_STREAMS];
	struct cn_stream_sender out[CN_N_STREAMS];
	struct cn_stream_buffer unicast;
	uint64_t unicast_end;
	/** The peer's last write and read in this epoch wait for these fields of our record. */
	uint64_t awaited_index, awaited_reads;
	struct cn_direct_return returning;
};

/** sequencer.c. Offsets go on from one epoch to the next. */
struct cn_direct_sequencer {
	struct cn_stream_buffer buffer;
	uint64_t start, end; /**< of this epoch's stream */
	uint64_t consumed;   /**< by the sequencer itself */
	uint64_t committed;  /**< stream offset below which every entry is committed */
	uint64_t checkpoint, checkpoint_index; /**< the next value of that, and its last entry */
	uint64_t serial;
	uint32_t n_submitters;
	struct cn_direct_submitter {
		uint64_t incarnation, serial;
	} submitters[CN_DURABLE_PEERS_MAX];
};

/** choice.c */
struct cn_direct_choice {
	uint64_t passed_over; /**< the incarnation that is not to be the next sequencer, or 0 */
	uint64_t candidate;   /**< the one that this replica is to name, or 0 */
	bool called;          /**< an election, since the last winning proposal */
	bool heard;           /**< of the working sequencer, since the last tick */
	uint32_t n_pings;     /**< unanswered */
	cn_ns quiet_since;    /**< the last ping, or word of the sequencer */
	cn_ns first_ping_at;  /**< of the unanswered ones */
	uint64_t received;    /**< of the stream to the sequencer, at the last tick */
	uint32_t n_suspicions, n_takeovers;
	cn_ns suspected_at;
	uint32_t n_own_writes; /**< messages, since the sequencer's last */
	cn_ns writer_since;
	bool is_chosen; /**< this sequencer is an administrator's choice, so no writer takes over */
};

/** fallback.c */
struct cn_direct_fallback {
	uint32_t node;         /**< that datagrams did not reach; 0: this replica offers them */
	cn_ns until, duration; /**< of the latest fallback */
};

struct cn_durable_direct {
	struct cn_stream_limits limits; /**< `segment` is 0 in a ring without datagrams */
	uint64_t timestamp;             /**< of the last datagram */
	uint64_t n_unicast;             /**< bytes ever queued; a new stream starts there */
	uint8_t *scratch;               /**< for a message that wraps */
	cn_ns late;                     /**< how late the last tick ran */
	bool unflushed;
	bool overtaken;                   /**< a message waits for its epoch's decision */
	uint64_t n_submitted, n_followed; /**< the last serials in this epoch */
	struct cn_direct_sequencer sequencer;
	struct cn_direct_throttle throttle;
	struct cn_direct_choice choice;
	struct cn_direct_fallback fallback;
	struct cn_version_request hand_over; /**< to this replica */
};

/* connection.c */

/** Asks the host whether this configuration has datagrams. @role owner */
void cn_direct_configure(struct cn_durable *d);
/** Prepares the zeroed connection of a new peer. @role owner */
void cn_direct_connect(struct cn_durable *d, struct cn_durable_peer *p);
/** Frees its buffers. @role owner */
void cn_direct_disconnect(struct cn_durable *d, struct cn_durable_peer *p);
/** Frames a message at *end, which moves behind it. @role owner */
void cn_direct_put(const struct cn_stream_buffer *b, uint64_t *end, struct cn_direct_frame frame,
	const struct cn_durable_msg *m);
/** Queues a message for an incarnation. @return false: no room, or no such peer. @role owner */
bool cn_direct_unicast(
	struct cn_durable *d, uint64_t to, uint64_t serial, const struct cn_durable_msg *m);
/** Sends a new record at once to the peers that wait for it. @role owner */
void cn_direct_announce(struct cn_durable *d, const struct cn_durable_record *before);
/** Sends the ACKs that are due, and what the windows allow. @role owner */
void cn_direct_transmit(struct cn_durable *d);

/* sequencer.c */

/** Starts the serials and the stream of a new epoch. @role owner */
void cn_direct_begin_epoch(struct cn_durable *d);
/** Has an own message ordered. @return false: not now. @role owner */
bool cn_direct_submit(struct cn_durable *d, const struct cn_durable_msg *m);
/** Orders or refuses a peer's message. @return false: not now. @role owner */
bool cn_direct_on_submission(struct cn_durable *d, const struct cn_durable_peer *p, uint64_t serial,
	const struct cn_durable_msg *m);
/** @return whether the sequencer's buffer has all that this peer needs next. @role owner */
bool cn_direct_streams_to(const struct cn_durable *d, const struct cn_durable_peer *p);
/** Sends and follows what was ordered, and restarts the followers that need it. @role owner */
void cn_direct_sequencer_tick(struct cn_durable *d);

/* throttle.c */

/** @return the offset up to which the sequencer's stream may be sent now. @role owner */
uint64_t cn_direct_released(const struct cn_durable *d);
/** Measures the sequencer's followers, and sets or lifts the limit. @role owner */
void cn_direct_throttle_tick(struct cn_durable *d);

/* follower.c */

/** Acts on the next message of the sequencer's order. @role owner */
void cn_direct_follow(
	struct cn_durable *d, const struct cn_direct_frame *frame, const struct cn_durable_msg *m);
/** Acts on the whole messages that have arrived, as far as they need not wait. @role owner */
void cn_direct_read_streams(struct cn_durable *d);

/* choice.c */

/** Completes a proposal. @return its kind. @role owner */
enum cn_durable_kind cn_direct_propose(struct cn_durable *d, struct cn_durable_propose *p);
/** @return the sequencer of a decided election that named none. @role owner */
uint64_t cn_direct_choose(const struct cn_durable *d, const struct cn_voters *voters);
/** Calls an election that passes the sequencer over. @role owner */
void cn_direct_depose(struct cn_durable *d, enum cn_election_cause cause);
/** @return whether the ring and all replicas here allow a direct epoch. @role owner */
bool cn_direct_is_possible(const struct cn_durable *d);
/** @return whether this replica is ready, and would not resign as the sequencer. @role owner */
bool cn_direct_could_take_over(const struct cn_durable *d);
/** A proposal has won, which ends this replica's own call for one. @role owner */
void cn_direct_note_proposal(struct cn_durable *d);
/** A new epoch's sequencer starts without suspicion. @role owner */
void cn_direct_reset_choice(struct cn_durable *d);
/** A message with a replica's writes was ordered; the only writer takes over. @role owner */
void cn_direct_note_writer(struct cn_durable *d, uint64_t incarnation);
/** This replica's disk has failed, so it proposes another sequencer next. @role owner */
void cn_direct_pass_over_self(struct cn_durable *d);
/** Calls an election if another mode or sequencer is due. @role owner */
void cn_direct_choice_tick(struct cn_durable *d);

/* hand_over.c */

/** @return true if the present election does without this peer, at its request. @role owner */
bool cn_direct_has_handed_over(const struct cn_durable *d, const struct cn_durable_peer *p);
/** Notes an administrator's request, if it names this replica. @role owner */
void cn_direct_on_hand_over_request(struct cn_durable *d, const struct cn_durable_request *request);
/** Proposes this replica as the sequencer if that is requested, and replies. @role owner */
void cn_direct_hand_over_tick(struct cn_durable *d);

/* fallback.c */

/** A peer's report has come through the ring. Falls back if its streams stand still. @role owner */
void cn_direct_on_report(struct cn_durable *d, struct coronet_member sender);
/** Offers datagrams again when a fallback is over. @role owner */
void cn_direct_fallback_tick(struct cn_durable *d);

#endif
