/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds and reads a large configuration. It uses the real host description, so that the cache of
 * resolved names takes part.
 */
#include "tests/unit/support/large_conf.h"

#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_print.h"
#include "controlplane/preflight/preflight.h"

#include <stdio.h>
#include <string.h>

char *cn_large_conf_text(unsigned n_nodes)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	if (out == NULL) {
		return NULL;
	}
	(void)fputs("totem {\nversion: 2\ncrypto_cipher: none\n}\n"
		    "quorum {\nprovider: corosync_votequorum\n}\n"
		    "nodelist {\n",
		out);
	for (unsigned id = 1; id <= n_nodes; id++) {
		(void)fprintf(out, "node {\nname: node%u\nnodeid: %u\n", id, id);
		for (unsigned link = 0; link < CN_CONF_LINKS; link++) {
			(void)fprintf(out, "ring%u_addr: 127.%u.%u.%u\n", link, link + 1, id / 200,
				id % 200 + 1);
		}
		(void)fputs("}\n", out);
	}
	(void)fputs("}\n", out);
	(void)fclose(out);
	return text;
}

static bool use(const struct cn_conf_tree *t, const struct cn_conf_env *e, struct cn_conf_diags *d)
{
	struct cn_conf c;
	struct cn_conf_job job = {.t = t, .e = e, .c = &c, .d = d};
	FILE *out = fopen("/dev/null", "we");

	if (out == NULL) {
		return false;
	}
	cn_schema_check(t, d);
	/* The check of the votes fills a cmap store. */
	bool ok = cn_conf_apply(t, e, d, &c) == 0 && cn_preflight_check(&job) == 0 &&
		  cn_conf_print(out, &c) == 0;
	cn_conf_fini(&c);
	(void)fclose(out);
	return ok;
}

bool cn_large_conf_read(const char *text)
{
	struct cn_conf_diags d = {0};
	struct cn_conf_tree t = {0};
	struct cn_conf_env e;
	bool ok = cn_conf_env_system(&e, &d) == 0;

	e.nodeid = 1;
	ok = ok && cn_conf_parse_text(&t, &d, "large.conf", text, strlen(text), CN_CONF_ALL) == 0 &&
	     cn_conf_tree_seal(&t) == 0 && use(&t, &e, &d) && d.n == 0;
	cn_conf_tree_fini(&t);
	cn_conf_env_fini(&e);
	cn_conf_diag_fini(&d);
	return ok;
}
