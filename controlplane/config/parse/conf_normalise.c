/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Other spellings of values. Numbers, words and addresses are rewritten, because Corosync refuses
 * the other spellings. Free text and the keys that Corosync reads leniently are not: a node that
 * read them differently could not share a ring with it. cn_schema_check() warns about those.
 */
#include "controlplane/config/parse/conf_normalise.h"

#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/parse/conf_text.h"

#include <stdlib.h>
#include <string.h>

#define N_SYNONYMS 6u

static const char *const synonyms[][N_SYNONYMS] = {
	{"no", "off", "0", "false", "disabled", "n"},
	{"yes", "on", "1", "true", "enabled", "y"},
};

static bool is_valid(const struct cn_schema_row *row, const char *text)
{
	struct cn_schema_value v;

	return cn_schema_value(row, text, &v) == CN_SCHEMA_OK;
}

/** @return the row's own word for yes or no, if the text is another one; else the text */
static const char *own_synonym(const struct cn_schema_row *row, const char *text)
{
	for (size_t truth = 0; truth < CN_ARRAY_LEN(synonyms); truth++) {
		const char *own = NULL;
		bool meant = false;
		for (size_t i = N_SYNONYMS; i-- > 0;) {
			own = is_valid(row, synonyms[truth][i]) ? synonyms[truth][i] : own;
			meant = meant || strcmp(text, synonyms[truth][i]) == 0;
		}
		if (meant && own != NULL) {
			return own;
		}
	}
	return text;
}

/** @return the code point of a name of RFC 2474, 2597 or 3246, or of a hex number; -1: none */
static long dscp_of(const char *s)
{
	size_t len = strlen(s);
	char *end;

	if (len == 3 && strncmp(s, "cs", 2) == 0 && s[2] >= '0' && s[2] <= '7') {
		return 8L * (s[2] - '0');
	}
	if (len == 4 && strncmp(s, "af", 2) == 0 && s[2] >= '1' && s[2] <= '4' && s[3] >= '1' &&
		s[3] <= '3') {
		return 8L * (s[2] - '0') + 2L * (s[3] - '0');
	}
	if (strncmp(s, "0x", 2) == 0) {
		long v = strtol(s, &end, 16);
		return *end == '\0' ? v : -1;
	}
	return strcmp(s, "ef") == 0 ? 46 : -1;
}

/** In a user, a group or the arguments of a device, a '#' within a word is part of the name. */
static bool has_hash_in_name(const struct cn_schema_row *row, const char *text)
{
	const char *hash = strchr(text, '#');

	return (row->flags & CN_SCHEMA_HASH) != 0 && hash != NULL && hash != text &&
	       strchr(" \t", hash[-1]) == NULL && strchr(" \t", hash[1]) == NULL;
}

bool cn_conf_normalise_value(
	const struct cn_schema_row *row, const char *text, char *ret, size_t cap)
{
	char copy[CN_CONF_LINE_MAX + 1];

	(void)snprintf(copy, sizeof copy, "%s", text);
	char *bare = cn_conf_text_bare(copy);
	const char *meant = bare;
	if (row->type != CN_SCHEMA_STR || row->words != NULL ||
		(row->flags & CN_SCHEMA_ANYCASE) != 0) {
		cn_conf_text_lower(bare);
	}
	if (!is_valid(row, bare) && (row->words != NULL || (row->flags & CN_SCHEMA_SWITCH) != 0)) {
		meant = own_synonym(row, bare);
	}
	if ((row->flags & CN_SCHEMA_DSCP) != 0 && dscp_of(bare) >= 0) {
		(void)snprintf(ret, cap, "%ld", dscp_of(bare));
	} else {
		(void)snprintf(ret, cap, "%s", meant);
	}
	/* `provider: # corosync_votequorum` must not turn into a cluster without quorum. */
	return ret[0] != '\0' && is_valid(row, ret);
}

static int rewrite(struct cn_conf_tree *t, size_t idx, bool *has_invisible)
{
	const struct cn_conf_item *item = &t->items[idx];
	const struct cn_schema_row *row = cn_schema_find(item->path);
	char text[CN_CONF_LINE_MAX + 1];

	if (row == NULL || has_hash_in_name(row, item->value) ||
		((row->flags & CN_SCHEMA_BARE) == 0 && is_valid(row, item->value))) {
		return 0;
	}
	bool strict = (row->flags & CN_SCHEMA_LENIENT) == 0;
	(void)snprintf(text, sizeof text, "%s", item->value);
	*has_invisible |= strict && cn_conf_text_make_visible(text);
	if (!cn_conf_normalise_value(row, item->value, text, sizeof text) ||
		strcmp(text, item->value) == 0) {
		return 0;
	}
	/* Corosync reads an unknown word of a lenient key as the default. */
	return strict || strcmp(text, row->deflt) == 0 ? cn_conf_tree_set_value(t, idx, text) : 0;
}

static int make_visible(struct cn_conf_tree *t, size_t idx)
{
	char text[CN_CONF_LINE_MAX + 1];

	(void)snprintf(text, sizeof text, "%s", t->items[idx].value);
	return cn_conf_text_make_visible(text)
		       ? cn_conf_tree_set_value(t, idx, cn_conf_text_trim(text))
		       : 0;
}

int cn_conf_normalise_items(struct cn_conf_tree *t, size_t first, bool has_invisible)
{
	int err = 0;

	for (size_t i = first; i < t->n && err == 0; i++) {
		if (t->items[i].kind == CN_CONF_ITEM) {
			err = rewrite(t, i, &has_invisible);
		}
	}
	for (size_t i = first; i < t->n && err == 0 && has_invisible; i++) {
		err = make_visible(t, i);
	}
	return err;
}
