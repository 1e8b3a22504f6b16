/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Converts between text and the twelve types of cmap's values.
 */
#include "apps/corosync-tools/cmapctl_value.h"

#include "apps/corosync-tools/cli.h"
#include "rings/base/bits.h"
#include "rings/base/integer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum kind { NONE, SIGNED, UNSIGNED, REAL, STRING, BINARY };

static const struct type {
	const char *name;
	enum kind kind;
	size_t len; /**< of a number */
} types[] = {
	[0] = {"unknown", NONE, 0},
	[CMAP_VALUETYPE_INT8] = {"i8", SIGNED, 1},
	[CMAP_VALUETYPE_UINT8] = {"u8", UNSIGNED, 1},
	[CMAP_VALUETYPE_INT16] = {"i16", SIGNED, 2},
	[CMAP_VALUETYPE_UINT16] = {"u16", UNSIGNED, 2},
	[CMAP_VALUETYPE_INT32] = {"i32", SIGNED, 4},
	[CMAP_VALUETYPE_UINT32] = {"u32", UNSIGNED, 4},
	[CMAP_VALUETYPE_INT64] = {"i64", SIGNED, 8},
	[CMAP_VALUETYPE_UINT64] = {"u64", UNSIGNED, 8},
	[CMAP_VALUETYPE_FLOAT] = {"flt", REAL, sizeof(float)},
	[CMAP_VALUETYPE_DOUBLE] = {"dbl", REAL, sizeof(double)},
	[CMAP_VALUETYPE_STRING] = {"str", STRING, 0},
	[CMAP_VALUETYPE_BINARY] = {"bin", BINARY, 0},
};

/** A number as cmap stores it. */
union number {
	uint8_t integer[sizeof(uint64_t)];
	float flt;
	double dbl;
};

/** The bits of an integer of this type. */
static uint64_t mask_of(const struct type *t)
{
	return UINT64_MAX >> (64 - 8 * t->len);
}

static int parse_number(const struct type *t, const char *text, union number *ret)
{
	bool fits = true;
	char *end;

	errno = 0;
	if (t->kind == REAL && t->len == sizeof(float)) {
		ret->flt = strtof(text, &end);
	} else if (t->kind == REAL) {
		ret->dbl = strtod(text, &end);
	} else if (t->kind == SIGNED) {
		int64_t max = (int64_t)(mask_of(t) >> 1);
		int64_t value = strtoll(text, &end, 10);

		fits = errno == 0 && value >= -max - 1 && value <= max;
		cn_integer_store(ret, t->len, (uint64_t)value);
	} else {
		uint64_t value = strtoull(text, &end, 10);

		fits = errno == 0 && value <= mask_of(t) && strchr(text, '-') == NULL;
		cn_integer_store(ret, t->len, value);
	}
	if (end == text || *end != '\0') {
		return cn_cli_fail("%s is not valid %s type value", text, t->name);
	}
	return fits ? EXIT_SUCCESS : cn_cli_fail("%s is not valid %s integer", text, t->name);
}

/** Reads up to cap bytes of a file, or of stdin for "-". */
static int read_binary(const char *path, size_t cap, char *ret, size_t *ret_len)
{
	FILE *in = strcmp(path, "-") == 0 ? stdin : fopen(path, "rbe");
	int status = EXIT_SUCCESS;

	if (in == NULL) {
		return cn_cli_fail("Can't open input file: %s", strerror(errno));
	}
	*ret_len = fread(ret, 1, cap, in);
	if (ferror(in) != 0) {
		status = cn_cli_fail("Can't read input file: %s", strerror(errno));
	}
	if (in != stdin) {
		fclose(in);
	}
	return status;
}

int cn_cmapctl_value_set(cmap_handle_t cmap, const char *key, const char *type, const char *text)
{
	char bytes[CN_CMAPCTL_VALUE_MAX + 1]; /* with one more, the daemon refuses a longer file */
	union number number;
	const void *data = text;
	size_t len = strlen(text);
	size_t idx = 1;
	int status = EXIT_SUCCESS;
	cs_error_t err;

	while (idx < CN_ARRAY_LEN(types) && strcmp(type, types[idx].name) != 0) {
		idx++;
	}
	if (idx == CN_ARRAY_LEN(types)) {
		return cn_cli_fail("Unknown type %s", type);
	}
	if (types[idx].kind == BINARY) {
		status = read_binary(text, sizeof bytes, bytes, &len);
		data = len != 0 ? bytes : NULL; /* as in Corosync, an empty file is refused */
	} else if (types[idx].kind != STRING) {
		status = parse_number(&types[idx], text, &number);
		data = &number;
		len = types[idx].len;
	}
	if (status != EXIT_SUCCESS) {
		return status;
	}
	err = cmap_set(cmap, key, data, len, (cmap_value_types_t)idx);
	if (err != CS_OK) {
		return cn_cli_fail("Failed to set key %s. Error %s", key, cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static void print_number(const struct type *t, const void *data)
{
	union number n = {0};

	memcpy(&n, data, t->len);
	if (t->kind == REAL) {
		printf("%f", t->len == sizeof(float) ? (double)n.flt : n.dbl);
	} else if (t->kind == SIGNED) {
		printf("%" PRId64, cn_integer_load_signed(data, t->len));
	} else {
		printf("%" PRIu64, cn_integer_load(data, t->len));
	}
}

void cn_cmapctl_value_print(
	const struct cn_cmapctl_style *style, const char *key, struct cmap_notify_value value)
{
	const struct type *t = &types[(size_t)value.type < CN_ARRAY_LEN(types) ? value.type : 0];

	if (!style->quiet) {
		printf("%s (", key);
	}
	/* Corosync names the type of a binary value even when it is quiet. */
	if (!style->quiet || t->kind == BINARY) {
		printf("%s)%s", t->name, t->kind != BINARY || style->binary ? " = " : "");
	}
	if (t->kind == STRING) {
		printf("%.*s", (int)value.len, (const char *)value.data);
	} else if (t->kind == BINARY) {
		cn_cli_print_escaped(value.data, style->binary ? value.len : 0);
	} else if (t->kind != NONE && value.len == t->len) {
		print_number(t, value.data);
	}
	putchar('\n');
}
