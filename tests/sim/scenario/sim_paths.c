/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Congestion control does no harm. Each seed is a path with any number of impairments, which is
 * played with the control, and with Corosync's protocol and window. The first seeds are the paths
 * of `directed`, and the others are drawn. Predicates, beside the usual ones:
 *
 * E1  The floods have 0.8 of Corosync's rate, at the latest 2 s or 50 round trips after their
 *     start, or after a burst of loss. From 1,000 drawn paths on, the geometric mean is at least 4.
 * E2  Once the path has healed from that burst, the ring is never silent for much longer.
 * E3  No member is lost, unless one is lost with Corosync too.
 * E4  Short messages have a median below 1 s, if it is below 0.2 s with Corosync.
 */
#include "tests/sim/scenario/path_play.h"
#include "tests/sim/seeds.h"

#include <math.h>
#include <stdio.h>

#define KIB 1024u
/** The longest queue of another flow, in time. */
#define FOREIGN_MS 200u
#define RATE_LEAST 0.8
/** The least geometric mean of the ratios, and the paths from which chance cannot decide it. */
#define MEAN_LEAST 4.0
#define MEAN_PATHS 1000u
/** The bounds of E4. */
#define SHORT_MOST     CN_SEC(1)
#define SHORT_COROSYNC CN_MS(200)
/** One timeout can decide a short play. So a drawn path fails only by the mean of many plays, each
 * with other losses and twice as long as the one before. */
#define WINDOWS_LEAST 8u
#define WINDOWS_MOST  256u
#define PLAYS_MOST    6u
/** A fixed window has nothing to learn, so its first play is so many times shorter. */
#define FIXED_SHORTER 4u
/** The timeouts of the token and of consensus, and the windows that a ring may hold undelivered. */
#define NEW_RING         CN_MS(6600)
#define RECOVERY_WINDOWS 8u

/** Counts of a sweep. */
enum mark { DRAWN, SHORT_JUDGED, COROSYNC_LOSES_MEMBER, N_MARKS };

static const char *const mark_names[N_MARKS] = {[DRAWN] = "drawn paths",
	[SHORT_JUDGED] = "paths on which Corosync delivers short messages in 0.2 s",
	[COROSYNC_LOSES_MEMBER] = "paths on which Corosync loses a member"};

/** Over the drawn paths so far: the sum of the logarithms of their ratios, and the least ratio. */
static double log_sum, least_ratio = INFINITY;

#define RING(n, floods, rate)    .n_nodes = (n), .flooders = (floods), .short_rate = (rate)
#define LINKS(sender, port, kib) .links = {(sender), (port), KIB * (kib), .no_multicast = true}
#define SLOW_HOSTS               LINKS(100, 10000, 8192)
#define OUTAGE(us, period_us)    .outage = CN_US(us), .outage_period = CN_US(period_us)
#define DIRECTED_WINDOWS         24u
#define DIRECTED_PLAYS_FOREIGN   3u

/** Each is hard for some rule of the control. One play decides these. Behind another flow's queue,
 * the rate of a play varies twofold by chance, so there the mean of a few plays does. */
static const struct cn_path_setup directed[] = {
	/* clang-format off */
	/* Long paths. */
	{RING(3, 1, 0), SLOW_HOSTS, .rtt = CN_MS(20), OUTAGE(50000, 2000000)},
	{RING(3, 1, 0), SLOW_HOSTS, .rtt = CN_MS(2), OUTAGE(20000, 500000)},
	{RING(3, 1, 0), SLOW_HOSTS, .rtt = CN_MS(20), .burst_ppm = 300000, .burst = CN_SEC(2)},
	{RING(5, 2, 0), LINKS(365, 33, 1719), .rtt = CN_US(660), .foreign_bytes = 979 * KIB},
	{RING(3, 1, 25), SLOW_HOSTS, .rtt = CN_MS(6)},
	{RING(7, 0x21, 0), .hot = true, .is_new = true, LINKS(240, 10000, 4096), .rtt = CN_MS(38)},
	{RING(6, 3, 0), .is_staggered = true, SLOW_HOSTS, .rtt = CN_MS(20)},
	{RING(7, 2, 3), .links = {74, 416, 2880 * KIB}, .rtt = CN_MS(21)},
	{RING(2, 1, 15), .is_new = true, LINKS(50000, 900, 107), .rtt = CN_MS(18)},
	/* Short paths. */
	{RING(4, 2, 0), .is_new = true, LINKS(42000, 17000, 3170), .rtt = CN_US(273),
		OUTAGE(100, 4000), .foreign_bytes = 1290 * KIB},
	{RING(8, 2, 1000), .is_new = true, LINKS(50000, 300, 4096), .rtt = CN_US(400)},
	{RING(2, 1, 955), .is_new = true, LINKS(35000, 12000, 5694), .rtt = CN_US(135),
		OUTAGE(300, 5100)},
	{RING(5, 0x15, 210), .is_staggered = true, LINKS(147, 295, 3646), .rtt = CN_US(1222)},
	{RING(2, 1, 0), .is_new = true, LINKS(10000, 10000, 4096), .rtt = CN_MS(1),
		OUTAGE(2000, 85000)},
	/* Two sites, and paths that have just become very long. */
	{RING(6, 2, 50), .n_far = 3, .is_new = true, LINKS(10000, 1000, 4096), .rtt = CN_MS(5)},
	{RING(8, 0x87, 0), LINKS(63, 21, 368), .rtt = CN_MS(44)},
	{RING(3, 4, 0), .hot = true, .is_new = true, LINKS(2280, 360, 1909), .rtt = CN_US(3447),
		.loss_ppm = 45000, .foreign_bytes = 763 * KIB},
	/* A rotating token behind another flow's queue. */
	{RING(5, 0x18, 7), .is_new = true, .is_staggered = true, LINKS(602, 276, 4166),
		.rtt = CN_US(1183), .loss_ppm = 9400, .foreign_bytes = 1454 * KIB},
	{RING(4, 6, 0), .is_new = true, .is_staggered = true, .links = {161, 54, 1476 * KIB},
		.rtt = CN_MS(8), .foreign_bytes = 659 * KIB},
	/* Slow links with deep queues, in which heartbeats wait behind the window. */
	{RING(8, 1, 0), .is_new = true, LINKS(10, 10000, 8192), .rtt = CN_MS(20)},
	{RING(3, 1, 0), .is_new = true, LINKS(2, 10000, 8192), .rtt = CN_US(60)},
	/* Long paths with small buffers, which a large window overflows. */
	{RING(3, 2, 20), .is_new = true, LINKS(10000, 10, 48), .rtt = CN_MS(20)},
	{RING(3, 2, 20), .is_new = true, LINKS(10000, 20, 96), .rtt = CN_MS(60)},
	/* Another flow leaves less of the buffer than the smallest window needs. */
	{RING(4, 2, 0), .n_far = 1, LINKS(103, 9, 57), .rtt = CN_US(1182), .burst_ppm = 380000,
		.burst = CN_SEC(2), OUTAGE(48000, 4000000), .foreign_bytes = 43 * KIB},
	/* Short messages of a node that retransmits for the others at each visit. */
	{RING(3, 2, 967), LINKS(117, 108, 1701), .rtt = CN_MS(10), .loss_ppm = 32000},
	/* A rare short message behind its own node's flood, on a parked token. */
	{RING(8, 1, 1), .is_new = true, LINKS(63, 7, 3858), .rtt = CN_US(3679),
		OUTAGE(84000, 4000000)},
	/* Corosync's visit takes 1.4 s, and one outage hits all heartbeats behind it. */
	{RING(8, 1, 0), .is_new = true, LINKS(1, 1, 1596), .rtt = CN_MS(2),
		OUTAGE(100000, 1000000)},
	/* clang-format on */
};

/** @return a number of which each order of magnitude is as likely as any other */
static uint64_t draw_log(struct cn_rng *r, uint64_t low, uint64_t high)
{
	const double fraction = (double)cn_rng_below(r, CN_PPM) / CN_PPM;

	return (uint64_t)((double)low * pow((double)high / (double)low, fraction));
}

static bool one_in(struct cn_rng *r, uint32_t n)
{
	return cn_rng_below(r, n) == 0;
}

/** The bottleneck is at the hosts, which have long queues, or at the ports of the switch. */
static void draw_links(struct cn_rng *r, struct cn_path_setup *p)
{
	const uint32_t mbit = (uint32_t)draw_log(r, 1, one_in(r, 2) ? 1000 : 100000);
	const uint32_t faster = (uint32_t)draw_log(r, mbit, CN_MIN(100 * mbit, 100000u));
	const bool is_at_hosts = one_in(r, 3);

	p->links = (struct cn_switch_conf){.sender_mbit = is_at_hosts ? mbit : faster,
		.port_mbit = is_at_hosts ? faster : mbit,
		.buffer_bytes = KIB * (uint32_t)(one_in(r, 3) ? draw_log(r, 48, 512)
							      : draw_log(r, 1024, 8192)),
		.no_multicast = !one_in(r, 3)};
	p->rtt = draw_log(r, one_in(r, 2) ? CN_US(5) : CN_MS(1), CN_MS(60));
}

/** Times follow the path's speed, or a fast one would meet no outage in its play. */
static void draw_impairments(struct cn_rng *r, struct cn_path_setup *p)
{
	const cn_ns window_time = cn_path_window_time(p);

	if (one_in(r, 4)) {
		p->loss_ppm = (uint32_t)draw_log(r, 100, 50000);
	}
	if (one_in(r, 4)) {
		p->burst_ppm = (uint32_t)cn_rng_range(r, 50000, 400000);
		p->burst = cn_ns_min(window_time * draw_log(r, 2, 200), CN_SEC(2));
	}
	if (one_in(r, 4)) {
		p->outage_period = cn_ns_min(window_time * draw_log(r, 8, 128), CN_SEC(4));
		p->outage = p->outage_period * draw_log(r, 10, 100) / 1000;
	}
	if (one_in(r, 5)) {
		const uint32_t mbit = CN_MIN(p->links.sender_mbit, p->links.port_mbit);
		const uint32_t most = CN_MIN(FOREIGN_MS * 125 * mbit, 2048 * KIB);

		p->foreign_bytes = CN_MIN(p->links.buffer_bytes, most) / 100 *
				   (uint32_t)cn_rng_range(r, 30, 90);
	}
}

static struct cn_path_setup draw(uint64_t seed)
{
	struct cn_rng r = cn_rng_init(seed, 0);
	struct cn_path_setup p = {.seed = seed};
	uint64_t all;

	p.n_nodes = (uint32_t)draw_log(&r, 2, 9);
	all = (UINT64_C(1) << p.n_nodes) - 1;
	p.flooders = one_in(&r, 3) ? cn_rng_range(&r, 1, all) : cn_rng_range(&r, 1, 2);
	p.short_rate = one_in(&r, 3) ? 0 : (uint32_t)draw_log(&r, 1, 1000);
	p.hot = p.short_rate == 0 && one_in(&r, 3);
	p.is_new = one_in(&r, 2);
	draw_links(&r, &p);
	draw_impairments(&r, &p);
	p.is_staggered = (p.flooders & (p.flooders - 1)) != 0 && one_in(&r, 2);
	p.n_far = p.n_nodes > 2 && one_in(&r, 3) ? (uint32_t)cn_rng_range(&r, 1, p.n_nodes - 1) : 0;
	return p;
}

static void print_path(const struct cn_path_setup *p)
{
	printf("%u nodes, %u far%s%s%s%s, floods %#lx, %u short/s; %u/%u Mbit/s, %u KiB, %.3f ms; "
	       "loss %.2f %%, burst %.0f %% for %.1f ms, outage %.1f in %.1f ms, "
	       "another flow's %u KiB\n",
		p->n_nodes, p->n_far, p->hot ? ", hot" : "", p->is_new ? ", new" : "",
		p->is_staggered ? ", staggered" : "", p->links.no_multicast ? "" : ", multicast",
		(unsigned long)p->flooders, p->short_rate, p->links.sender_mbit, p->links.port_mbit,
		p->links.buffer_bytes / KIB, (double)p->rtt / 1e6, p->loss_ppm / 1e4,
		p->burst_ppm / 1e4, (double)p->burst / 1e6, (double)p->outage / 1e6,
		(double)p->outage_period / 1e6, p->foreign_bytes / KIB);
}

static void print_result(const char *name, const struct cn_path_result *r)
{
	printf("\t%s: %.3f MB/s, %.1f %% dropped, short %.1f ms, silent %.0f ms%s\n", name, r->mb_s,
		r->dropped, r->short_p50 != CN_NEVER ? (double)r->short_p50 / 1e6 : 0,
		(double)r->silence / 1e6, r->lost_member ? ", a member lost" : "");
}

/**
 * A path that goes on losing has not healed. On a slow one, each repair waits in the queues. If the
 * burst has lost the token for good, a new ring has to form and to recover the old one's frames.
 */
static void check_silence(
	const struct cn_path_setup *path, const struct cn_path_result *r, struct cn_check *ret)
{
	const cn_ns window_time = cn_path_window_time(path);
	const cn_ns new_ring = r->is_same_ring ? 0 : NEW_RING + RECOVERY_WINDOWS * window_time;

	if (path->burst != 0 && path->loss_ppm == 0 && path->outage == 0 && r->dropped < 1 &&
		r->silence > cn_path_allowance(path) + 2 * window_time + new_ring) {
		cn_check_fail(ret, "E2", CN_TRACE_NONE, "nothing is delivered for %.0f ms",
			(double)r->silence / 1e6);
	}
}

static void check_members_and_delay(const struct cn_path_result *with,
	const struct cn_path_result *reference, struct cn_check *ret)
{
	if (with->lost_member && !reference->lost_member) {
		cn_check_fail(ret, "E3", CN_TRACE_NONE, "a member is lost");
	}
	if (reference->short_p50 < SHORT_COROSYNC && with->short_p50 != CN_NEVER &&
		with->short_p50 >= SHORT_MOST) {
		cn_check_fail(ret, "E4", CN_TRACE_NONE, "short messages take %.0f ms, not %.0f",
			(double)with->short_p50 / 1e6, (double)reference->short_p50 / 1e6);
	}
}

static uint32_t judge_mean(const uint64_t *marks)
{
	const double mean = exp(log_sum / (double)marks[DRAWN]);
	const bool is_missed = marks[DRAWN] >= MEAN_PATHS && mean < MEAN_LEAST;

	printf("%srate over Corosync's: geometric mean %.2f, least %.2f\n",
		is_missed ? "violated: E1: " : "", mean, least_ratio);
	return is_missed;
}

/** A reference that delivers nothing gives no ratio, and must not raise the mean. */
static double ratio_of(double rate, double reference)
{
	return reference != 0 ? rate / reference : 1;
}

/** @return the floods' rate over Corosync's */
static double play_path(struct cn_path_setup path, bool is_directed, bool verbose, uint64_t *marks,
	struct cn_check *ret)
{
	const uint32_t n_directed = path.foreign_bytes != 0 ? DIRECTED_PLAYS_FOREIGN : 1;
	const uint32_t n_plays = is_directed ? n_directed : PLAYS_MOST;
	uint32_t windows = is_directed ? DIRECTED_WINDOWS : WINDOWS_LEAST;
	double sum_with = 0, sum_reference = 0;
	uint32_t n = 0;

	do {
		const uint32_t fixed = n == 0 ? windows / FIXED_SHORTER : windows;
		const struct cn_path_result with =
			cn_path_play(&path, true, windows, n == 0 ? ret : NULL);
		const struct cn_path_result corosync = cn_path_play(&path, false, fixed, NULL);

		sum_with += windows * with.mb_s;
		sum_reference += windows * corosync.mb_s;
		if (verbose) {
			printf("%6u windows: %.2f\n", windows, ratio_of(sum_with, sum_reference));
			print_result("controlled", &with);
			print_result("Corosync", &corosync);
		}
		marks[SHORT_JUDGED] += n == 0 && corosync.short_p50 < SHORT_COROSYNC;
		marks[COROSYNC_LOSES_MEMBER] += n == 0 && corosync.lost_member;
		check_silence(&path, &with, ret);
		check_members_and_delay(&with, &corosync, ret);
		path.seed = cn_trace_mix(path.seed, n);
		windows = is_directed ? windows : CN_MIN(2 * windows, WINDOWS_MOST);
	} while (sum_with < RATE_LEAST * sum_reference && ret->n == 0 && ++n < n_plays);
	return ratio_of(sum_with, sum_reference);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	const bool is_directed = seed - 1 < CN_ARRAY_LEN(directed);
	const struct cn_path_setup path = is_directed ? directed[seed - 1] : draw(seed);
	double ratio;

	if (verbose) {
		printf("seed %lu: ", (unsigned long)seed);
		print_path(&path);
	}
	ratio = play_path(path, is_directed, verbose, marks, ret);
	if (ratio < RATE_LEAST) {
		cn_check_fail(
			ret, "E1", CN_TRACE_NONE, "the floods have %.2f of Corosync's rate", ratio);
	}
	if (!is_directed) {
		marks[DRAWN]++;
		log_sum += log(ratio);
		least_ratio = fmin(least_ratio, ratio);
	}
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_paths",
			.n_seeds = 40,
			.n_full = 2000,
			.n_marks = N_MARKS,
			.n_rare = 1,
			.n_optional = 1,
			.marks = mark_names,
			.run = run_seed,
			.judge_rates = judge_mean});
}
