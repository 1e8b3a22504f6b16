/* SPDX-License-Identifier: BSD-3-Clause */
/* Hosts the server of ipc-shm/replication/service: its memory, its port and its connections. */
#ifndef CN_SERVICE_LISTENER_H
#define CN_SERVICE_LISTENER_H

#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/lib/coronet/service/listen_keys.h"
#include "ipc-shm/lib/coronet/service/listen_ports.h"
#include "ipc-shm/lib/coronet/service/refusals.h"
#include "ipc-shm/replication/service/server.h"

struct cn_service_listener {
	int epoll_fd; /**< readable when a socket has work; -1 without `listen` */
	struct cn_listen_ports ports;
	uint32_t callers;   /**< a bit for each port that may have a connection to accept */
	uint32_t paused;    /**< and for each at which that has failed, */
	cn_ns paused_until; /**< and when it is tried again */
	unsigned last_port; /**< at which one was accepted */
	cn_ns polled_at;
	cn_ns poll_at; /**< while there is no connection, no poll before this asks the kernel */
	time_t next_expiry;        /**< no connection's certificate expires before; 0: none does */
	struct cn_list handshakes; /**< connections whose next step can be done, in this order */
	struct cn_listen_keys keys;
	char loopback[80]; /**< `listen`, if only this host can reach it though it has a name */
	struct cn_refusals refusals;
	struct cn_group *group;
	struct cn_server server;
	uint64_t recent[];
};

/**
 * Starts the server of a replica with `service`, and listens if it has `listen`.
 *
 * @param name [CORONET_NAME_MAX] the group's
 * @param ret  also after a failure, for cn_service_listener_close()
 * @return as coronet_replicate(); the group's `why` says more
 * @role owner of r
 */
CN_MUST_CHECK cs_error_t cn_service_listener_open(struct cn_replica_base *r,
	struct cn_durable *protocol, const char *name, struct cn_service_listener **ret);

/** Closes all, once the disk's thread has ended. Takes NULL. @role owner */
void cn_service_listener_close(struct cn_service_listener *l);

/** Fills in the service's part of the replica's status. @role owner */
void cn_service_listener_describe(
	const struct cn_service_listener *l, struct cn_durable_status *ret);

/** Receives, without waiting; handshakes are left to the server's step. @return the number of
 * sockets with work. @role owner */
size_t cn_service_listener_poll(struct cn_service_listener *l, cn_ns now);

/** Follows the files and the time. It comes between a poll and the server's step. @role owner */
void cn_service_listener_tick(struct cn_service_listener *l, cn_ns now);

#endif
