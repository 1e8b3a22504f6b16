/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A ring that floods share with short messages. Each seed is one play. With --table it prints what
 * both get on many links, beside no congestion control and a small window that is set by hand.
 * Predicates, beside the usual ones:
 *
 * J1  A short message takes at most twice as long as with the small window, and the flood keeps
 *     0.9 of its rate.
 * J2  The switch drops at most 1 % of the datagrams, and no new ring forms.
 * J3  Delay or a stalling member leaves a flood 0.8 of its uncontrolled rate. Random loss leaves it
 *     1.5 times the rate that it has with Corosync's window.
 * J4  In a hot ring a short message takes half as long as with the small window. Floods alone keep
 *     their long bursts, and 0.95 of their uncontrolled rate.
 *     A lone flood lends the token to nine in ten short messages, instead of rotating it.
 * J5  A short message waits for at most a tenth of a long one of its own node, and no number of
 *     short messages leaves the long ones less than 0.4 of the link.
 */
#include "tests/sim/scenario/sharing_load.h"
#include "tests/sim/seeds.h"

#include <stdio.h>
#include <string.h>

#define KIB  1024u
#define DEEP (8192 * KIB)

/** Links to the switch, and its ports [Mbit/s], with the buffer of each port. */
#define LINKS(sender, port, buffer) \
	.links.sender_mbit = (sender), .links.port_mbit = (port), .links.buffer_bytes = (buffer)
#define SLOW_HOSTS LINKS(300, 10000, DEEP)
#define SLOW_PORTS LINKS(10000, 100, 96 * KIB)
#define GBIT(n)    LINKS(1000 * (n), 1000 * (n), DEEP)

static void expect_at_most(struct cn_sharing_result *r, const char *predicate, const char *what,
	double got, double most)
{
	if (got > most) {
		cn_check_fail(&r->check, predicate, CN_TRACE_NONE, "%s: %.2f, of at most %.2f",
			what, got, most);
	}
}

static void expect_rate(struct cn_sharing_result *r, const char *predicate, double least)
{
	if (r->mb_s < least) {
		cn_check_fail(&r->check, predicate, CN_TRACE_NONE, "%.1f MB/s, of at least %.1f",
			r->mb_s, least);
	}
}

static const struct cn_sharing_result *played(
	const struct cn_sharing_setup *setup, enum cn_sharing_window window)
{
	static struct cn_sharing_result result;

	cn_sharing_play(setup, window, &result);
	return &result;
}

static void as_by_hand(const struct cn_sharing_setup *setup, struct cn_sharing_result *r)
{
	const struct cn_sharing_result *by_hand = played(setup, CN_SHARING_BY_HAND);
	const char *predicate = setup->hot ? "J4" : "J1";

	expect_at_most(
		r, predicate, "p50 [us]", r->p50_us, by_hand->p50_us * (setup->hot ? 0.5 : 2));
	expect_rate(r, predicate, 0.9 * by_hand->mb_s);
	if (setup->hot) {
		expect_at_most(r, "J4", "rotations for a short message", r->unparked, 0.1);
	}
}

static void as_uncontrolled(const struct cn_sharing_setup *setup, struct cn_sharing_result *r)
{
	expect_at_most(r, "J4", "floods that give way to nobody", r->gave_way, 0);
	expect_rate(r, setup->hot ? "J4" : "J3",
		(setup->hot ? 0.95 : 0.8) * played(setup, CN_SHARING_UNCONTROLLED)->mb_s);
}

static void above_corosync(const struct cn_sharing_setup *setup, struct cn_sharing_result *r)
{
	expect_rate(r, "J3", 1.5 * played(setup, CN_SHARING_COROSYNC)->mb_s);
}

static void passes(const struct cn_sharing_setup *setup, struct cn_sharing_result *r)
{
	const double link_mb_s = setup->links.sender_mbit / 8.0 / (setup->n_nodes - 1);

	if (setup->n_short == 1) {
		expect_at_most(
			r, "J5", "longest [us]", r->max_us, setup->flood_len / link_mb_s / 10);
	}
	expect_rate(r, "J5", 0.4 * link_mb_s);
}

static const struct play {
	void (*judge)(const struct cn_sharing_setup *setup, struct cn_sharing_result *r);
	struct cn_sharing_setup setup;
} plays[] = {
	{as_by_hand, {3, CN_FLOOD_OWN, 1500, SLOW_HOSTS, .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_OTHER, 3000, SLOW_HOSTS, .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_ALL, 3000, SLOW_PORTS, .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_ALL, 8000, LINKS(10000, 1000, 48 * KIB), .n_short = 1}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 4000, LINKS(10000, 1000, 64 * KIB)}},
	{as_by_hand, {3, CN_FLOOD_OTHER, 2000, GBIT(10), .n_short = 1, .hot = true}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 5000, GBIT(100), .hot = true}},
	{as_uncontrolled, {2, CN_FLOOD_OWN, 8000, GBIT(1), .rtt = CN_MS(20)}},
	{as_uncontrolled, {2, CN_FLOOD_ALL, 8000, GBIT(1), .rtt = CN_MS(20)}},
	{above_corosync, {3, CN_FLOOD_OWN, 8000, GBIT(1), .rtt = CN_MS(2), .loss_ppm = 10000}},
	{passes, {3, CN_FLOOD_OWN, 3000, SLOW_HOSTS, .n_short = 1, .flood_len = 1000000}},
	{passes, {2, CN_FLOOD_OWN, 300, SLOW_HOSTS, .n_short = 1500, .flood_len = 30000}},
	{as_uncontrolled, {2, CN_FLOOD_OWN, 32000, LINKS(50000, 1000, 64 * KIB), .rtt = CN_MS(1)}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 160000, LINKS(10000, 1000, 128 * KIB), .rtt = CN_MS(1),
				  .n_short = 1}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 40000, SLOW_PORTS, .rtt = CN_MS(3)}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 100000, LINKS(10000, 10000, 1024 * KIB),
				  .rtt = CN_US(200), .late_ppm = 50000}},
	{as_uncontrolled,
		{2, CN_FLOOD_OWN, 100000, LINKS(10000, 1000, 192 * KIB), .rtt = CN_MS(4)}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 80000, LINKS(10000, 1000, 96 * KIB), .rtt = CN_MS(7),
				  .n_short = 1}},
	{as_uncontrolled, {5, CN_FLOOD_ALL, 80000, LINKS(10000, 1000, 48 * KIB), .rtt = CN_US(4200),
				  .n_short = 1}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 20000, LINKS(10000, 200, 48 * KIB),
				  .links.no_multicast = true, .rtt = CN_MS(4), .n_short = 1}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 16000, LINKS(10000, 1000, 96 * KIB),
				  .links.no_multicast = true, .rtt = CN_US(2500), .n_short = 1}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 12000, LINKS(10000, 100, 48 * KIB),
				  .links.no_multicast = true, .rtt = CN_MS(4), .n_short = 1}},
	{as_uncontrolled, {4, CN_FLOOD_ALL, 12000, LINKS(10000, 100, 64 * KIB),
				  .links.no_multicast = true, .rtt = CN_MS(3), .n_short = 1}},
	{as_uncontrolled,
		{2, CN_FLOOD_OWN, 100000, LINKS(17400, 9100, 206 * KIB), .rtt = CN_US(2200)}},
	/* The long form begins here. */
	{as_by_hand, {3, CN_FLOOD_ALL, 8000, SLOW_HOSTS, .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_OWN, 8000, SLOW_PORTS, .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_OTHER, 8000, SLOW_PORTS, .n_short = 1}},
	{as_by_hand, {16, CN_FLOOD_ALL, 12000, LINKS(1000, 1000, 96 * KIB), .links.slow_mbit = 100,
			     .n_short = 1}},
	{as_by_hand, {3, CN_FLOOD_OWN, 8000, GBIT(10), .n_short = 1, .hot = true}},
	{as_by_hand, {3, CN_FLOOD_ALL, 8000, GBIT(10), .n_short = 1, .hot = true}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 40000, GBIT(1), .stall = CN_MS(20)}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 40000, GBIT(1), .rtt = CN_MS(2)}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 40000, GBIT(1), .rtt = CN_MS(2)}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 40000, GBIT(10), .loss_ppm = 10000}},
	{as_uncontrolled, {3, CN_FLOOD_ALL, 40000, GBIT(1), .rtt = CN_MS(20), .loss_ppm = 10000}},
	{as_uncontrolled, {8, CN_FLOOD_OWN, 20000, GBIT(10), .loss_ppm = 10000}},
	{as_uncontrolled, {3, CN_FLOOD_OWN, 80000, GBIT(1), .loss_ppm = 50000}},
};

#define N_SHORT_FORM 24u

static void print_result(const struct cn_sharing_result *r)
{
	printf(" %.0f %.0f %.1f %.2f", r->p50_us, r->max_us, r->mb_s, r->dropped);
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	const struct play *play = &plays[(seed - 1) % CN_ARRAY_LEN(plays)];
	struct cn_sharing_result r = *played(&play->setup, CN_SHARING_CONTROLLED);

	(void)marks;
	expect_at_most(&r, "J2", "dropped [%]", r.dropped, 1);
	expect_at_most(&r, "J2", "new rings", r.new_rings, 0);
	play->judge(&play->setup, &r);
	if (verbose) {
		printf("p50 and longest [us], MB/s, dropped [%%]:");
		print_result(&r);
		putchar('\n');
	}
	*ret = r.check;
}

/** @return false if a predicate is violated */
static bool print_rows(uint32_t gbit, uint32_t n_nodes)
{
	static const char *const floods[CN_FLOOD_N] = {"own", "other", "all"};
	static const char *const switches[] = {"deep", "shallow", "slow-port"};
	bool is_sound = true;

	for (uint32_t i = 0; i < CN_ARRAY_LEN(switches) * CN_FLOOD_N; i++) {
		const uint32_t kind = i / CN_FLOOD_N;
		const struct cn_sharing_setup setup = {n_nodes, i % CN_FLOOD_N, 12000,
			LINKS(1000 * gbit, 1000 * gbit, kind == 0 ? DEEP : 96 * KIB),
			.links.slow_mbit = kind == 2 ? 100 * gbit : 0, .n_short = 1,
			.hot = gbit > 1};

		printf("%u %u %s %s", gbit, n_nodes, switches[kind], floods[setup.flood]);
		for (enum cn_sharing_window w = CN_SHARING_CONTROLLED; w <= CN_SHARING_BY_HAND;
			w++) {
			const struct cn_sharing_result *r = played(&setup, w);

			print_result(r);
			is_sound &= r->check.n == 0;
		}
		putchar('\n');
		(void)fflush(stdout);
	}
	return is_sound;
}

static int print_table(void)
{
	bool is_sound = true;

	puts("gbit nodes switch flood, then p50_us max_us mb_s dropped_percent for each of: "
	     "congestion control, none, a window by hand. Above 1 Gbit/s the ring is hot.");
	for (uint32_t gbit = 1; gbit <= 100; gbit *= 10) {
		is_sound &= print_rows(gbit, 3);
		is_sound &= print_rows(gbit, 16);
	}
	return !is_sound;
}

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], "--table") == 0) {
		return print_table();
	}
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_sharing",
			.n_seeds = N_SHORT_FORM,
			.n_full = CN_ARRAY_LEN(plays),
			.run = run_seed});
}
