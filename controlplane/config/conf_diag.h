/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is wrong with a configuration: a bounded list of errors and warnings, each with file and
 * line. The parser, the schema check and the apply step append; the program that called them
 * prints.
 */
#ifndef CN_CONF_DIAG_H
#define CN_CONF_DIAG_H

#include "controlplane/config/exit_status.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Most entries that are kept; further ones are only counted. */
#define CN_CONF_DIAG_MAX 200u

/** Longest text of one entry with its position [bytes]; longer ones are cut. */
#define CN_CONF_DIAG_TEXT 1024u

/** Where an error was found; decides the exit status when there are several. Earlier wins. */
enum cn_conf_stage {
	CN_CONF_STAGE_PARSE,
	CN_CONF_STAGE_LOGGING,
	CN_CONF_STAGE_TOTEM,
	CN_CONF_STAGE_STATE_DIR,
	CN_CONF_STAGE_SERVICE,
};

/** One finding. */
struct cn_conf_diag {
	bool error;     /**< false: a warning */
	bool needs_fix; /**< some node may be unreachable until this is changed */
	uint32_t line;  /**< 0: no line of the file is to blame */
	char *text;     /**< "FILE:LINE: what is wrong, what is allowed" */
};

/** The list. Zero-initialised is empty. */
struct cn_conf_diags {
	struct cn_conf_diag *d; /**< [n], in order of discovery */
	size_t n;
	size_t cap;
	size_t n_errors;          /**< errors seen, kept or not */
	size_t n_dropped;         /**< findings that did not fit */
	enum cn_conf_stage stage; /**< earliest stage with an error; valid if n_errors > 0 */
	bool nomem;               /**< memory ran out: some finding may be missing */
};

/**
 * Appends an error.
 *
 * @param d     list
 * @param stage where it was found
 * @param file  name of the file, or NULL if there is none
 * @param line  line in it, from 1; 0 if no line is to blame
 * @param fmt   the sentence, as for printf
 * @return nothing; a list that cannot grow still counts the error.
 * @role any
 */
void cn_conf_diag_error(struct cn_conf_diags *d, enum cn_conf_stage stage, const char *file,
	uint32_t line, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/**
 * Appends a warning. Parameters as for cn_conf_diag_error().
 *
 * @return nothing
 * @role any
 */
void cn_conf_diag_warn(struct cn_conf_diags *d, const char *file, uint32_t line, const char *fmt,
	...) __attribute__((format(printf, 4, 5)));

/**
 * Says how the daemon ends because of the errors in the list.
 *
 * @param d list
 * @return CN_EXIT_OK, or the status of the earliest stage with an error
 * @role any
 */
enum cn_exit_status cn_conf_diag_exit_status(const struct cn_conf_diags *d);

/**
 * Frees the entries and makes the list empty.
 *
 * @param d list; NULL is fine
 * @return nothing
 * @role any
 */
void cn_conf_diag_fini(struct cn_conf_diags *d);

#endif
