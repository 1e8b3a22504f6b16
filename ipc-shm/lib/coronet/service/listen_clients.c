/* SPDX-License-Identifier: BSD-3-Clause */
/* Names a replica's clients, and the causes of their refusals; see listen_clients.h. */
#include "ipc-shm/lib/coronet/service/listen_clients.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

/** A longer quoted name is cut, so that the cause fits into the report's line [bytes]. */
#define NAME_SHOWN 70

void cn_listen_client_address(
	const struct sockaddr *from, socklen_t len, char ret[CN_CLIENT_ADDRESS_MAX])
{
	static const char mapped[] = "::ffff:";
	char host[NI_MAXHOST] = "unknown";
	char port[8] = "0";
	const char *shown = host;

	(void)getnameinfo(from, len, host, sizeof host, port, sizeof port,
		NI_NUMERICHOST | NI_NUMERICSERV); /* or else it stays unknown */
	if (strncmp(host, mapped, sizeof mapped - 1) == 0 && strchr(host, '.') != NULL) {
		shown += sizeof mapped - 1;
	}
	(void)snprintf(ret, CN_CLIENT_ADDRESS_MAX,
		strchr(shown, ':') != NULL ? "[%.45s]:%s" : "%.45s:%s", shown, port);
}

void cn_listen_client_identify(const struct cn_tls *t, struct cn_service_connection *ret)
{
	ret->read_only = t->is_read_only;
	if (!t->peer.has_certificate) {
		return;
	}
	if (t->peer.name_fault != NULL) {
		ret->objection = CN_GOODBYE_NO_IDENTITY;
	} else if (t->peer.is_ca || t->peer.replica_host[0] != '\0') {
		ret->objection = CN_GOODBYE_SERVER_CERTIFICATE;
	} else {
		memcpy(ret->identity.name, t->peer.name, sizeof ret->identity.name);
	}
}

static void explain_handshake(const struct cn_tls *t, char *ret, size_t cap)
{
	const char *objection = cn_tls_peer_objection(t->alert);
	char fault[160];

	if (t->peer.verify_error != 0) {
		(void)snprintf(ret, cap, "its certificate %s",
			cn_tls_peer_fault(&t->peer, true, fault, sizeof fault));
	} else if (cn_tls_shares_no_algorithm(t)) {
		(void)snprintf(ret, cap,
			"it has offered no cipher suite or no group that this host allows (%s)",
			t->reason);
	} else if (t->has_offered_key) {
		(void)snprintf(ret, cap, "its pre-shared key is %s",
			t->keys->full.n != 0
				? "not in `key_file` or `read_key_file`"
				: "of no use, since the replica takes only certificates");
	} else if (objection != NULL) {
		(void)snprintf(
			ret, cap, "it refuses the replica's certificate, which %s", objection);
	} else {
		(void)snprintf(ret, cap, "it has shown no %s in TLS 1.3 (%s)",
			t->keys->certificates.context == NULL ? "pre-shared key"
			: t->keys->full.n == 0                ? "usable certificate"
					       : "usable certificate or pre-shared key",
			t->reason != NULL ? t->reason : "no reason");
	}
}

static void explain(const struct cn_tls *t, enum cn_service_goodbye why, char *ret, size_t cap)
{
	if (why == CN_GOODBYE_NONE && t->error == CS_ERR_SECURITY) {
		explain_handshake(t, ret, cap);
	} else if (why == CN_GOODBYE_NO_IDENTITY) {
		(void)snprintf(ret, cap, "its certificate's common name %s", t->peer.name_fault);
	} else if (why == CN_GOODBYE_SERVER_CERTIFICATE && t->peer.is_ca) {
		(void)snprintf(ret, cap, "its certificate is a CA; it needs CA:FALSE");
	} else if (why == CN_GOODBYE_SERVER_CERTIFICATE) {
		(void)snprintf(ret, cap,
			"its certificate would pass as the replica's for %s; leave out that host, "
			"or serverAuth",
			t->peer.replica_host);
	} else {
		(void)snprintf(ret, cap, "%s",
			why != CN_GOODBYE_NONE
				? cn_service_verdict_of(why)->text
				: "it has not greeted in time, or the replica lacks room for it");
	}
}

void cn_listen_client_cause(
	const struct cn_tls *t, enum cn_service_goodbye why, char *ret, size_t cap)
{
	char name[CN_IDENTITY_QUOTED_MAX];
	char cause[256];

	explain(t, why, cause, sizeof cause);
	if (t->peer.name_len == 0) {
		(void)snprintf(ret, cap, "%s", cause);
		return;
	}
	(void)cn_identity_quote(t->peer.name, t->peer.name_len, name);
	(void)snprintf(ret, cap, "%.*s%s: %s", NAME_SHOWN, name,
		strlen(name) > NAME_SHOWN ? "..." : "", cause);
}
