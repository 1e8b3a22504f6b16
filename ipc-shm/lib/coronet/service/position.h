/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A position in the log as text: an entry's index, a hyphen, and its chain in 16 hexadecimal
 * digits. The chain covers all earlier entries, so it names the history. A result's position has a
 * dot and the result's number behind the index. Programs store these texts.
 */
#ifndef CN_POSITION_H
#define CN_POSITION_H

#include "ipc-shm/replication/disk_log/entry.h"
#include "ipc-shm/replication/service/frame.h"
#include "rings/base/bits.h"

#include <coronet/client.h>

/** @return ret. @role any */
const char *cn_position_format(const struct cn_entry *entry, char ret[CORONET_POSITION_MAX]);

/**
 * Sets the index and the chain of *ret. White space may surround the text.
 *
 * @return false if the text is no position
 * @role any
 */
CN_MUST_CHECK bool cn_position_parse(const char *text, struct cn_log_point *ret);

/** @role any */
void cn_position_format_result(struct cn_result_point point, char ret[CORONET_RESULT_POSITION_MAX]);

/** As cn_position_parse(). @return false if the text is no result's position. @role any */
CN_MUST_CHECK bool cn_position_parse_result(const char *text, struct cn_result_point *ret);

#endif
