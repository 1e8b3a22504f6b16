/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a reload changes: two trees compared key by key. Called by the reload and by `coronet conf
 * diff`; applies nothing.
 */
#ifndef CN_CONF_DIFF_H
#define CN_CONF_DIFF_H

#include "controlplane/config/parse/conf_tree.h"

/** One key that differs. */
struct cn_conf_diff_key {
	const char *path;
	const char *from; /**< old text; NULL: the key is new */
	const char *to;   /**< new text; NULL: the key is gone */
	bool restart;     /**< acts only at a restart */
};

/** All of them; texts belong to the trees. */
struct cn_conf_changes {
	struct cn_conf_diff_key *c; /**< [n], by path */
	size_t n;
	size_t n_restart; /**< how many act only at a restart */
};

/**
 * Compares two trees. Texts that mean the same value (5000 and +5000) are equal.
 *
 * @param from old tree, sealed
 * @param to   new tree, sealed; both outlive the result
 * @param ret  the changes; end it with cn_conf_diff_fini(); untouched on failure
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_diff(const struct cn_conf_tree *from, const struct cn_conf_tree *to,
	struct cn_conf_changes *ret);

/**
 * Finds the links that a reload adds or removes.
 *
 * @param from,to sealed trees
 * @return a bit for each link on which nodes have addresses in only one of them
 * @role any
 */
uint32_t cn_conf_diff_links(const struct cn_conf_tree *from, const struct cn_conf_tree *to);

/**
 * Says whether a key keeps its value until a restart. The interface section of a link that is added
 * or removed does not: it comes and goes with the link.
 *
 * @param path  of the key
 * @param links result of cn_conf_diff_links()
 * @return true if so
 * @role any
 */
bool cn_conf_diff_is_fixed(const char *path, uint32_t links);

/**
 * Frees a result.
 *
 * @param c result; NULL and a zeroed one are fine
 * @return nothing
 * @role any
 */
void cn_conf_diff_fini(struct cn_conf_changes *c);

#endif
