/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives values the spelling that Corosync knows: `UDPU`, `Yes` and `5000 # was 3000` become
 * `udpu`, `yes` and `5000`. Called by the parser, so that every reader of the tree, cmap included,
 * sees one spelling. A value that Corosync accepts keeps the meaning that it has there.
 */
#ifndef CN_CONF_NORMALISE_H
#define CN_CONF_NORMALISE_H

#include "controlplane/config/schema/schema.h"

/**
 * Finds the valid value that a text was meant to be.
 *
 * @param row  row of the key
 * @param text value as written
 * @param ret  [cap] the value; cap is more than CN_CONF_LINE_MAX
 * @return false if no valid value is meant
 * @role any
 */
bool cn_conf_normalise_value(
	const struct cn_schema_row *row, const char *text, char *ret, size_t cap);

/**
 * Normalises the items of one file.
 *
 * @param t             tree
 * @param first         first entry of the file
 * @param has_invisible the file has an invisible character where Corosync refuses it. No daemon
 *                      has ever run with such a file, so free text loses these characters too
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_normalise_items(struct cn_conf_tree *t, size_t first, bool has_invisible);

#endif
