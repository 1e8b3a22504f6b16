/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one table of configuration keys: name, type, unit, default, range, when a change takes
 * effect, help. It drives the check of a file, the plain values of conf.h, the types in the
 * key-value store, the diff of a reload and docs/reference/configuration.md. A key is added by
 * adding its row.
 */
#ifndef CN_SCHEMA_H
#define CN_SCHEMA_H

#include "controlplane/config/conf_diag.h"
#include "controlplane/config/parse/conf_tree.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/** Type of a key. WORD and BOOL are strings in the key-value store and in files. */
enum cn_schema_type {
	CN_SCHEMA_U8,
	CN_SCHEMA_U16,
	CN_SCHEMA_U32,
	CN_SCHEMA_I32,
	CN_SCHEMA_U64,
	CN_SCHEMA_STR,  /**< any text, or one of `words` if there are some; stored as char * */
	CN_SCHEMA_WORD, /**< one of `words`; stored as its index (an enum) */
	CN_SCHEMA_BOOL, /**< one of `words`; stored as index & 1 (a bool) */
	CN_SCHEMA_TYPE_N
};

/** When a change acts. */
enum cn_schema_when {
	CN_SCHEMA_START,   /**< only at a restart */
	CN_SCHEMA_RELOAD,  /**< at a reload */
	CN_SCHEMA_RUNTIME, /**< at a reload, and at once when set in the key-value store */
};

/** What a row's values belong to: which struct its offset is in. */
enum cn_schema_owner {
	CN_SCHEMA_OF_CONF, /**< struct cn_conf */
	CN_SCHEMA_OF_LINK, /**< struct cn_conf_link; first number in the path = link */
	CN_SCHEMA_OF_NODE, /**< struct cn_conf_node */
	CN_SCHEMA_OF_LOG,  /**< struct cn_conf_log of one subsystem */
	CN_SCHEMA_OF_PORT, /**< struct cn_conf_port; first number in the path = port */
};

/** 0 stands for the default. */
#define CN_SCHEMA_ZERO_DEFAULT 0x01u
/** Another word is only warned about; the default holds, as in Corosync. */
#define CN_SCHEMA_LENIENT 0x02u
/** Words match in any case. */
#define CN_SCHEMA_ANYCASE 0x04u
/** Old name; `help` says the new one. Warned about. */
#define CN_SCHEMA_OBSOLETE 0x08u
/** Accepted for compatibility, has no effect. */
#define CN_SCHEMA_NO_EFFECT 0x10u
/** Belongs to a part that is not built in yet: parsed and kept. */
#define CN_SCHEMA_KEPT 0x20u
/** A text that Corosync refuses with a comment or quotes, which can therefore be removed. */
#define CN_SCHEMA_BARE 0x40u
/** A number that switches something on or off: yes and no stand for 1 and 0. */
#define CN_SCHEMA_SWITCH 0x80u
/** A DSCP, which may also be written as its name. */
#define CN_SCHEMA_DSCP 0x100u
/** A text that may contain '#', so only one beside a blank begins a comment. */
#define CN_SCHEMA_HASH 0x200u

/** One key. */
struct cn_schema_row {
	/** Path; '#' stands for a number, '*' for any one name, '**' for any rest. */
	const char *key;
	const char *words;     /**< allowed words, joined by '|'; NULL: no restriction */
	const char *unit;      /**< or NULL */
	const char *deflt;     /**< value when absent, as it would be written; NULL: none */
	const char *deflt_doc; /**< default for the reader, if deflt does not say it */
	const char *help;
	int64_t min; /**< smallest value (numbers); with max == 0: the type's range */
	int64_t max;
	uint16_t offset; /**< of the field that holds the value; 0: none */
	uint8_t type;    /**< enum cn_schema_type */
	uint8_t when;    /**< enum cn_schema_when */
	uint8_t owner;   /**< enum cn_schema_owner */
	uint16_t flags;  /**< CN_SCHEMA_* */
};

/** A section, for the documentation. */
struct cn_schema_section {
	const char *path; /**< as the start of row keys: "totem.interface.#" */
	const char *help;
};

/** A value of some type. */
struct cn_schema_value {
	uint64_t u;       /**< number, bit pattern of an I32, or index of the word */
	const char *text; /**< as given */
};

/** What became of a text. */
enum cn_schema_result {
	CN_SCHEMA_OK,
	CN_SCHEMA_NOT_A_NUMBER,
	CN_SCHEMA_OUT_OF_RANGE,
	CN_SCHEMA_NOT_A_WORD,
};

/** The table. */
extern const struct cn_schema_row cn_schema_rows[];
/** Rows of the table. */
extern const size_t cn_schema_rows_n;
/** Sections in the order of the documentation. */
extern const struct cn_schema_section cn_schema_sections[];
/** Number of sections. */
extern const size_t cn_schema_sections_n;

/**
 * Finds the row of a key.
 *
 * @param path full path of a key
 * @return the row, or NULL for an unknown key
 * @role any
 */
const struct cn_schema_row *cn_schema_find(const char *path);

/**
 * Says whether some row lies in a section.
 *
 * @param path [len bytes] path of the section, no NUL needed; empty: the top level
 * @param len  bytes
 * @return true if so
 * @role any
 */
bool cn_schema_section_known(const char *path, size_t len);

/**
 * Finds the k-th number in a path, where its row has a '#'.
 *
 * @param row  row that cn_schema_find() gave for path
 * @param path path
 * @param k    which number, from 0; the row has more than k
 * @return the number; UINT32_MAX if it is larger
 * @role any
 */
uint32_t cn_schema_index(const struct cn_schema_row *row, const char *path, unsigned k);

/**
 * Reads a value.
 *
 * @param row  its row
 * @param text text of the file or of a set
 * @param ret  value; untouched unless CN_SCHEMA_OK
 * @return CN_SCHEMA_OK or what is wrong
 * @role any
 */
CN_MUST_CHECK enum cn_schema_result cn_schema_value(
	const struct cn_schema_row *row, const char *text, struct cn_schema_value *ret);

/**
 * Writes a value into the field that its row names; rows without a field are skipped.
 *
 * @param row  row
 * @param v    value that cn_schema_value() gave for row
 * @param base start of the struct that row->owner says
 * @return 0, -ENOMEM (a string could not be copied)
 * @role any
 */
CN_MUST_CHECK int cn_schema_store(
	const struct cn_schema_row *row, const struct cn_schema_value *v, void *base);

/**
 * Writes the value of a field as text.
 *
 * @param row  row with a field
 * @param base start of the struct that row->owner says
 * @param ret  [cap bytes]; cut if too short
 * @param cap  bytes
 * @return false if there is nothing to show (a string that is not set)
 * @role any
 */
bool cn_schema_load(const struct cn_schema_row *row, const void *base, char *ret, size_t cap);

/**
 * Copies the k-th of a row's words.
 *
 * @param words words joined by '|'
 * @param k     which, from 0
 * @param ret   [cap bytes]
 * @param cap   bytes
 * @return false if there are not that many
 * @role any
 */
bool cn_schema_word(const char *words, unsigned k, char *ret, size_t cap);

/**
 * Says in words what a row allows: "numbers from 30 to 4294967295 (ms)", "on, off or trace".
 *
 * @param row row
 * @param ret [cap bytes]
 * @param cap bytes; 200 is enough for every row
 * @return ret
 * @role any
 */
const char *cn_schema_allowed(const struct cn_schema_row *row, char *ret, size_t cap);

/**
 * Finds the known name that was probably meant by an unknown one.
 *
 * @param path        full path of the unknown key or section
 * @param section_len bytes of path that name the section around it
 * @param is_section  look for a section, not for a key
 * @param ret         [cap bytes] text: "token" or "totem.token"
 * @param cap         bytes
 * @return false if nothing is near
 * @role any
 */
bool cn_schema_nearest(
	const char *path, size_t section_len, bool is_section, char *ret, size_t cap);

/**
 * Checks every entry of a tree: wrong values give errors, unknown or obsolete names warnings.
 *
 * @param t tree
 * @param d findings are appended here, in the order of the file
 * @return nothing
 * @role any
 */
void cn_schema_check(const struct cn_conf_tree *t, struct cn_conf_diags *d);

/**
 * Prints docs/reference/configuration.md.
 *
 * @param out stream
 * @return 0, -EIO
 * @role any
 */
CN_MUST_CHECK int cn_schema_print_markdown(FILE *out);

#endif
