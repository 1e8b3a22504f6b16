/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's control half: listens in the runtime directory, checks new clients, makes their
 * memory, hands them to the desk and takes them back, passes asks to services. It has no thread:
 * the control thread watches its descriptors and calls in. Role control throughout.
 *
 * A client's death is noticed as the hang-up of its socket. All memory is anonymous, so that
 * nothing stays behind; the server removes the socket's name, or the next one takes it over.
 */
#ifndef CN_SERVER_H
#define CN_SERVER_H

#include "ipc-shm/proto/attach.h"
#include "ipc-shm/server/desk_item.h"
#include "rings/arena/shm.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_server;
struct cn_desk;

/** Default for the most clients. */
#define CN_SERVER_CLIENTS 8192u
/** Time in which a client has to complete the handshake [ns]. */
#define CN_SERVER_ATTACH_NS CN_SEC(10)

/** What the server asks of the daemon. None may call back into the server but for
 * cn_server_reply(). @role control */
struct cn_server_ops {
	/** Watch fd, level-triggered: cn_server_ready() with tag when it is readable or hung up.
	 * @return 0, -errno */
	int (*watch)(void *env, int fd, uint64_t tag);
	void (*unwatch)(void *env, int fd);
	/** A command to the desk. @return false: no room now, it is tried again */
	bool (*command)(void *env, const struct cn_desk_item *it);
	/** May a client of this service attach? CN_CS_OK; CN_CS_TRY_AGAIN: not yet;
	 * CN_CS_NOT_SUPPORTED: there is no such service. */
	enum cn_cs (*admit)(void *env, uint16_t service);
	/** May this user attach, who is neither root nor the daemon's own? NULL: no. */
	bool (*allowed)(void *env, uint32_t uid, uint32_t gid);
	/** A client asks; answered by cn_server_reply(), at once or later.
	 * body: [len] a private copy. NULL: no service is asked anything. */
	void (*ask)(void *env, uint64_t client, uint16_t service, uint16_t type, const void *body,
		uint32_t len);
	/** A client that had been opened is gone. NULL: ignored. */
	void (*closed)(void *env, uint64_t client, uint16_t service);
	/** One log line; priority as in syslog. NULL: none. */
	void (*log)(void *env, int priority, const char *text);
};

/** A page that every client gets, read-only. */
struct cn_server_page {
	uint32_t kind;            /**< enum cn_attach_page, or the daemon's own number */
	const struct cn_shm *shm; /**< mapped by its writer already */
};

/** Settings. Pointers outlive the server; dir is copied. */
struct cn_server_conf {
	uint32_t size;      /**< sizeof this struct */
	uint32_t n_clients; /**< at most this many; as many as the desk has slots */
	const char *dir;    /**< runtime directory, whose last part is made; NULL: do not listen */
	enum cn_hugepages_want hugepages; /**< for the queues of groups */
	uint64_t hugepage_budget;         /**< the most that those may take [bytes] */
	bool plain_told; /**< it has already been logged that there are no hugepages */
	struct cn_desk *desk;
	/** Desk of the services that are served on this thread, or NULL. It gets commands by call;
	 * it gives its events to cn_server_event(), never from within one. */
	struct cn_desk *own_desk;
	uint64_t own_services;              /**< these services, a bit each */
	const struct cn_server_page *pages; /**< [n_pages] copied */
	uint32_t n_pages;                   /**< at most CN_ATTACH_PAGES_MAX */
	const struct cn_server_ops *ops;
	void *env;
};

/**
 * Opens the socket and listens.
 *
 * @param conf settings
 * @param ret  the server, the caller's; untouched on failure
 * @return 0; -EADDRINUSE: a daemon lives in this directory; -errno
 * @role control
 */
CN_MUST_CHECK int cn_server_open(const struct cn_server_conf *conf, struct cn_server **ret);

/**
 * Takes a client that is connected already, as if it had been accepted.
 *
 * @param s   server
 * @param fd  non-blocking stream socket; the server's from now on
 * @param now time
 * @return nothing
 * @role control
 */
void cn_server_adopt(struct cn_server *s, int fd, cn_ns now);

/**
 * Begins the end: accepts nobody and disconnects all clients. The desk sends what they committed
 * and their leaves; cn_server_clients() falls to 0 as it gives them back.
 *
 * @param s   server
 * @param now time
 * @return nothing
 * @role control
 */
void cn_server_stop(struct cn_server *s, cn_ns now);

/**
 * Hangs up on everybody and removes the socket. After the data plane has ended and the desk is
 * closed; NULL is fine.
 *
 * @param s server
 * @return nothing
 * @role control
 */
void cn_server_close(struct cn_server *s);

/**
 * A watched descriptor is readable or hung up. Bounded work.
 *
 * @param s   server
 * @param tag as given to watch(); one that is no longer watched is ignored
 * @param now time
 * @return nothing
 * @role control
 */
void cn_server_ready(struct cn_server *s, uint64_t tag, cn_ns now);

/**
 * An event of the desk.
 *
 * @param s  server
 * @param it kind is one of enum cn_desk_evt (asserted)
 * @return nothing
 * @role control
 */
void cn_server_event(struct cn_server *s, const struct cn_desk_item *it, cn_ns now);

/**
 * Does what is due: sends commands again, drops clients that do not complete the handshake, maps
 * some pages of a new client.
 *
 * @param s   server
 * @param now time
 * @return nothing
 * @role control
 */
void cn_server_on_time(struct cn_server *s, cn_ns now);

/**
 * When cn_server_on_time() is due.
 *
 * @param s server
 * @return time, or CN_NEVER
 * @role control
 */
cn_ns cn_server_deadline(const struct cn_server *s);

/**
 * Answers an ask.
 *
 * @param s      server
 * @param client as ask() named it; one that is gone is ignored
 * @param error  cs_error_t
 * @param data   [len bytes]
 * @param len    at most CN_REPLY_MAX (asserted)
 * @return nothing
 * @role control
 */
void cn_server_reply(
	struct cn_server *s, uint64_t client, uint32_t error, const void *data, uint32_t len);

/** A client as statistics see it. */
struct cn_server_client {
	uint64_t id;
	uint32_t pid;
	uint16_t service;
	bool held;        /**< its next request has to wait */
	uint32_t waiting; /**< events that it has no room for */
	uint32_t holds;   /**< times that a request had to wait */
	uint32_t refused; /**< requests answered with "try again" */
	uint64_t events;  /**< given to it, those that wait included */
	uint64_t replies; /**< answers given to it */
	uint32_t to_it;   /**< how full the ring to it is [%] */
	uint32_t from_it; /**< how full the ring from it is [%] */
};

/**
 * Looks at every client that is attached.
 *
 * @param s   server
 * @param fn  called for each; must not call the server
 * @param env handed to fn
 * @return nothing
 * @role control
 */
void cn_server_each(const struct cn_server *s,
	void (*fn)(void *env, const struct cn_server_client *c), void *env);

/**
 * Clients that are attached or about to be.
 *
 * @param s server
 * @return how many
 * @role control
 */
uint32_t cn_server_clients(const struct cn_server *s);

/** @return how much of the hugepage budget is in use [bytes]. @role control */
uint64_t cn_server_hugepage_bytes(const struct cn_server *s);

/**
 * From now on maps each chunk, and the queues of `desk`'s new clients, before the desk gets them.
 *
 * @param budget   the most of those queues [bytes]
 * @param has_room asked with conf's env for each client: may the queues take so much in all?
 * @role control
 */
void cn_server_prefault(
	struct cn_server *s, uint64_t budget, bool (*has_room)(void *env, uint64_t bytes));

#endif
