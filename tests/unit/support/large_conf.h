/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A configuration with many nodes on eight links, and the whole way that the daemon takes it. For
 * the test that counts the work and the benchmark that times it. Needs no network.
 */
#ifndef CN_LARGE_CONF_H
#define CN_LARGE_CONF_H

#include <stdbool.h>

/**
 * Writes a knet configuration with named nodes and numeric addresses.
 *
 * @param n_nodes 1 to 384
 * @return the text, which the caller frees; NULL: no memory
 * @role any
 */
char *cn_large_conf_text(unsigned n_nodes);

/**
 * Parses, checks and applies a text as node 1, fills cmap from it, and prints it to /dev/null.
 *
 * @return true if all of that succeeded without a warning
 * @role control
 */
bool cn_large_conf_read(const char *text);

#endif
