/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The `link:` lines of `coronet status`.
 */
#ifndef CN_LINKS_OUTPUT_H
#define CN_LINKS_OUTPUT_H

#include "apps/coronet/status/fold.h"

#include <stdio.h>

/**
 * Prints a line for each link of each node. Folded, the sound links with one number share a line,
 * and those to nodes outside the ring have none.
 *
 * @param s has passed cn_status_check()
 * @role any
 */
void cn_links_output_print(const struct cn_status *s, enum cn_detail detail, FILE *out);

#endif
