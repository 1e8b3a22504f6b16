/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A configuration as keys and texts again, with every default filled in. Called by `coronet conf
 * print` and to publish effective values.
 */
#ifndef CN_CONF_PRINT_H
#define CN_CONF_PRINT_H

#include "controlplane/config/conf.h"
#include "controlplane/config/schema/schema.h"

#include <stdio.h>

/**
 * Receives one value.
 *
 * @param env   as given to cn_conf_print_each()
 * @param path  key; lives for the call
 * @param row   its row; never NULL
 * @param value text of the value; lives for the call
 */
typedef void (*cn_conf_print_fn)(
	void *env, const char *path, const struct cn_schema_row *row, const char *value);

/**
 * Calls a function for each value of a configuration that is set: scalars in the order of the
 * schema, then links, nodes, logging subsystems, users and groups.
 *
 * @param c   configuration
 * @param fn  called for each; must not change c
 * @param env passed to fn
 * @return nothing
 * @role any
 */
void cn_conf_print_each(const struct cn_conf *c, cn_conf_print_fn fn, void *env);

/**
 * Prints a configuration, one "path: value" a line, the local node first.
 *
 * @param out stream
 * @param c   configuration
 * @return 0, -EIO
 * @role any
 */
CN_MUST_CHECK int cn_conf_print(FILE *out, const struct cn_conf *c);

/**
 * Prints the keys of the quorum section that are written; the engines read them from cmap, so the
 * configuration has no fields for them.
 *
 * @return 0, -EIO
 * @role any
 */
CN_MUST_CHECK int cn_conf_print_quorum(FILE *out, const struct cn_conf_tree *t);

#endif
