/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The matrix of who hears whom, as `coronet status` shows it. Every function takes a status that
 * has passed cn_status_check().
 */
#ifndef CN_MATRIX_OUTPUT_H
#define CN_MATRIX_OUTPUT_H

#include "apps/coronet/status/fold.h"
#include "apps/coronet/status/json.h"

#include <stdio.h>

/** Up to so many nodes, each path shows its round trip; with more it is one character. */
#define CN_MATRIX_OUTPUT_WIDE 12u

/**
 * Prints a legend, a header and a line for each node; nothing without a detector. Folded, it counts
 * the paths, and has the nodes of cn_fold_peers().
 *
 * @role any
 */
void cn_matrix_output_print(const struct cn_status *s, enum cn_detail detail, FILE *out);

/**
 * @return a new array with an object for each node; empty without a detector. Folded, it has only
 *         the paths between the nodes of cn_fold_peers()
 * @role any
 */
json_t *cn_matrix_output_json(const struct cn_status *s, enum cn_detail detail);

/** @return a new object that counts the paths; with `shown`, if the matrix is folded. @role any */
json_t *cn_matrix_output_paths_json(const struct cn_status *s, enum cn_detail detail);

#endif
