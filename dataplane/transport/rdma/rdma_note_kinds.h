/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between the RDMA transport's poll thread and its connection manager; rdma_note.h
 * passes them.
 */
#ifndef CN_RDMA_NOTE_KINDS_H
#define CN_RDMA_NOTE_KINDS_H

#include "dataplane/transport/rdma/verbs.h"
#include "rings/ring/spsc.h"

#include <stdint.h>

/** What a note says. First those to the poll thread, then those to the manager. */
enum cn_rdma_note_kind {
	CN_RDMA_NOTE_FILL,     /**< link p needs receive buffers before it is connected */
	CN_RDMA_NOTE_KNOWN,    /**< link p may receive */
	CN_RDMA_NOTE_UP,       /**< link p may send */
	CN_RDMA_NOTE_LOST,     /**< link p has ended */
	CN_RDMA_NOTE_CLOSED,   /**< link p has ended, and so has its peer's daemon */
	CN_RDMA_NOTE_REPLACED, /**< link p has ended because its peer, which is alive, asks for a
				  new one */
	CN_RDMA_NOTE_STOPPED,  /**< link p's queue pair is stopped */
	CN_RDMA_NOTE_GONE,     /**< link p's queue pair is destroyed */
	CN_RDMA_NOTE_GROUP,    /**< the group is joined: handle p (NULL: it is lost), ah, a, b */
	CN_RDMA_NOTE_HALTED,   /**< the queue pair for datagrams is stopped */
	CN_RDMA_NOTE_REVIVED,  /**< it works again, and has forgotten what it had to send */
	CN_RDMA_NOTE_PORT,   /**< the port is up (a = 1) or down; b = 1: it is to be opened again */
	CN_RDMA_NOTE_TAKEN,  /**< the list of nodes is taken: there may be another */
	CN_RDMA_NOTE_SHUT,   /**< the port's queues have failed: let go of them */
	CN_RDMA_NOTE_OPENED, /**< it has new ones */
	CN_RDMA_NOTE_ADDRESS,   /**< node a is reached by address handle p (NULL: not) and b */
	CN_RDMA_NOTE_RETIRE,    /**< handle ah replaces the one in struct cn_rdma_ah p */
	CN_RDMA_NOTE_CHECK_MTU, /**< search the MTU of every path again */
	CN_RDMA_NOTE_PROBED,    /**< the probe in buffer p has left, or never will */
	CN_RDMA_NOTE_PROBE,     /**< send a bytes of buffer p by handle ah to queue pair b */
	CN_RDMA_NOTE_NARROW,    /**< the path to node a carries b of c bytes; b = 0: all */
	CN_RDMA_NOTE_RETIRED,   /**< no datagram uses that one any more */
	CN_RDMA_NOTE_ERROR, /**< a request for node a (0: datagrams) failed: status b, vendor's c */
	CN_RDMA_NOTE_BULK_ERROR,  /**< the same on a bulk connection */
	CN_RDMA_NOTE_FILLED,      /**< link p has receive buffers */
	CN_RDMA_NOTE_PROVEN,      /**< link p, which may not send yet, has received a message */
	CN_RDMA_NOTE_USED,        /**< link p, a candidate or a bulk connection, is in use */
	CN_RDMA_NOTE_STOP,        /**< stop link p */
	CN_RDMA_NOTE_CLOSE,       /**< destroy link p's queue pair */
	CN_RDMA_NOTE_FREE,        /**< link p is no longer used */
	CN_RDMA_NOTE_HALT,        /**< the queue pair for datagrams has failed: stop it */
	CN_RDMA_NOTE_REVIVE,      /**< all that it had received was read: start it again */
	CN_RDMA_NOTE_PEERS,       /**< the list of nodes has changed: cn_transport.new_peers */
	CN_RDMA_NOTE_BULK_WANTED, /**< link p needs a bulk connection: event a of its need */
	CN_RDMA_NOTE_BULK_START,  /**< join bulk connection p to the peer's queue pair a */
	CN_RDMA_NOTE_HEARD, /**< node a, not connected, sent a datagram from b, port c and gid */
	CN_RDMA_NOTE_LEFT   /**< the poll thread does not use the port until it is opened */
};

struct cn_rdma_note {
	enum cn_rdma_note_kind kind;
	uint32_t a;
	uint32_t b;
	uint32_t c;
	void *p;
	union {
		struct ibv_ah *ah;
		union ibv_gid gid;
	};
};

/** One direction between the threads. */
struct cn_rdma_notes {
	struct cn_spsc *ring;
	int fd; /**< eventfd: something was put in */
};

#endif
