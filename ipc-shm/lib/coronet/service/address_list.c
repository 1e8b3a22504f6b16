/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps a client's targets up to date; see address_list.h. */
#include "ipc-shm/lib/coronet/service/address_list.h"

#include "ipc-shm/lib/coronet/service/typed_text.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Targets. */

static struct cn_address_target target_of(uint32_t host, const struct addrinfo *a)
{
	struct cn_address_target target;

	memset(&target, 0, sizeof target);
	target.host = host;
	if (a != NULL) {
		memcpy(&target.to, a->ai_addr, CN_MIN((size_t)a->ai_addrlen, sizeof target.to));
	}
	return target;
}

/** Names with many addresses leave room for one target of each later host. */
static void list_targets(struct cn_address_list *l)
{
	l->n_targets = 0;
	for (uint32_t host = 0; host < l->n_hosts; host++) {
		const uint32_t end = CN_CLIENT_ADDRESSES_MAX - (l->n_hosts - host - 1);
		const struct addrinfo *a = l->hosts[host].found;

		do {
			l->targets[l->n_targets++] = target_of(host, a);
			a = a != NULL ? a->ai_next : NULL;
		} while (a != NULL && l->n_targets < end);
	}
	cn_assert(l->n_hosts <= l->n_targets && l->n_targets <= CN_CLIENT_ADDRESSES_MAX);
}

static bool contains(const struct addrinfo *list, const struct addrinfo *a)
{
	while (list != NULL && (list->ai_addrlen != a->ai_addrlen ||
				       memcmp(list->ai_addr, a->ai_addr, a->ai_addrlen) != 0)) {
		list = list->ai_next;
	}
	return list != NULL;
}

static bool is_subset(const struct addrinfo *part, const struct addrinfo *whole)
{
	while (part != NULL && contains(whole, part)) {
		part = part->ai_next;
	}
	return part == NULL;
}

/**
 * A failure keeps the old addresses, which may outlast the name server. Another order of the same
 * ones is no change.
 *
 * @return whether the host has other addresses now
 */
static bool finish_lookup(struct cn_address_host *h)
{
	struct addrinfo *found = NULL;
	const int rc = h->lookup != NULL ? cn_lookup_finish(h->lookup, &found) : EAI_INPROGRESS;

	if (rc == EAI_INPROGRESS) {
		return false;
	}
	h->lookup = NULL;
	h->rc = rc;
	if (found == NULL) {
		return false;
	}
	if (is_subset(found, h->found) && is_subset(h->found, found)) {
		freeaddrinfo(found);
		return false;
	}
	if (h->found != NULL) {
		freeaddrinfo(h->found);
	}
	h->found = found;
	return true;
}

bool cn_address_list_update(struct cn_address_list *l, uint32_t *target)
{
	const struct cn_address_target old = l->targets[*target];
	bool has_changed = false;

	for (uint32_t i = 0; i < l->n_hosts; i++) {
		has_changed |= finish_lookup(&l->hosts[i]);
	}
	if (!has_changed) {
		return false;
	}
	list_targets(l);
	for (uint32_t i = l->n_targets; i-- != 0;) {
		if (l->targets[i].host == old.host) {
			*target = i;
			if (memcmp(&l->targets[i].to.in6, &old.to.in6, sizeof old.to.in6) == 0) {
				break;
			}
		}
	}
	return true;
}

void cn_address_list_refresh(struct cn_address_list *l, uint32_t host, cn_ns now)
{
	struct cn_address_host *h = &l->hosts[host];

	if (h->is_name && h->lookup == NULL && now >= h->asked_at + CN_CLIENT_RESOLVE_INTERVAL) {
		h->asked_at = now;
		h->lookup = cn_lookup_start(&h->address, false);
	}
}

/* The list's life. */

static cs_error_t parse(struct cn_address_list *l, const char *text, char *why, size_t why_len)
{
	struct cn_typed_word word = CN_TYPED_START(text);
	size_t n = 0;

	while (cn_typed_next(&word)) {
		n++;
	}
	if (n == 0 || n > CN_CLIENT_ADDRESSES_MAX) {
		(void)snprintf(why, why_len, "`addresses` %s.",
			n == 0 ? "is empty" : "has more than 64 entries");
		return CS_ERR_INVALID_PARAM;
	}
	l->hosts = calloc(n, sizeof *l->hosts);
	if (l->hosts == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	for (word = CN_TYPED_START(text); cn_typed_next(&word); l->n_hosts++) {
		if (!cn_service_address_parse(
			    word.text, word.len, &l->hosts[l->n_hosts].address, why, why_len)) {
			return CS_ERR_INVALID_PARAM;
		}
	}
	return CS_OK;
}

cs_error_t cn_address_list_open(
	struct cn_address_list *l, const char *text, char *why, size_t why_len)
{
	cs_error_t err;

	*l = (struct cn_address_list){0};
	err = parse(l, text, why, why_len);
	for (uint32_t i = 0; err == CS_OK && i < l->n_hosts; i++) {
		struct cn_address_host *h = &l->hosts[i];

		h->is_name =
			cn_service_address_resolve(&h->address, AI_NUMERICHOST, &h->found) != 0;
		if (h->is_name) {
			h->found = NULL;
			h->rc = EAI_INPROGRESS;
			h->asked_at = cn_clock_now();
			h->lookup = cn_lookup_start(&h->address, true);
			err = h->lookup != NULL ? CS_OK : CS_ERR_NO_MEMORY;
		}
	}
	list_targets(l);
	return err;
}

void cn_address_list_close(struct cn_address_list *l)
{
	for (uint32_t i = 0; i < l->n_hosts; i++) {
		cn_lookup_abandon(l->hosts[i].lookup);
		if (l->hosts[i].found != NULL) {
			freeaddrinfo(l->hosts[i].found);
		}
	}
	free(l->hosts);
	*l = (struct cn_address_list){0};
}

/* Explanations. */

bool cn_address_list_is_unresolved(const struct cn_address_list *l, bool for_good)
{
	for (uint32_t i = 0; i < l->n_hosts; i++) {
		if (l->hosts[i].found != NULL || (for_good && l->hosts[i].rc == EAI_INPROGRESS)) {
			return false;
		}
	}
	return true;
}

void cn_address_list_name(const struct cn_address_list *l, const struct cn_address_target *target,
	char *text, size_t len)
{
	const struct cn_address_host *h = &l->hosts[target->host];
	char number[INET6_ADDRSTRLEN + 16] = "";

	if (getnameinfo(&target->to.any, sizeof target->to, number, sizeof number, NULL, 0,
		    NI_NUMERICHOST) != 0) {
		(void)snprintf(text, len, "%s port %s", h->address.host, h->address.port);
	} else if (h->is_name) {
		(void)snprintf(
			text, len, "%s at %s port %s", h->address.host, number, h->address.port);
	} else {
		(void)snprintf(text, len, "%s port %s", number, h->address.port);
	}
}

void cn_address_list_explain(const struct cn_address_list *l, char *text, size_t len)
{
	text[0] = '\0';
	for (uint32_t i = 0; i < l->n_hosts && text[0] == '\0'; i++) {
		const struct cn_address_host *h = &l->hosts[i];
		/* Only the next attempt to connect collects a look-up that has ended. */
		const int rc = h->rc == EAI_INPROGRESS ? cn_lookup_result(h->lookup) : h->rc;

		if (h->found == NULL && rc != 0) {
			(void)snprintf(text, len, "%s:%s cannot be resolved: %s.", h->address.host,
				h->address.port,
				rc == EAI_INPROGRESS ? "the name server has not answered"
						     : gai_strerror(rc));
		}
	}
}
