/* SPDX-License-Identifier: BSD-3-Clause */
/* The rounds of the repair, and the background pass; see repair.h. */
#include "apps/disk/repair.h"

#include "apps/disk/journal.h"
#include "apps/disk/migration.h"
#include "apps/disk/reclaim.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>

#define WINDOW     512u /**< [blocks] */
#define WANTED_MAX 32u  /**< blocks whose bytes one round asks for */
#define ROUND_MS   2000u
#define WINDOW_MS  250u  /**< between the windows of a pass that has met no damage */
#define REVISIT_MS 2000u /**< between the rounds for a block that stays damaged */
#define LOG_MS     10000u
/* The pause between two passes grows fourfold from the first to the last of these [ms]. */
#define PAUSE_MIN_MS 4000u
#define PAUSE_MAX_MS 86400000u

enum { QUESTION = 1, ANSWER = 2 };

/** All words are little-endian. A question ends before `next`. */
struct repair_head {
	uint64_t kind, round;
	uint64_t index, history; /**< the sender's. In an answer 0 unless both match the question */
	uint64_t first, n_wanted;
	uint64_t wanted[WANTED_MAX]; /**< counted from `first` */
	uint64_t next;               /**< the first block behind the window that is not zeros */
	uint64_t entries[WINDOW];
};

/** cn_table_lock guards what other threads use. */
static struct repair {
	cn_repair_send_fn *send;
	_Atomic uint64_t history;
	_Atomic uint32_t n_voters;
	_Atomic uint32_t n_running; /**< of the voters */
	_Atomic uint32_t n_peers;
	uint32_t n_silent;  /**< peers that have not answered since a round has timed out */
	uint64_t timed_out; /**< the last such round */
	uint64_t index, n_rounds, demand;
	enum cn_repair_outcome outcome;
	uint64_t position, n_left; /**< of the pass [blocks] */
	uint64_t pass_at_ms, pause_ms, revisit_at_ms, log_at_ms;
	bool is_hurried; /**< the pass follows a repair */
	struct cn_repair_report report;
} repair = {.demand = CN_NO_BLOCK, .report.block = CN_NO_BLOCK, .pause_ms = PAUSE_MIN_MS};

static struct repair_round {
	enum { NO_ROUND, FOR_READER, FOR_SUSPECT, FOR_PASS } purpose;
	struct repair_head asked; /**< its history is 0 if no answer can count as ordered */
	enum cn_migration_result migration; /**< of the window */
	uint64_t end_ms, next;
	uint32_t n_answers, n_ordered;
	uint64_t n_repaired;
	uint32_t mended;         /**< a bit for each wanted block that has arrived */
	bool is_changed[WINDOW]; /**< by a record since the question */
	/** What those records have written to the first wanted block. */
	uint8_t patch[CN_BLOCK_LEN];
	bool is_patched[CN_BLOCK_LEN];
	/** An entry that differs from this node's, and how many peers have it. */
	uint64_t rival[WINDOW];
	unsigned n_rivals[WINDOW];
} open_round;

void cn_repair_init(uint64_t nonce, cn_repair_send_fn *send)
{
	pthread_mutex_lock(&cn_table_lock);
	/* An interrupted migration goes on. */
	repair.position =
		cn_table_find(0, cn_volume_n_blocks(), CN_BLOCK_UNKNOWN) % cn_volume_n_blocks();
	pthread_mutex_unlock(&cn_table_lock);
	repair.n_rounds = nonce;
	repair.send = send;
}

void cn_repair_set_current(uint64_t history, uint32_t n_voters)
{
	repair.n_voters = n_voters;
	repair.history = history;
}

bool cn_repair_is_current(void)
{
	return repair.history != 0;
}

void cn_repair_note_applied(const struct cn_record *change, uint64_t index)
{
	struct repair_round *r = &open_round;
	const uint64_t patched = (r->asked.first + r->asked.wanted[0]) * CN_BLOCK_LEN;

	repair.index = index;
	if (index == 0) {
		repair.history = r->asked.history = 0;
	}
	if (change == NULL || r->purpose == NO_ROUND) {
		return;
	}
	for (uint64_t at = cn_disk_max(change->offset, r->asked.first * CN_BLOCK_LEN);
		at < change->offset + change->len && at / CN_BLOCK_LEN - r->asked.first < WINDOW;
		at += CN_BLOCK_LEN - at % CN_BLOCK_LEN) {
		r->is_changed[at / CN_BLOCK_LEN - r->asked.first] = true;
	}
	for (uint64_t at = cn_disk_max(change->offset, patched);
		at < change->offset + change->len && at - patched < CN_BLOCK_LEN; at++) {
		r->is_patched[at - patched] = true;
		r->patch[at - patched] =
			change->data != NULL ? ((const uint8_t *)change->data)[at - change->offset]
					     : 0;
	}
}

static void begin_pass(void)
{
	repair.n_left = cn_volume_n_blocks();
	repair.pass_at_ms = 0;
	repair.pause_ms = PAUSE_MIN_MS;
}

/** A new peer may have what this node lacks, and its table has yet to be compared. */
void cn_repair_set_peers(uint32_t n_peers)
{
	if (n_peers > repair.n_peers) {
		begin_pass();
	}
	repair.n_peers = n_peers;
}

bool cn_repair_has_peers(void)
{
	return repair.n_peers != 0;
}

void cn_repair_set_running(uint32_t n_voters)
{
	repair.n_running = n_voters;
}

bool cn_repair_has_all_running(void)
{
	return repair.n_peers + 1 >= repair.n_running;
}

/** @return a block's entry, without what is this node's own business */
static uint64_t shared_entry(uint64_t block)
{
	const uint64_t entry = cn_table_get(block);

	return entry & CN_BLOCK_NONZERO ? entry : 0;
}

/** @return the length of the message's head; 0 if it is malformed */
static size_t decode_head(const void *message, size_t len, struct repair_head *ret)
{
	const size_t head_len = cn_disk_min(len, sizeof *ret) & ~(size_t)7;
	bool is_valid;

	memset(ret, 0, sizeof *ret);
	cn_record_copy_words(ret, message, head_len);
	is_valid =
		ret->first <= INT64_MAX / CN_BLOCK_LEN && ret->n_wanted <= WANTED_MAX &&
		(ret->kind == QUESTION ? len == offsetof(struct repair_head, next)
				       : ret->kind == ANSWER &&
						 len == sizeof *ret + ret->n_wanted * CN_BLOCK_LEN);
	for (size_t i = 0; i < WANTED_MAX; i++) {
		is_valid &= ret->wanted[i] < WINDOW;
	}
	return is_valid ? head_len : 0;
}

bool cn_repair_is_early(const void *message, size_t len)
{
	struct repair_head head;
	bool is_early;

	pthread_mutex_lock(&cn_table_lock);
	is_early = decode_head(message, len, &head) != 0 && head.history != 0 &&
		   head.history == repair.history && head.index > repair.index &&
		   (head.kind == QUESTION || head.round == open_round.asked.round);
	pthread_mutex_unlock(&cn_table_lock);
	return is_early;
}

/**
 * The bytes go unverified: the asker may know a hash that this node's table has lost. A block that
 * is left unhashed would pass for a lost one, so that answer is not ordered.
 */
static void answer_question(struct repair_head *head)
{
	static uint8_t answer[sizeof *head + (size_t)WANTED_MAX * CN_BLOCK_LEN];
	const bool is_hashed =
		cn_migration_hash(head->first, head->first + WINDOW) != CN_MIGRATION_POSTPONED;

	pthread_mutex_lock(&cn_table_lock);
	head->kind = ANSWER;
	if (!is_hashed || head->history != repair.history || head->index > repair.index) {
		head->history = 0;
	}
	head->index = repair.index;
	head->next = cn_table_find(head->first + WINDOW, cn_volume_n_blocks(), CN_BLOCK_DATA);
	for (size_t i = 0; i < WINDOW; i++) {
		head->entries[i] = shared_entry(head->first + i);
	}
	for (size_t i = 0; i < head->n_wanted; i++) {
		uint8_t *data = answer + sizeof *head + i * CN_BLOCK_LEN;
		const uint64_t block = head->first + head->wanted[i];

		if (head->entries[head->wanted[i]] == 0 ||
			!cn_journal_read(data, block, CN_FROM_CACHE)) {
			memset(data, 0, CN_BLOCK_LEN);
		}
	}
	pthread_mutex_unlock(&cn_table_lock);
	cn_record_copy_words(answer, head, sizeof *head);
	repair.send(answer, sizeof *head + head->n_wanted * CN_BLOCK_LEN);
}

/**
 * Takes a peer's entry for an unknown block or one that could not be hashed, and a majority's for
 * any. Tables differ only where a volume was damaged before it had one.
 */
static void learn_entries(struct repair_round *r, const uint64_t *entries)
{
	const uint64_t n = cn_disk_min(WINDOW, cn_volume_n_blocks() - r->asked.first);
	bool has_learnt = false;

	for (uint64_t i = 0, block = r->asked.first; i < n; i++, block++) {
		const uint64_t own = shared_entry(block);

		if (r->is_changed[i] || entries[i] == own || !cn_table_is_hash(entries[i])) {
			continue;
		}
		r->rival[i] = r->n_rivals[i] == 0 ? entries[i] : r->rival[i];
		r->n_rivals[i] += r->rival[i] == entries[i];
		if ((own & CN_BLOCK_UNKNOWN) ||
			(r->rival[i] == entries[i] && 2u * r->n_rivals[i] > repair.n_voters)) {
			cn_journal_drop(block, block + 1);
			cn_table_set(block, block + 1, entries[i] ?: CN_BLOCK_UNFREED);
			cn_reclaim_wake();
			has_learnt = true;
		}
	}
	r->n_repaired += has_learnt;
}

/** Takes bytes that have this node's hash; or, for an unknown block, a peer's with the patch. */
static void take_block(struct repair_round *r, size_t idx, const void *data, uint64_t peers_entry)
{
	const uint64_t block = r->asked.first + r->asked.wanted[idx];
	const uint64_t own = cn_table_get(block);
	const uint64_t found = cn_table_hash(data, block);
	const bool needs_patch = idx == 0 && own == CN_BLOCK_UNKNOWN && found == peers_entry;
	uint8_t bytes[CN_BLOCK_LEN];

	if ((r->mended >> idx & 1) || !(needs_patch || (found != 0 && found == own))) {
		return;
	}
	memcpy(bytes, data, sizeof bytes);
	for (size_t at = 0; needs_patch && at < sizeof bytes; at++) {
		bytes[at] = r->is_patched[at] ? r->patch[at] : bytes[at];
	}
	cn_journal_hold(block, bytes);
	r->mended |= 1u << idx;
	r->n_repaired++;
}

/**
 * An answer is ordered if its index lies between the question's and the applied one. It then tells
 * the present state of all that no record has changed since the question.
 */
static void take_answer(struct repair_round *r, const struct repair_head *head, const uint8_t *data)
{
	bool is_ordered;

	pthread_mutex_lock(&cn_table_lock);
	cn_reclaim_await(r->asked.first, r->asked.first + WINDOW);
	is_ordered = head->history != 0 && head->history == r->asked.history &&
		     head->index <= repair.index && cn_blocks_load() < 100;
	if (is_ordered) {
		learn_entries(r, head->entries);
		r->next = cn_disk_min(r->next, cn_disk_max(head->next, r->asked.first + WINDOW));
	}
	for (size_t i = 0; i < head->n_wanted && cn_blocks_load() < 100; i++) {
		take_block(r, i, data + i * CN_BLOCK_LEN,
			is_ordered ? head->entries[r->asked.wanted[i]] : CN_BLOCK_UNKNOWN);
	}
	r->n_answers++;
	r->n_ordered += is_ordered && cn_blocks_load() < 100;
	pthread_mutex_unlock(&cn_table_lock);
}

void cn_repair_receive(const void *message, size_t len)
{
	struct repair_head head;
	const size_t head_len = decode_head(message, len, &head);

	if (head_len != 0 && head.kind == QUESTION) {
		answer_question(&head);
	} else if (head_len != 0 && open_round.purpose != NO_ROUND &&
		   head.round == open_round.asked.round &&
		   head.n_wanted == open_round.asked.n_wanted) {
		take_answer(&open_round, &head, (const uint8_t *)message + head_len);
	} else if (head_len != 0 && head.round == repair.timed_out) {
		repair.n_silent = 0; /* a late answer: that peer is only slow, and sets the pace */
	}
}

/** @return how many leading blocks the medium has sound; at most WANTED_MAX are read */
static size_t count_sound(uint64_t block, size_t n)
{
	static uint8_t data[(size_t)WANTED_MAX * CN_BLOCK_LEN];
	struct cn_reading how = {.source = CN_BESIDE_CACHE};

	return cn_blocks_read(&how, data, n * CN_BLOCK_LEN, block * CN_BLOCK_LEN) / CN_BLOCK_LEN;
}

/** Unknown blocks mostly lack only their entries, so the bytes of just one are wanted. */
static void begin_round(uint64_t first, unsigned purpose, uint64_t now_ms)
{
	struct repair_head head = {.kind = QUESTION, .round = ++repair.n_rounds, .first = first};
	const uint64_t end = cn_disk_min(first + WINDOW, cn_volume_n_blocks());
	const unsigned sought = CN_BLOCK_NONZERO | CN_BLOCK_IN_PAGE;
	const enum cn_migration_result migration = cn_migration_hash(first, end);
	/* The pass need not verify what it has just hashed. */
	uint64_t block = migration != CN_MIGRATION_NOT_NEEDED && purpose == FOR_PASS ? end : first;

	pthread_mutex_lock(&cn_table_lock);
	while (head.n_wanted < WANTED_MAX && (block = cn_table_find(block, end, sought)) < end) {
		const size_t n =
			cn_table_skip(block, cn_disk_min(end, block + WANTED_MAX), sought) - block;
		size_t n_sound;

		pthread_mutex_unlock(&cn_table_lock);
		n_sound = count_sound(block, n);
		pthread_mutex_lock(&cn_table_lock);
		block += n_sound;
		if (n_sound < n) {
			head.wanted[head.n_wanted++] = block - first;
			block = cn_table_skip(block + 1, end, CN_BLOCK_UNKNOWN | CN_BLOCK_IN_PAGE);
		}
	}
	head.index = repair.index;
	head.history = migration != CN_MIGRATION_POSTPONED ? repair.history : 0;
	open_round = (struct repair_round){.purpose = purpose,
		.asked = head,
		.migration = migration,
		.end_ms = now_ms + ROUND_MS,
		.next = cn_table_find(block, cn_volume_n_blocks(), sought)};
	pthread_mutex_unlock(&cn_table_lock);
	cn_record_copy_words(&head, &head, sizeof head);
	if (repair.n_peers != 0) {
		repair.send(&head, offsetof(struct repair_head, next));
	}
}

/** Names one damaged block until it is sound again. Another pass then finds the next. */
static void report_block(uint64_t block, enum cn_repair_outcome outcome)
{
	const enum coronet_damage damage = outcome == CN_REPAIR_RETRY  ? CORONET_DAMAGE_NONE
					   : outcome == CN_REPAIR_LOST ? CORONET_DAMAGE_LOST
								       : CORONET_DAMAGE_WAITING;

	if (damage == CORONET_DAMAGE_NONE) {
		begin_pass();
	} else if (damage != repair.report.damage) {
		nbdkit_error("%s: the %u bytes at %" PRIu64 " of the disk are damaged, and %s",
			cn_settings.dir, CN_BLOCK_LEN, block * CN_BLOCK_LEN,
			damage == CORONET_DAMAGE_LOST
				? "no node has a sound copy; write or trim all of them"
				: "their reads wait for a sound copy; start or upgrade the other "
				  "nodes");
	}
	repair.report.damage = damage;
	repair.report.block = damage != CORONET_DAMAGE_NONE ? block : CN_NO_BLOCK;
}

/** Damage seldom comes alone, as in a volume that was put back, so a repair begins a fast pass. */
static void advance_pass(const struct repair_round *r, uint64_t now_ms)
{
	if (r->n_repaired != 0) {
		repair.report.n_repaired += r->n_repaired;
		if (now_ms >= repair.log_at_ms) {
			nbdkit_error("%s: damage from byte %" PRIu64
				     " of the disk on is repaired from "
				     "another node, %" PRIu64 " blocks since the start; check the "
				     "medium, unless the volume was put back from a copy",
				cn_settings.dir,
				(r->asked.first + r->asked.wanted[0]) * CN_BLOCK_LEN,
				repair.report.n_repaired);
			repair.log_at_ms = now_ms + LOG_MS;
		}
		repair.is_hurried = true;
		begin_pass();
	} else if (r->purpose == FOR_PASS && r->migration != CN_MIGRATION_POSTPONED) {
		repair.n_left -= cn_disk_min(repair.n_left, r->next - r->asked.first);
		repair.position = r->next < cn_volume_n_blocks() ? r->next : 0;
		repair.pass_at_ms =
			now_ms +
			(repair.is_hurried || r->migration == CN_MIGRATION_DONE ? 0 : WINDOW_MS);
		if (repair.n_left == 0) {
			repair.pass_at_ms = now_ms + repair.pause_ms;
			repair.pause_ms = cn_disk_min(4 * repair.pause_ms, PAUSE_MAX_MS);
			repair.is_hurried = false;
		}
	}
}

static void end_round(struct repair_round *r, uint64_t now_ms)
{
	const uint64_t block = r->asked.first + r->asked.wanted[0];
	const bool is_damaged =
		r->asked.n_wanted != 0 && r->n_repaired == 0 && count_sound(block, 1) == 0;
	enum cn_repair_outcome outcome;
	enum cn_repair_outcome of_first;

	pthread_mutex_lock(&cn_table_lock);
	outcome = !is_damaged ? CN_REPAIR_RETRY
		  : r->asked.history != 0 && r->n_ordered + 1 >= repair.n_voters
			  ? CN_REPAIR_LOST
			  : CN_REPAIR_UNANSWERED;
	of_first = block == r->asked.first ? outcome : CN_REPAIR_RETRY;
	advance_pass(r, now_ms);
	if (r->asked.first == repair.report.block) {
		report_block(r->asked.first, of_first);
	} else if (is_damaged && repair.report.block == CN_NO_BLOCK) {
		report_block(block, outcome);
	}
	repair.outcome = r->purpose == FOR_READER ? of_first : repair.outcome;
	r->purpose = NO_ROUND;
	pthread_mutex_unlock(&cn_table_lock);
}

/**
 * A peer that hangs must not delay what another can repair. So a round that has repaired waits for
 * no silent peer, and a reader's round takes the place of any other.
 */
uint64_t cn_repair_tick(uint64_t now_ms)
{
	const uint32_t n_missing =
		repair.n_peers - (uint32_t)cn_disk_min(open_round.n_answers, repair.n_peers);
	uint64_t block;

	if (open_round.purpose != NO_ROUND &&
		(now_ms >= open_round.end_ms ||
			n_missing <= (open_round.n_repaired != 0 ? repair.n_silent : 0))) {
		repair.n_silent = n_missing;
		repair.timed_out = now_ms >= open_round.end_ms ? repair.n_rounds : repair.timed_out;
		end_round(&open_round, now_ms);
	}
	pthread_mutex_lock(&cn_table_lock);
	block = repair.demand;
	repair.demand = CN_NO_BLOCK;
	pthread_mutex_unlock(&cn_table_lock);
	if (block != CN_NO_BLOCK) {
		begin_round(block, FOR_READER, now_ms);
	} else if (open_round.purpose != NO_ROUND) {
		return open_round.end_ms;
	} else if (!cn_repair_is_current()) {
		return UINT64_MAX; /* during the replay the volume is ahead of the table */
	} else if (cn_blocks_load() >= 75) {
		return now_ms + 1; /* repaired blocks are held until the next checkpoint */
	} else if ((block = atomic_exchange(&cn_blocks_suspect, CN_NO_BLOCK)) <
		   cn_volume_n_blocks()) {
		begin_round(block, FOR_SUSPECT, now_ms);
	} else if (repair.report.block != CN_NO_BLOCK && now_ms >= repair.revisit_at_ms) {
		repair.revisit_at_ms = now_ms + ROUND_MS + REVISIT_MS;
		begin_round(repair.report.block, FOR_SUSPECT, now_ms);
	} else if (now_ms >= repair.pass_at_ms) {
		if (repair.n_left == 0) {
			repair.n_left = cn_volume_n_blocks();
			cn_table_evict();
		}
		begin_round(repair.position, FOR_PASS, now_ms);
	} else {
		return repair.pass_at_ms;
	}
	return now_ms;
}

void cn_repair_demand(uint64_t block)
{
	repair.demand = block;
	repair.outcome = CN_REPAIR_PENDING;
}

enum cn_repair_outcome cn_repair_outcome(void)
{
	return repair.outcome;
}

struct cn_repair_report cn_repair_report(void)
{
	struct cn_repair_report report;

	pthread_mutex_lock(&cn_table_lock);
	report = repair.report;
	pthread_mutex_unlock(&cn_table_lock);
	return report;
}
