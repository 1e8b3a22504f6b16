/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the commands with --json need beside Jansson.
 */
#ifndef CN_JSON_H
#define CN_JSON_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/**
 * Makes the program exit with CN_CMD_FAILED if Jansson runs out of memory, so that no caller has to
 * check and no document lacks a part. Call it before any other use of Jansson.
 *
 * @role any
 */
void cn_json_init(void);

/** @return a new string; bytes of text that are not UTF-8 are taken for Latin-1. @role any */
json_t *cn_json_string(const char *text);

/** Sets a key of an object to cn_json_string(text). @role any */
void cn_json_set_string(json_t *object, const char *key, const char *text);

/** Sets a key of an object to a number; INT64_MAX at most, Jansson's limit. @role any */
void cn_json_set_number(json_t *object, const char *key, uint64_t value);

/** @return a new number, or null for 0. @role any */
json_t *cn_json_nonzero(uint32_t value);

/** @return a new array of ids[n]. @role any */
json_t *cn_json_ids(const uint32_t *ids, uint32_t n);

/** Prints a document and frees it. Write errors are left in out's error flag. @role any */
void cn_json_print(json_t *document, FILE *out);

#endif
