/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How members of a new ring come to have equal keys. Each says what version it has and the digest
 * of its keys; once all have, every member knows who has the highest version (the lowest id among
 * equals), and that one sends the buckets of its table that not all have alike. That is ahead of
 * its first barrier, so everybody has it when all first barriers are there: then it is taken over.
 */
#include "controlplane/engines/host_log.h"
#include "controlplane/engines/keys/keys_engine.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Parts of a snapshot kept at most [bytes]: keys, values, and what stands before them. */
#define PARTS_MAX (3ull * CN_KEYS_BYTES_MAX)

static bool equal(const struct cn_keys_peer *a, const struct cn_keys_peer *b)
{
	return a->digest == b->digest && cn_keys_version_cmp(&a->version, &b->version) == 0;
}

static struct cn_keys_peer self(const struct cn_keys *k)
{
	return (struct cn_keys_peer){
		.told = true, .version = k->table.version, .digest = k->table.digest};
}

static bool decided(const struct cn_keys *k)
{
	return k->n_members != 0 && k->n_told == k->n_members;
}

void cn_keys_sync_forget(struct cn_keys *k)
{
	CN_LIST_FOREACH_SAFE (struct cn_keys_part, p, &k->parts, of) {
		cn_list_del(&p->of);
		free(p);
	}
	k->parts_bytes = 0;
	k->parts_whole = false;
	free(k->part);
	k->part = NULL;
	k->part_len = 0;
}

void cn_keys_sync_init(void *env, const struct cn_view *v)
{
	struct cn_keys *k = env;

	cn_assert(v->n_members <= CN_NODES_MAX);
	cn_keys_sync_forget(k);
	k->rep = v->rep;
	k->ring_seq = v->ring_seq;
	k->n_members = v->n_members;
	memcpy(k->members, v->members, v->n_members * sizeof k->members[0]);
	memset(k->peers, 0, v->n_members * sizeof k->peers[0]);
	memset(k->is_common, true, sizeof k->is_common);
	k->n_told = 0;
	k->trans = false;
	k->alike = false;
	k->mark_sent = false;
	k->stored_due = false;
	k->announced = (struct cn_keys_progress){0};
	k->sending = false;
	k->state_due = false;
	k->all_sent = false;
}

void cn_keys_sync_abort(void *env)
{
	struct cn_keys *k = env;

	cn_keys_sync_forget(k);
	k->sending = false;
	k->state_due = false;
}

/* Sending. */

static struct cn_keys_wire state_of(const struct cn_keys *k, enum cn_keys_wire_kind kind)
{
	return (struct cn_keys_wire){.kind = kind,
		.ring_seq = k->table.version.ring_seq,
		.pos = k->table.version.pos,
		.digest = k->table.digest};
}

/** Makes the next part: as many keys as fit. */
static void make_part(struct cn_keys *k)
{
	struct cn_map *m = k->table.map;
	struct cn_keys_wire w = state_of(k, CN_KEYS_WIRE_PART);
	struct cn_map_value v;
	const char *key = k->cursor[0] == '\0' ? NULL : k->cursor;
	uint32_t len = CN_KEYS_WIRE_HEAD;

	while ((key = m->ops->next(m, CN_KEYS_PREFIX, key, &v)) != NULL) {
		if (!k->is_common[cn_keys_table_bucket(key)]) {
			const uint32_t n = cn_keys_wire_put_entry(
				key, &v, k->part + len, CN_KEYS_WIRE_PART_MAX - len);

			if (n == 0) {
				break;
			}
			len += n;
			w.n++;
		}
		(void)strcpy(k->cursor, key); /* the map has no longer keys */
		key = k->cursor;
	}
	w.last = key == NULL;
	k->all_sent = w.last;
	(void)cn_keys_wire_encode(&w, k->part, CN_KEYS_WIRE_HEAD);
	k->part_len = len;
}

static bool send_state(struct cn_keys *k)
{
	struct cn_keys_wire w = state_of(k, CN_KEYS_WIRE_STATE);
	uint8_t buf[CN_KEYS_WIRE_STATE_MAX];

	w.unstored_votes = cn_keys_unstored_votes(k);
	w.reports_syncs = true;
	w.bucket = k->table.bucket;
	k->stored_due = w.unstored_votes != 0;
	return k->host->sync_send(
		k->host->env, CN_KEYS_WIRE_FN, buf, cn_keys_wire_encode(&w, buf, sizeof buf));
}

/** @return true: all is sent */
static bool send_parts(struct cn_keys *k)
{
	while (k->part_len != 0 || !k->all_sent) {
		if (k->part_len == 0) {
			make_part(k);
		}
		if (!k->host->sync_send(k->host->env, CN_KEYS_WIRE_FN, k->part, k->part_len)) {
			return false;
		}
		k->part_len = 0;
	}
	return true;
}

void cn_keys_sync_go_on(struct cn_keys *k)
{
	if (k->state_due) {
		k->state_due = !send_state(k);
	}
	if (k->sending && send_parts(k)) {
		k->sending = false;
		k->host->sync_done(k->host->env);
	}
	if (k->state_due || k->sending) {
		cn_keys_wake(k);
	}
}

void cn_keys_sync_process(void *env)
{
	struct cn_keys *k = env;

	k->state_due = true;
	cn_keys_sync_go_on(k);
}

/** All have told: who is ahead, and has anybody other keys? Versions alone differ after every
 * change of the ring. */
static void decide(struct cn_keys *k)
{
	k->best = 0;
	k->differ = false;
	for (uint32_t i = 1; i < k->n_members; i++) {
		if (cn_keys_version_cmp(&k->peers[i].version, &k->peers[k->best].version) > 0) {
			k->best = i;
		}
	}
	for (uint32_t i = 0; i < k->n_members; i++) {
		k->differ |= k->peers[i].digest != k->peers[k->best].digest;
	}
	if (k->differ && k->members[k->best] == k->host->node) {
		k->part = malloc(CN_KEYS_WIRE_PART_MAX);
		if (k->part == NULL) {
			cn_keys_give_up(k, "no memory for a snapshot");
			return;
		}
		k->cursor[0] = '\0';
		k->part_len = 0;
		k->all_sent = false;
		k->sending = true;
		cn_host_log(k->host, LOG_NOTICE,
			"Shared keys differ between the members: sending this node's %u keys, "
			"but for those that all have.",
			k->table.n);
		cn_keys_sync_go_on(k);
	} else {
		k->host->sync_done(k->host->env);
	}
}

/* Receiving. */

/** Each member's own STATE counts too, so all find the same buckets common. */
static void compare_buckets(struct cn_keys *k, struct cn_keys_wire *m)
{
	uint64_t theirs[CN_KEYS_BUCKETS];
	const bool is_listed = cn_keys_wire_buckets(m, theirs);

	for (uint32_t i = 0; i < CN_KEYS_BUCKETS; i++) {
		k->is_common[i] &= is_listed && theirs[i] == k->table.bucket[i];
	}
}

static enum cn_verdict take_state(
	struct cn_keys *k, const struct cn_svc_msg *svc, struct cn_keys_wire *m)
{
	uint32_t i = cn_ids_find(k->members, k->n_members, svc->node);

	if (!k->running || i == k->n_members || k->peers[i].told) {
		return CN_DROP_BODY;
	}
	k->peers[i] = (struct cn_keys_peer){.told = true,
		.version = {.ring_seq = m->ring_seq, .pos = m->pos},
		.digest = m->digest,
		.unstored_votes = m->unstored_votes,
		.reports_syncs = m->reports_syncs};
	compare_buckets(k, m);
	if (++k->n_told == k->n_members) {
		decide(k);
	}
	return CN_OK;
}

static enum cn_verdict take_part(
	struct cn_keys *k, const struct cn_svc_msg *svc, const struct cn_keys_wire *m)
{
	uint32_t len = svc->len - CN_SVC_HEADER;
	struct cn_keys_part *p;

	if (!k->running || !decided(k) || svc->node != k->members[k->best] || k->parts_whole) {
		return CN_DROP_BODY;
	}
	if (k->table.digest == k->peers[k->best].digest) {
		return CN_OK; /* others need it */
	}
	k->parts_bytes += len;
	p = k->parts_bytes > PARTS_MAX ? NULL : malloc(sizeof *p + len);
	if (p == NULL) {
		return CN_DROP_NOBUF; /* it stays incomplete, which is seen at its end */
	}
	p->len = len;
	p->foreign = svc->swapped;
	memcpy(p->body, svc->data + CN_SVC_HEADER, len);
	cn_list_add_tail(&k->parts, &p->of);
	k->parts_whole = m->last;
	return CN_OK;
}

enum cn_verdict cn_keys_sync_message(
	struct cn_keys *k, const struct cn_svc_msg *svc, struct cn_keys_wire *m)
{
	return m->kind == CN_KEYS_WIRE_STATE ? take_state(k, svc, m) : take_part(k, svc, m);
}

static int install_part(struct cn_keys_install *in, const struct cn_keys_part *p)
{
	struct cn_keys_wire m;
	struct cn_map_value v;
	char key[CN_MAP_KEY_MAX + 1];
	int rc = 0;

	if (cn_keys_wire_decode(p->body, p->len, p->foreign, &m) != CN_OK) {
		return 0; /* it was decoded once; what is missing shows in the digest */
	}
	while (rc == 0 && cn_keys_wire_entry(&m, key, &v)) {
		rc = cn_keys_table_install(in, key, &v);
	}
	return rc;
}

/**
 * Becomes what the best one is: by its version alone if the keys are the same, otherwise by its
 * snapshot. What is only a part of that is of no version, so that nobody takes it from us, and the
 * file keeps what it had.
 *
 * @return false: we are not what its sender is
 */
static bool install(struct cn_keys *k)
{
	const struct cn_keys_peer *best = &k->peers[k->best];
	struct cn_keys_install in;
	uint32_t before = k->table.n;
	uint32_t n;
	int rc = 0;

	if (k->table.digest == best->digest) {
		k->table.version = best->version;
		(void)cn_keys_log_change(k, NULL); /* nobody waits for it */
		return true;
	}
	if (!k->parts_whole) {
		return false;
	}
	cn_keys_table_install_begin(&in, &k->table, k->is_common);
	CN_LIST_FOREACH (struct cn_keys_part, p, &k->parts, of) {
		rc = rc == 0 ? install_part(&in, p) : rc;
	}
	n = cn_keys_table_install_end(&in, &best->version);
	if (rc != 0 || k->table.digest != best->digest) {
		k->table.version = (struct cn_keys_version){0};
		return false;
	}
	cn_host_log(k->host, n == 0 || before == 0 ? LOG_NOTICE : LOG_WARNING,
		"Shared keys updated: %u changed (this node had %u) to match node %u, which has "
		"%u.",
		n, before, k->members[k->best], k->table.n);
	(void)cn_keys_log_all(k); /* nobody waits for it */
	return true;
}

void cn_keys_sync_activate(void *env)
{
	struct cn_keys *k = env;
	const struct cn_keys_peer own = self(k);

	if (!decided(k)) {
		return;
	}
	k->alike = true;
	if (!equal(&own, &k->peers[k->best])) {
		/* What was delivered here alone is gone with this, or is in it: nobody knows. */
		cn_keys_fail_applied(k);
		k->alike = install(k);
		if (!k->alike) {
			cn_keys_give_up(k, "the copy from another node is incomplete");
		}
	}
	cn_keys_sync_forget(k);
}
