/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet conf show`: the configuration in effect at the daemon, and where each value comes
 * from: the file, a client that has set it since, or the default. The values are those of the
 * daemon's database; the file is read here. The verbs that need no daemon go on to cmd_conf.c.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/pages.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/parse/conf_parse.h"
#include "controlplane/config/parse/conf_tree.h"
#include "controlplane/config/resolve/conf_env.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/integer.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** Longest value that is shown [bytes]. */
#define VALUE_MAX 512
/** What stands before a key where the daemon says which value is in effect. */
#define COMPUTED "runtime.config."
/** The key that says which file the daemon has read. */
#define FILE_KEY "runtime.coronet.config_file"

static int complain(const char *what, cs_error_t err)
{
	(void)fprintf(stderr, "coronet conf: %s: %s\n", what, cs_strerror(err));
	return CN_CMD_FAILED;
}

/** A number, by its type. */
static void number(char *buf, size_t cap, cmap_value_types_t type, const void *raw, size_t len)
{
	union {
		float f;
		double d;
	} real;

	if (type == CMAP_VALUETYPE_FLOAT || type == CMAP_VALUETYPE_DOUBLE) {
		memcpy(&real, raw, sizeof real);
		(void)snprintf(
			buf, cap, "%g", type == CMAP_VALUETYPE_FLOAT ? (double)real.f : real.d);
	} else if (type == CMAP_VALUETYPE_INT8 || type == CMAP_VALUETYPE_INT16 ||
		   type == CMAP_VALUETYPE_INT32 || type == CMAP_VALUETYPE_INT64) {
		(void)snprintf(buf, cap, "%" PRId64, cn_integer_load_signed(raw, len));
	} else {
		(void)snprintf(buf, cap, "%" PRIu64, cn_integer_load(raw, len));
	}
}

/** The value of a key as text. @return CS_OK or an error */
static cs_error_t value_of(cmap_handle_t h, const char *key, char *buf, size_t cap)
{
	char raw[VALUE_MAX] = "";
	size_t len = sizeof raw;
	cmap_value_types_t type;
	cs_error_t err = cmap_get(h, key, raw, &len, &type);

	if (err == CS_ERR_INVALID_PARAM) {
		(void)snprintf(buf, cap, "(more than %d bytes)", VALUE_MAX);
		return CS_OK;
	}
	if (err != CS_OK) {
		return err;
	}
	if (type == CMAP_VALUETYPE_STRING) {
		(void)snprintf(buf, cap, "%.*s", (int)CN_MIN(len, sizeof raw), raw);
	} else if (type == CMAP_VALUETYPE_BINARY) {
		(void)snprintf(buf, cap, "(%zu bytes)", len);
	} else {
		number(buf, cap, type, raw, len);
	}
	return CS_OK;
}

/** What the daemon has made of a number. @return false: it is in effect as it was set */
static bool is_computed(cmap_handle_t h, const char *key, const char *value, char *buf, size_t cap)
{
	char computed[sizeof COMPUTED + CMAP_KEYNAME_MAXLEN];

	(void)snprintf(computed, sizeof computed, COMPUTED "%s", key);
	return value[strspn(value, "0123456789")] == '\0' && /* a yes is a 1 there */
	       value_of(h, computed, buf, cap) == CS_OK && strcmp(buf, value) != 0;
}

/** One key of the database that the configuration knows. */
static void show_key(
	cmap_handle_t h, const struct cn_conf_tree *t, const char *key, const char *value)
{
	const struct cn_conf_item *item = cn_conf_tree_get(t, key);
	char effect[VALUE_MAX];

	if (is_computed(h, key, value, effect, sizeof effect)) {
		(void)printf("%s = %s (computed: ", key, effect);
		if (item != NULL && strcmp(item->value, value) == 0) {
			(void)printf("%s:%u says %s)\n", item->file, item->line, value);
		} else {
			(void)printf("set to %s at run time)\n", value);
		}
	} else if (item == NULL) {
		(void)printf(
			"%s = %s (set at run time, or removed from the file since)\n", key, value);
	} else if (strcmp(item->value, value) == 0) {
		(void)printf("%s = %s (%s:%u)\n", key, value, item->file, item->line);
	} else {
		(void)printf("%s = %s (set at run time, or the file has changed: %s:%u says %s)\n",
			key, value, item->file, item->line, item->value);
	}
}

/** Keys that the file or a client has set. */
static int show_set(cmap_handle_t h, const struct cn_conf_tree *t)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	char value[VALUE_MAX];
	cmap_iter_handle_t it;
	cs_error_t err = cmap_iter_init(h, NULL, &it);

	while (err == CS_OK) {
		err = cmap_iter_next(h, it, key, NULL, NULL);
		if (err == CS_OK && cn_schema_find(key) != NULL &&
			value_of(h, key, value, sizeof value) == CS_OK) {
			show_key(h, t, key, value);
		}
	}
	return err == CS_ERR_NO_SECTIONS ? CN_CMD_OK : complain("cannot read the cmap keys", err);
}

/** What the daemon says is in effect for a key that nobody has set. @return false: nothing */
static bool computed_of(cmap_handle_t h, const struct cn_schema_row *row, char *buf, size_t cap)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];

	(void)snprintf(key, sizeof key, COMPUTED "%s", row->key);
	if (value_of(h, key, buf, cap) != CS_OK) {
		return false;
	}
	if (row->type == CN_SCHEMA_BOOL) { /* a number there */
		return cn_schema_word(row->words, buf[0] == '1', buf, cap);
	}
	return true;
}

/** Ends a line of show_defaults(). @param item what the file says of the key now; NULL: nothing */
static void end_line(const struct cn_conf_item *item)
{
	if (item != NULL) {
		(void)printf("; the file has changed: %s:%u says %s", item->file, item->line,
			item->value);
	}
	(void)puts(")");
}

/** Keys that the daemon has from nobody: what it has computed, else the default. */
static void show_defaults(cmap_handle_t h, const struct cn_conf_tree *t)
{
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const struct cn_schema_row *row = &cn_schema_rows[i];
		const struct cn_conf_item *item = cn_conf_tree_get(t, row->key);
		char value[VALUE_MAX];

		if (strpbrk(row->key, "#*") != NULL ||
			(row->flags & (CN_SCHEMA_KEPT | CN_SCHEMA_OBSOLETE)) != 0 ||
			cmap_get(h, row->key, NULL, NULL, NULL) == CS_OK) {
			continue;
		}
		if (computed_of(h, row, value, sizeof value) &&
			(row->deflt == NULL || strcmp(row->deflt, value) != 0)) {
			const char *doc = row->deflt_doc != NULL ? row->deflt_doc : row->deflt;
			(void)printf("%s = %s (computed%s%s", row->key, value,
				doc == NULL              ? ""
				: row->deflt_doc != NULL ? ": "
							 : ": the default is ",
				doc != NULL ? doc : "");
			end_line(item);
		} else if (row->deflt != NULL) {
			/* Some defaults, like -1, mean something to the program only. */
			(void)printf("%s = %s (default", row->key,
				row->deflt_doc != NULL ? row->deflt_doc : row->deflt);
			end_line(item);
		}
	}
}

/** Says why a file has not been parsed. Without an error in `d`, memory has run out. */
static void explain_failure(const char *path, const struct cn_conf_diags *d)
{
	for (size_t i = 0; i < d->n; i++) {
		if (d->d[i].error) { /* it names its file */
			(void)fprintf(stderr, "coronet conf: %s\n", d->d[i].text);
		}
	}
	if (d->n_errors == 0) {
		(void)fprintf(stderr, "coronet conf: %s: %s\n", path, strerror(ENOMEM));
	} else if (cn_schema_find(path) != NULL) {
		(void)fprintf(stderr,
			"The argument is a file, not a key. Try: coronet conf show | grep %s\n",
			path);
	}
}

/** @param path what the daemon has read; NULL: it is asked. @return enum cn_cmd_status */
static int show(const char *path)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_tree t = {0};
	char *told = NULL;
	cmap_handle_t h;
	cs_error_t err = cmap_initialize(&h);
	int status;

	if (err == CS_OK && path == NULL) {
		err = cmap_get_string(h, FILE_KEY, &told);
		path = told;
	}
	if (err != CS_OK) {
		return complain("the daemon is not responding", err);
	}
	if (cn_conf_parse_file(&t, &d, path) != 0 || cn_conf_tree_seal(&t) != 0) {
		explain_failure(path, &d);
		status = CN_CMD_FAILED;
	} else {
		status = show_set(h, &t);
		show_defaults(h, &t);
	}
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	free(told);
	(void)cmap_finalize(h); /* the program ends anyway */
	return status;
}

int cn_cmd_config(int argc, char **argv)
{
	struct cn_pages pages;
	char errbuf[256];

	if (argc < 2 || strcmp(argv[1], "show") != 0) {
		return cn_cmd_conf(argc, argv);
	}
	if (argc == 3 && argv[2][0] == '-' && access(argv[2], F_OK) != 0) {
		(void)cn_args_refuse_word(argv[2]);
		return CN_CMD_FAILED; /* as for any file that is missing */
	}
	if (!cn_args_end_at(argc, argv, 3)) {
		return CN_CMD_USAGE;
	}
	/* It tells apart a daemon that is not there, hangs, or does not admit us. */
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet conf: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	cn_pages_close(&pages);
	return show(argc == 3 ? argv[2] : NULL);
}
