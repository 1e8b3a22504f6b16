/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cfg engine's clients: their requests, and how those who track decide on a shutdown. Used by
 * cfg.c. Role control.
 */
#ifndef CN_CFG_CLIENTS_H
#define CN_CFG_CLIENTS_H

#include "controlplane/engines/engine.h"
#include "rings/base/limits.h"
#include "rings/base/list.h"

/** Longest time that a shutdown waits for answers, unless cfg.shutdown_timeout says otherwise [ms].
 * @source Corosync 3.1.7 exec/cfg.c */
#define CN_CFG_CLIENTS_TIMEOUT_MS 5000u

struct cn_cfg_client;

/** All of them. Treat the fields as private, except for the first three. */
struct cn_cfg_clients {
	const struct cn_host *host;
	uint32_t n_members; /**< of the ring; the engine keeps it */
	uint32_t members[CN_NODES_MAX];

	struct cn_list all;
	uint32_t n;
	uint64_t next_id;            /**< of a client that asks for a reload; never 0 */
	struct cn_cfg_client *asker; /**< who waits for a shutdown to be decided; NULL: nobody */
	uint32_t round;              /**< which shutdown that is */
	uint32_t flags;              /**< of it */
	uint32_t n_expected;         /**< answers */
	uint32_t n_yes;
	uint32_t n_no;
	cn_ns shutdown_at;            /**< when its time is over; CN_NEVER: none is under way */
	bool agreeing;                /**< the members are being asked about a reload */
	struct cn_cfg_client *reload; /**< for whom; NULL: it is gone */
};

/** @return nothing. @role control */
void cn_cfg_clients_init(struct cn_cfg_clients *s, const struct cn_host *host);

/** Forgets all clients, which are gone. @return nothing. @role control */
void cn_cfg_clients_fini(struct cn_cfg_clients *s);

/** Operations of struct cn_client_ops; svc is a struct cn_cfg_clients. @return as there. @role
 * control */
int cn_cfg_clients_opened(void *svc, struct cn_client *c);
enum cn_take cn_cfg_clients_request(void *svc, struct cn_client *c, const struct cn_request *r);
void cn_cfg_clients_closed(void *svc, struct cn_client *c);

/** The time of a shutdown is over. @return nothing. @role control */
void cn_cfg_clients_on_time(void *svc, cn_ns now);

/**
 * A reload that this node has asked for is done here.
 *
 * @param id as it was sent
 * @param rc 0 or -errno
 * @return nothing
 * @role control
 */
void cn_cfg_clients_reloaded(void *svc, uint64_t id, int rc);

#endif
