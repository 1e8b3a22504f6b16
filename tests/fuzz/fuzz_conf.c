/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: a configuration file, through grammar, schema, apply, print and diff, on a host that
 * needs no network.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_diff.h"
#include "controlplane/config/conf_print.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/support/fake_host.h"

#include <stdlib.h>
#include <string.h>

static void count(void *env, const char *path, const struct cn_schema_row *row, const char *value)
{
	size_t *n = env;

	if (row == NULL || !cn_conf_tree_path_ok(path) || strlen(value) > CN_CONF_LINE_MAX) {
		abort();
	}
	(*n)++;
}

static void apply(const struct cn_conf_tree *t, struct cn_conf_diags *d)
{
	struct cn_conf_env e;
	struct cn_conf c;
	size_t n = 0;

	cn_fake_host(&e);
	if (cn_conf_apply(t, &e, d, &c) == 0) {
		cn_conf_print_each(&c, count, &n);
		if (n == 0 || c.n_nodes == 0 || c.local >= c.n_nodes || c.totem.token_ms < 30) {
			abort();
		}
	} else if (d->n_errors == 0) {
		abort(); /* refused without a reason */
	}
	cn_conf_fini(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf_changes changes = {0};

	int err = cn_conf_parse_text(&t, &d, "fuzz.conf", (const char *)data, size, CN_CONF_ALL);
	if ((err == 0) != (d.n_errors == 0) || cn_conf_tree_seal(&t) != 0) {
		abort();
	}
	cn_schema_check(&t, &d);
	if (cn_conf_diff(&t, &t, &changes) != 0 || changes.n != 0) {
		abort();
	}
	cn_conf_diff_fini(&changes);
	if (d.n_errors == 0) {
		apply(&t, &d);
	}
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	return 0;
}
