/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits the text of corosync.conf into statements. Called by the parser. A line that Corosync
 * accepts is read as Corosync reads it. The forms that Corosync refuses are free: a brace on the
 * next line, several statements on one line, a comment after a brace.
 */
#ifndef CN_CONF_SCAN_H
#define CN_CONF_SCAN_H

#include "controlplane/config/parse/conf_parse.h"

/** Kinds of statement. */
enum cn_conf_statement {
	CN_CONF_SCAN_END,   /**< end of the text */
	CN_CONF_SCAN_OPEN,  /**< `name {` */
	CN_CONF_SCAN_ITEM,  /**< `name: value` */
	CN_CONF_SCAN_CLOSE, /**< `}` */
	CN_CONF_SCAN_ERROR, /**< a syntax error; `value` is the message */
};

/** A scanner. The fields up to `has_invisible` are its results. */
struct cn_conf_scan {
	char name[CN_CONF_LINE_MAX + 1];
	char value[CN_CONF_LINE_MAX + 1];
	uint32_t line;        /**< of the statement, from 1 */
	uint32_t brace_line;  /**< first line with a value that ends in '}'; 0: none */
	bool has_invisible;   /**< an invisible character stood where Corosync refuses it */
	bool fold_case;       /**< names are converted to lower case */
	bool expects_brace;   /**< a section's name was returned, and its brace is still to come */
	uint32_t n_inline;    /**< open sections in which a line may have several statements */
	const char *text;     /**< the lines after the current one */
	const char *text_end; /**< the NUL after them */
	char *at;             /**< the rest of the current line, in `visible` */
	char raw[CN_CONF_LINE_MAX + 1]; /**< the current line as written */
	char visible[CN_CONF_LINE_MAX + 1];
};

/**
 * Starts at the first line.
 *
 * @param text [len] from cn_conf_text_decode(); outlives the scanner
 * @role any
 */
void cn_conf_scan_init(struct cn_conf_scan *s, const char *text, size_t len);

/**
 * Reads the next statement into `name`, `value` and `line`. Not to be called after END or ERROR.
 *
 * @return its kind
 * @role any
 */
enum cn_conf_statement cn_conf_scan_next(struct cn_conf_scan *s);

#endif
