/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The typed values of cmap as corosync-cmapctl reads them from its arguments and prints them.
 */
#ifndef CN_TOOLS_CMAPCTL_VALUE_H
#define CN_TOOLS_CMAPCTL_VALUE_H

#include <corosync/cmap.h>
#include <stdbool.h>
#include <stddef.h>

/** Longest value that a daemon stores [bytes]. */
#define CN_CMAPCTL_VALUE_MAX 16384

/** How keys are printed. */
struct cn_cmapctl_style {
	bool binary; /**< with the bytes of binary values */
	bool quiet;  /**< without name and type */
};

/**
 * Sets a key from text.
 *
 * @param type its name, such as "u32"
 * @param text the value; for "bin" the file that holds it, "-" for stdin
 * @return the exit status; an error has been reported
 * @role any
 */
int cn_cmapctl_value_set(cmap_handle_t cmap, const char *key, const char *type, const char *text);

/** Prints a key and its value as one line. @role any */
void cn_cmapctl_value_print(
	const struct cn_cmapctl_style *style, const char *key, struct cmap_notify_value value);

#endif
