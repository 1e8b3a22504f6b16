/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks and resolves one address; see address.h. */
#include "ipc-shm/lib/coronet/service/address.h"

#include "ipc-shm/lib/coronet/service/fork_guard.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS     "0123456789"
#define NAME_CHARS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_"
/** Of an address, and of what a message quotes [bytes]. */
#define TEXT_MAX   264u
#define QUOTED_MAX 80u

/** The resolver reads 010 as 8, and would ask a name server for 10.0.0.300. */
static const char *fault_of_ipv4(const char *host)
{
	for (const char *part = host; part != NULL; part = strchr(part + 1, '.')) {
		const char *digits = part + (part[0] == '.');

		if (strtoul(digits, NULL, 0) != strtoul(digits, NULL, 10)) {
			return "a number has a leading zero";
		}
	}
	return inet_aton(host, &(struct in_addr){0}) == 0 ? "the host is no IPv4 address" : NULL;
}

static const char *fault_of_host(const char *host)
{
	char ipv6[INET6_ADDRSTRLEN];

	if (strchr(host, ':') != NULL) {
		(void)snprintf(ipv6, sizeof ipv6, "%.*s", (int)strcspn(host, "%"), host);
		return inet_pton(AF_INET6, ipv6, &(struct in6_addr){0}) != 1
			       ? "the host is no IPv6 address"
			       : NULL;
	}
	if (host[strspn(host, NAME_CHARS)] != '\0') {
		return "a host has only ASCII letters, digits, dots, hyphens and underscores";
	}
	return host[0] != '\0' && host[strspn(host, DIGITS ".")] == '\0' ? fault_of_ipv4(host)
									 : NULL;
}

/** Takes the text apart. @return what is wrong with it, or NULL */
static const char *split(char *text, struct cn_service_address *ret)
{
	char *colon = strrchr(text, ':');
	const char *host = text;
	unsigned long port;

	if (strstr(text, "://") != NULL) {
		return "leave out the scheme";
	}
	if (colon == NULL || strchr(colon, ']') != NULL || colon[1] == '\0') {
		return "the port is missing";
	}
	*colon = '\0';
	port = strtoul(colon + 1, NULL, 10);
	if (colon[1 + strspn(colon + 1, DIGITS)] != '\0' || port == 0 || port > UINT16_MAX) {
		return "the port is not such a number";
	}
	if (text[0] == '[' && colon[-1] == ']') {
		colon[-1] = '\0';
		host++;
	} else if (strchr(text, ':') != NULL) {
		return "it has several colons; an IPv6 address needs brackets, and a list commas";
	}
	if (strlen(host) >= sizeof ret->host) {
		return "it is too long";
	}
	(void)snprintf(ret->host, sizeof ret->host, "%.255s", strcmp(host, "*") != 0 ? host : "");
	(void)snprintf(ret->port, sizeof ret->port, "%hu", (unsigned short)port);
	return fault_of_host(ret->host);
}

bool cn_service_address_parse(
	const char *text, size_t len, struct cn_service_address *ret, char *why, size_t why_len)
{
	char copy[TEXT_MAX + 1];
	const char *fault;

	(void)snprintf(copy, sizeof copy, "%.*s", (int)CN_MIN(len, (size_t)TEXT_MAX), text);
	fault = len <= TEXT_MAX ? split(copy, ret) : "it is too long";
	if (fault != NULL) {
		(void)snprintf(why, why_len,
			"\"%.*s\" is not HOST:PORT or [IPV6]:PORT, with a port of 1 to 65535: %s.",
			(int)CN_MIN(len, (size_t)QUOTED_MAX), text, fault);
	}
	return fault == NULL;
}

int cn_service_address_resolve(
	const struct cn_service_address *address, int flags, struct addrinfo **ret)
{
	const struct addrinfo hints = {
		.ai_flags = flags | AI_PASSIVE | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
	int rc;

	cn_fork_guard_enter(CN_GUARD_RESOLVER);
	rc = getaddrinfo(
		address->host[0] != '\0' ? address->host : NULL, address->port, &hints, ret);
	cn_fork_guard_leave(CN_GUARD_RESOLVER);
	return rc;
}
