/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How a client attaches: a handshake over a stream socket in the daemon's runtime directory, one
 * socket for all services. Server and client library share this unit.
 *
 *     client  HELLO   which service
 *     server  OFFER   a status; if it is CN_CS_OK with descriptors: control words, submit ring,
 *                     deliver ring, doorbell, pages
 *     client  READY   all is mapped: from now on the server seals and touches the memory
 *     server  READY   a status: the service has taken the client
 *
 * Afterwards the client sends asks (request.h) over the socket, the server only the bell's bytes
 * (rings/wake/bell.h). The first byte comes with READY, because there may already be events. A
 * client that may not attach at all gets an OFFER that says so, before any HELLO, and is
 * disconnected. Service CN_ATTACH_PAGES gets an offer with the pages alone, and that is all.
 */
#ifndef CN_ATTACH_H
#define CN_ATTACH_H

#include "ipc-shm/proto/shared.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#define CN_ATTACH_MAGIC   0x49504e43u
#define CN_ATTACH_VERSION 2u

/** Instead of a service: the statistics pages only. */
#define CN_ATTACH_PAGES 0xffffu

/** Pages that an offer may hold. */
#define CN_ATTACH_PAGES_MAX 4u

/** Descriptors in an offer, in this order; pages follow. */
enum cn_attach_fd {
	CN_ATTACH_SHARED,   /**< struct cn_shared */
	CN_ATTACH_SUBMIT,   /**< data area client to daemon */
	CN_ATTACH_DELIVER,  /**< data area daemon to client */
	CN_ATTACH_DOORBELL, /**< eventfd */
	CN_ATTACH_RINGS     /**< how many these are */
};

/** Most descriptors in an offer. */
#define CN_ATTACH_FDS_MAX ((unsigned)CN_ATTACH_RINGS + CN_ATTACH_PAGES_MAX)

/** What a page holds. */
enum cn_attach_page {
	CN_ATTACH_PAGE_IPC = 1, /**< struct cn_ipc_page; the next ones are the daemon's to number */
	/** Data area of this client's direct queue. */
	CN_ATTACH_PAGE_DIRECT = 0x100
};

/** Environment variable that names the runtime directory, and the default. */
#define CN_ATTACH_DIR_ENV     "CORONET_RUNTIME_DIR"
#define CN_ATTACH_DIR_DEFAULT "/run/coronet"
/** Name of the socket in it. */
#define CN_ATTACH_SOCKET "ipc.sock"
/** The socket that sends an offer with the pages alone, unasked, and the group that may use it. */
#define CN_ATTACH_STATUS_SOCKET "status.sock"
#define CN_ATTACH_STATUS_GROUP  "coronet-monitor"

/** First message of the client. */
struct cn_attach_hello {
	uint32_t magic;
	uint16_t version;
	uint16_t service;     /**< enum cn_service or CN_ATTACH_PAGES */
	uint32_t shared_size; /**< CN_SHARED_SIZE */
	uint32_t event_max;   /**< CN_EVENT_MAX */
};
_Static_assert(sizeof(struct cn_attach_hello) == 16, "layout is shared");

/** Answer of the server. */
struct cn_attach_offer {
	uint32_t magic;
	uint32_t status;      /**< cs_error_t; if it is not CN_CS_OK the rest is 0 */
	uint64_t client;      /**< names the client in the daemon */
	uint32_t submit_cap;  /**< data area [bytes] */
	uint32_t deliver_cap; /**< data area [bytes] */
	uint32_t n_pages;     /**< pages offered */
	uint32_t zero;        /**< 0 */
	struct {
		uint32_t kind;       /**< enum cn_attach_page */
		uint32_t size;       /**< [bytes] */
	} page[CN_ATTACH_PAGES_MAX]; /**< [n_pages] */
};
_Static_assert(sizeof(struct cn_attach_offer) == 64, "layout is shared");

/** READY: the client has mapped everything; the server has taken it or not. */
struct cn_attach_ready {
	uint32_t magic;
	uint32_t status; /**< cs_error_t */
};
_Static_assert(sizeof(struct cn_attach_ready) == 8, "layout is shared");

/**
 * The client's first message.
 *
 * @param service service number
 * @return the message
 * @role any
 */
struct cn_attach_hello cn_attach_hello(uint16_t service);

/**
 * Checks a client's first message.
 *
 * @param h private copy
 * @return CN_CS_OK; CN_CS_LIBRARY: another protocol, version or layout
 * @role any
 */
CN_MUST_CHECK enum cn_cs cn_attach_hello_check(const struct cn_attach_hello *h);

/**
 * Checks a server's offer.
 *
 * @param o     private copy
 * @param n_fds descriptors that came with it
 * @param rings rings were asked for, not pages only
 * @return CN_CS_OK; the server's status; CN_CS_LIBRARY: the offer makes no sense
 * @role any
 */
CN_MUST_CHECK enum cn_cs cn_attach_offer_check(
	const struct cn_attach_offer *o, unsigned n_fds, bool rings);

/** A socket's address, and the directory through which a long name is looked up. */
struct cn_attach_addr {
	struct sockaddr_un un;
	socklen_t len;
	int dirfd; /**< -1, or to be closed once bind() or connect() has been called */
};

/**
 * The address of the socket in a runtime directory, however long its name.
 *
 * @param dir runtime directory
 * @param ret the address
 * @return 0, -errno of opening the directory
 * @role any
 */
CN_MUST_CHECK int cn_attach_addr(const char *dir, struct cn_attach_addr *ret);

/** The same for the socket with that name. @return as cn_attach_addr(). @role any */
CN_MUST_CHECK int cn_attach_addr_of(const char *dir, const char *name, struct cn_attach_addr *ret);

/**
 * The runtime directory of the daemon to use: the environment's, unless the process runs with
 * another user's rights, or the default.
 *
 * @return static, or the environment's
 * @role any
 */
const char *cn_attach_dir(void);

/**
 * Connects to the daemon of a runtime directory.
 *
 * @param dir runtime directory
 * @return descriptor, blocking, close-on-exec, the caller's; -errno: nobody listens
 * @role any
 */
CN_MUST_CHECK int cn_attach_connect(const char *dir);

/**
 * Sends one message with descriptors. Does not block.
 *
 * @param fd   socket
 * @param msg  [len bytes]
 * @param fds  [n] still the caller's
 * @return 0, -errno; -EAGAIN, -EMSGSIZE: the peer does not read
 * @role any
 */
CN_MUST_CHECK int cn_attach_send(int fd, const void *msg, size_t len, const int *fds, unsigned n);

/**
 * Receives exactly one message with descriptors, waiting for it.
 *
 * @param fd      blocking socket
 * @param msg     [len bytes] filled
 * @param fds     [CN_ATTACH_FDS_MAX] what came with it, close-on-exec, the caller's; -1 after the
 *                first n
 * @param ret_n   set to how many came; nothing is left open on failure
 * @return 0, -errno; -ECONNRESET: the peer is gone; -EMFILE: no room for the descriptors
 * @role any
 */
CN_MUST_CHECK int cn_attach_recv(int fd, void *msg, size_t len, int *fds, unsigned *ret_n);

/**
 * Closes descriptors.
 *
 * @param fds [n] each set to -1; -1 is fine
 * @return nothing
 * @role any
 */
void cn_attach_close(int *fds, unsigned n);

#endif
