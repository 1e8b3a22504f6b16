/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status as JSON. coronet(8) lists the keys; a released key keeps its name and its type.
 */
#ifndef CN_STATUS_JSON_H
#define CN_STATUS_JSON_H

#include "apps/coronet/status/fold.h"
#include "apps/coronet/status/json.h"
#include "controlplane/status/status_page.h"

/**
 * @param s      has passed cn_status_check()
 * @param detail of the matrix, the one part that grows with the square of the nodes
 * @return a new object
 * @role any
 */
json_t *cn_status_json(const struct cn_status *s, enum cn_detail detail);

#endif
