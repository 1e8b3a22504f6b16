/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The channel between the two planes of one node: a ring of commands (control to data) and a ring
 * of events (data to control). What crosses goes by value or is a pointer whose ownership crosses
 * with it. Neither side ever waits for the other.
 *
 * Frames. A frame that crosses belongs to the receiving plane, except that CN_CMD_SEND lends it
 * until the CN_CMD_PUT of the same frame, which follows in the same ring; so the data plane has
 * sent it by then. A frame always returns to the plane whose pool it came from (`home`), by PUT.
 */
#ifndef CN_CHANNEL_H
#define CN_CHANNEL_H

#include "dataplane/detector/proposal.h"
#include "dataplane/detector/quorum_rule.h"
#include "dataplane/totem/ring.h"
#include "dataplane/transport/transport.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_channel;
struct cn_detector_conf;
struct cn_keyring_request;
struct cn_totem_conf;

/**
 * Commands; each names the member of struct cn_channel_item that it carries. Kinds from
 * CN_CMD_OTHER on are not the core's: they go to its `command` operation.
 */
enum cn_cmd_kind {
	CN_CMD_SEND,      /**< `send`: transmit a frame, which is lent */
	CN_CMD_SEND_LAST, /**< `send`: transmit a frame, then return it to its pool */
	CN_CMD_PUT,       /**< `frame` returns to its pool */
	CN_CMD_INSTALL,   /**< `install`: run a new ring */
	CN_CMD_FRAME,     /**< `frame` arrived before the install; the core handles it now */
	CN_CMD_CHECK,     /**< `rebuild`: check the interface */
	CN_CMD_DOWN,      /**< `down.why`: hand the ring over, if there is one, by CN_EVT_DOWN */
	CN_CMD_RECONF,    /**< `reconf`: new settings, returned by CN_EVT_RECONF */
	CN_CMD_PEERS,     /**< `peers.list`: a new node list, returned by CN_EVT_PEERS */
	CN_CMD_SLOT,      /**< `slot` returns, with its pages released */
	CN_CMD_PROPOSAL,  /**< the proposal returns */
	CN_CMD_QUORATE,   /**< `quorum_rule`: whether the ring has quorum, and what that takes */
	CN_CMD_PONG,      /**< the answer to CN_EVT_PING */
	CN_CMD_KEYRING,   /**< `keyring`: a step of a key change, returned by CN_EVT_KEYRING */
	CN_CMD_ENDED,     /**< `ended`: a watcher has reported this; may be lost */
	CN_CMD_QUIT,      /**< leave the poll loop */
	CN_CMD_OTHER = 64
};

/** Events, likewise. Kinds from CN_EVT_OTHER on come from the modules on the data plane. */
enum cn_evt_kind {
	CN_EVT_DOWN,      /**< `down`: the control plane owns the ring now */
	CN_EVT_FRAME,     /**< `received` while the control plane owns the ring */
	CN_EVT_PUT,       /**< `frame` returns to the control plane's pool */
	CN_EVT_INSTALLED, /**< `install` has been processed */
	CN_EVT_LINK,      /**< `link`: the new state of the interface */
	CN_EVT_RECONF,    /**< `reconf.conf` is the sender's again */
	CN_EVT_PEERS,     /**< `peers`: the list is the sender's again */
	CN_EVT_SYNCED,    /**< `synced`: a synchronisation has ended with these limits */
	CN_EVT_SLOT,      /**< `slot` is idle; returned by CN_CMD_SLOT. One at a time */
	CN_EVT_SUSPECT,   /**< `suspect`: the transport found this node gone; may be lost */
	CN_EVT_PROPOSAL,  /**< `proposal` of the failure detector; returned by CN_CMD_PROPOSAL */
	CN_EVT_PING,      /**< is the control thread running? One at a time */
	CN_EVT_CALL,      /**< a module has queued data for its other half; one at a time each */
	CN_EVT_LINKS,     /**< the transport's links_report() shows a change; may be lost */
	CN_EVT_KEYRING,   /**< `keyring` has been served. One at a time */
	CN_EVT_QUIT,      /**< the loop has ended */
	CN_EVT_OTHER = 64
};

/** One command or event, by value. Only the member that its kind names is set. */
struct cn_channel_item {
	uint16_t kind; /**< enum cn_cmd_kind or enum cn_evt_kind */
	union {
		struct cn_frame *frame;
		struct cn_install *install;
		uint8_t *slot; /**< an assembly buffer */
		bool rebuild;  /**< open the sockets again, whatever their state */
		enum cn_link_state link;
		uint32_t suspect; /**< node id */
		const struct cn_proposal *proposal;
		struct cn_keyring_request *keyring;
		struct cn_quorum_rule quorum_rule;
		struct cn_limits synced;
		struct {
			uint32_t nodeid;
			uint64_t incarnation;
		} ended;
		struct {
			struct cn_frame *frame;
			uint32_t to; /**< node id, or CN_TO_ALL */
		} send;
		struct {
			struct cn_frame *frame;
			cn_ns at;
		} received;
		struct {
			struct cn_ring *ring;     /**< NULL: the data plane had none */
			struct cn_frame *trigger; /**< frame that ended the ring, or NULL */
			enum cn_down why;
		} down;
		struct {
			const struct cn_totem_conf *conf;
			const struct cn_detector_conf *detector; /**< NULL: unchanged */
			cn_ns check_ns; /**< interval between checks of the interface */
		} reconf;
		struct {
			const struct cn_peer_list *list;
			int rc; /**< of the transport: 0 or -errno */
		} peers;

		/* For kinds from CN_CMD_OTHER and CN_EVT_OTHER on; the core reads none of these. */
		struct {
			void *mem;
			size_t bytes;
			uint32_t engine; /**< index in the loader */
		} grow;
		struct {
			struct cn_limits offer;
			uint32_t fixed; /**< see cn_sync_limits() */
		} limits;
		struct {
			uint16_t ticket;
			bool quorate;
			bool contested;
		} quorum;
		uint8_t ipc[24]; /**< a message of the IPC server, whose type this layer lacks */
	};
};

_Static_assert(sizeof(struct cn_channel_item) <= 32, "two items fit a cache line");

/** Node list that crosses by CN_CMD_PEERS. */
struct cn_peer_list {
	uint32_t n;
	const struct cn_peer *peers;       /**< [n] */
	bool only_listed;                  /**< packets from other addresses are dropped */
	const struct cn_links_conf *links; /**< set once the nodes are; NULL: unchanged */
};

/** Sizes; every pool's frames fit into the rings, so that a PUT never fails. */
struct cn_channel_conf {
	uint32_t size;     /**< sizeof this struct */
	uint32_t n_frames; /**< frames of both pools together, with those on the heap */
	uint32_t n_other;  /**< further commands and events that may be under way */
	bool wakeups; /**< make eventfds, so that either side can sleep; the simulator says no */
};

/** @return 0; -ENOMEM, -errno of eventfd. *ret untouched on failure. @role control, at start */
CN_MUST_CHECK int cn_channel_open(const struct cn_channel_conf *conf, struct cn_channel **ret);

/**
 * Frees the channel; NULL is fine. Both sides have ended; what is still in the rings is forgotten.
 *
 * @role control, after the loop has ended
 */
void cn_channel_close(struct cn_channel *ch);

/**
 * Control to data.
 *
 * @return true; false if the ring is full, which only CN_CMD_SEND, SEND_LAST, QUORATE, ENDED and
 *   CN_CMD_OTHER kinds can see: nothing has been taken then
 * @role control
 */
CN_MUST_CHECK bool cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it);

/** Takes at most max commands. @return how many. @role data */
uint32_t cn_channel_commands(struct cn_channel *ch, struct cn_channel_item *ret, uint32_t max);

/** Data to control. @return as above, for CN_EVT_FRAME, SUSPECT, LINKS and OTHER. @role data */
CN_MUST_CHECK bool cn_channel_event(struct cn_channel *ch, const struct cn_channel_item *it);

/** Takes at most max events. @return how many. @role control */
uint32_t cn_channel_events(struct cn_channel *ch, struct cn_channel_item *ret, uint32_t max);

/**
 * @return descriptor that is readable when a sleeping data plane has commands; -1 without wakeups
 * @role data
 */
int cn_channel_command_fd(const struct cn_channel *ch);
/**
 * Says that the data plane is about to sleep.
 *
 * @return false: there are commands already
 * @role data
 */
bool cn_channel_command_arm(struct cn_channel *ch);
/** The data plane is awake. rung: the descriptor was readable, and is cleared. @role data */
void cn_channel_command_disarm(struct cn_channel *ch, bool rung);

/** The same for the control thread and events. @return as above. @role control */
int cn_channel_event_fd(const struct cn_channel *ch);
bool cn_channel_event_arm(struct cn_channel *ch);
void cn_channel_event_disarm(struct cn_channel *ch);

#endif
