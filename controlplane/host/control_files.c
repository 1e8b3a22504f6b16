/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does about the files that it has written for it: imports them, passes the
 * ring number's results to membership, and reports log files and flight recorder dumps that fail.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/engines/ring_storage.h"
#include "controlplane/host/control.h"
#include "controlplane/log/log.h"
#include "controlplane/storage/durable_file.h"
#include "controlplane/storage/state_import.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** The directories in which a node may have run before. */
#define N_SOURCES 3u

/** A node that has moved would find outdated keys and ring ids in a former directory. */
static bool may_stay(const struct cn_conf *conf)
{
	return conf->may_stay_in_former &&
	       cn_state_import_is_unused(conf->state_dir, conf->nodes[conf->local].nodeid);
}

/** Creates the state directory, and copies into it. @return false, and errbuf says why */
static bool import_state(const struct cn_conf *conf, const char *const sources[N_SOURCES],
	char *errbuf, size_t errlen)
{
	const uint32_t node = conf->nodes[conf->local].nodeid;
	int rc = cn_durable_file_directory(conf->state_dir);

	if (rc == 0 && may_stay(conf) && access(conf->state_dir, W_OK) != 0) {
		rc = -errno;
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "state directory %s: %s" CN_CONF_STATE_DIR_REMEDY,
			conf->state_dir, strerrordesc_np(-rc));
		return false;
	}
	for (size_t i = 0; i < N_SOURCES; i++) {
		rc = sources[i] != NULL ? cn_state_import(sources[i], conf->state_dir, node) : 0;
		if (rc < 0) {
			(void)snprintf(errbuf, errlen, "the state in %s cannot be copied to %s: %s",
				sources[i], conf->state_dir, strerrordesc_np(-rc));
			return false;
		}
		if (rc > 0) {
			cn_log(CN_LOG_MAIN, LOG_NOTICE, "Copied the state in %s to %s.", sources[i],
				conf->state_dir);
		}
	}
	return true;
}

/** @return the source with the highest ring id; if none has one, the first former directory */
static const char *last_used(const struct cn_conf *conf, const char *const sources[N_SOURCES])
{
	const char *last = conf->former_state_dirs[0];
	uint64_t highest = 0;

	for (size_t i = 0; i < N_SOURCES; i++) {
		const uint64_t seq = sources[i] != NULL ? cn_state_import_ring_seq(sources[i],
								  conf->nodes[conf->local].nodeid)
							: 0;

		if (seq > highest) {
			highest = seq;
			last = sources[i];
		}
	}
	return last;
}

bool cn_control_settle_state(struct cn_conf *conf, char *errbuf, size_t errlen)
{
	/* Our own comes first: Corosync's may have a copy of its ring id, but not its keys. */
	const char *const sources[N_SOURCES] = {
		conf->former_state_dirs[1], conf->corosync_state_dir, conf->former_state_dirs[0]};

	if (import_state(conf, sources, errbuf, errlen)) {
		return true;
	}
	char *last = may_stay(conf) ? strdup(last_used(conf, sources)) : NULL;
	if (last == NULL || cn_durable_file_directory(last) != 0) {
		free(last);
		return false;
	}
	cn_log(CN_LOG_MAIN, LOG_WARNING,
		"The state stays in %s, where a reboot or a purge may delete it: %s.", last,
		errbuf);
	errbuf[0] = '\0';
	free(conf->state_dir);
	conf->state_dir = last;
	conf->corosync_state_dir = NULL;
	return true;
}

void cn_control_ring_id_poll(struct cn_control *c)
{
	struct cn_ring_id_result r = cn_ring_id_store_poll(c->store, c->now);

	if (r.kind == CN_RING_ID_WRITTEN) {
		/* Without memory the key stays lower, which errs on the safe side. */
		(void)cn_map_set_u64(
			cn_cmap_store_map(c->keys), CN_KEY_STORED_RING_SEQ, r.ring_seq);
		cn_effects_persisted(c->effects, r.ring_seq, c->now);
	} else if (r.kind == CN_RING_ID_FAILED && r.start_number != 0) {
		cn_effects_persist_failed(c->effects, r.start_number, c->now);
	} else if (r.kind == CN_RING_ID_FAILED && !c->stop_wanted &&
		   cn_memb_waits_for_disk(cn_effects_memb(c->effects))) {
		/* Staying outside every ring would leave clients believing in their last quorum. */
		cn_log(CN_LOG_MAIN, LOG_CRIT,
			"Neither the ring id nor the start number can be written to %s. A restart "
			"could reuse a ring id: exiting. Repair the disk, then restart the daemon.",
			c->conf.conf->state_dir);
		c->stop_wanted = true;
		c->exit_status = CN_EXIT_RINGID;
	}
}

static void log_dump_result(const struct cn_control *c, int rc)
{
	const char *path = cn_blackbox_path(c->blackbox);

	if (rc == 0) {
		cn_log(CN_LOG_MAIN, LOG_NOTICE, "Flight recorders written to %s: %s.", path,
			"read it with qb-blackbox");
	} else {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Cannot write the flight recorders to %s: %s. An earlier dump is kept. %s",
			path, cn_file_health_cause(-rc), cn_file_health_remedy(-rc));
	}
}

void cn_control_blackbox(struct cn_control *c)
{
	log_dump_result(c, cn_blackbox_dump(c->blackbox));
}

static void poll_log_files(struct cn_control *c)
{
	static const char *const names[CN_LOG_SUBSYS_N] = {
		"log0", "log1", "log2", "log3", "log4", "log5", "log6"};

	for (uint32_t i = 0; i < CN_LOG_SUBSYS_N; i++) {
		struct cn_file_health *h = &c->log_health[i];
		const char *path = "";
		int rc = cn_log_poll_file(i, c->now, &path);
		if (strcmp(path, h->path) != 0) { /* at the start, and after a reload */
			cn_file_health_forget(h);
			*h = (struct cn_file_health){.keys = cn_cmap_store_map(c->keys),
				.log = cn_log_text,
				.name = names[i],
				.effect = "Log lines are missing from this file."};
			(void)snprintf(h->path, sizeof h->path, "%s", path);
		}
		cn_file_health_report(h, rc, c->now);
	}
}

void cn_control_files_poll(struct cn_control *c)
{
	int rc = cn_blackbox_late_result(c->blackbox);

	if (rc != -EAGAIN) {
		log_dump_result(c, rc);
	}
	poll_log_files(c);
}
