/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sessions as bytes, for a snapshot or a program's own state. The layout is stored, and is in
 * docs/reference/replica-directory.md.
 */
#include "ipc-shm/replication/sessions/sessions.h"

#include "rings/base/bytes.h"

#include <xxhash.h>

/* A group keeps the first version until it has versions or identities. */
#define IMAGE_FIRST    1u
#define IMAGE_UPGRADED 2u

/** No log gets so far. Near the end of the range, the index of a later entry would wrap to 0. */
#define INDEX_MAX (UINT64_MAX / 2)

/**
 * The timers, the void ranges, each session with its replies, and a checksum follow. IMAGE_UPGRADED
 * has the upgrades and their length before the sessions, and an identity behind each state.
 */
struct header {
	uint64_t version;
	uint64_t timers_len, voids_len; /**< [bytes] */
	uint64_t n_sessions;
	struct cn_sessions_state state;
};
_Static_assert(sizeof(struct header) == 576, "layout on disk");
_Static_assert(sizeof(struct cn_service_session_state) == 168, "layout on disk");

bool cn_sessions_save(const struct cn_sessions *all, struct cn_buffer *ret)
{
	const bool upgraded = cn_sessions_upgraded(all);
	const uint64_t upgrades_len = all->upgrades.len;
	const struct header header = {upgraded ? IMAGE_UPGRADED : IMAGE_FIRST, all->timers.len,
		all->voids.len, cn_sessions_count(all), all->state};
	uint64_t checksum;

	cn_buffer_clear(ret);
	if (all->failed || !cn_sessions_begun(all)) {
		return !all->failed;
	}
	if (cn_buffer_reserve(ret,
		    sizeof header + all->timers.len + all->voids.len + all->unread_len +
			    sizeof upgrades_len + all->upgrades.len +
			    cn_sessions_count(all) * (sizeof(struct cn_service_session_state) +
							     sizeof(struct cn_service_identity)) +
			    sizeof checksum) == NULL) {
		return false;
	}
	cn_buffer_add(ret, &header, sizeof header);
	cn_buffer_add(ret, all->timers.data, all->timers.len);
	cn_buffer_add(ret, all->voids.data, all->voids.len);
	if (upgraded) {
		cn_buffer_add(ret, &upgrades_len, sizeof upgrades_len);
		cn_buffer_add(ret, all->upgrades.data, all->upgrades.len);
	}
	for (size_t i = 0; i < cn_sessions_count(all); i++) {
		const struct cn_service_session *s = cn_sessions_at(all, i);

		cn_buffer_add(ret, &s->state, sizeof s->state);
		cn_buffer_add_record(ret, &s->identity, upgraded ? sizeof s->identity : 0,
			s->unread.data, s->unread.len);
	}
	cn_assert(!ret->failed && ret->len % 8 == 0);
	checksum = XXH3_64bits(ret->data, ret->len);
	cn_buffer_add(ret, &checksum, sizeof checksum);
	return true;
}

static bool load_array(struct cn_rd *r, uint64_t len, size_t item_size, struct cn_buffer *ret)
{
	if (len > cn_rd_left(r) || len % item_size != 0) {
		return false;
	}
	cn_buffer_add(ret, cn_rd_take(r, (size_t)len), (size_t)len);
	return !ret->failed;
}

static bool load_upgrades(struct cn_sessions *all, struct cn_rd *r)
{
	const uint64_t len = cn_rd_u64(r);
	struct cn_version_start last = {0};

	while (all->upgrades.len < len) {
		const size_t len_before = all->upgrades.len;
		struct cn_version_start start;

		cn_rd_copy(r, &start, sizeof start);
		cn_sessions_upgrade(all, start.index, (uint32_t)start.version);
		if (!cn_rd_ok(r) || all->upgrades.len == len_before || start.version > UINT32_MAX ||
			start.index <= last.index || start.index > all->state.index) {
			return false;
		}
		last = start;
	}
	return len != 0 && all->upgrades.len == len;
}

static bool load_session(struct cn_sessions *all, struct cn_rd *r)
{
	const size_t n = cn_sessions_count(all);
	struct cn_service_session *s = cn_sessions_add(all, 0);

	if (s == NULL) {
		return false;
	}
	cn_rd_copy(r, &s->state, sizeof s->state);
	if (cn_sessions_upgraded(all)) {
		cn_rd_copy(r, &s->identity, sizeof s->identity);
	}
	for (uint64_t serial = s->state.n_read; serial < s->state.n_replies; serial++) {
		struct cn_service_reply reply;

		cn_rd_copy(r, &reply, sizeof reply);
		cn_buffer_add(&s->unread, &reply, sizeof reply);
		if (!cn_rd_ok(r) || reply.len > CORONET_REQUEST_MAX ||
			!load_array(r, cn_buffer_padded((size_t)reply.len), 1, &s->unread)) {
			return false;
		}
	}
	all->unread_len += s->unread.len;
	cn_buffer_trim(&s->unread);
	return cn_rd_ok(r) && s->state.n_read <= s->state.n_replies &&
	       (s->state.end == 0 || s->state.end == CORONET_SESSION_OVERFLOW) &&
	       s->state.id <= all->state.index &&
	       s->state.id > (n != 0 ? cn_sessions_at(all, n - 1)->state.id : 0);
}

bool cn_sessions_load(struct cn_sessions *all, const void *image, size_t len)
{
	struct cn_rd r = cn_rd_init(image, len, false);
	struct header header;
	bool ok;

	cn_sessions_reset(all);
	cn_rd_copy(&r, &header, sizeof header);
	all->state = header.state;
	ok = (header.version == IMAGE_FIRST || header.version == IMAGE_UPGRADED) &&
	     header.state.index != 0 && header.state.index <= INDEX_MAX &&
	     load_array(&r, header.timers_len, sizeof(struct cn_service_timer), &all->timers) &&
	     load_array(&r, header.voids_len, sizeof(struct cn_index_range), &all->voids) &&
	     (header.version == IMAGE_FIRST || load_upgrades(all, &r));
	for (uint64_t i = 0; ok && i < header.n_sessions; i++) {
		ok = load_session(all, &r);
	}
	if (ok && cn_rd_left(&r) == sizeof(uint64_t) &&
		cn_rd_u64(&r) == XXH3_64bits(image, len - sizeof(uint64_t))) {
		return true;
	}
	cn_sessions_reset(all);
	return false;
}
