/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The life of a session, its requests and its replies. Each connection attaches through the log,
 * which fences the one before: whatever a replica still writes for that one is void.
 *
 * @source Raft's client sessions (Ongaro's thesis, 6.3)
 */
#include "ipc-shm/replication/sessions/sessions.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* The table. */

/** @return the place of the first session whose id is not lower */
static size_t place_of(const struct cn_sessions *all, uint64_t id)
{
	size_t lo = 0;

	for (size_t hi = cn_sessions_count(all); lo < hi;) {
		const size_t middle = lo + (hi - lo) / 2;

		if (cn_sessions_at(all, middle)->state.id < id) {
			lo = middle + 1;
		} else {
			hi = middle;
		}
	}
	return lo;
}

struct cn_service_session *cn_sessions_find(const struct cn_sessions *all, uint64_t id)
{
	const size_t i = place_of(all, id);

	return i < cn_sessions_count(all) && cn_sessions_at(all, i)->state.id == id
		       ? cn_sessions_at(all, i)
		       : NULL;
}

struct cn_service_session *cn_sessions_find_claimed(
	const struct cn_sessions *all, const struct cn_service_op *op)
{
	const struct cn_service_attach *a = (const void *)(op + 1);

	for (size_t i = cn_sessions_count(all); op->session == 0 && i-- > 0;) {
		const struct cn_service_attach *other = &cn_sessions_at(all, i)->state.attach;

		if (a->name[0] != '\0' ? memcmp(a->name, other->name, sizeof a->name) == 0
				       : a->client == other->client) {
			return cn_sessions_at(all, i);
		}
	}
	return cn_sessions_find(all, op->session);
}

struct cn_service_session *cn_sessions_add(struct cn_sessions *all, uint64_t id)
{
	struct cn_service_session **slot = cn_buffer_reserve(&all->table, sizeof(void *));

	if (slot == NULL || (*slot = calloc(1, sizeof **slot)) == NULL) {
		all->failed = true;
		return NULL;
	}
	all->table.len += sizeof(void *);
	(*slot)->state.id = id;
	return *slot;
}

void cn_sessions_reset(struct cn_sessions *all)
{
	for (size_t i = 0; i < cn_sessions_count(all); i++) {
		cn_buffer_free(&cn_sessions_at(all, i)->unread);
		free(cn_sessions_at(all, i));
	}
	cn_buffer_free(&all->table);
	cn_buffer_free(&all->timers);
	cn_timer_index_drop(&all->timer_index);
	cn_buffer_free(&all->voids);
	cn_buffer_free(&all->upgrades);
	*all = (struct cn_sessions){
		.limits = all->limits, .changed = all->changed, .publisher = all->publisher};
}

static void notify(const struct cn_sessions *all, struct cn_service_session *s)
{
	if (s->local.connection != NULL) {
		cn_assert(all->changed != NULL);
		all->changed(s);
	}
}

cs_error_t cn_sessions_identity(const struct cn_sessions *all, uint64_t id, char *ret)
{
	const struct coronet_write *write = all->applying;
	const struct cn_service_session *s = cn_sessions_find(all, id);

	ret[0] = ret[CN_SESSION_IDENTITY_MAX] = '\0';
	if (write == NULL) {
		return CS_ERR_BAD_OPERATION;
	}
	if (s == NULL && (write->kind != CORONET_WRITE_SESSION_END || write->session != id)) {
		return CS_ERR_NOT_EXIST;
	}
	memcpy(ret, s != NULL ? &s->identity : &all->ended, CN_SESSION_IDENTITY_MAX);
	return CS_OK;
}

/* Replies. */

static void drop_read(struct cn_sessions *all, struct cn_service_session *s, uint64_t n_read)
{
	for (; s->state.n_read < CN_MIN(n_read, s->state.n_replies); s->state.n_read++) {
		const size_t size = cn_service_reply_size((const void *)s->unread.data);

		cn_assert(size <= all->unread_len);
		cn_buffer_consume(&s->unread, size);
		s->state.read_len += size;
		all->unread_len -= size;
	}
	cn_assert((s->unread.len == 0) == (s->state.n_read == s->state.n_replies));
	cn_buffer_trim(&s->unread);
}

/** The session takes no more replies, and its client is told why. */
static void stop_replies(struct cn_sessions *all, struct cn_service_session *s, uint32_t cause)
{
	cn_assert(cause >= CORONET_SESSION_CLOSED && cause <= CORONET_SESSION_REVOKED);
	s->state.end = cause;
	notify(all, s);
	drop_read(all, s, UINT64_MAX);
}

static struct cn_service_session *with_most_unread(const struct cn_sessions *all)
{
	struct cn_service_session *most = cn_sessions_at(all, 0);

	for (size_t i = 1; i < cn_sessions_count(all); i++) {
		if (cn_sessions_at(all, i)->unread.len > most->unread.len) {
			most = cn_sessions_at(all, i);
		}
	}
	return most;
}

cs_error_t cn_sessions_reply(struct cn_sessions *all, uint64_t id, const void *data, size_t len)
{
	const struct coronet_write *cause = all->applying;
	struct cn_service_session *s = cn_sessions_find(all, id);
	struct cn_service_reply reply;

	if (cause == NULL || !cn_sessions_begun(all)) {
		return CS_ERR_BAD_OPERATION;
	}
	if (len > CORONET_REQUEST_MAX) {
		return CS_ERR_TOO_BIG;
	}
	all->output = XXH3_64bits_withSeed(data, len, all->output + id);
	if (s == NULL || s->state.end != 0) {
		return CS_ERR_NOT_EXIST;
	}
	reply = (struct cn_service_reply){
		cause->index, cause->session == id ? cause->request : 0, len};
	cn_buffer_add_record(&s->unread, &reply, sizeof reply, data, len);
	if (s->unread.failed) {
		all->failed = true;
		return CS_ERR_NO_MEMORY;
	}
	s->state.n_replies++;
	all->unread_len += cn_service_reply_size(&reply);
	if (reply.request != 0) {
		cn_assert(reply.request == s->state.n_applied);
		s->local.reply_len += cn_service_reply_size(&reply);
		s->local.most_reply_len = CN_MAX(s->local.most_reply_len, s->local.reply_len);
	}
	notify(all, s);
	if (s->unread.len > all->limits.unread) {
		stop_replies(all, s, CORONET_SESSION_OVERFLOW);
	}
	while (all->unread_len > all->limits.all_unread) {
		stop_replies(all, with_most_unread(all), CORONET_SESSION_OVERFLOW);
	}
	cn_assert(s->unread.len <= all->limits.unread && s->unread.len <= all->unread_len);
	return s->state.end == 0 ? CS_OK : CS_ERR_NOT_EXIST;
}

/** Results stay out of `output`: a replica of 0.9.0 has none, and would be found to differ. */
cs_error_t cn_sessions_publish(struct cn_sessions *all, const void *data, size_t len)
{
	if (all->applying == NULL) {
		return CS_ERR_BAD_OPERATION;
	}
	if (len > CORONET_REQUEST_MAX) {
		return CS_ERR_TOO_BIG;
	}
	if (all->publisher.keep != NULL && !all->publisher.keep(all->publisher.env, data, len)) {
		all->failed = true;
		return CS_ERR_NO_MEMORY;
	}
	return CS_OK;
}

/* Operations. */

static size_t bucket_of(const struct cn_service_attach *a)
{
	return cn_hash32(a->name, sizeof a->name) % CN_SESSIONS_NAME_BUCKETS;
}

/**
 * A frozen replica can write an ATTACH long after its client has moved on, or died. It must neither
 * take the session from a later connection, nor bring back a name whose session has ended. A live
 * client whose ATTACH is stale tries again.
 */
static enum cn_sessions_outcome judge_attach(const struct cn_sessions *all,
	const struct cn_service_op *op, const struct cn_service_identity *identity,
	const struct cn_service_session *s)
{
	const struct cn_service_attach *a = (const void *)(op + 1);
	bool stale;

	if (s == NULL) {
		if (op->session != 0 || a->resume) {
			return CN_OUTCOME_ENDED;
		}
		if (cn_sessions_count(all) >= all->limits.sessions) {
			return CN_OUTCOME_FULL;
		}
		stale = a->name[0] != '\0' && a->seen < all->state.name_ended[bucket_of(a)];
	} else if (memcmp(identity, &s->identity, sizeof *identity) != 0) {
		return CN_OUTCOME_DENIED;
	} else if (a->client == s->state.attach.client) {
		stale = a->attempt <= s->state.attach.attempt;
	} else if (op->session != 0 || !a->resume) {
		return op->session != 0 ? CN_OUTCOME_TAKEN : CN_OUTCOME_EXISTS;
	} else {
		stale = a->seen < s->state.held_since;
	}
	return stale ? CN_OUTCOME_STALE : CN_OUTCOME_APPLIED;
}

static enum cn_sessions_outcome attach(
	struct cn_sessions *all, const struct cn_entry *entry, const struct cn_service_op *op)
{
	const struct cn_service_attach *a = (const void *)(op + 1);
	struct cn_service_session *s = cn_sessions_find_claimed(all, op);
	const struct cn_service_identity *identity = cn_service_identity_of(entry);
	const enum cn_sessions_outcome outcome = judge_attach(all, op, identity, s);
	struct cn_service_attach claimed = *a;

	if (outcome != CN_OUTCOME_APPLIED) {
		return outcome;
	}
	/*
	 * A renamed session would hide another identity's. Without identities it takes the new
	 * name, and stored logs must replay to the same state.
	 */
	if (s != NULL && cn_sessions_has_identities(all)) {
		memcpy(claimed.name, s->state.attach.name, sizeof claimed.name);
	}
	s = s != NULL ? s : cn_sessions_add(all, entry->index);
	if (s == NULL) {
		return CN_OUTCOME_FULL;
	}
	/* A later connection fences all earlier ones, and an id is never used again. */
	cn_assert(s->state.attachment < entry->index && s->state.id <= entry->index);
	cn_assert(cn_sessions_find(all, s->state.id) == s);
	if (a->client != s->state.attach.client) {
		s->state.held_since = entry->index;
	}
	s->state.attach = claimed;
	s->identity = *identity;
	s->state.attachment = entry->index;
	s->state.owner = entry->writer;
	notify(all, s);
	s->local = (struct cn_service_session_local){0};
	return CN_OUTCOME_APPLIED;
}

static void end(struct cn_sessions *all, struct cn_service_session *s, uint32_t cause)
{
	const size_t offset = place_of(all, s->state.id) * sizeof(void *);

	stop_replies(all, s, cause);
	cn_assert(s->local.connection == NULL && s->unread.len == 0);
	cn_assert(cn_sessions_at(all, offset / sizeof(void *)) == s);
	if (s->state.attach.name[0] != '\0') {
		all->state.name_ended[bucket_of(&s->state.attach)] = all->state.index;
	}
	all->ended = s->identity;
	all->table.len -= sizeof(void *);
	memmove(all->table.data + offset, all->table.data + offset + sizeof(void *),
		all->table.len - offset);
	cn_buffer_free(&s->unread);
	free(s);
}

/** Applies a REQUEST, ACK or END. @return false if it is void */
static bool advance(struct cn_sessions *all, const struct cn_service_op *op)
{
	struct cn_service_session *s = cn_sessions_find(all, op->session);
	const bool revokes = op->kind == CN_OP_END && op->cause == CORONET_SESSION_REVOKED;

	if (s == NULL || (op->attachment != s->state.attachment && !revokes) ||
		(op->kind == CN_OP_REQUEST && op->number != s->state.n_applied + 1)) {
		return false;
	}
	cn_assert(op->kind == CN_OP_REQUEST || op->kind == CN_OP_ACK || op->kind == CN_OP_END);
	drop_read(all, s, op->n_read);
	if (op->kind == CN_OP_END) {
		end(all, s, op->cause);
		return true;
	}
	s->state.n_applied += op->kind == CN_OP_REQUEST;
	s->local.reply_len = 0;
	s->local.has_spoken = true;
	notify(all, s);
	return true;
}

/* Void entries. */

static void note_void(struct cn_sessions *all, uint64_t index)
{
	struct cn_index_range *ranges = (void *)all->voids.data;
	const size_t n = all->voids.len / sizeof *ranges;

	cn_assert(index == all->state.index);
	if (n != 0 && ranges[n - 1].last + 1 == index) {
		ranges[n - 1].last = index;
		return;
	}
	if (n >= all->limits.void_ranges) {
		all->state.forgotten = ranges[0].last;
		cn_buffer_consume(&all->voids, sizeof *ranges);
	}
	cn_buffer_add(&all->voids, &(struct cn_index_range){index, index}, sizeof *ranges);
	all->failed |= all->voids.failed;
}

bool cn_sessions_is_void(const struct cn_sessions *all, uint64_t index)
{
	const struct cn_index_range *ranges = (const void *)all->voids.data;

	for (size_t lo = 0, hi = all->voids.len / sizeof *ranges; lo < hi;) {
		const size_t middle = lo + (hi - lo) / 2;

		if (index > ranges[middle].last) {
			lo = middle + 1;
		} else if (index < ranges[middle].first) {
			hi = middle;
		} else {
			return true;
		}
	}
	return false;
}

enum cn_sessions_outcome cn_sessions_apply(struct cn_sessions *all, const struct cn_entry *entry)
{
	const struct cn_service_op *op = cn_service_op_of(entry);
	bool counts;

	if (entry->index <= all->state.index) {
		return cn_sessions_is_void(all, entry->index) ? CN_OUTCOME_STALE
							      : CN_OUTCOME_APPLIED;
	}
	if (entry->kind != CN_ENTRY_SERVICE) {
		if (entry->kind == CN_ENTRY_WRITE && cn_sessions_begun(all)) {
			all->state.index = all->state.delivered = entry->index;
		} else if (entry->kind == CN_ENTRY_UPGRADE) {
			const struct cn_upgrade *upgrade = cn_entry_data(entry);

			all->state.index = entry->index;
			cn_sessions_upgrade(all, entry->index, upgrade->version);
		}
		return CN_OUTCOME_APPLIED;
	}
	all->state.index = entry->index;
	if (op == NULL || op->kind == CN_OP_BEGIN || op->kind == CN_OP_CLOCK) {
		return op != NULL ? CN_OUTCOME_APPLIED : CN_OUTCOME_STALE;
	}
	/* With `no_sync`, the history can lose the upgrade that the writer had seen. */
	if (!cn_sessions_upgraded(all) &&
		cn_service_op_needs_identities(op, entry->len - sizeof *op)) {
		note_void(all, entry->index);
		return CN_OUTCOME_STALE;
	}
	if (op->kind == CN_OP_ATTACH) {
		return attach(all, entry, op);
	}
	counts = op->kind == CN_OP_TIMER ? cn_sessions_fire(all, op, entry->time_ns)
					 : advance(all, op);
	if (!counts) {
		note_void(all, entry->index);
	} else if (op->kind != CN_OP_ACK) {
		all->state.delivered = entry->index;
	}
	return counts ? CN_OUTCOME_APPLIED : CN_OUTCOME_STALE;
}
