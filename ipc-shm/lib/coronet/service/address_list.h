/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client's `addresses`: the hosts that the program has listed, and the targets that they resolve
 * to now. A name without an address has one empty target, and so counts as a replica that is down.
 * No call waits for a name server, and a list of numeric addresses starts no thread.
 */
#ifndef CN_ADDRESS_LIST_H
#define CN_ADDRESS_LIST_H

#include "ipc-shm/lib/coronet/service/lookup.h"
#include "ipc-shm/replication/service/client.h"

struct cn_address_target {
	union {
		struct sockaddr any; /**< AF_UNSPEC if the host has no address */
		struct sockaddr_in6 in6;
	} to;
	uint32_t host; /**< index */
};

struct cn_address_host {
	struct cn_service_address address;
	bool is_name;
	struct addrinfo *found; /**< by the last look-up that has succeeded; or NULL */
	int rc;                 /**< of the last look-up; EAI_INPROGRESS until one has ended */
	struct cn_lookup *lookup;
	cn_ns asked_at;
};

struct cn_address_list {
	struct cn_address_host *hosts; /**< [n_hosts] */
	uint32_t n_hosts, n_targets;
	struct cn_address_target targets[CN_CLIENT_ADDRESSES_MAX];
};

/**
 * Reads the list, and starts to look its names up. It is to be closed in any case.
 *
 * @return CS_OK; CS_ERR_NO_MEMORY; CS_ERR_INVALID_PARAM, with a sentence in why[why_len]
 * @role owner
 */
CN_MUST_CHECK cs_error_t cn_address_list_open(
	struct cn_address_list *l, const char *text, char *why, size_t why_len);

/** @role owner */
void cn_address_list_close(struct cn_address_list *l);

/** A host's target has failed, so its name is looked up again, once a second. @role owner */
void cn_address_list_refresh(struct cn_address_list *l, uint32_t host, cn_ns now);

/**
 * Takes the results of look-ups in.
 *
 * @param target an index; moved to the same target, or else to the first of the same host
 * @return whether the targets have changed
 * @role owner
 */
bool cn_address_list_update(struct cn_address_list *l, uint32_t *target);

/** @return whether no host has an address; with `for_good`, nor awaits one. @role owner */
bool cn_address_list_is_unresolved(const struct cn_address_list *l, bool for_good);

/** Writes "ADDRESS port PORT", with the name if there is one. @role owner */
void cn_address_list_name(const struct cn_address_list *l, const struct cn_address_target *target,
	char *text, size_t len);

/** Writes a sentence on the first host without an address, or "". @role owner */
void cn_address_list_explain(const struct cn_address_list *l, char *text, size_t len);

#endif
