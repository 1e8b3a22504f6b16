/* SPDX-License-Identifier: BSD-3-Clause */
/* The state directory; see conf_state_dir.h. */
#include "controlplane/config/apply/conf_state_dir.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

/** Any path that is cut to this length is still too long for the kernel, which then says so. */
#define TEXT_MAX (2 * PATH_MAX)

static bool is_below(const char *path, const char *folder)
{
	const size_t len = strlen(folder);

	return strncmp(path, folder, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/** Does a reboot empty this directory? A daemon in /tmp is a trial, and takes its state along. */
static bool is_volatile(const struct cn_conf_env *e, const char *dir)
{
	return is_below(dir, "/run") || is_below(dir, "/var/run") || is_below(dir, "/dev/shm") ||
	       (e->is_embedded && is_below(dir, "/tmp"));
}

/** Nodes of different clusters can have one id, so each runtime directory has a folder of its own:
 * /run/orders has run-orders. */
static void append_name(const struct cn_conf_env *e, char dir[TEXT_MAX])
{
	size_t len = strlen(dir);
	char separator = '/';

	for (const char *c = e->runtime_dir; c != NULL && *c != '\0' && len + 2 < TEXT_MAX; c++) {
		if (*c != '/') {
			if (c == e->runtime_dir || c[-1] == '/') {
				dir[len++] = separator;
				separator = '-';
			}
			dir[len++] = *c;
		}
	}
	dir[len] = '\0';
}

/** The default of a node without STATE_DIRECTORY. @param old the runtime directory's, or
 * Corosync's */
static void choose_builtin(const struct cn_conf_env *e, const char *old, char ret[TEXT_MAX])
{
	const bool is_corosyncs = e->root && e->runtime_dir == NULL;

	if (!is_corosyncs && !is_volatile(e, old)) {
		(void)snprintf(ret, TEXT_MAX, "%s", old);
		return;
	}
	if (!e->root && e->state_home != NULL && e->state_home[0] == '/') {
		(void)snprintf(ret, TEXT_MAX, "%s/coronet", e->state_home);
	} else if (!e->root && e->home != NULL && e->home[0] == '/') {
		(void)snprintf(ret, TEXT_MAX, "%s/.local/state/coronet", e->home);
	} else {
		(void)snprintf(ret, TEXT_MAX, CN_CONF_STATE_DIR);
	}
	append_name(e, ret);
}

/** The first directory that systemd passes, or nothing. An application has its own files there, and
 * may restore them from a backup. So its node goes there only for lack of another lasting place. */
static void choose_passed(const struct cn_conf_env *e, const char *old, char ret[TEXT_MAX])
{
	const bool is_used = !e->is_embedded || is_volatile(e, old);
	const int len = is_used && e->state_dirs != NULL ? (int)strcspn(e->state_dirs, ":") : 0;

	ret[0] = '\0';
	if (len != 0) {
		(void)snprintf(ret, TEXT_MAX, "%.*s%s", len, e->state_dirs,
			e->is_embedded ? "/coronet" : "");
	}
	if (len != 0 && e->is_embedded) {
		append_name(e, ret);
	}
}

int cn_conf_state_dir_apply(struct cn_conf_job *j)
{
	const struct cn_conf_env *e = j->e;
	struct cn_conf *c = j->c;
	char old[TEXT_MAX] = CN_CONF_COROSYNC_STATE_DIR;
	char builtin[TEXT_MAX];
	char passed[TEXT_MAX];
	int err;

	if (c->system.state_dir != NULL) {
		return cn_conf_string(&c->state_dir, c->system.state_dir);
	}
	if (e->runtime_dir != NULL || !e->root) {
		(void)snprintf(old, sizeof old, "%s/state",
			e->runtime_dir != NULL ? e->runtime_dir : CN_CONF_RUNTIME_DIR);
	}
	choose_builtin(e, old, builtin);
	choose_passed(e, old, passed);
	/* Root's embedded node has a lasting place of its own, unless that is read-only. */
	const bool is_passed =
		passed[0] != '\0' && (!e->is_embedded || !e->root || e->has_read_only_state);
	const char *dir = is_passed ? passed : builtin;
	const char *other = is_passed || passed[0] == '\0' ? builtin : passed;

	if (e->mounts_corosync_state && strcmp(dir, CN_CONF_STATE_DIR) == 0) {
		dir = CN_CONF_COROSYNC_STATE_DIR;
	}
	/* A daemon whose unit names a directory of its own must not run without that. */
	c->may_stay_in_former =
		strcmp(dir, old) != 0 &&
		(e->is_embedded || dir != passed || strcmp(dir, CN_CONF_STATE_DIR) == 0);
	err = cn_conf_string(&c->state_dir, dir);
	if (err == 0 && strcmp(c->state_dir, CN_CONF_STATE_DIR) == 0) {
		c->corosync_state_dir = CN_CONF_COROSYNC_STATE_DIR;
	}
	err = err != 0 ? err : cn_conf_string(&c->former_state_dirs[0], old);
	return err != 0 ? err : cn_conf_string(&c->former_state_dirs[1], other);
}
