/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of findings about a configuration. Filled by the rest of this folder; prints nothing.
 */
#include "controlplane/config/conf_diag.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct cn_conf_diag *slot(struct cn_conf_diags *d, bool error)
{
	if (d->n >= CN_CONF_DIAG_MAX) {
		d->n_dropped++;
		if (!error || d->n_errors > 1) {
			return NULL;
		}
		free(d->d[--d->n].text); /* warnings must not hide why a file is refused */
	}
	if (d->n == d->cap) {
		size_t cap = d->cap == 0 ? 8 : 2 * d->cap;
		struct cn_conf_diag *p = realloc(d->d, cap * sizeof *p);
		if (p == NULL) {
			d->nomem = true;
			return NULL;
		}
		d->d = p;
		d->cap = cap;
	}
	return &d->d[d->n];
}

__attribute__((format(printf, 5, 0))) static void append(struct cn_conf_diags *d, bool error,
	const char *file, uint32_t line, const char *fmt, va_list ap)
{
	char text[CN_CONF_DIAG_TEXT];
	int at = 0;
	struct cn_conf_diag *e = slot(d, error);

	if (e == NULL) {
		return;
	}
	if (file != NULL && line != 0) {
		at = snprintf(text, sizeof text, "%.500s:%u: ", file, line);
	} else if (file != NULL) {
		at = snprintf(text, sizeof text, "%.500s: ", file);
	}
	(void)vsnprintf(text + at, sizeof text - (size_t)at, fmt, ap); /* cutting is fine */
	size_t len = strlen(text) + 1;
	e->text = malloc(len);
	if (e->text == NULL) {
		d->nomem = true;
		return;
	}
	memcpy(e->text, text, len);
	e->error = error;
	e->needs_fix = false;
	e->line = line;
	d->n++;
}

void cn_conf_diag_error(struct cn_conf_diags *d, enum cn_conf_stage stage, const char *file,
	uint32_t line, const char *fmt, ...)
{
	va_list ap;

	if (d->n_errors == 0 || stage < d->stage) {
		d->stage = stage;
	}
	d->n_errors++;
	va_start(ap, fmt);
	append(d, true, file, line, fmt, ap);
	va_end(ap);
}

void cn_conf_diag_warn(
	struct cn_conf_diags *d, const char *file, uint32_t line, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	append(d, false, file, line, fmt, ap);
	va_end(ap);
}

enum cn_exit_status cn_conf_diag_exit_status(const struct cn_conf_diags *d)
{
	static const enum cn_exit_status statuses[] = {
		[CN_CONF_STAGE_PARSE] = CN_EXIT_CONFIG,
		[CN_CONF_STAGE_LOGGING] = CN_EXIT_LOGGING,
		[CN_CONF_STAGE_TOTEM] = CN_EXIT_CONFIG,
		[CN_CONF_STAGE_STATE_DIR] = CN_EXIT_STATE_DIR,
		[CN_CONF_STAGE_SERVICE] = CN_EXIT_SERVICE,
	};

	return d->n_errors == 0 ? CN_EXIT_OK : statuses[d->stage];
}

void cn_conf_diag_fini(struct cn_conf_diags *d)
{
	if (d == NULL) {
		return;
	}
	for (size_t i = 0; i < d->n; i++) {
		free(d->d[i].text);
	}
	free(d->d);
	*d = (struct cn_conf_diags){0};
}
