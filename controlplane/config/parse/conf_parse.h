/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync.conf as text: its grammar, the numbering of repeated sections, and the directory
 * uidgid.d beside the file. Called by cn_conf_load() and by tests. Values get their normal
 * spelling (conf_normalise.h); whether a key exists or a value is right is decided in schema.h.
 */
#ifndef CN_CONF_PARSE_H
#define CN_CONF_PARSE_H

#include "controlplane/config/conf_diag.h"
#include "controlplane/config/parse/conf_tree.h"

#include <stddef.h>

/** Longest line [bytes, without its end]. */
#define CN_CONF_LINE_MAX 510u

/**
 * Largest file that is read; also the limit for all files of uidgid.d together [bytes]. It bounds
 * the time for which a reload occupies the control thread. 384 nodes with 8 links and a long
 * comment on each line take a quarter of it.
 */
#define CN_CONF_FILE_MAX (2u << 20)

/** Most entries of uidgid.d. */
#define CN_CONF_UIDGID_FILES_MAX 4096u

/** Deepest nesting of sections; each takes at least two bytes of the path. */
#define CN_CONF_DEPTH_MAX 128u

/** Highest link number. */
#define CN_CONF_LINK_LAST 7u

/** Which sections a text may hold. */
enum cn_conf_scope { CN_CONF_ALL, CN_CONF_ONLY_UIDGID };

/**
 * Parses one text and appends its entries to the tree. Stops at the first syntax error, but
 * continues after a section without a name, so that one run shows as much as possible.
 *
 * @param t     tree, not sealed by this call
 * @param d     errors are appended here
 * @param name  name of the file, for the entries and messages
 * @param text  [len bytes] in an encoding that cn_conf_text_decode() knows
 * @param len   bytes
 * @param scope CN_CONF_ONLY_UIDGID for the files of uidgid.d
 * @return 0; -EINVAL: at least one error was appended; -ENOMEM
 * @role any
 * @source corosync.conf(5); Corosync exec/coroparse.c
 */
CN_MUST_CHECK int cn_conf_parse_text(struct cn_conf_tree *t, struct cn_conf_diags *d,
	const char *name, const char *text, size_t len, enum cn_conf_scope scope);

/**
 * Reads and parses a file and every regular file of the directory uidgid.d beside it (unreadable
 * ones are skipped with a warning), then seals the tree.
 *
 * @param t    empty tree
 * @param d    errors are appended here
 * @param path file
 * @return 0; -EINVAL: at least one error was appended (also: the file cannot be read); -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_parse_file(
	struct cn_conf_tree *t, struct cn_conf_diags *d, const char *path);

#endif
