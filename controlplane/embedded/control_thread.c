/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control thread of an embedded node; see control_thread.h. Two semaphores pass the poll core
 * to the application's thread and back.
 */
#include "controlplane/embedded/control_thread.h"

#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/host/control.h"
#include "controlplane/log/log.h"
#include "controlplane/preflight/preflight.h"
#include "controlplane/storage/durable_file.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/process/thread_names.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define VERSION "Coronet " CN_VERSION

struct cn_control_thread {
	pthread_t thread;
	sem_t opened;     /**< `result`, `error` and `core` are set */
	sem_t core_ended; /**< the application no longer runs the core */
	int requests[2];  /**< a pipe. Both ends stay open, so a write raises no SIGPIPE */
	cs_error_t result;
	char error[2 * CN_CONF_DIAG_TEXT];
	struct cn_core *core;

	/* The thread's own. */
	struct coronet_node_options options; /**< its strings are the four below */
	char config_file[PATH_MAX];
	char runtime_dir[PATH_MAX];
	char engine_dir[PATH_MAX];
	char watcher_program[PATH_MAX];
	struct cn_control_guest guest;
	struct cn_conf_loaded loaded;
};

static void wait_for(sem_t *s)
{
	while (sem_wait(s) != 0) {
		/* interrupted */
	}
}

static void drop_line(void *context, int priority, const char *subsystem, const char *text)
{
	(void)context;
	(void)priority;
	(void)subsystem;
	(void)text;
}

/** Logs every finding; the first error is the reason for a failure. */
static cs_error_t load(struct cn_control_thread *t)
{
	int rc = cn_conf_env_system(&t->loaded.env, &t->loaded.diags);

	if (rc == 0) {
		if (t->options.node_id != 0) {
			t->loaded.env.nodeid = t->options.node_id;
		}
		/* In the environment, this names a daemon's directory. */
		t->loaded.env.runtime_dir = t->options.runtime_dir;
		t->loaded.env.is_embedded = true;
		t->loaded.env.is_daemon = true;
		t->loaded.env.check = cn_preflight_embedded;
		cn_secret_wipe_on_fork();
		rc = cn_conf_load(t->config_file, &t->loaded.env, &t->loaded.diags, &t->loaded.tree,
			&t->loaded.conf);
	}
	for (size_t i = 0; i < t->loaded.diags.n; i++) {
		const struct cn_conf_diag *d = &t->loaded.diags.d[i];
		cn_log(CN_LOG_MAIN, d->error ? LOG_ERR : LOG_WARNING, "Configuration: %s", d->text);
		if (d->error && t->error[0] == '\0') {
			(void)snprintf(t->error, sizeof t->error, "%s", d->text);
		}
	}
	if (rc != 0 && t->loaded.diags.n_errors == 0) {
		(void)snprintf(t->error, sizeof t->error, "%.1024s: %s", t->config_file,
			strerrordesc_np(-rc));
		return CS_ERR_INIT;
	}
	return rc == 0 ? CS_OK : CS_ERR_INVALID_PARAM;
}

static bool make_runtime_directory(struct cn_control_thread *t)
{
	const char *path = t->options.runtime_dir;
	int rc = path != NULL ? cn_durable_file_directory(path) : 0;

	if (rc != 0) {
		(void)snprintf(t->error, sizeof t->error, "runtime directory %s: %s", path,
			strerrordesc_np(-rc));
	}
	return rc == 0;
}

static cs_error_t build(struct cn_control_thread *t, struct cn_control **ret)
{
	const struct cn_control_conf cc = {.conf = &t->loaded.conf,
		.tree = &t->loaded.tree,
		.env = &t->loaded.env,
		.runtime_dir = t->options.runtime_dir,
		.engine_dir = t->options.engine_dir != NULL ? t->options.engine_dir : CN_ENGINE_DIR,
		.version = VERSION,
		.exact_bind = t->loaded.env.nodeid != 0,
		.guest = &t->guest};

	cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s starting up, node %u, configuration %s",
		VERSION " (embedded)", t->loaded.conf.nodes[t->loaded.conf.local].nodeid,
		t->loaded.conf.file);
	if (!make_runtime_directory(t) ||
		!cn_control_settle_state(&t->loaded.conf, t->error, sizeof t->error) ||
		cn_control_open(&cc, ret, t->error, sizeof t->error) != CN_EXIT_OK) {
		cn_log(CN_LOG_MAIN, LOG_CRIT, "%s", t->error);
		return CS_ERR_INIT;
	}
	t->core = cn_control_core(*ret);
	return CS_OK;
}

/** @role control, at start */
static void *control_main(void *arg)
{
	struct cn_control_thread *t = arg;
	struct cn_control *control = NULL;
	int rc = cn_log_open_callback(
		t->options.log != NULL ? t->options.log : drop_line, t->options.log_context);

	(void)pthread_setname_np(pthread_self(), CN_THREAD_NAMES_CONTROL); /* it fits */
	if (rc != 0) {
		(void)snprintf(t->error, sizeof t->error, "log thread: %s", strerrordesc_np(-rc));
	}
	t->result = rc == 0 ? load(t) : CS_ERR_INIT;
	if (t->result == CS_OK) {
		t->result = build(t, &control);
	}
	(void)sem_post(&t->opened); /* cannot overflow */
	if (control != NULL) {
		enum cn_exit_status status = cn_control_run(control);
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s exiting with status %d", VERSION, (int)status);
		wait_for(&t->core_ended);
		cn_control_close(control);
	}
	(void)cn_log_close(); /* it waits for a callback */
	cn_conf_loaded_fini(&t->loaded);
	return NULL;
}

/** Replaces *path by a copy that stays right if the application changes its working directory.
 * @return 0; -errno */
static int copy_path(const char **path, char copy[PATH_MAX])
{
	size_t at = 0;

	if (*path == NULL) {
		return 0;
	}
	if (**path != '/') {
		if (getcwd(copy, PATH_MAX) == NULL) {
			return -errno;
		}
		at = strlen(copy);
	}
	if ((size_t)snprintf(copy + at, PATH_MAX - at, "%s%s", at > 1 ? "/" : "", *path) >=
		PATH_MAX - at) {
		return -ENAMETOOLONG;
	}
	*path = copy;
	return 0;
}

static cs_error_t copy_options(struct cn_control_thread *t, const struct coronet_node_options *o)
{
	static const char *const names[] = {
		"config_file", "runtime_dir", "engine_dir", "watcher_program"};
	const char **paths[] = {&t->options.config_file, &t->options.runtime_dir,
		&t->options.engine_dir, &t->options.watcher_program};
	char *copies[] = {t->config_file, t->runtime_dir, t->engine_dir, t->watcher_program};

	t->options = *o;
	for (size_t i = 0; i < CN_ARRAY_LEN(names); i++) {
		bool empty = *paths[i] != NULL && **paths[i] == '\0';
		int rc = empty ? -ENOENT : copy_path(paths[i], copies[i]);
		if (rc != 0) {
			(void)snprintf(t->error, sizeof t->error, "options.%s: %s", names[i],
				empty ? "is empty" : strerrordesc_np(-rc));
			return CS_ERR_INVALID_PARAM;
		}
	}
	return CS_OK;
}

static cs_error_t start(struct cn_control_thread *t)
{
	int rc = pipe2(t->requests, O_CLOEXEC | O_NONBLOCK) == 0 ? 0 : -errno;

	if (t->options.watcher) {
		t->guest.watcher = t->options.watcher_program != NULL ? t->options.watcher_program
								      : CN_WATCHER_PATH;
	}
	t->guest.request_fd = t->requests[0];
	if (rc == 0) {
		rc = cn_thread_start(&t->thread, NULL, control_main, t);
	}
	if (rc != 0) {
		(void)snprintf(
			t->error, sizeof t->error, "control thread: %s", strerrordesc_np(-rc));
		return CS_ERR_INIT;
	}
	wait_for(&t->opened);
	if (t->result != CS_OK) {
		(void)pthread_join(t->thread, NULL); /* ours, and nobody else's */
	}
	return t->result;
}

/** The thread has ended, or never ran. */
static void release(struct cn_control_thread *t)
{
	int request;

	if (t->requests[0] >= 0) {
		while (read(t->requests[0], &request, sizeof request) == sizeof request) {
			if (request != CN_CONTROL_REQUEST_STOP) {
				(void)close(request); /* a client that came too late */
			}
		}
		(void)close(t->requests[0]); /* nothing to be flushed */
		(void)close(t->requests[1]);
	}
	(void)sem_destroy(&t->opened);
	(void)sem_destroy(&t->core_ended);
	free(t);
}

cs_error_t cn_control_thread_open(const struct cn_control_thread_conf *conf,
	struct cn_control_thread **ret, char *errbuf, size_t errlen)
{
	struct cn_control_thread *t = calloc(1, sizeof *t);
	cs_error_t err;

	if (t == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return CS_ERR_INIT;
	}
	t->requests[0] = -1;
	t->guest.polled_at = conf->polled_at;
	(void)sem_init(&t->opened, 0, 0); /* cannot fail with 0 */
	(void)sem_init(&t->core_ended, 0, 0);
	err = copy_options(t, conf->options);
	if (err == CS_OK) {
		err = start(t);
	}
	if (err != CS_OK) {
		(void)snprintf(errbuf, errlen, "%s", t->error);
		release(t);
		return err;
	}
	*ret = t;
	return CS_OK;
}

struct cn_core *cn_control_thread_core(const struct cn_control_thread *t)
{
	return t->core;
}

bool cn_control_thread_request(struct cn_control_thread *t, int request)
{
	return write(t->requests[1], &request, sizeof request) == sizeof request;
}

void cn_control_thread_core_ended(struct cn_control_thread *t)
{
	(void)sem_post(&t->core_ended); /* cannot overflow */
}

void cn_control_thread_close(struct cn_control_thread *t)
{
	(void)pthread_join(t->thread, NULL); /* ours, and nobody else's */
	release(t);
}
