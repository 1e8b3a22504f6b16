/* SPDX-License-Identifier: BSD-3-Clause */
/* Encoding and judging the disk's records; see record.h. All words are little-endian. */
#include "apps/disk/record.h"

#include <endian.h>
#include <string.h>

/** Set in the first word of all records but extents, whose first word is an offset. */
#define TAGGED            (UINT64_C(1) << 63)
#define EXTENT_HEADER_LEN 16u

_Static_assert(sizeof(struct cn_disk_state) == CN_DISK_STATE_LEN, "only words of 8 bytes");
_Static_assert(sizeof(struct cn_checkpoint) == CN_CHECKPOINT_LEN, "only words of 8 bytes");

void cn_record_copy_words(void *to, const void *from, size_t len)
{
	for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
		uint64_t word;

		memcpy(&word, (const uint8_t *)from + at, sizeof word);
		word = htole64(word);
		memcpy((uint8_t *)to + at, &word, sizeof word);
	}
}

size_t cn_record_encode(const struct cn_record *record, void *ret)
{
	const uint64_t words[] = {TAGGED | record->kind, record->offset, record->len,
		record->server, record->seen, record->client};
	const bool is_extent = record->kind == CN_RECORD_EXTENT;
	const size_t header_len = is_extent ? EXTENT_HEADER_LEN : sizeof words;

	cn_record_copy_words(ret, is_extent ? &words[1] : words, header_len);
	if (record->data == NULL) {
		return header_len;
	}
	memmove((uint8_t *)ret + header_len, record->data, record->len);
	return header_len + record->len;
}

bool cn_record_decode(const void *bytes, size_t len, struct cn_record *ret)
{
	uint64_t words[CN_RECORD_HEADER_MAX / sizeof(uint64_t)] = {TAGGED | CN_RECORD_EXTENT};
	size_t header_len = EXTENT_HEADER_LEN;

	if (len < header_len) {
		return false;
	}
	cn_record_copy_words(&words[1], bytes, header_len);
	if (words[1] & TAGGED) {
		header_len = sizeof words;
		if (len < header_len) {
			return false;
		}
		cn_record_copy_words(words, bytes, header_len);
	}
	if (words[0] - TAGGED >= CN_N_RECORD_KINDS ||
		(len != header_len && len - header_len != words[2])) {
		return false;
	}
	*ret = (struct cn_record){(enum cn_record_kind)(words[0] - TAGGED), words[1], words[2],
		words[3], words[4], words[5],
		len != header_len ? (const uint8_t *)bytes + header_len : NULL};
	return true;
}

uint64_t cn_record_opened(const struct cn_record *record, uint64_t index)
{
	if (record->data != NULL && record->len == sizeof index) {
		cn_record_copy_words(&index, record->data, sizeof index);
	}
	return index;
}

void cn_record_encode_state(const struct cn_disk_state *state, void *ret)
{
	cn_record_copy_words(ret, state, sizeof *state);
}

struct cn_disk_state cn_record_decode_state(const void *bytes)
{
	struct cn_disk_state state;

	cn_record_copy_words(&state, bytes, sizeof state);
	return state;
}

struct cn_checkpoint cn_record_decode_checkpoint(const void *bytes)
{
	struct cn_checkpoint checkpoint;

	cn_record_copy_words(&checkpoint, bytes, sizeof checkpoint);
	return checkpoint;
}

static enum cn_record_verdict judge_size(
	struct cn_disk_state *state, const struct cn_record *record)
{
	if (record->offset != state->size || record->len <= state->size ||
		record->len > INT64_MAX) {
		return CN_RECORD_INVALID;
	}
	state->first_size = state->size == 0 ? record->len : state->first_size;
	state->size = record->len;
	return CN_RECORD_ACCEPTED;
}

static void raise_fence(struct cn_disk_state *state, const struct cn_record *record, uint64_t index)
{
	const bool is_exclusive = record->kind == CN_RECORD_CONNECT_EXCLUSIVE;

	if (record->server != state->fence_server) {
		state->fence_before = state->fence;
		state->fence_server = record->server;
	}
	state->fence = index;
	/* An exclusive client writes alone, whatever the settings of the other nodes are. */
	if (record->client == 0 && (is_exclusive || state->is_exclusive)) {
		state->first_client = index;
		state->is_exclusive = is_exclusive;
	}
}

enum cn_record_verdict cn_record_judge(
	struct cn_disk_state *state, const struct cn_record *record, uint64_t index)
{
	if (record->kind == CN_RECORD_SIZE) {
		return judge_size(state, record);
	}
	if (record->kind >= CN_RECORD_STATE ||
		(state->size != 0 && !cn_record_fits(record, state->size))) {
		return CN_RECORD_INVALID;
	}
	if (record->kind == CN_RECORD_EXTENT) {
		return CN_RECORD_ACCEPTED;
	}
	if (record->client != 0 && record->client < state->first_client) {
		return CN_RECORD_SUPERSEDED;
	}
	/* A server orders its own clients itself, so only the fences of the others count. */
	if (record->seen <
		(record->server == state->fence_server ? state->fence_before : state->fence)) {
		return CN_RECORD_FENCED;
	}
	if (record->kind == CN_RECORD_CONNECT || record->kind == CN_RECORD_CONNECT_EXCLUSIVE) {
		raise_fence(state, record, index);
	}
	return CN_RECORD_ACCEPTED;
}
