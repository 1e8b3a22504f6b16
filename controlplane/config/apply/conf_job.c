/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the parts of the apply step have in common: messages with the line of a key, defaults and
 * values through the schema.
 */
#include "controlplane/config/apply/conf_job.h"

#include <stdarg.h>
#include <string.h>

void cn_conf_job_error(const struct cn_conf_job *j, enum cn_conf_stage stage, const char *key,
	const char *fmt, ...)
{
	char text[CN_CONF_DIAG_TEXT];
	const struct cn_conf_item *item = cn_conf_tree_get(j->t, key);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof text, fmt, ap); /* cutting is fine */
	va_end(ap);
	cn_conf_diag_error(j->d, stage, item != NULL ? item->file : j->c->file,
		item != NULL ? item->line : 0, "%s", text);
}

void cn_conf_job_warn(const struct cn_conf_job *j, const char *key, const char *fmt, ...)
{
	char text[CN_CONF_DIAG_TEXT];
	const struct cn_conf_item *item = cn_conf_tree_get(j->t, key);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof text, fmt, ap); /* cutting is fine */
	va_end(ap);
	cn_conf_diag_warn(j->d, item != NULL ? item->file : j->c->file,
		item != NULL ? item->line : 0, "%s", text);
}

bool cn_conf_job_written(const struct cn_conf_job *j, const char *key)
{
	return cn_conf_tree_get(j->t, key) != NULL;
}

int cn_conf_job_defaults(enum cn_schema_owner owner, void *base)
{
	for (size_t i = 0; i < cn_schema_rows_n; i++) {
		const struct cn_schema_row *row = &cn_schema_rows[i];
		struct cn_schema_row any =
			*row; /* a default may lie outside of what may be written */
		struct cn_schema_value v;
		any.min = any.max = 0;
		if (row->owner != owner || row->offset == 0 || row->deflt == NULL) {
			continue;
		}
		enum cn_schema_result r = cn_schema_value(&any, row->deflt, &v);
		cn_assert(r == CN_SCHEMA_OK);
		int err = cn_schema_store(row, &v, base);
		if (err != 0) {
			return err;
		}
	}
	return 0;
}

int cn_conf_job_store(const struct cn_schema_row *row, const struct cn_conf_item *item, void *base)
{
	struct cn_schema_value v;

	if (cn_schema_value(row, item->value, &v) != CN_SCHEMA_OK) {
		return 0;
	}
	if (row->type <= CN_SCHEMA_U64 && v.u == 0 && (row->flags & CN_SCHEMA_ZERO_DEFAULT) != 0) {
		return 0;
	}
	return cn_schema_store(row, &v, base);
}

size_t cn_conf_job_range(const struct cn_conf_job *j, const char *prefix, size_t *ret_first)
{
	size_t len = strlen(prefix);
	size_t n = 0;

	*ret_first = 0;
	for (size_t i = 0; i < j->t->n_sorted; i++) {
		if (strncmp(j->t->sorted[i]->path, prefix, len) != 0) {
			continue;
		}
		*ret_first = n == 0 ? i : *ret_first;
		n++;
	}
	return n;
}
