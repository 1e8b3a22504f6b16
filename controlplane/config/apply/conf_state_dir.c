/* SPDX-License-Identifier: BSD-3-Clause */
/* The state directory; see conf_state_dir.h. */
#include "controlplane/config/apply/conf_state_dir.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

/** Writes a directory beside Corosync's, whose package deletes that one when it is purged. */
static void choose_builtin(const struct cn_conf_env *e, const char *old, char ret[PATH_MAX])
{
	const bool is_old = e->runtime_dir != NULL || !e->root || e->mounts_corosync_state;

	(void)snprintf(ret, PATH_MAX, "%s", is_old ? old : CN_CONF_STATE_DIR);
}

int cn_conf_state_dir_apply(struct cn_conf_job *j)
{
	const struct cn_conf_env *e = j->e;
	struct cn_conf *c = j->c;
	char old[PATH_MAX] = CN_CONF_COROSYNC_STATE_DIR;
	char builtin[PATH_MAX];
	char passed[PATH_MAX] = "";
	int err;

	if (c->system.state_dir != NULL) {
		return cn_conf_string(&c->state_dir, c->system.state_dir);
	}
	if (e->runtime_dir != NULL || !e->root) {
		(void)snprintf(old, sizeof old, "%s/state",
			e->runtime_dir != NULL ? e->runtime_dir : CN_CONF_RUNTIME_DIR);
	}
	choose_builtin(e, old, builtin);
	if (e->state_dirs != NULL) {
		(void)snprintf(passed, sizeof passed, "%.*s", (int)strcspn(e->state_dirs, ":"),
			e->state_dirs);
	}
	err = cn_conf_string(&c->state_dir, passed[0] != '\0' ? passed : builtin);
	if (err == 0 && strcmp(c->state_dir, CN_CONF_STATE_DIR) == 0) {
		c->corosync_state_dir = CN_CONF_COROSYNC_STATE_DIR;
	}
	err = err != 0 ? err : cn_conf_string(&c->former_state_dirs[0], old);
	return err != 0 ? err : cn_conf_string(&c->former_state_dirs[1], builtin);
}
