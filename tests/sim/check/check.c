/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of violations that all checkers write to.
 */
#include "tests/sim/check/check.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void cn_check_fail(struct cn_check *c, const char *id, uint32_t rec, const char *fmt, ...)
{
	va_list ap;

	if (c->n < CN_CHECK_MAX) {
		struct cn_violation *v = &c->v[c->n];
		(void)snprintf(v->id, sizeof v->id, "%s", id);
		v->rec = rec;
		va_start(ap, fmt);
		(void)vsnprintf(v->text, sizeof v->text, fmt, ap); /* cut if too long */
		va_end(ap);
	}
	c->n++;
}

bool cn_check_has(const struct cn_check *c, const char *id)
{
	for (uint32_t i = 0; i < c->n && i < CN_CHECK_MAX; i++) {
		if (strcmp(c->v[i].id, id) == 0) {
			return true;
		}
	}
	return false;
}
