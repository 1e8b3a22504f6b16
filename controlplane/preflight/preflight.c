/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Predicts the refusals of the start. The vote rules are the votequorum engine's own code, run on
 * a private copy of the keys. Paths are examined with stat() and access() only.
 */
#include "controlplane/preflight/preflight.h"

#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/config/apply/conf_crypto.h"
#include "controlplane/config/sbd.h"
#include "controlplane/engines/votequorum/vq_conf.h"
#include "controlplane/log/log.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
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
			"quorum.provider is \"%s\": expected " PROVIDER, provider->value);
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

/** Replaces a dangling symbolic link by the path that open() would create. */
static void follow_links(char path[PATH_MAX])
{
	char target[PATH_MAX];
	ssize_t len;

	for (unsigned hops = 0;
		hops < MAXSYMLINKS && (len = readlink(path, target, sizeof target)) > 0; hops++) {
		const char *slash = strrchr(path, '/');
		size_t at = target[0] != '/' && slash != NULL ? (size_t)(slash - path) + 1 : 0;
		(void)snprintf(path + at, PATH_MAX - at, "%.*s", (int)len, target);
	}
}

/** @return 0 if the daemon can append to the file; else an errno */
static int can_append(const struct cn_conf_job *j, const char *path)
{
	const char *runtime_dir = j->e->runtime_dir;
	char copy[PATH_MAX];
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
	follow_links(copy);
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
static int can_keep_state(const char *dir)
{
	char path[PATH_MAX];
	struct stat st;
	int err = can_create_in(dir);

	(void)snprintf(path, sizeof path, "%s", dir);
	/* The start creates missing parents; "." and "/" end the way up. */
	for (char *up = path; err == ENOENT && strlen(up) > (up[0] == '.');) {
		if (lstat(up, &st) == 0) {
			break; /* a dangling symbolic link, which mkdir() does not follow */
		}
		up = dirname(up); // NOLINT(concurrency-mt-unsafe): glibc's has no state
		err = can_create_in(up);
	}
	return err;
}

static void check_state_dir(const struct cn_conf_job *j)
{
	const char *dir = j->c->system.state_dir;
	int err = dir != NULL ? can_keep_state(dir) : 0;
	bool is_reload = j->e->runs_as != 0;

	/* A directory that exists but takes no writes is no fault of the file. The ring id store
	 * refuses it at the start, with its own status, which cn_preflight_state() predicts. */
	if ((err == EROFS || err == EACCES) && access(dir, F_OK) == 0) {
		return;
	}
	/* A running daemon outlasts a disk that fails, and must still follow the nodelist. */
	if (is_refusal(j->e, err) && !(is_reload && (err == EROFS || err == EIO))) {
		cn_conf_job_error(j, CN_CONF_STAGE_STATE_DIR, "system.state_dir",
			"state directory %s: %s; name a directory that the daemon can create and "
			"write",
			dir, strerrordesc_np(err));
	}
}

/** @return 0 if the file can be read or does not exist yet; else an errno */
static int can_read(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0) {
		return errno == ENOENT ? 0 : errno;
	}
	if (S_ISDIR(st.st_mode)) {
		return EISDIR;
	}
	return access(path, R_OK) == 0 ? 0 : errno;
}

static bool is_on(const struct cn_conf_tree *t, const char *key)
{
	const struct cn_conf_item *item = cn_conf_tree_get(t, key);

	return item != NULL && strtol(item->value, NULL, 10) != 0;
}

enum cn_exit_status cn_preflight_state(
	const struct cn_conf *c, const struct cn_conf_tree *t, char *errbuf, size_t errlen)
{
	const struct {
		const char *name;
		bool has_node_id;
		bool is_used;
		enum cn_exit_status status;
	} files[] = {
		{"shared_keys", true, true, CN_EXIT_SERVICE},
		{"ev_tracking", false,
			is_on(t, "quorum.expected_votes_tracking") ||
				is_on(t, "quorum.allow_downscale"),
			CN_EXIT_SERVICE},
		{"ringid", true, true, CN_EXIT_RINGID},
		{"starts", true, true, CN_EXIT_RINGID},
	};
	char path[PATH_MAX + 32];
	char suffix[16];
	int err;

	/* Any user can check a file, also one who could not create the directory. */
	if (access(c->state_dir, F_OK) != 0) {
		return CN_EXIT_OK;
	}
	(void)snprintf(suffix, sizeof suffix, "_%u", c->nodes[c->local].nodeid);
	for (size_t i = 0; i < CN_ARRAY_LEN(files); i++) {
		(void)snprintf(path, sizeof path, "%s/%s%s", c->state_dir, files[i].name,
			files[i].has_node_id ? suffix : "");
		err = files[i].is_used ? can_read(path) : 0;
		if (err != 0) {
			(void)snprintf(errbuf, errlen,
				"state file %s: %s; the daemon must be able to read it", path,
				strerrordesc_np(err));
			return files[i].status;
		}
	}
	/* If the start cannot write into an unused default, it stays in the former directory. */
	(void)snprintf(path, sizeof path, "%s/ringid%s", c->state_dir, suffix);
	err = can_keep_state(c->state_dir);
	if (c->may_stay_in_former && access(path, F_OK) != 0 &&
		can_keep_state(c->former_state_dirs[0]) == 0) {
		err = 0;
	}
	if (err != 0) {
		(void)snprintf(errbuf, errlen,
			"state directory %s: %s; the daemon must be able to write its ring id "
			"there",
			c->state_dir, strerrordesc_np(err));
	}
	return err == 0 ? CN_EXIT_OK : CN_EXIT_RINGID;
}

int cn_preflight_without_log(const struct cn_conf_job *j)
{
	int rc = cn_conf_key_check(j);

	check_state_dir(j);
	return rc != 0 ? rc : cn_preflight_quorum(j);
}

static void check_sbd(const struct cn_conf_job *j)
{
	if (cn_sbd_is_patience_short(j->c) && cn_sbd_is_watchdog_only("")) {
		cn_conf_job_warn(j, "totem.patience", CN_SBD_HAZARD);
	}
}

int cn_preflight_check(const struct cn_conf_job *j)
{
	check_sbd(j);
	check_log_files(j);
	return cn_preflight_without_log(j);
}
