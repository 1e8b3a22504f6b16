/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A configuration as it was written: items (path, text, file, line) in the order of the file, and
 * an index by path in which the last of several equal paths counts. Built by the parser, read by
 * the schema check, the apply step and the key-value store. Knows no key and no type.
 */
#ifndef CN_CONF_TREE_H
#define CN_CONF_TREE_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Longest path [bytes, without the NUL]: a key of the key-value store. */
#define CN_CONF_PATH_MAX 254u

/** Shortest path [bytes] that the key-value store takes. */
#define CN_CONF_PATH_MIN 3u

/** The item whose text is kept in secret memory, and what stands in its place everywhere else. */
#define CN_CONF_SECRET_PATH  "totem.key"
#define CN_CONF_SECRET_VALUE "(secret)"

/** What an entry stands for. */
enum cn_conf_item_kind {
	CN_CONF_ITEM,    /**< a key with its value */
	CN_CONF_SECTION, /**< the opening line of a section */
	CN_CONF_DROPPED, /**< consumed by the parser, as a linknumber; ignore it */
};

/** One entry. */
struct cn_conf_item {
	char *path;           /**< names joined by '.', indexes included: totem.interface.0.ttl */
	const char *value;    /**< the text of an item; "" for a section. Lives as long as path */
	char *secret;         /**< the true text of CN_CONF_SECRET_PATH; NULL for others */
	const char *file;     /**< name of the file, owned by the tree */
	uint32_t line;        /**< line in it, from 1 */
	uint16_t section_len; /**< bytes of path that name the section around it; 0: top level */
	uint8_t kind;         /**< enum cn_conf_item_kind */
};

/** The whole configuration. A zeroed one is empty. */
struct cn_conf_tree {
	struct cn_conf_item *items; /**< [n], in order of the file */
	size_t n;
	size_t cap;
	struct cn_conf_item **sorted; /**< [n_sorted], by path, unique; after cn_conf_tree_seal() */
	size_t n_sorted;
	char **files; /**< [n_files] */
	size_t n_files;
	uint32_t n_uidgid; /**< entries of uidgid sections so far, numbered consecutively */
};

/**
 * Frees everything that the tree holds.
 *
 * @param t tree; NULL is fine
 * @return nothing
 * @role any
 */
void cn_conf_tree_fini(struct cn_conf_tree *t);

/** Overwrites the secrets of a tree that is no longer used, but not freed yet. @role any */
void cn_conf_tree_wipe(const struct cn_conf_tree *t);

/**
 * Keeps a file name for the following entries.
 *
 * @param t        tree
 * @param name     name; copied
 * @param ret_name the copy, which the tree owns
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_tree_file(
	struct cn_conf_tree *t, const char *name, const char **ret_name);

/**
 * Appends an entry.
 *
 * @param t     tree
 * @param e     the entry; its texts are copied, file is one that cn_conf_tree_file() gave
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_tree_add(struct cn_conf_tree *t, const struct cn_conf_item *e);

/**
 * Gives entry idx another path.
 *
 * @param t           tree
 * @param idx         entry, < t->n
 * @param path        new path; copied
 * @param section_len new length of its section
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_tree_rename(
	struct cn_conf_tree *t, size_t idx, const char *path, size_t section_len);

/**
 * Gives entry idx another value, which is copied.
 *
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_tree_set_value(struct cn_conf_tree *t, size_t idx, const char *value);

/**
 * Builds the index by path. Call it once all files are read, and again after further entries.
 *
 * @param t tree
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_tree_seal(struct cn_conf_tree *t);

/**
 * Finds the item that counts for a path.
 *
 * @param t    sealed tree
 * @param path full path
 * @return the item, or NULL
 * @role any
 */
const struct cn_conf_item *cn_conf_tree_get(const struct cn_conf_tree *t, const char *path);

/**
 * Says whether the key-value store would take a path: 3 to 254 bytes of A-Z a-z 0-9 . _ - / and :
 *
 * @param path path
 * @return true if so
 * @role any
 */
bool cn_conf_tree_path_ok(const char *path);

#endif
