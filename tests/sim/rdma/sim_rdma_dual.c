/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * RDMA with two links, on two fake fabrics. Links fail and return in turn, at some nodes or at all.
 * A node may start without one of its devices, or have only link 0.
 *
 * Y1  Each message reaches all nodes within a tenth of the default token timeout, and no stream of
 *     direct datagrams pauses for so long.
 * Y2  The ring stays, and all deliver the same order.
 * Y3  A link that keeps failing carries no data in between.
 * Y4  The report shows a failed link as down, also a standby. Within RETURN_MAX of its repair it
 *     is up. Then only link 0 carries frames, and the standby's silence is not blamed on multicast.
 * Y5  No nonce is used twice.
 * Y6  Each buffer is free, in the pool or with a device. Closed nodes leave nothing open.
 * Y7  A sound fabric has no link that is narrow, lossy or without multicast, and no failover.
 * Y8  The report shows a narrow switch port on its own link alone, and no link goes down.
 * Y9  Link 0 is shown as lossy if it loses packets, and then neither carries data nor flaps.
 * Y10 A standby that passes no multicast uses its connections before it is needed, and its group
 *     again once it does.
 */
#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "tests/sim/rdma/dual_world.h"
#include "tests/sim/seeds.h"
#include "tests/unit/rdma/fabric_parts.h"

#include <stdio.h>

/** The longest back-off of a port, an attempt to connect, and the hold-down. */
#define RETURN_MAX CN_SEC(10)
/** Two ping intervals, and the silence that counts as a failure. */
#define REPORT_MAX CN_MS(600)
/** Three probes of a group, since earlier data may vouch for one, and the announcement. */
#define GROUP_MAX CN_SEC(8)
/** An idle link with 10 % loss passes so long without a gap less than once in a million times. */
#define LOSSY_MAX CN_SEC(110)
#define ALL_HOSTS ((1U << RING_NODES) - 1)

enum mark {
	DROP,
	CUT,
	PORT_DOWN,
	DEVICE_RESET,
	ADDRESS_LOST,
	FLAP,
	N_FAULTS,
	LATE_DEVICE = N_FAULTS,
	ONE_LINK,
	RELOAD,
	GCM_ON_BOTH,
	BUNDLES_ON_BOTH,
	SOUND,
	NARROW,
	LOSSY,
	NO_MULTICAST,
	OVER_50_MS,
	OVER_100_MS,
	N_MARKS
};

static const char *const mark_names[N_MARKS] = {"packets dropped in silence", "connections failed",
	"port down", "device reset", "address lost", "flapping link", "start without a device",
	"node with one link", "link removed and added", "AES-GCM on both links",
	"bundles on both links", "sound fabric", "narrow switch port", "lossy link",
	"standby without multicast", "message over 50 ms", "message over 100 ms"};

/** One link at some hosts, a bit for each. */
struct place {
	uint32_t link;
	uint32_t hosts;
};

/** The reports' rows about a place. */
struct rows {
	uint32_t n, n_up, n_carrying, n_narrow, n_lossy, n_downs;
};

static struct cn_dual_world *const w = &cn_dual_world;

static uint32_t below(uint32_t n)
{
	return cn_dual_world_below(n);
}

static struct rows rows_of(struct place at)
{
	struct rows sum = {0};

	for (uint32_t host = 0; host < RING_NODES; host++) {
		if (bed[host].rail[1] == NULL) {
			continue;
		}
		const struct cn_links_report *report = bed[host].ops->links_report(bed[host].t);
		for (const struct cn_link_status *r = report->row; r < report->row + report->n;
			r++) {
			if (r->link == at.link &&
				(at.hosts & (1U << host | 1U << (r->node - 1))) != 0 &&
				bed[r->node - 1].rail[at.link] != NULL) {
				sum.n++;
				sum.n_up += r->up;
				sum.n_carrying += r->carries_data;
				sum.n_narrow += r->narrow;
				sum.n_lossy += r->lossy;
				sum.n_downs += r->down_count;
			}
		}
	}
	return sum;
}

static void strike(struct place at, enum mark fault)
{
	if (w->verbose) {
		printf("%8.0f link %u, hosts 0x%x: %s\n", (double)bed_now / 1e6, at.link, at.hosts,
			mark_names[fault]);
	}
	for (uint32_t hosts = at.hosts; hosts != 0; hosts &= hosts - 1) {
		uint32_t device = at.link * FABRIC_SECOND + (uint32_t)__builtin_ctz(hosts);

		fabric.dropping[device] = fault == DROP || fault == PORT_DOWN;
		fabric.cut[device] = fault == CUT;
		fabric.absent[device] = fault == ADDRESS_LOST || fault == LATE_DEVICE;
		if (fault == PORT_DOWN) {
			fabric_async(device, IBV_EVENT_PORT_ERR);
		} else if (fault == DEVICE_RESET) {
			fabric_fatal(device);
		} else if (fault == ADDRESS_LOST) {
			fabric_removed(device);
		}
	}
	fabric_pump();
}

static void repair(struct place at, enum mark fault)
{
	for (uint32_t hosts = at.hosts; hosts != 0; hosts &= hosts - 1) {
		uint32_t device = at.link * FABRIC_SECOND + (uint32_t)__builtin_ctz(hosts);

		fabric.dropping[device] = false;
		fabric.cut[device] = false;
		fabric.absent[device] = false;
		fabric.dead[device] = false;
		if (fault == PORT_DOWN) {
			fabric_async(device, IBV_EVENT_PORT_ACTIVE);
		}
	}
	fabric_pump(); /* connections that still retry deliver their old frames */
}

static void await_down(struct place at)
{
	cn_dual_world_run(REPORT_MAX);
	if (w->check.n == 0 && rows_of(at).n_up != 0) {
		CN_DUAL_WORLD_FAIL("Y4", "link %u is shown as up", at.link);
	}
}

static void await_return(void)
{
	for (cn_ns end = bed_now + RETURN_MAX; w->check.n == 0;) {
		cn_dual_world_run(CN_MS(50));
		struct rows first = rows_of((struct place){0, ALL_HOSTS});
		struct rows second = rows_of((struct place){1, ALL_HOSTS});

		if (first.n_carrying == first.n && second.n_up == second.n && second.n != 0) {
			return;
		}
		if (bed_now > end) {
			CN_DUAL_WORLD_FAIL("Y4", "a link does not return");
		}
	}
}

static void flap(struct place at)
{
	enum mark fault = below(2) == 0 ? DROP : PORT_DOWN;

	for (uint32_t i = 0; i < 2; i++) {
		strike(at, fault);
		await_down(at);
		repair(at, fault);
		cn_dual_world_run(CN_MS(100 + below(900)));
		if (w->check.n == 0 && rows_of(at).n_carrying != 0) {
			CN_DUAL_WORLD_FAIL("Y3", "link %u carries data again", at.link);
		}
	}
}

static void play_outage(struct place at, enum mark fault)
{
	strike(at, fault);
	if (fault == DROP && below(2) == 0) {
		cn_dual_world_run(CN_MS(below(150)));
	} else {
		await_down(at);
		if (fault == DROP && below(2) == 0) {
			strike(at, CUT); /* the cards give up */
		}
	}
	repair(at, fault);
}

/** A node's list loses a peer's second address, and gets it back. */
static void reload(uint32_t host)
{
	struct cn_peer peers[RING_NODES];

	for (uint32_t step = 0; step < 2; step++) {
		for (uint32_t i = 0; i < RING_NODES; i++) {
			peers[i] = bed_peer((i + host + step) % RING_NODES + 1);
		}
		if (step == 0) {
			peers[1].link[1].family = CN_FAMILY_NONE;
		}
		int rc = bed[host].ops->peers_set(bed[host].t, peers, RING_NODES);
		cn_assert(rc == 0);
		cn_dual_world_run(CN_MS(below(100)));
	}
}

static uint64_t standby_events(void)
{
	uint64_t n = 0;

	for (const struct bed_node *b = bed; b < bed + RING_NODES; b++) {
		if (b->rail[1] != NULL) {
			n += b->rail[1]->stats.tx_frames + b->rail[1]->rdma.unheard;
			(void)b->ops->check(b->t, false); /* which looks for multicasts */
		}
	}
	return n;
}

static void check_standby(void)
{
	uint64_t before = standby_events();

	for (uint32_t i = 0; i < 2 && w->check.n == 0; i++) {
		cn_dual_world_run(CN_MS(50));
		if (standby_events() != before) {
			CN_DUAL_WORLD_FAIL(
				"Y4", "the standby link carries frames, or expects some");
		}
	}
}

/** Beside a node with one link, the ring needs link 0. */
static struct place any_place(uint32_t link)
{
	uint32_t hosts = below(3) == 0 ? ALL_HOSTS : 1 + below(ALL_HOSTS);

	return (struct place){bed_dual_hosts == ALL_HOSTS ? link : 1, hosts & bed_dual_hosts};
}

/** Messages are sent during an outage that ends before the other link takes over. */
static void play_brief_outage(struct place at)
{
	strike(at, DROP);
	cn_dual_world_send_now();
	cn_dual_world_run(CN_MS(1 + below(10)));
	repair(at, DROP);
	cn_dual_world_run(CN_DUAL_WORLD_FAILOVER);
	await_return();
}

/* Faults that connections hide. */

static struct rows rows_of_link(uint32_t link)
{
	return rows_of((struct place){link, ALL_HOSTS});
}

/** @return the peers on a link that get data by connection, although it is to go to the group */
static uint32_t count_fallbacks(uint32_t link)
{
	uint32_t n = 0;

	for (const struct bed_node *b = bed; b < bed + RING_NODES; b++) {
		const struct cn_transport *t = b->rail[link];

		for (uint32_t i = 0; t != NULL && t->port->multicast && i < t->n_peers; i++) {
			n += t->peer[i].link != NULL && !t->peer[i].in_group;
		}
	}
	return n;
}

/** Earlier outages may have left a penalty, a fallback, or a group that is not joined yet. */
static bool is_calm(void)
{
	bool calm = count_fallbacks(0) + count_fallbacks(1) == 0;

	for (uint32_t i = 0; i < 2 * RING_NODES; i++) {
		const struct cn_transport *t = bed[i / 2].rail[i % 2];

		calm = calm && (t->group != NULL || !t->port->multicast);
		for (uint32_t k = 0; k < t->dual->n_routes; k++) {
			calm = calm && t->dual->route[k].links.link[i % 2].loss.penalty == 0 &&
			       !t->peer[k].unheard;
		}
	}
	return calm;
}

static void await_calm(void)
{
	for (cn_ns end = bed_now + 2 * RETURN_MAX; w->check.n == 0 && !is_calm();) {
		cn_dual_world_run(CN_MS(50));
		if (bed_now > end) {
			CN_DUAL_WORLD_FAIL("Y7", "the links do not recover from their outages");
		}
	}
}

static void play_sound(void)
{
	for (cn_ns end = bed_now + GROUP_MAX; bed_now < end && w->check.n == 0;) {
		cn_dual_world_run(CN_MS(100));
		for (uint32_t link = 0; link < 2; link++) {
			struct rows r = rows_of_link(link);

			if (r.n_narrow + r.n_lossy + count_fallbacks(link) != 0 ||
				r.n_carrying != (link == 0 ? r.n : 0)) {
				CN_DUAL_WORLD_FAIL("Y7",
					"link %u has %u narrow paths, %u lossy, %u without "
					"multicast, %u in use",
					link, r.n_narrow, r.n_lossy, count_fallbacks(link),
					r.n_carrying);
			}
		}
	}
}

/** The port narrows while the nodes are idle, and their next check finds it. */
static void play_narrow(uint32_t link, uint32_t host)
{
	uint32_t n_downs = rows_of_link(link).n_downs;
	struct rows r;

	cn_dual_world_idle(CN_DUAL_WORLD_FAILOVER); /* the last messages arrive */
	fabric.narrow[link * FABRIC_SECOND + host] = 1024 + below(3000);
	for (uint32_t i = 0; i < RING_NODES; i++) {
		cn_rdma_mtu_check(bed[i].rail[link], CN_TO_ALL);
	}
	cn_dual_world_idle(CN_MS(200));
	cn_dual_world_send_long();
	cn_dual_world_run(CN_SEC(1));
	r = rows_of((struct place){link, 1U << host});
	if (r.n_narrow != r.n || rows_of_link(link).n_narrow != r.n ||
		rows_of_link(1 - link).n_narrow != 0 || rows_of_link(link).n_downs != n_downs) {
		CN_DUAL_WORLD_FAIL("Y8", "link %u has %u narrow paths of %u, and %u more failures",
			link, r.n_narrow, r.n, rows_of_link(link).n_downs - n_downs);
	}
}

static void play_loss(uint32_t host)
{
	struct place at = {0, 1U << host};
	struct rows r = rows_of(at);
	uint32_t n_downs;

	/* A card repeats a lone packet only after its timeout. */
	fabric.repeat_ticks = below(2) == 0 ? 1 : 120;
	fabric.loss[host] = 10 + (fabric.repeat_ticks == 1 ? below(20) : 0);
	for (cn_ns end = bed_now + LOSSY_MAX; r.n_lossy != r.n && bed_now < end; r = rows_of(at)) {
		cn_dual_world_idle(CN_MS(100));
	}
	if (r.n_lossy != r.n || r.n_carrying != 0 || rows_of_link(1).n_lossy != 0) {
		CN_DUAL_WORLD_FAIL("Y9", "%u of %u paths are lossy, and %u carry data", r.n_lossy,
			r.n, r.n_carrying);
	}
	n_downs = r.n_downs;
	cn_dual_world_idle(CN_SEC(2));
	/* Many retries in a row may add up to a ping's timeout, at both ends of a path. */
	if (rows_of(at).n_downs > n_downs + 2) {
		CN_DUAL_WORLD_FAIL("Y9", "the lossy link flaps");
	}
	fabric.loss[host] = 0;
	cn_dual_world_idle(CN_MS(150)); /* connections repeat what they have lost */
}

static void play_no_multicast(uint32_t host)
{
	fabric.deaf[FABRIC_SECOND + host] = true;
	cn_dual_world_run(GROUP_MAX);
	if (count_fallbacks(1) < RING_NODES - 1 || count_fallbacks(0) != 0) {
		CN_DUAL_WORLD_FAIL("Y10",
			"%u paths of link 0 and %u of link 1 do without multicast",
			count_fallbacks(0), count_fallbacks(1));
		return;
	}
	play_outage((struct place){0, ALL_HOSTS}, CUT);
	fabric.deaf[FABRIC_SECOND + host] = false;
	await_return();
	cn_dual_world_run(GROUP_MAX / 2);
	if (count_fallbacks(1) != 0) {
		CN_DUAL_WORLD_FAIL("Y10", "the standby does not return to multicast");
	}
}

static void play_hidden_fault(uint64_t *marks)
{
	enum mark fault = SOUND + below(4);

	if (w->jumbo && below(2) == 0) {
		fault = NARROW;
	} else if (fault == NARROW || (fault == NO_MULTICAST && !bed[0].rail[1]->port->multicast)) {
		fault = SOUND;
	}
	if (w->verbose) {
		printf("%8.0f %s\n", (double)bed_now / 1e6, mark_names[fault]);
	}
	marks[fault]++;
	await_calm();
	if (fault == NARROW) {
		uint32_t link = below(2);

		play_narrow(link, below(RING_NODES));
	} else if (fault == LOSSY) {
		play_loss(below(RING_NODES));
	} else if (fault == NO_MULTICAST) {
		play_no_multicast(below(RING_NODES));
	} else {
		play_sound();
	}
}

static void start(uint64_t *marks)
{
	bed_dual_hosts = below(8) != 0 ? ALL_HOSTS : ALL_HOSTS & ~(1U << below(RING_NODES));
	marks[ONE_LINK] += bed_dual_hosts != ALL_HOSTS;
	if (below(4) == 0) {
		struct place at = any_place(below(2));

		marks[LATE_DEVICE]++;
		strike(at, LATE_DEVICE);
		cn_dual_world_start();
		await_down(at);
		repair(at, LATE_DEVICE);
	} else {
		cn_dual_world_start();
	}
	await_return();
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	cn_dual_world_init(seed, verbose);
	start(marks);
	if (below(8) == 0) {
		marks[RELOAD]++;
		reload(below(RING_NODES));
		await_return();
	}
	for (uint32_t i = 0, link = below(2); i < 2 && w->check.n == 0; i++, link = 1 - link) {
		enum mark fault = below(3) == 0 ? DROP : below(N_FAULTS);

		marks[fault]++;
		cn_dual_world_run(CN_MS(below(200)));
		if (fault == FLAP) {
			flap(any_place(link));
		} else {
			play_outage(any_place(link), fault);
		}
		await_return();
	}
	check_standby();
	if (below(2) == 0) {
		play_brief_outage(any_place(0));
	}
	if (w->check.n == 0 && bed_dual_hosts == ALL_HOSTS && !fabric.iwarp) {
		play_hidden_fault(marks);
	}
	marks[GCM_ON_BOTH] += w->n_gcm[0] != 0 && w->n_gcm[1] != 0;
	marks[BUNDLES_ON_BOTH] += bed[0].rail[1] != NULL && bed[0].rail[1]->rdma.rx_bundles != 0;
	marks[OVER_50_MS] += w->longest > CN_MS(50);
	marks[OVER_100_MS] += w->longest > CN_MS(100);
	cn_dual_world_fini();
	*ret = w->check;
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_rdma_dual",
			.n_seeds = 40,
			.n_full = 2000,
			.n_marks = N_MARKS,
			.n_rare = 2,
			.n_optional = 2,
			.marks = mark_names,
			.run = run_seed});
}
