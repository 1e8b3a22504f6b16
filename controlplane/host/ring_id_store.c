/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring number and the start number on disk; see ring_id_store.h.
 */
#include "controlplane/host/ring_id_store.h"

#include "controlplane/log/log.h"
#include "controlplane/storage/file_health.h"
#include "controlplane/storage/number_store.h"
#include "controlplane/storage/state_import.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/** Time between two attempts at a write that has failed. */
#define RETRY CN_SEC(1)

/** One of the two files. */
struct number {
	struct cn_number_store *store;
	struct cn_file_health health;
	uint64_t value; /**< the latest one that is to be on disk */
	bool pending;   /**< its write has not ended */
};

struct cn_ring_id_store {
	struct number ring;
	struct number starts;
	struct cn_file_health dir; /**< full, so that the ring number is overwritten in place */
	cn_ns deadline;            /**< of the ring number's write, or for the next attempt */
	bool copies_to_corosync;
};

/** What the ring number's thread needs for Corosync's copy. It may outlive the store. */
struct corosync_copy {
	char from[PATH_MAX];
	const char *to;
	uint32_t node;
};

/** @role helper */
static void copy_to_corosync(void *arg)
{
	const struct corosync_copy *copy = arg;

	cn_state_import_to_corosync(copy->from, copy->to, copy->node);
}

static void keep_corosync_copy(struct cn_ring_id_store *s, const struct cn_ring_id_store_conf *conf)
{
	struct corosync_copy *copy = conf->corosync_dir != NULL ? malloc(sizeof *copy) : NULL;

	if (copy != NULL) {
		*copy = (struct corosync_copy){.to = conf->corosync_dir, .node = conf->node};
		(void)snprintf(copy->from, sizeof copy->from, "%s", conf->dir);
		cn_number_store_after_write(s->ring.store, copy_to_corosync, copy);
		s->copies_to_corosync = true;
	}
}

static void begin_write(struct number *n)
{
	n->pending = true;
	cn_number_store_write(n->store, n->value);
}

/** Takes the result of a write, if there is one. @return as cn_number_store_result() */
static int collect(struct number *n, cn_ns now, uint64_t *ret_value)
{
	int rc = cn_number_store_result(n->store, ret_value);

	if (rc != -EAGAIN) {
		n->pending = *ret_value != n->value;
		cn_file_health_report(&n->health, rc, now);
	}
	return rc;
}

static int open_number(struct number *n, const struct cn_ring_id_store_conf *conf, const char *name,
	const char *effect)
{
	char file[32];

	(void)snprintf(file, sizeof file, "%s_%" PRIu32, name, conf->node);
	n->health = (struct cn_file_health){
		.keys = conf->keys, .log = cn_log_text, .name = name, .effect = effect};
	(void)snprintf(n->health.path, sizeof n->health.path, "%s/%s", conf->dir, file);
	return cn_number_store_open(conf->dir, file, sizeof n->value, &n->store, &n->value);
}

/** Opens both files. @param ret_failed the one that is unusable. @return 0; -errno */
static int open_files(struct cn_ring_id_store *s, const struct cn_ring_id_store_conf *conf,
	const struct number **ret_failed)
{
	int rc = open_number(&s->ring, conf, "ringid",
		"Rings still form, and no ring id is reused; but after a restart this node's ring "
		"numbers may be lower than before.");

	*ret_failed = &s->ring;
	if (rc == 0) {
		rc = cn_number_store_write_now(s->ring.store, s->ring.value);
	}
	if (rc == 0) {
		*ret_failed = &s->starts;
		rc = open_number(&s->starts, conf, "starts",
			"If the ring id cannot be written either, this node has to leave.");
	}
	return rc;
}

struct cn_ring_id_store *cn_ring_id_store_open(
	const struct cn_ring_id_store_conf *conf, uint64_t *ret_seq, char *errbuf, size_t errlen)
{
	struct cn_ring_id_store *s = calloc(1, sizeof *s);
	const struct number *failed;
	int rc;

	if (s == NULL) {
		(void)snprintf(errbuf, errlen, "ring id file in %s: out of memory", conf->dir);
		return NULL;
	}
	rc = open_files(s, conf, &failed);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"ring id file %s: %s. Without it this node could reuse a ring id. %s",
			failed->health.path, cn_file_health_cause(-rc), cn_file_health_remedy(-rc));
		cn_ring_id_store_close(s);
		return NULL;
	}
	keep_corosync_copy(s, conf);
	s->dir = (struct cn_file_health){.keys = conf->keys,
		.log = cn_log_text,
		.name = "state_dir",
		.effect = "The ring id is safe: its file is overwritten in place."};
	(void)snprintf(s->dir.path, sizeof s->dir.path, "%s", conf->dir);
	s->starts.value++;
	cn_file_health_report(
		&s->starts.health, cn_number_store_write_now(s->starts.store, s->starts.value), 0);
	cn_file_health_report(&s->dir, cn_number_store_full(s->ring.store), 0);
	s->deadline = s->starts.health.error != 0 || s->dir.error != 0 ? 0 : CN_NEVER;
	*ret_seq = s->ring.value;
	return s;
}

void cn_ring_id_store_close(struct cn_ring_id_store *s)
{
	if (s == NULL) {
		return;
	}
	/* Corosync's directory may have been purged since the last write. */
	if ((s->ring.health.error != 0 || s->copies_to_corosync) && !s->ring.pending) {
		begin_write(&s->ring);
	}
	cn_number_store_close(s->ring.store);
	cn_number_store_close(s->starts.store);
	free(s);
}

void cn_ring_id_store_write(struct cn_ring_id_store *s, uint64_t ring_seq, cn_ns now)
{
	if (!s->ring.pending) {
		s->deadline = now + CN_RING_ID_STORE_HANG;
	}
	s->ring.value = ring_seq;
	begin_write(&s->ring);
}

int cn_ring_id_store_fd(const struct cn_ring_id_store *s)
{
	return cn_number_store_fd(s->ring.store);
}

cn_ns cn_ring_id_store_deadline(const struct cn_ring_id_store *s)
{
	return s->deadline;
}

/** The start number is needed only once the ring number fails, so it is retried alongside that. */
static void retry_starts(struct cn_ring_id_store *s, cn_ns now)
{
	uint64_t value;

	(void)collect(&s->starts, now, &value); /* its health has the result */
	if (s->starts.health.error != 0 && !s->starts.pending) {
		begin_write(&s->starts);
	}
}

struct cn_ring_id_result cn_ring_id_store_poll(struct cn_ring_id_store *s, cn_ns now)
{
	struct cn_ring_id_result r = {.kind = CN_RING_ID_NO_NEWS};
	int rc = collect(&s->ring, now, &r.ring_seq);

	if (rc == -EAGAIN && now < s->deadline) {
		return r;
	}
	retry_starts(s, now);
	if (rc == -EAGAIN && !s->ring.pending) {
		cn_ring_id_store_write(s, s->ring.value, now);
		return r;
	}
	if (rc == -EAGAIN) {
		cn_file_health_report(&s->ring.health, -ETIMEDOUT, now);
	}
	/* A full disk matters by itself only as long as the ring number can be written. */
	if (rc == 0) {
		cn_file_health_report(&s->dir, cn_number_store_full(s->ring.store), now);
	} else {
		cn_file_health_forget(&s->dir);
	}
	if (rc != -EAGAIN && s->ring.pending) {
		s->deadline = now + CN_RING_ID_STORE_HANG;
	} else if (rc != 0 || s->dir.error != 0 || s->starts.health.error != 0) {
		s->deadline = now + RETRY;
	} else {
		s->deadline = CN_NEVER;
	}
	r.kind = rc == 0 ? CN_RING_ID_WRITTEN : CN_RING_ID_FAILED;
	r.start_number = s->starts.health.error == 0 ? s->starts.value : 0;
	return r;
}
