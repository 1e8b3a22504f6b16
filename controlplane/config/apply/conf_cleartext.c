/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the lines that ask for encryption; see conf_cleartext.h. All lines of the file count, also
 * one that a later line overrides, or whose name is misspelt or stands in the wrong section.
 */
#include "controlplane/config/apply/conf_cleartext.h"

#include "controlplane/config/parse/conf_normalise.h"
#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/parse/conf_text.h"
#include "rings/base/bits.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/** A key that asks for encryption. */
struct request {
	const char *key;
	const char *off;   /**< the value that asks for nothing; NULL: there is none */
	bool is_switch;    /**< it turns encryption on, so no other line can take it back */
	bool needs_cipher; /**< a hash alone does not use it */
};

/* Switches come first: setting one to off can settle the other lines too. */
static const struct request requests[] = {
	{"totem.secauth", "off", true, true},
	{"totem.crypto_cipher", "none", true, true},
	{"totem.crypto_hash", "none", true, false},
	{"coronet.crypto_gcm", "no", false, true},
	{"totem.crypto_model", NULL, false, false},
	{"totem.keyfile", NULL, false, false},
	{CN_CONF_SECRET_PATH, NULL, false, false},
};

static bool has_hash(const struct cn_conf *c)
{
	return strcmp(c->totem.crypto_hash, "none") != 0;
}

static const char *name_of(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot != NULL ? dot + 1 : path;
}

/** Applications may use any name in their own sections. */
static bool is_meant_as(const struct cn_conf_item *e, const struct request *r)
{
	size_t section_len = strcspn(r->key, ".");
	const char *name = name_of(e->path);
	char path[2 * CN_CONF_PATH_MAX];
	char nearest[CN_CONF_PATH_MAX + 1];

	if (cn_schema_find(e->path) != NULL) {
		return strcmp(e->path, r->key) == 0;
	}
	if (name != e->path && !cn_schema_section_known(e->path, strcspn(e->path, "."))) {
		return false;
	}
	/* `key` is too common a word to be taken for the secret in another section, as a node's. */
	if (name != e->path && strcmp(r->key, CN_CONF_SECRET_PATH) == 0 &&
		strncmp(e->path, r->key, section_len + 1) != 0) {
		return false;
	}
	/* The search is too slow for each of a large file's unknown keys. */
	if (tolower((unsigned char)name[0]) != name_of(r->key)[0]) {
		return false;
	}
	(void)snprintf(path, sizeof path, "%.*s.%s", (int)section_len, r->key, name);
	cn_conf_text_lower(path);
	return cn_schema_nearest(path, section_len, false, nearest, sizeof nearest) &&
	       strcmp(nearest, name_of(r->key)) == 0;
}

static bool is_off(const struct cn_conf_item *e, const struct request *r)
{
	char word[CN_CONF_LINE_MAX + 1];

	/* `none` is no word of secauth, but says the same there as in a cipher. */
	return r->off != NULL && (strcasecmp(e->value, "none") == 0 ||
					 (cn_conf_normalise_value(cn_schema_find(r->key), e->value,
						  word, sizeof word) &&
						 strcmp(word, r->off) == 0));
}

/** A file that turns encryption off may keep its key and options for the way back. */
static bool is_turned_off(const struct cn_conf_job *j)
{
	for (const struct request *r = requests; r->is_switch; r++) {
		const struct cn_conf_item *e = cn_conf_tree_get(j->t, r->key);

		if (e != NULL && is_off(e, r)) {
			return true;
		}
	}
	return false;
}

/** @return true if the file may lack what this key asks for */
static bool is_settled(const struct cn_conf_job *j, const struct request *r)
{
	/* `secauth: on` beside `crypto_cipher: none` is a way to ask for a hash alone. */
	bool is_hash_alone = r == requests && cn_conf_job_written(j, "totem.crypto_cipher");

	return (has_hash(j->c) && (!r->needs_cipher || is_hash_alone)) ||
	       (!r->is_switch && is_turned_off(j));
}

const char *cn_conf_cleartext_transport_remedy(const struct cn_conf *c)
{
	if (cn_conf_is_knet(c) || c->totem.transport == CN_CONF_RDMA) {
		return "";
	}
	return c->totem.transport == CN_CONF_DPDK ? "`form: knet` in the section dpdk, "
						  : "`transport: knet`, ";
}

static void refuse(
	const struct cn_conf_job *j, const struct cn_conf_item *e, const struct request *r)
{
	const char *cause = "the file has no cipher";
	const char *clear = "write `crypto_cipher: none`";

	if (strcmp(e->path, r->key) != 0) {
		cause = "it is no known key in this place";
		clear = "remove this line";
	} else if (r->is_switch && cn_conf_tree_get(j->t, r->key) != e) {
		cause = "a later line overrides it";
		clear = "remove this line";
	} else if (r->is_switch) {
		cause = j->c->totem.secauth ? "a line with `none` overrides it"
					    : "only the exact word `on` counts, as in Corosync";
		clear = "write `secauth: off`";
	}
	cn_conf_diag_error(j->d, CN_CONF_STAGE_TOTEM, e->file, e->line,
		"%s asks for encryption, but messages would travel in the clear: %s. To encrypt "
		"them, write %s`crypto_cipher: aes256` and `crypto_hash: sha256` on all nodes. To "
		"stay in the clear, like the nodes that run with this file, %s",
		e->path, cause, cn_conf_cleartext_transport_remedy(j->c), clear);
}

void cn_conf_cleartext_check(const struct cn_conf_job *j)
{
	if (strcmp(j->c->totem.crypto_cipher, "none") != 0) {
		return;
	}
	for (const struct request *r = requests; r < requests + CN_ARRAY_LEN(requests); r++) {
		if (is_settled(j, r)) {
			continue;
		}
		for (const struct cn_conf_item *e = j->t->items; e < j->t->items + j->t->n; e++) {
			if (e->kind == CN_CONF_ITEM && is_meant_as(e, r) && !is_off(e, r)) {
				refuse(j, e, r);
				return;
			}
		}
	}
}
