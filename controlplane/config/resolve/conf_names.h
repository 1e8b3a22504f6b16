/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Remembers what the resolver and the databases of users and groups have answered, so that a
 * configuration can be applied again without asking them, which may take long. Filled and read by
 * conf_env.c.
 */
#ifndef CN_CONF_NAMES_H
#define CN_CONF_NAMES_H

#include "controlplane/config/conf.h"

/** What was asked for. */
enum cn_conf_asked {
	CN_CONF_ASKED_ADDR, /**< the address of a name */
	CN_CONF_ASKED_NAME, /**< the name of an address */
	CN_CONF_ASKED_USER, /**< the number of a user */
	CN_CONF_ASKED_GROUP /**< the number of a group */
};

/** One answer. */
struct cn_conf_answer {
	enum cn_conf_asked what;
	char *text; /**< the name; NULL: an address has none */
	union cn_conf_sockaddr addr;
	enum cn_conf_ip_version version; /**< ADDR: the wanted kind */
	uint32_t id;                     /**< USER, GROUP */
	bool found;
};

/** All of them; zeroed: none. */
struct cn_conf_names {
	struct cn_conf_answer *a; /**< [n] */
	size_t n;
	size_t cap;
	uint32_t *index; /**< [2 * cap] hash table by question: position in `a` plus 1, or 0 */
};

/**
 * Looks for the address of a name.
 *
 * @param names NULL: there is none
 * @param ret_rc 0; -ENOENT: it has no address
 * @param ret   its address
 * @return false: it was not asked for
 * @role any
 */
CN_MUST_CHECK bool cn_conf_names_addr(const struct cn_conf_names *names, const char *text,
	enum cn_conf_ip_version version, int *ret_rc, union cn_conf_sockaddr *ret);

/**
 * Looks for the name of an address.
 *
 * @param names NULL: there is none
 * @param ret_rc 0; -ENOENT: it has no name
 * @param ret   [cap] its name
 * @return false: it was not asked for
 * @role any
 */
CN_MUST_CHECK bool cn_conf_names_name(const struct cn_conf_names *names,
	const union cn_conf_sockaddr *addr, int *ret_rc, char *ret, size_t cap);

/**
 * Looks for the number of a user or a group.
 *
 * @param names NULL: there is none
 * @param what  CN_CONF_ASKED_USER or CN_CONF_ASKED_GROUP
 * @param ret_rc 0; -ENOENT: there is no such one
 * @param ret   the number
 * @return false: it was not asked for
 * @role any
 */
CN_MUST_CHECK bool cn_conf_names_id(const struct cn_conf_names *names, enum cn_conf_asked what,
	const char *text, int *ret_rc, uint32_t *ret);

/** Remembers an address of a name, if there is memory. addr: NULL: it has none. @role any */
void cn_conf_names_add_addr(struct cn_conf_names *names, const char *text,
	enum cn_conf_ip_version version, const union cn_conf_sockaddr *addr);

/** Remembers a name of an address, if there is memory. text: NULL: it has none. @role any */
void cn_conf_names_add_name(
	struct cn_conf_names *names, const union cn_conf_sockaddr *addr, const char *text);

/** Remembers a number of a user or group, if there is memory. id: NULL: there is none.
 * @role any */
void cn_conf_names_add_id(
	struct cn_conf_names *names, enum cn_conf_asked what, const char *text, const uint32_t *id);

/**
 * Replaces older answers by newer ones. Names that the resolver no longer finds keep their old
 * answers; users and groups that no longer exist do not.
 *
 * @param fresh emptied
 * @role any
 */
void cn_conf_names_renew(struct cn_conf_names *names, struct cn_conf_names *fresh);

/** Adds copies of all answers of another list, as far as there is memory. @role any */
void cn_conf_names_copy(const struct cn_conf_names *from, struct cn_conf_names *to);

/** Frees all of them. @role any */
void cn_conf_names_fini(struct cn_conf_names *names);

#endif
