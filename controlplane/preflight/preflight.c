/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Predicts the refusals of the start. The vote rules are the votequorum engine's own code, run on
 * a private copy of the keys. Paths are examined with stat() and access() only.
 */
#include "controlplane/preflight/preflight.h"

#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/votequorum/vq_conf.h"
#include "controlplane/log/log.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define PROVIDER "corosync_votequorum"

static int check_votes(const struct cn_conf_job *j)
{
	struct cn_cmap_store *store;
	struct cn_vq_conf votes;
	int rc = cn_cmap_store_open(&store);

	if (rc != 0) {
		return rc;
	}
	rc = cn_cmap_conf_fill(cn_cmap_store_map(store), j->t, j->c);
	const char *why = rc == 0 ? cn_vq_conf_read(cn_cmap_store_map(store), NULL, &votes) : NULL;
	if (why != NULL) {
		cn_conf_job_error(j, CN_CONF_STAGE_SERVICE,
			cn_conf_job_written(j, votes.refused_key) ? votes.refused_key
								  : "quorum.provider",
			"%s", why);
	}
	cn_cmap_store_close(store);
	return rc;
}

int cn_preflight_quorum(const struct cn_conf_job *j)
{
	const struct cn_conf_item *provider = cn_conf_tree_get(j->t, "quorum.provider");

	if (provider == NULL || provider->value[0] == '\0') {
		return 0;
	}
	if (strcmp(provider->value, PROVIDER) != 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_SERVICE, provider->path,
			"quorum.provider is \"%s\": allowed is " PROVIDER, provider->value);
		return 0;
	}
	return check_votes(j);
}

/** @return 0 if files can be created in the directory; else an errno */
static int can_create_in(const char *dir)
{
	struct stat st;
	struct statfs fs;

	if (stat(dir, &st) != 0) {
		return errno;
	}
	if (!S_ISDIR(st.st_mode)) {
		return ENOTDIR;
	}
	if (access(dir, W_OK | X_OK) != 0) {
		return errno;
	}
	/* access() grants root everything, but these file systems take no new files. */
	return statfs(dir, &fs) == 0 && (fs.f_type == PROC_SUPER_MAGIC || fs.f_type == SYSFS_MAGIC)
		       ? EPERM
		       : 0;
}

/** Another user's permissions say nothing about the daemon's. */
static bool is_refusal(const struct cn_conf_env *env, int err)
{
	return err != 0 && (err != EACCES || env->root || env->is_daemon);
}

/** Whether the start creates `dir` when it creates `path`. */
static bool is_ancestor(const char *dir, const char *path)
{
	size_t len = strlen(dir);

	return strncmp(dir, path, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/** @return 0 if the daemon can append to the file; else an errno */
static int can_append(const struct cn_conf_job *j, const char *path)
{
	const char *runtime_dir = j->e->runtime_dir;
	char copy[CN_CONF_LINE_MAX + 1];
	struct stat st;

	if (stat(path, &st) == 0) {
		if (S_ISDIR(st.st_mode) || S_ISSOCK(st.st_mode)) {
			return S_ISDIR(st.st_mode) ? EISDIR : ENXIO;
		}
		return access(path, R_OK | W_OK) == 0 ? 0 : errno;
	}
	if (errno != ENOENT || path[0] == '\0' || path[strlen(path) - 1] == '/') {
		return errno;
	}
	(void)snprintf(copy, sizeof copy, "%s", path);
	const char *dir = dirname(copy); // NOLINT(concurrency-mt-unsafe): glibc's has no state
	int err = can_create_in(dir);
	if (err == ENOENT && (is_ancestor(dir, j->c->state_dir) ||
				     is_ancestor(dir, runtime_dir != NULL ? runtime_dir
									  : CN_CONF_RUNTIME_DIR))) {
		return 0;
	}
	return err;
}

static void check_log_file(const struct cn_conf_job *j, const struct cn_conf_log *log)
{
	char key[CN_CONF_PATH_MAX + 1] = "";
	int err = log->to_logfile && log->logfile != NULL ? can_append(j, log->logfile) : 0;

	/* The daemon starts on a full, read-only or failing disk, and retries the file. */
	if (!is_refusal(j->e, err) || err == EROFS || err == EIO) {
		return;
	}
	if (log->subsys != NULL) {
		(void)snprintf(key, sizeof key, "logging.logger_subsys.%s.logfile", log->subsys);
	}
	cn_conf_job_error(j, CN_CONF_STAGE_LOGGING,
		cn_conf_job_written(j, key) ? key : "logging.logfile",
		"log file %s: %s; %s, or write to_logfile: no", log->logfile, strerrordesc_np(err),
		err == ENOENT ? "create its directory" : "name a file that the daemon can write");
}

/* Sections of subsystems that the daemon does not have are never opened. */
static void check_log_files(const struct cn_conf_job *j)
{
	static const char *const names[] = CN_LOG_SUBSYS_NAMES;
	const struct cn_conf_logging *logging = &j->c->logging;
	size_t n_errors = j->d->n_errors;

	for (size_t s = 0; s < CN_ARRAY_LEN(names) && j->d->n_errors == n_errors; s++) {
		size_t i = 0;
		while (i < logging->n_subsys &&
			strcasecmp(logging->subsys[i].subsys, names[s]) != 0) {
			i++;
		}
		check_log_file(j, i < logging->n_subsys ? &logging->subsys[i] : &logging->all);
	}
}

/** @return 0 if the daemon can create the directory or keep its ring id there; else an errno */
static int can_keep_state(const struct cn_conf_job *j, const char *dir)
{
	char path[CN_CONF_LINE_MAX + 32];
	int err = can_create_in(dir);

	if (err == EACCES || err == EROFS) {
		(void)snprintf(
			path, sizeof path, "%s/ringid_%u", dir, j->c->nodes[j->c->local].nodeid);
		return access(path, W_OK) == 0 ? 0 : err;
	}
	(void)snprintf(path, sizeof path, "%s", dir);
	/* The start creates missing parents; "." and "/" end the way up. */
	for (char *up = path; err == ENOENT && strlen(up) > (up[0] == '.');) {
		up = dirname(up); // NOLINT(concurrency-mt-unsafe): glibc's has no state
		err = can_create_in(up);
	}
	return err;
}

static void check_state_dir(const struct cn_conf_job *j)
{
	const char *dir = j->c->system.state_dir;
	int err = dir != NULL ? can_keep_state(j, dir) : 0;
	bool is_reload = j->e->runs_as != 0;

	/* A running daemon outlasts a disk that fails, and must still follow the nodelist. */
	if (is_refusal(j->e, err) && !(is_reload && (err == EROFS || err == EIO))) {
		cn_conf_job_error(j, CN_CONF_STAGE_STATE_DIR, "system.state_dir",
			"state directory %s: %s; name a directory that the daemon can create and "
			"write",
			dir, strerrordesc_np(err));
	}
}

int cn_preflight_check(const struct cn_conf_job *j)
{
	check_log_files(j);
	check_state_dir(j);
	return cn_preflight_quorum(j);
}
