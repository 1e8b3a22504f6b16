/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The last trial of some runs: a random sequence of writes, pauses, requested snapshots, restarts
 * and slow refills, while shortages of disk space come and go. Outside a shortage the disks are
 * large, so a group that never had one would never wait for room. One that has had a shortage must
 * do as well (D19). D20 and D21 judge the time within a shortage.
 */
#include "tests/sim/durable/parts.h"

#define N_STEPS 16u
/** Rounds of writes in a step, at most. The many make a log of two snapshots' length. */
#define FEW_ROUNDS  16u
#define MANY_ROUNDS 200u
#define PLENTY      ((uint64_t)1 << 30)
/** Times [token timeouts]: until a write is acknowledged, and until a replica notices its room. */
#define WRITE_TOKENS  40u
#define SAMPLE_TOKENS 8u
/** The longest backoff, and a snapshot [token timeouts]. */
#define RETRY_TOKENS 60u

enum shortage { NO_SHORTAGE, OF_SPACE, OF_QUOTA };

struct disk {
	enum shortage shortage;
	uint64_t limit;    /**< of the shortage [bytes] */
	cn_ns recovers_by; /**< a snapshot that has failed may wait for its backoff until then */
	uint64_t snapshot_index; /**< after the last step */
	bool was_short;          /**< at some time since then */
	bool has_tight_snapshot; /**< that one was taken in a shortage, and limits the log more */
	uint64_t log_len_max;    /**< behind that one, by a start in a shortage; or 0 [bytes] */
	bool awaits_attempt;     /**< only a snapshot can show that its quota was raised */
};

static struct {
	struct cn_rng rng;
	struct disk disks[SLOTS_MAX];
	struct slot *refilled; /**< or NULL */
	uint64_t nonce;
} trial;

static uint64_t draw(uint64_t n)
{
	return cn_rng_below(&trial.rng, n);
}

static uint64_t log_len_of(const struct slot *s)
{
	return s->d->log.appended_len - s->d->snapshot.base_len + s->d->log.padding;
}

/** Whether the manual promises that this replica's log takes two more segments. */
static bool has_room_for_log(const struct slot *s)
{
	const struct disk *disk = &trial.disks[s->idx];
	const struct cn_durable_log *log = &s->d->log;

	if (disk->shortage == NO_SHORTAGE) {
		return !disk->awaits_attempt && run.sim->now >= disk->recovers_by;
	}
	/* Where a snapshot may just fit, the log rightly waits for it. A peer's needs room too. */
	return !disk->has_tight_snapshot && log->snapshot.point.index == disk->snapshot_index &&
	       log->disk_len < 2 * log->snapshot_len &&
	       (disk->log_len_max == 0 || log_len_of(s) + 2 * SEGMENT_LEN < disk->log_len_max) &&
	       disk->limit > cn_simfs_used(s->fs) + 2 * SEGMENT_LEN &&
	       disk->limit < log->disk_len + log->snapshot_len && disk->shortage == OF_SPACE &&
	       s->d->snapshot.file == CN_FILE_NONE && !s->d->receiver.wanted;
}

/** A replica says `DISK_FULL` once an append has waited for a second. */
static void judge_logs(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && cn_durable_reason(s->d) == CORONET_REASON_DISK_FULL &&
			has_room_for_log(s)) {
			note(s, "is FULL");
			VIOLATE(trial.disks[s->idx].shortage == NO_SHORTAGE ? "D19" : "D20",
				"replica %u stops its log of %lu bytes beside a snapshot of %lu",
				s->node->id, s->d->log.disk_len - s->d->log.snapshot_len,
				s->d->log.snapshot_len);
		}
	}
}

static void write_rounds(void)
{
	bool goes_on = true;

	for (uint64_t n = 1 + draw(draw(2) != 0 ? FEW_ROUNDS : MANY_ROUNDS); n != 0 && goes_on;
		n--) {
		goes_on = operator_sees_writes(WRITE_TOKENS);
		judge_logs();
		run.marks[MARK_SHORTAGE_OVER] +=
			trial.disks[0].recovers_by != 0 && trial.disks[0].shortage == NO_SHORTAGE;
	}
}

/** After the writes and attempts that were under way, nothing earns a snapshot another attempt. */
static void pause_writes(void)
{
	uint64_t n_full[SLOTS_MAX];

	ending_wait(RETRY_TOKENS);
	for (uint32_t i = 0; i < run.n_slots; i++) {
		n_full[i] = run.slots[i].n_snapshots_full;
	}
	ending_wait(2 * RETRY_TOKENS);
	for (uint32_t i = 0; i < run.n_slots; i++) {
		if (trial.disks[i].shortage == OF_SPACE && trial.refilled == NULL &&
			run.slots[i].n_snapshots_full > n_full[i] + 2) {
			VIOLATE("D21", "idle replica %u fills its disk with %lu snapshots", i + 1,
				run.slots[i].n_snapshots_full - n_full[i]);
		}
	}
}

static void request_snapshots(void)
{
	const struct cn_durable_request request = {CN_DURABLE_SNAPSHOT, 0, ++trial.nonce};

	(void)link_send_request(run.slots, &request);
	ending_wait((uint32_t)draw(RETRY_TOKENS));
}

static void begin_shortage(void)
{
	const enum shortage kind = draw(4) != 0 ? OF_SPACE : OF_QUOTA;
	const uint64_t victims = draw(2) != 0 ? UINT64_MAX : draw(1u << run.n_slots);
	const uint64_t free_len = 1 + draw(3 * BALLAST_CHUNKS * BALLAST_CHUNK_LEN / 2);

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		struct disk *disk = &trial.disks[s->idx];

		if (victims >> s->idx & 1) {
			disk->shortage = kind;
			disk->was_short = true;
			disk->limit = cn_simfs_used(s->fs) + free_len;
			(kind == OF_SPACE ? cn_simfs_set_capacity : cn_simfs_set_quota)(
				s->fs, disk->limit);
		}
	}
	ending_wait((uint32_t)draw(SAMPLE_TOKENS));
	if (draw(2) != 0) {
		request_snapshots();
	}
}

static void end_shortage(void)
{
	bool had_quota = false;

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		struct disk *disk = &trial.disks[s->idx];

		had_quota |= disk->shortage == OF_QUOTA;
		/* A donor can take no snapshot of its own until the transfer ends. */
		disk->awaits_attempt |= disk->shortage == OF_QUOTA && trial.refilled != NULL;
		if (disk->shortage != NO_SHORTAGE) {
			disk->recovers_by = run.sim->now + RETRY_TOKENS * run.sim->opt.token;
		}
		disk->shortage = NO_SHORTAGE;
		cn_simfs_set_capacity(s->fs, PLENTY);
		cn_simfs_set_quota(s->fs, 0);
	}
	ending_wait(had_quota ? 2 * RETRY_TOKENS : SAMPLE_TOKENS);
}

static void toggle_shortage(void)
{
	for (uint32_t i = 0; i < run.n_slots; i++) {
		if (trial.disks[i].shortage != NO_SHORTAGE) {
			end_shortage();
			return;
		}
	}
	begin_shortage();
}

static void restart_some(void)
{
	const uint64_t victims = draw(2) != 0 ? UINT64_MAX : draw(1u << run.n_slots);

	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		if (s->d != NULL && (victims >> s->idx & 1)) {
			struct disk *disk = &trial.disks[s->idx];

			disk->log_len_max =
				disk->shortage == OF_SPACE ? log_len_of(s) + run.limits.log_min : 0;
			run.marks[MARK_SHORTAGE_RESTART] +=
				disk->shortage != NO_SHORTAGE && has_room_for_log(s);
			process_end(s, false);
		}
	}
	ending_wait(RETRY_TOKENS);
}

/** Empties a replica that then catches up slowly, or lets that one finish. */
static void toggle_refill(void)
{
	struct slot *s = trial.refilled;

	if (s != NULL) {
		s->catch_up_rate = 0;
		if (s->d != NULL) {
			s->d->config.catch_up_rate = 0;
		}
		ending_wait(2 * RETRY_TOKENS);
		if (s->d == NULL || s->d->log.stored.mark != CN_MARK_NONE) {
			return;
		}
		trial.refilled = NULL;
		for (uint32_t i = 0; i < run.n_slots; i++) {
			trial.disks[i].awaits_attempt = false;
		}
		return;
	}
	s = trial.refilled = &run.slots[draw(run.n_slots)];
	process_end(s, false);
	cn_simfs_replace(s->fs);
	/* The peer's snapshot is a new one, even if an idle group gives it the lost one's index. */
	trial.disks[s->idx].snapshot_index = 0;
	s->harmed = true;
	s->catch_up_rate = BALLAST_CHUNKS * BALLAST_CHUNK_LEN * CN_SEC(1) /
			   ((1 + draw(4 * MANY_ROUNDS)) * run.sim->opt.token);
	ending_wait((uint32_t)draw(WRITE_TOKENS));
	write_rounds();
}

static void note_snapshots(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		struct disk *disk = &trial.disks[s->idx];

		if (s->d == NULL || s->d->log.phase != CN_LOG_OPEN) {
			continue;
		}
		if (s->d->log.snapshot.point.index != disk->snapshot_index) {
			disk->snapshot_index = s->d->log.snapshot.point.index;
			disk->has_tight_snapshot = disk->was_short;
			disk->log_len_max = 0;
		}
		if (s->d->snapshot.file == CN_FILE_NONE) {
			disk->was_short = disk->shortage != NO_SHORTAGE;
		}
	}
}

/** As in libcoronet, the log counts with its length on disk, and has at least four segments. */
static void scale_limits(void)
{
	run.retention = 0;
	run.limits.log_min = 4 * SEGMENT_LEN;
	run.limits.counts_padding = true;
	for (struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		s->d->host.limits = run.limits;
	}
}

void shortages_try(void)
{
	static const struct {
		const char *name;
		void (*play)(void);
	} steps[] = {{"writes", write_rounds}, {"writes", write_rounds},
		{"shortage", toggle_shortage}, {"shortage", toggle_shortage},
		{"snapshots", request_snapshots}, {"restarts", restart_some},
		{"refill", toggle_refill}, {"pause", pause_writes}};
	const uint64_t budget = run.sim->max_events;

	memset(&trial, 0, sizeof trial);
	trial.rng = cn_rng_init(run.sim->opt.seed, 31);
	end_shortage();
	if (!small_disks_grow_snapshots()) {
		return;
	}
	scale_limits();
	note_snapshots();
	for (uint32_t i = 0; i < N_STEPS && run.sim->check.n == 0; i++) {
		const uint64_t which = draw(CN_ARRAY_LEN(steps));

		/* Many sound steps would exhaust one budget, and be taken for a storm. */
		run.sim->max_events = run.sim->n_events + budget;
		note(run.slots, "STEP %s", steps[which].name);
		steps[which].play();
		judge_logs();
		note_snapshots();
	}
	end_shortage();
	if (trial.refilled != NULL) {
		toggle_refill();
	}
	(void)ending_settle_all();
}
