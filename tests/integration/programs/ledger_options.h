/* SPDX-License-Identifier: BSD-3-Clause */
/* The NAME=VALUE arguments of the programs that ledger.py starts, and their way into the group. */
#ifndef LEDGER_OPTIONS_H
#define LEDGER_OPTIONS_H

#include <coronet/coronet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char **options;

static inline const char *text(const char *name)
{
	for (char **o = options; *o != NULL; o++) {
		if (strncmp(*o, name, strlen(name)) == 0 && (*o)[strlen(name)] == '=') {
			return *o + strlen(name) + 1;
		}
	}
	return NULL;
}

static inline uint64_t number_of(const char *name)
{
	return text(name) != NULL ? strtoull(text(name), NULL, 10) : 0;
}

static inline cs_error_t join(coronet_group_t *ret)
{
	struct coronet_node_options settings = {.size = sizeof settings,
		.config_file = text("conf"),
		.engine_dir = text("engines"),
		.runtime_dir = getenv("CORONET_RUNTIME_DIR")};
	struct coronet_node *node = NULL;
	char why[256] = "";
	cs_error_t rc = CS_ERR_TRY_AGAIN;

	if (settings.config_file != NULL &&
		coronet_node_open(&settings, &node, why, sizeof why) != CS_OK) {
		(void)fprintf(stderr, "%s\n", why);
		exit(3);
	}
	for (int i = 0; i < 6000 && (rc == CS_ERR_TRY_AGAIN || rc == CS_ERR_LIBRARY); i++) {
		(void)poll(NULL, 0, i != 0 ? 10 : 0);
		rc = node != NULL ? coronet_node_join(node, "ledger", ret)
				  : coronet_join("ledger", ret);
	}
	return rc;
}

#endif
