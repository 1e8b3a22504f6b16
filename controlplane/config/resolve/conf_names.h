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
	const char *text; /**< the name; NULL: an address has none */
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
 * Looks for the answer to a question.
 *
 * @param names    NULL: there is none
 * @param question `what`, with `addr` for a name, otherwise `text`, and `version` for an address
 * @return the answer, valid until the list changes; NULL: it was not asked for
 * @role any
 */
struct cn_conf_answer *cn_conf_names_find(
	const struct cn_conf_names *names, const struct cn_conf_answer *question);

/** Remembers a copy of an answer and of its text, if there is memory. @role any */
void cn_conf_names_add(struct cn_conf_names *names, const struct cn_conf_answer *answer);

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
