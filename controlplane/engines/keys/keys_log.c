/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The engine's side of the disk: which bytes are handed to the store, and when the file is begun
 * anew, because what was appended outweighs the table or because writing has failed.
 */
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/keys/keys_disk.h"
#include "controlplane/engines/keys/keys_engine.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Appended bytes that a file may have beyond the size of its table. */
#define SLACK (4u << 20)
/** So often at most a file that is broken is begun anew without a change. */
#define AGAIN CN_MS(5000)
/** The same with a change, which may need this disk for its acknowledgement. */
#define AGAIN_FOR_CHANGE CN_MS(50)
/** Poll interval while a write hangs. */
#define HANG_POLL CN_SEC(1)

uint64_t cn_keys_log_all(struct cn_keys *k)
{
	size_t len;
	uint8_t *data = cn_keys_disk_base(&k->table, &len);

	k->never_used = k->never_used && k->table.n == 0 && k->table.version.ring_seq == 0;
	k->ticket++;
	k->base_ticket = k->ticket;
	k->no_memory = data == NULL;
	k->broken = data == NULL;
	cn_keys_wake(k);
	if (data == NULL) {
		return k->ticket;
	}
	cn_keys_store_replace(k->store, data, len, k->ticket);
	k->base = len;
	k->since_base = 0;
	return k->ticket;
}

uint64_t cn_keys_log_change(struct cn_keys *k, const char *key)
{
	uint8_t buf[CN_KEYS_DISK_RECORD_MAX];
	uint32_t len = cn_keys_disk_record(&k->table, key, buf);

	k->never_used = false;
	if (k->broken || k->since_base + len > k->base + SLACK) {
		return cn_keys_log_all(k);
	}
	cn_keys_wake(k);
	if (cn_keys_store_append(k->store, buf, len, k->ticket + 1) != 0) {
		return cn_keys_log_all(k);
	}
	k->since_base += len;
	return ++k->ticket;
}

/** Is the file broken, and is there anything to make it good with? A table of no version is empty,
 * or a part of another node's: it may replace only a file that has never held a key. */
static bool is_due(const struct cn_keys *k)
{
	return k->broken && (k->table.version.ring_seq != 0 || (k->never_used && k->table.n == 0));
}

void cn_keys_log_background(struct cn_keys *k, const char *key)
{
	/* Otherwise each change in the cluster would have the whole table encoded, in vain. */
	if (is_due(k)) {
		k->again_at = cn_ns_min(k->again_at, k->tried_at + AGAIN_FOR_CHANGE);
		cn_keys_wake(k);
	} else {
		(void)cn_keys_log_change(k, key); /* nobody waits for it */
	}
}

/** A broken file does not wait for the next change: that may never come. */
static void mend(struct cn_keys *k)
{
	cn_ns now = k->host->now(k->host->env);

	if (now >= k->again_at) {
		k->tried_at = now;
		k->again_at = now + AGAIN;
		(void)cn_keys_log_all(k); /* nobody waits for it */
	}
	k->wake_at = cn_ns_min(k->wake_at, k->again_at);
}

/** Has the store finished nothing for too long, although it has work? */
static bool hangs(struct cn_keys *k, uint64_t done, cn_ns now)
{
	if (done == k->ticket) {
		k->hangs_at = CN_NEVER;
	} else if (done != k->done || k->hangs_at == CN_NEVER) {
		k->hangs_at = now + CN_FILE_HEALTH_HANG;
	}
	k->done = done;
	return now >= k->hangs_at;
}

uint64_t cn_keys_log_poll(struct cn_keys *k, int *ret_rc)
{
	cn_ns now = k->host->now(k->host->env);
	uint64_t done;
	int rc = cn_keys_store_done(k->store, &done);

	if (k->no_memory) {
		done = k->ticket; /* the last could not even be handed over */
		rc = -ENOMEM;
	}
	if (hangs(k, done, now)) {
		cn_file_health_report(&k->health, -ETIMEDOUT, now);
		k->wake_at = cn_ns_min(k->wake_at, now + HANG_POLL);
		*ret_rc = -ETIMEDOUT;
		return k->ticket;
	}
	/* A whole table that is under way makes good what has failed before it. */
	if (done >= k->base_ticket) {
		k->broken = k->broken || rc != 0;
	}
	if (rc != 0 || done >= k->base_ticket) {
		cn_file_health_report(&k->health, rc, now);
	}
	if (is_due(k)) {
		mend(k);
	}
	*ret_rc = rc;
	return done;
}

bool cn_keys_log_has_news(const struct cn_keys *k)
{
	uint64_t done = k->done;

	if (done != k->ticket) {
		(void)!cn_keys_store_done(k->store, &done); /* the next poll takes the result */
	}
	return done != k->done;
}

struct cn_keys_progress cn_keys_log_progress(struct cn_keys *k)
{
	const uint64_t pos = k->table.version.pos;
	int rc;
	const uint64_t done = cn_keys_log_poll(k, &rc);
	const uint64_t open = k->ticket - done;

	if (open != 0) {
		k->wake_at = cn_ns_min(k->wake_at, k->hangs_at);
	}
	if (k->broken || (rc != 0 && open == 0)) {
		return (struct cn_keys_progress){.pos = pos, .failed = true};
	}
	if (rc != 0 || done < k->base_ticket) {
		return (struct cn_keys_progress){0};
	}
	/* Since the last whole table, each change has had a ticket of its own. */
	return (struct cn_keys_progress){.pos = pos - CN_MIN(pos, open)};
}

static int load(struct cn_keys *k, const uint8_t *data, size_t len)
{
	struct cn_keys_disk_found found;
	int rc = cn_keys_disk_load(&k->table, data, len, &found);

	if (rc != 0 || data == NULL) {
		return rc;
	}
	if (!found.base) {
		cn_host_log(k->host, LOG_WARNING,
			"The shared keys file is corrupt (%zu bytes): the keys will be copied from "
			"the other nodes.",
			len);
	} else if (found.unread != 0) {
		cn_host_log(k->host, LOG_WARNING,
			"Discarding the last %llu bytes of the shared keys file: a crash "
			"interrupted that write.",
			(unsigned long long)found.unread);
	}
	return 0;
}

int cn_keys_log_open(struct cn_keys *k, const char *dir)
{
	uint8_t *data = NULL;
	size_t len = 0;
	int rc = cn_keys_store_open(dir, k->host->node, &k->store, &data, &len);

	if (rc == 0) {
		rc = load(k, data, len);
		free(data);
	}
	if (rc != 0) {
		cn_host_log(k->host, LOG_ERR,
			"Cannot open the shared keys file in %s: %s. Repair the state directory.",
			dir, strerrordesc_np(-rc));
		cn_keys_log_close(k);
		return rc;
	}
	k->never_used = true;
	k->hangs_at = CN_NEVER;
	k->health = (struct cn_file_health){.keys = k->table.map,
		.log = k->host->log,
		.env = k->host->env,
		.name = "shared_keys",
		.effect = "Changes of shared keys succeed only while enough other members sync "
			  "them."};
	(void)snprintf(
		k->health.path, sizeof k->health.path, "%s/shared_keys_%u", dir, k->host->node);
	(void)cn_keys_log_all(k); /* nobody waits for it */
	return 0;
}

void cn_keys_log_close(struct cn_keys *k)
{
	if (is_due(k)) {
		(void)cn_keys_log_all(k); /* the last chance; the store writes it before it ends */
	}
	cn_keys_store_close(k->store);
	k->store = NULL;
}
