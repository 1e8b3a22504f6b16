/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looking things up in the table of keys: rows by path, values by type, the name that was meant by
 * a misspelt one, and the check of a whole tree. Called by the apply step, the key-value store and
 * the reload. Keeps no state.
 */
#include "controlplane/config/schema/schema.h"

#include "controlplane/config/conf.h"
#include "controlplane/config/parse/conf_normalise.h"
#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/parse/conf_text.h"
#include "rings/base/assert.h"
#include "rings/base/integer.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Longest name that is compared with others when a misspelling is looked up. */
#define NAME_MAX_LEN 64u

/* Walks pattern and path side by side as far as they agree. Leaves both at the first difference. */
static void walk(const char **pattern, const char **path, const char *path_end)
{
	const char *pat = *pattern;
	const char *p = *path;

	while (*pat != '\0' && p != path_end) {
		if (*pat == '*' && pat[1] != '*') {
			if (*p == '.') {
				break;
			}
			while (p != path_end && *p != '.') {
				p++;
			}
			pat++;
		} else if (*pat == '#') {
			if (!isdigit((unsigned char)*p)) {
				break;
			}
			while (p != path_end && isdigit((unsigned char)*p)) {
				p++;
			}
			pat++;
		} else if (*pat == *p && *pat != '*') {
			pat++;
			p++;
		} else {
			break;
		}
	}
	*pattern = pat;
	*path = p;
}

static bool is_rest(const char *pattern)
{
	return pattern[0] == '*' && pattern[1] == '*';
}

static bool row_matches(const struct cn_schema_row *row, const char *path, const char *end)
{
	const char *pat = row->key;

	walk(&pat, &path, end);
	return is_rest(pat) ? path != end : *pat == '\0' && path == end;
}

const struct cn_schema_row *cn_schema_find(const char *path)
{
	const char *end = path + strlen(path);

	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		if (cn_schema_rows[i].key[0] == path[0] &&
			row_matches(&cn_schema_rows[i], path, end)) {
			return &cn_schema_rows[i];
		}
	}
	return NULL;
}

bool cn_schema_section_known(const char *path, size_t len)
{
	const char *end = path + len;

	if (len == 0) {
		return true;
	}
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const char *pat = cn_schema_rows[i].key;
		const char *p = path;
		walk(&pat, &p, end);
		if (is_rest(pat) || (p == end && *pat == '.')) {
			return true;
		}
	}
	return false;
}

uint32_t cn_schema_index(const struct cn_schema_row *row, const char *path, unsigned k)
{
	char prefix[CN_CONF_PATH_MAX + 1];
	const char *mark = row->key;

	for (;; mark++) {
		mark = strchr(mark, '#');
		cn_assert(mark != NULL);
		if (k-- == 0) {
			break;
		}
	}
	size_t len = (size_t)(mark - row->key);
	cn_assert(len < sizeof prefix);
	memcpy(prefix, row->key, len);
	prefix[len] = '\0';
	const char *pat = prefix;
	walk(&pat, &path, path + strlen(path));
	errno = 0;
	unsigned long long v = strtoull(path, NULL, 10);
	return errno != 0 || v > UINT32_MAX ? UINT32_MAX : (uint32_t)v;
}

/* Smallest and largest number of each type. */
static const struct {
	int64_t min;
	int64_t max;
} ranges[CN_SCHEMA_TYPE_N] = {
	[CN_SCHEMA_U8] = {0, UINT8_MAX},
	[CN_SCHEMA_U16] = {0, UINT16_MAX},
	[CN_SCHEMA_U32] = {0, UINT32_MAX},
	[CN_SCHEMA_I32] = {INT32_MIN, INT32_MAX},
};

static int64_t row_min(const struct cn_schema_row *row)
{
	return row->min != 0 || row->max != 0 ? row->min : ranges[row->type].min;
}

static int64_t row_max(const struct cn_schema_row *row)
{
	return row->max != 0 ? row->max : ranges[row->type].max;
}

static enum cn_schema_result number(
	const struct cn_schema_row *row, const char *text, uint64_t *ret)
{
	char *end;

	errno = 0;
	if (row->type == CN_SCHEMA_U64) {
		uint64_t v = strtoull(text, &end, 10); /* a sign wraps, as in Corosync */
		if (end == text || *end != '\0') {
			return CN_SCHEMA_NOT_A_NUMBER;
		}
		if (errno != 0) {
			return CN_SCHEMA_OUT_OF_RANGE;
		}
		*ret = v;
		return CN_SCHEMA_OK;
	}
	int64_t v = strtoll(text, &end, 10);
	if (end == text || *end != '\0') {
		return CN_SCHEMA_NOT_A_NUMBER;
	}
	bool is_default = v == 0 && (row->flags & CN_SCHEMA_ZERO_DEFAULT) != 0;
	if (errno != 0 || (!is_default && (v < row_min(row) || v > row_max(row)))) {
		return CN_SCHEMA_OUT_OF_RANGE;
	}
	*ret = (uint64_t)v;
	return CN_SCHEMA_OK;
}

static enum cn_schema_result word(const struct cn_schema_row *row, const char *text, uint64_t *ret)
{
	size_t len = strlen(text);
	const char *w = row->words;

	for (uint64_t k = 0; w != NULL; k++) {
		const char *bar = strchr(w, '|');
		size_t n = bar != NULL ? (size_t)(bar - w) : strlen(w);
		if (n == len &&
			((row->flags & CN_SCHEMA_ANYCASE) != 0 ? strncasecmp(w, text, n)
							       : strncmp(w, text, n)) == 0) {
			*ret = k;
			return CN_SCHEMA_OK;
		}
		w = bar != NULL ? bar + 1 : NULL;
	}
	return CN_SCHEMA_NOT_A_WORD;
}

enum cn_schema_result cn_schema_value(
	const struct cn_schema_row *row, const char *text, struct cn_schema_value *ret)
{
	struct cn_schema_value v = {.text = text};
	enum cn_schema_result r = CN_SCHEMA_OK;

	if (row->type <= CN_SCHEMA_U64) {
		r = number(row, text, &v.u);
	} else if (row->words != NULL) {
		r = word(row, text, &v.u);
	}
	if (r == CN_SCHEMA_OK) {
		*ret = v;
	}
	return r;
}

bool cn_schema_word(const char *words, unsigned k, char *ret, size_t cap)
{
	for (; words != NULL; k--) {
		const char *bar = strchr(words, '|');
		if (k == 0) {
			int n = bar != NULL ? (int)(bar - words) : (int)strlen(words);
			(void)snprintf(ret, cap, "%.*s", n, words);
			return true;
		}
		words = bar != NULL ? bar + 1 : NULL;
	}
	return false;
}

static const char *words_allowed(const char *words, char *ret, size_t cap)
{
	char w[NAME_MAX_LEN];
	char after[NAME_MAX_LEN];
	size_t at = 0;

	ret[0] = '\0';
	for (unsigned k = 0; at < cap && cn_schema_word(words, k, w, sizeof w); k++) {
		bool last = !cn_schema_word(words, k + 1, after, sizeof after);
		const char *sep = k == 0 ? "" : last ? " or " : ", ";
		at += (size_t)snprintf(ret + at, cap - at, "%s%s", sep, w);
	}
	return ret;
}

const char *cn_schema_allowed(const struct cn_schema_row *row, char *ret, size_t cap)
{
	const char *open = row->unit != NULL ? " (" : "";
	const char *close = row->unit != NULL ? ")" : "";
	const char *unit = row->unit != NULL ? row->unit : "";
	const char *zero = (row->flags & CN_SCHEMA_ZERO_DEFAULT) != 0 && row_min(row) > 0
				   ? ", or 0 for the default"
				   : "";

	if (row->words != NULL) {
		return words_allowed(row->words, ret, cap);
	}
	if ((row->flags & CN_SCHEMA_DSCP) != 0) {
		(void)snprintf(ret, cap, "numbers from 0 to 63, cs0 to cs7, af11 to af43, or ef");
	} else if (row->type == CN_SCHEMA_U64) {
		(void)snprintf(ret, cap, "numbers from 0 to %" PRIu64 "%s%s%s", UINT64_MAX, open,
			unit, close);
	} else if (row->type < CN_SCHEMA_U64 && row_min(row) == row_max(row)) {
		(void)snprintf(ret, cap, "only %" PRId64, row_min(row));
	} else if (row->type < CN_SCHEMA_U64) {
		(void)snprintf(ret, cap, "numbers from %" PRId64 " to %" PRId64 "%s%s%s%s",
			row_min(row), row_max(row), open, unit, close, zero);
	} else {
		(void)snprintf(ret, cap, "any text");
	}
	return ret;
}

/* Bytes of the fields that hold a number. */
static const uint8_t widths[CN_SCHEMA_TYPE_N] = {
	[CN_SCHEMA_U8] = 1,
	[CN_SCHEMA_U16] = 2,
	[CN_SCHEMA_U32] = 4,
	[CN_SCHEMA_I32] = 4,
	[CN_SCHEMA_U64] = 8,
	[CN_SCHEMA_WORD] = 4,
	[CN_SCHEMA_BOOL] = sizeof(bool),
};

int cn_schema_store(const struct cn_schema_row *row, const struct cn_schema_value *v, void *base)
{
	void *field = (char *)base + row->offset;

	if (row->offset == 0) {
		return 0;
	}
	if (row->type == CN_SCHEMA_STR) {
		return cn_conf_string(field, v->text);
	}
	cn_assert(row->type < CN_SCHEMA_TYPE_N);
	cn_integer_store(field, widths[row->type], row->type == CN_SCHEMA_BOOL ? v->u & 1u : v->u);
	return 0;
}

bool cn_schema_load(const struct cn_schema_row *row, const void *base, char *ret, size_t cap)
{
	const void *field = (const char *)base + row->offset;
	const char *text;

	cn_assert(row->offset != 0);
	if (row->type == CN_SCHEMA_STR) {
		memcpy(&text, field, sizeof text);
		if (text != NULL) {
			(void)snprintf(ret, cap, "%s", text);
		}
		return text != NULL;
	}
	uint64_t v = cn_integer_load(field, widths[row->type]);
	if (row->words != NULL) {
		return cn_schema_word(row->words, (unsigned)v, ret, cap);
	}
	if (row->type == CN_SCHEMA_I32) {
		(void)snprintf(ret, cap, "%" PRId32, (int32_t)(uint32_t)v);
	} else {
		(void)snprintf(ret, cap, "%" PRIu64, v);
	}
	return true;
}

/* Insertions, deletions, exchanges and swaps of neighbours that turn a into b; at most NAME_MAX_LEN
 * bytes of each count. */
static unsigned edit_distance(const char *a, size_t n, const char *b, size_t m)
{
	unsigned row[3][NAME_MAX_LEN + 1];

	n = CN_MIN(n, (size_t)NAME_MAX_LEN);
	m = CN_MIN(m, (size_t)NAME_MAX_LEN);
	for (unsigned j = 0; j <= m; j++) {
		row[0][j] = j;
		row[2][j] = 0;
	}
	for (unsigned i = 1; i <= n; i++) {
		const unsigned *two_up = row[(i + 1) % 3];
		const unsigned *up = row[(i + 2) % 3];
		unsigned *cur = row[i % 3];
		cur[0] = i;
		for (size_t j = 1; j <= m; j++) {
			unsigned best = up[j - 1] + (a[i - 1] != b[j - 1]);
			best = CN_MIN(best, up[j] + 1);
			best = CN_MIN(best, cur[j - 1] + 1);
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
				best = CN_MIN(best, two_up[j - 2] + 1);
			}
			cur[j] = best;
		}
	}
	return row[n % 3][m];
}

/* Cuts one component off the front of a pattern, passing over numbers and placeholders. */
static const char *next_name(const char **at, size_t *ret_len)
{
	while (**at == '.' || **at == '#' || **at == '*') {
		(*at)++;
	}
	const char *name = *at;
	*ret_len = strcspn(name, ".");
	*at = name + *ret_len;
	return name;
}

struct nearest {
	const char *name; /* looked for */
	size_t len;
	unsigned best;
	const char *found;
	size_t found_len;
};

static void consider(struct nearest *s, const char *name, size_t len)
{
	unsigned limit = s->len < 4 ? 1 : (unsigned)CN_MIN(s->len / 3, (size_t)3);
	unsigned dist = len == 0 ? UINT32_MAX : edit_distance(s->name, s->len, name, len);

	if (dist <= limit && dist < s->best) {
		s->best = dist;
		s->found = name;
		s->found_len = len;
	}
}

bool cn_schema_nearest(const char *path, size_t section_len, bool is_section, char *ret, size_t cap)
{
	const char *name = path + section_len + (section_len != 0);
	struct nearest s = {.name = name, .len = strlen(name), .best = UINT32_MAX};

	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const char *key = cn_schema_rows[i].key;
		const char *pat = key;
		const char *p = path;
		size_t len;
		walk(&pat, &p, path + section_len);
		if (p != path + section_len || (section_len != 0 && *pat != '.')) {
			continue; /* not in this section */
		}
		const char *candidate = next_name(&pat, &len);
		if ((*pat == '.') == is_section && memchr(candidate, '#', len) == NULL) {
			consider(&s, candidate, len);
		}
	}
	if (s.found != NULL) {
		(void)snprintf(ret, cap, "%.*s", (int)s.found_len, s.found);
		return true;
	}
	for (size_t i = 0; i < cn_schema_rows_n && !is_section; i++) {
		const char *dot = strrchr(cn_schema_rows[i].key, '.');
		if (strcmp(dot + 1, name) == 0) {
			(void)snprintf(ret, cap, "%s", cn_schema_rows[i].key);
			return true;
		}
	}
	return false;
}

/* Whether the name would be known in lower case. ret: [cap] the path with that name. */
static bool is_known_in_lower_case(const struct cn_conf_item *e, char *ret, size_t cap)
{
	(void)snprintf(ret, cap, "%s", e->path);
	cn_conf_text_lower(ret + CN_MIN(e->section_len, strlen(ret)));
	return e->kind == CN_CONF_SECTION ? cn_schema_section_known(ret, strlen(ret))
					  : cn_schema_find(ret) != NULL;
}

static void warn_unknown(const struct cn_conf_item *e, struct cn_conf_diags *d)
{
	char near[CN_CONF_PATH_MAX + 1];
	bool is_section = e->kind == CN_CONF_SECTION;
	const char *name = e->path + e->section_len + (e->section_len != 0);
	const char *what = is_section ? "section" : "key";

	/* The search takes its time, and a list that is full keeps no more findings. */
	if (d->n_dropped == 0 && is_known_in_lower_case(e, near, sizeof near)) {
		cn_conf_diag_warn(d, e->file, e->line,
			"unknown %s \"%s\" has no effect: names are case-sensitive, as in "
			"Corosync; write \"%s\"",
			what, name, near + (name - e->path));
	} else if (d->n_dropped == 0 &&
		   cn_schema_nearest(e->path, e->section_len, is_section, near, sizeof near)) {
		cn_conf_diag_warn(d, e->file, e->line,
			"unknown %s \"%s\" has no effect; the nearest known name is \"%s\"", what,
			name, near);
	} else if (e->section_len != 0) {
		cn_conf_diag_warn(d, e->file, e->line,
			"unknown %s \"%s\" in section \"%.*s\" has no effect", what, name,
			(int)e->section_len, e->path);
	} else {
		cn_conf_diag_warn(
			d, e->file, e->line, "unknown %s \"%s\" has no effect", what, name);
	}
}

/* Free text keeps comments and quotes, as in Corosync. Commands may need them. */
static void warn_decorated(const struct cn_conf_item *e, struct cn_conf_diags *d)
{
	char what[64];

	if (cn_conf_text_decoration(e->value, what, sizeof what) &&
		strstr(e->path, ".heuristics.exec_") == NULL) {
		cn_conf_diag_warn(d, e->file, e->line,
			"%s is \"%s\": %s is part of the value, as in Corosync; if that is not "
			"meant, remove it on all nodes",
			e->path, e->value, what);
	}
}

static void check_value(
	const struct cn_schema_row *row, const struct cn_conf_item *e, struct cn_conf_diags *d)
{
	struct cn_schema_value v;
	char allowed[256];
	char text[CN_CONF_LINE_MAX + 1];
	bool logging = strncmp(e->path, "logging.", 8) == 0;
	enum cn_schema_result r = cn_schema_value(row, e->value, &v);

	if (r == CN_SCHEMA_OK) {
		if ((row->flags & CN_SCHEMA_BARE) == 0) {
			warn_decorated(e, d);
		}
		return;
	}
	(void)cn_schema_allowed(row, allowed, sizeof allowed);
	if ((row->flags & CN_SCHEMA_LENIENT) != 0 &&
		cn_conf_normalise_value(row, e->value, text, sizeof text)) {
		cn_conf_diag_warn(d, e->file, e->line,
			"%s is \"%s\", so the default \"%s\" applies, as in Corosync: only the "
			"exact word counts, without a comment; write \"%s: %s\" if that is meant",
			e->path, e->value, row->deflt, strrchr(e->path, '.') + 1, text);
		return;
	}
	if ((row->flags & CN_SCHEMA_LENIENT) != 0) {
		cn_conf_diag_warn(d, e->file, e->line,
			"%s is \"%s\" and is ignored: the default \"%s\" applies; expected %s",
			e->path, e->value, row->deflt, allowed);
		return;
	}
	cn_conf_diag_error(d, logging ? CN_CONF_STAGE_LOGGING : CN_CONF_STAGE_PARSE, e->file,
		e->line, "%s is \"%s\"%s%s: expected %s", e->path, e->value,
		cn_conf_text_non_ascii(e->value, text, sizeof text),
		r == CN_SCHEMA_NOT_A_NUMBER ? ", not a number" : "", allowed);
}

void cn_schema_check(const struct cn_conf_tree *t, struct cn_conf_diags *d)
{
	for (size_t i = 0; i < t->n; i++) {
		const struct cn_conf_item *e = &t->items[i];
		if (e->kind == CN_CONF_DROPPED ||
			!cn_schema_section_known(e->path, e->section_len)) {
			continue; /* its unknown section has been named already */
		}
		if (e->kind == CN_CONF_SECTION) {
			if (!cn_schema_section_known(e->path, strlen(e->path))) {
				warn_unknown(e, d);
			}
			continue;
		}
		const struct cn_schema_row *row = cn_schema_find(e->path);
		if (row == NULL) {
			warn_unknown(e, d);
			continue;
		}
		if ((row->flags & CN_SCHEMA_OBSOLETE) != 0) {
			cn_conf_diag_warn(
				d, e->file, e->line, "%s is obsolete: %s", e->path, row->help);
		}
		check_value(row, e, d);
	}
}
