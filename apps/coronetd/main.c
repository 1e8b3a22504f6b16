/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon: options, configuration, both planes, run, stop. Everything that can be wrong is said
 * on stderr before the daemon goes into the background, with an exit status of its own.
 */
#include "apps/coronetd/daemonize.h"
#include "apps/coronetd/device_wait.h"
#include "apps/coronetd/options.h"
#include "apps/coronetd/process_name.h"
#include "apps/coronetd/version.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/engines/loader.h"
#include "controlplane/host/control.h"
#include "controlplane/log/log.h"
#include "controlplane/preflight/preflight.h"
#include "controlplane/storage/durable_file.h"
#include "dataplane/transport/crypto/secret.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/** Everything that main() owns. */
struct daemon {
	struct cn_options options;
	struct cn_conf_loaded loaded;
	const char *runtime_dir;
	bool is_corosync; /**< the process has Corosync's name */
	char pid_file[PATH_MAX];
};

static void print_findings(const struct cn_conf_diags *d)
{
	for (size_t i = 0; i < d->n; i++) {
		(void)fprintf(
			stderr, "coronetd: %s%s\n", d->d[i].error ? "" : "warning: ", d->d[i].text);
	}
	if (d->n_dropped != 0) {
		(void)fprintf(stderr, "coronetd: and %zu more problems\n", d->n_dropped);
	}
}

/** Reads the file for this host; says everything that is wrong with it. */
static enum cn_exit_status load(struct daemon *d)
{
	int rc = cn_conf_env_system(&d->loaded.env, &d->loaded.diags);

	if (rc == 0) {
		if (d->options.nodeid != 0) {
			d->loaded.env.nodeid = d->options.nodeid;
		}
		d->loaded.env.is_daemon = true;
		d->loaded.env.check = cn_preflight_start;
		rc = cn_conf_load(d->options.file, &d->loaded.env, &d->loaded.diags,
			&d->loaded.tree, &d->loaded.conf);
	}
	print_findings(&d->loaded.diags);
	if (rc != 0 && d->loaded.diags.n_errors == 0) {
		(void)fprintf(stderr, "coronetd: %s: %s\n", d->options.file, strerrordesc_np(-rc));
		return CN_EXIT_CONFIG;
	}
	return rc == 0 ? CN_EXIT_OK : cn_conf_diag_exit_status(&d->loaded.diags);
}

static const char *engine_dir_of(const struct daemon *d)
{
	return d->options.engine_dir != NULL ? d->options.engine_dir : CN_ENGINE_DIR;
}

/** For -t. A file can also be checked on a host where no engine is installed. */
static enum cn_exit_status check_engines(const struct daemon *d)
{
	char errbuf[1024];

	if (d->options.engine_dir == NULL && access(CN_ENGINE_DIR, F_OK) != 0) {
		return CN_EXIT_OK;
	}
	int rc = cn_loader_check(engine_dir_of(d), errbuf, sizeof errbuf);
	if (rc != 0) {
		(void)fprintf(
			stderr, "coronetd: %s%s\n", rc == -ENODATA ? "warning: " : "", errbuf);
	}
	return rc == 0 || rc == -ENODATA ? CN_EXIT_OK : CN_EXIT_SERVICE;
}

/** Directories that the daemon writes to. */
static enum cn_exit_status make_directories(struct daemon *d)
{
	mode_t mask = umask(022); /* clients of other users come through the runtime directory */
	int rc = cn_durable_file_directory(d->runtime_dir);

	(void)umask(mask);
	if (rc != 0) {
		(void)fprintf(stderr, "coronetd: runtime directory %s: %s\n", d->runtime_dir,
			strerrordesc_np(-rc));
		return CN_EXIT_PIDFILE;
	}
	rc = cn_durable_file_directory(d->loaded.conf.state_dir);
	if (rc != 0 && !d->loaded.conf.may_stay_in_former) {
		(void)fprintf(stderr,
			"coronetd: state directory %s: %s" CN_CONF_STATE_DIR_REMEDY "\n",
			d->loaded.conf.state_dir, strerrordesc_np(-rc));
		return CN_EXIT_STATE_DIR;
	}
	return CN_EXIT_OK;
}

static const char *pid_file_of(struct daemon *d)
{
	if (d->options.pid_file != NULL) {
		return d->options.pid_file;
	}
	(void)snprintf(d->pid_file, sizeof d->pid_file, "%s/coronetd.pid", d->runtime_dir);
	return d->pid_file;
}

/** The steps between the opening of the log and that of the planes. */
static void prepare(const struct daemon *d)
{
	const struct cn_conf *c = &d->loaded.conf;
	char why[256];

	for (size_t i = 0; i < d->loaded.diags.n; i++) {
		cn_log(CN_LOG_MAIN, LOG_WARNING, "Configuration: %s", d->loaded.diags.d[i].text);
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "Encryption: crypto_cipher %s, crypto_hash %s%s.",
		c->totem.crypto_cipher, c->totem.crypto_hash, c->crypto_gcm ? ", crypto_gcm" : "");
	if (d->is_corosync && d->options.pid_file == NULL &&
		cn_daemonize_second_pid_file(CN_COROSYNC_PID_FILE, why, sizeof why) != CN_EXIT_OK) {
		cn_log(CN_LOG_MAIN, LOG_WARNING,
			"Cannot use Corosync's pid file (%s), so scripts will not find this "
			"daemon. Choose another file with -l.",
			why);
	}
}

/** Corosync takes a second to exit, and its peers' links then come up as much as a second after the
 * link delay. A node that has left under a running Pacemaker is fenced, and could content its sbd
 * by an earlier return. A killed daemon has not left, and must be back within the patience. */
#define PATIENT_EXIT_DELAY_S 2u

/** Runs the daemon to its end, and closes it. */
static enum cn_exit_status serve(const struct daemon *d, struct cn_control *control)
{
	enum cn_exit_status status = cn_control_run(control);
	bool has_left = cn_control_has_left_patiently(control);

	if (d->is_corosync) {
		cn_log(CN_LOG_SERV, LOG_NOTICE, "Unloading all Corosync service engines.");
	}
	cn_control_close(control);
	if (has_left) {
		(void)sleep(PATIENT_EXIT_DELAY_S);
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s exiting with status %d", cn_version_text(),
		(int)status);
	return status;
}

static enum cn_exit_status run(struct daemon *d, char *errbuf, size_t errlen)
{
	struct cn_control_conf cc = {.conf = &d->loaded.conf,
		.tree = &d->loaded.tree,
		.env = &d->loaded.env,
		.runtime_dir = d->runtime_dir,
		.engine_dir = engine_dir_of(d),
		.version = cn_version_text(),
		.await_device = cn_device_wait,
		.exact_bind = d->loaded.env.nodeid != 0};
	struct cn_control *control = NULL;
	enum cn_exit_status status;

	if (d->is_corosync) {
		cn_log_set_tag("corosync");
	}
	if (cn_log_open(&d->loaded.conf.logging, d->options.foreground, errbuf, errlen) != 0) {
		return CN_EXIT_LOGGING;
	}
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "%s starting up, node %u, configuration %s",
		cn_version_text(), d->loaded.conf.nodes[d->loaded.conf.local].nodeid,
		d->loaded.conf.file);
	prepare(d);
	/* Pacemaker's test lab waits for this line, and for the one on unloading. */
	if (d->is_corosync) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Initializing transport.");
	}
	cc.follows_crash = cn_daemonize_follows_crash();
	status = cn_control_settle_state(&d->loaded.conf, errbuf, errlen)
			 ? cn_control_open(&cc, &control, errbuf, errlen)
			 : CN_EXIT_STATE_DIR;
	if (status == CN_EXIT_OK) {
		(void)cn_log_settle(); /* who has started it sees these lines, and no later ones */
		cn_daemonize_ready();
		status = serve(d, control);
	} else if (cn_device_wait_was_stopped()) {
		status = CN_EXIT_OK;
	} else {
		cn_log(CN_LOG_MAIN, LOG_CRIT, "%s", errbuf);
		cn_control_close(control);
	}
	if (!cn_log_close()) {
		cn_daemonize_end(pid_file_of(d), status);
		_exit((int)status); /* exit() would wait for the log, too */
	}
	return status;
}

static enum cn_exit_status start(struct daemon *d)
{
	char errbuf[1024] = "";
	enum cn_exit_status status = load(d);

	if (status != CN_EXIT_OK) {
		return status;
	}
	if (d->options.check) {
		status =
			cn_preflight_state(&d->loaded.conf, &d->loaded.tree, errbuf, sizeof errbuf);
		if (status != CN_EXIT_OK) {
			(void)fprintf(stderr, "coronetd: %s\n", errbuf);
			return status;
		}
		return check_engines(d);
	}
	d->runtime_dir =
		d->loaded.env.runtime_dir != NULL ? d->loaded.env.runtime_dir : CN_CONF_RUNTIME_DIR;
	status = make_directories(d);
	if (status == CN_EXIT_OK) {
		status = cn_daemonize(pid_file_of(d), d->options.foreground, errbuf, sizeof errbuf);
	}
	if (status == CN_EXIT_OK) {
		status = run(d, errbuf, sizeof errbuf);
		cn_daemonize_end(pid_file_of(d), status);
	}
	if (status != CN_EXIT_OK && errbuf[0] != '\0') {
		(void)fprintf(stderr, "coronetd: %s\n", errbuf);
	}
	return status;
}

int main(int argc, char **argv)
{
	static struct daemon d;
	enum cn_exit_status status;

	switch (cn_options_read(argc, argv, &d.options)) {
	case CN_OPTIONS_DONE:
		return CN_EXIT_OK;
	case CN_OPTIONS_WRONG:
		return CN_EXIT_USAGE;
	case CN_OPTIONS_RUN:
		break;
	}
	(void)cn_secret_hook_libcrypto(); /* fails only if a preloaded library has used it */
	d.is_corosync = argc > 0 && cn_process_name_adopt(argv[0]);
	status = start(&d);
	cn_conf_loaded_fini(&d.loaded);
	return (int)status;
}
