/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Strings of any encoding, numbers and output for Jansson.
 */
#include "apps/coronet/status/json.h"

#include "apps/coronet/cmd.h"
#include "rings/base/bits.h"

#include <stdlib.h>
#include <string.h>

/** Bytes of the longest UTF-8 character. */
#define UTF8_MAX 4u

static void *allocate(size_t len)
{
	void *mem = malloc(len);

	if (mem == NULL) {
		(void)fputs("coronet: out of memory\n", stderr);
		_Exit(CN_CMD_FAILED);
	}
	return mem;
}

void cn_json_init(void)
{
	json_set_alloc_funcs(allocate, free);
}

/** Bytes of the character that text begins with; 0: Jansson does not accept it as UTF-8. */
static size_t character_len(const char *text)
{
	for (size_t len = 1; len <= strnlen(text, UTF8_MAX); len++) {
		json_t *probe = json_stringn(text, len);

		if (probe != NULL) {
			json_decref(probe);
			return len;
		}
	}
	return 0;
}

json_t *cn_json_string(const char *text)
{
	json_t *string = json_string(text);
	size_t at = 0;
	char *utf8;

	if (string != NULL) {
		return string;
	}
	utf8 = allocate(2 * strlen(text));
	while (*text != '\0') {
		size_t len = character_len(text);

		if (len != 0) {
			memcpy(utf8 + at, text, len);
			at += len;
			text += len;
		} else {
			unsigned char latin1 = (unsigned char)*text++;

			utf8[at++] = (char)(0xc0u | latin1 >> 6);
			utf8[at++] = (char)(0x80u | (latin1 & 0x3fu));
		}
	}
	string = json_stringn(utf8, at);
	free(utf8);
	return string;
}

void cn_json_set_string(json_t *object, const char *key, const char *text)
{
	json_object_set_new(object, key, cn_json_string(text));
}

void cn_json_set_number(json_t *object, const char *key, uint64_t value)
{
	json_object_set_new(
		object, key, json_integer((json_int_t)CN_MIN(value, (uint64_t)INT64_MAX)));
}

json_t *cn_json_nonzero(uint32_t value)
{
	return value != 0 ? json_integer(value) : json_null();
}

json_t *cn_json_ids(const uint32_t *ids, uint32_t n)
{
	json_t *array = json_array();

	for (uint32_t i = 0; i < n; i++) {
		json_array_append_new(array, json_integer(ids[i]));
	}
	return array;
}

void cn_json_print(json_t *document, FILE *out)
{
	(void)json_dumpf(document, out, JSON_INDENT(2));
	(void)fputc('\n', out);
	json_decref(document);
}
