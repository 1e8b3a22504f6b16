/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The questions to the devices; see devwatch.h.
 */
#include "dataplane/transport/dpdk/devwatch.h"

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/ethdev.h"
#include "dataplane/transport/dpdk/phy.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <poll.h>
#include <rte_cycles.h>
#include <rte_lcore.h>
#include <rte_timer.h>
#include <sched.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/** Of so many questions to a device one is for its losses, the others are for its link. */
#define LOSSES_EVERY 4u
/** Time between two attempts to reset a device. */
#define RESET_RETRY CN_MS(500)

static void follow_xdp(struct cn_dpdk_port *p)
{
	struct cn_xdp *x = p->conf->xdp;
	uint64_t mac = 0;

	__atomic_store_n(&p->reset.needed, !cn_xdp_follow(x), __ATOMIC_RELAXED);
	memcpy(&mac, x->interface.upper.mac, sizeof x->interface.upper.mac);
	__atomic_store_n(&p->said.mac, mac, __ATOMIC_RELAXED);
	__atomic_store_n(&p->said.up, x->state.is_up, __ATOMIC_RELAXED);
}

/** A bond is up only while a member carries frames. Its driver says so as soon as one has a link,
 * even if LACP has not agreed and every frame would be lost. */
static void ask_bond(struct cn_dpdk_port *p)
{
	for (uint32_t i = 0; i < p->n_cards; i++) {
		struct cn_card *card = &p->card[i];
		struct rte_eth_link link = {0};
		if (__atomic_load_n(&card->reset.phase, __ATOMIC_RELAXED) != CN_RESET_NONE ||
			rte_eth_link_get_nowait(card->id, &link) == 0) {
			cn_phy_note(p->conf, card, &link);
			cn_bond_note_link(p, card, link.link_status == RTE_ETH_LINK_UP);
		}
	}
	__atomic_store_n(&p->said.up, cn_bond_ask_members(p), __ATOMIC_RELAXED);
}

void cn_devwatch_ask_link(struct cn_dpdk_port *p)
{
	struct rte_eth_link link = {0};

	if (p->conf->xdp != NULL) {
		follow_xdp(p);
	} else if (p->is_bond) {
		ask_bond(p);
	} else if (rte_eth_link_get_nowait(p->id, &link) == 0) {
		cn_phy_note(p->conf, &p->card[0], &link);
		__atomic_store_n(
			&p->said.up, link.link_status == RTE_ETH_LINK_UP, __ATOMIC_RELAXED);
	}
}

static void ask_losses(struct cn_dpdk_port *p)
{
	struct rte_eth_stats s = {0};

	if (p->conf->xdp != NULL) {
		s.imissed = cn_xdp_missed(p->conf->xdp);
		s.oerrors = __atomic_load_n(&p->conf->xdp->counters.tx_errors, __ATOMIC_RELAXED);
	} else {
		/* A device that counts nothing has lost nothing. */
		(void)rte_eth_stats_get(p->id, &s);
	}
#define PUBLISH(of, name, help) __atomic_store_n(&p->said.of, s.of, __ATOMIC_RELAXED);
	CN_DEVWATCH_LOSSES(PUBLISH)
#undef PUBLISH
}

/* Resets. */

/** Runs inside the driver, which must not be called back from here. */
static int on_reset_event(uint16_t id, enum rte_eth_event_type type, void *reset, void *detail)
{
	struct cn_devwatch_reset *r = reset;

	(void)id;
	(void)type;
	(void)detail;
	__atomic_store_n(&r->needed, true, __ATOMIC_RELAXED);
	return 0;
}

/** A member of a bond is reset alone, while the others carry the port. Any other card is its port.
 */
static struct cn_devwatch_reset *reset_of(struct cn_dpdk_port *p, uint32_t card)
{
	return p->is_bond ? &p->card[card].reset : &p->reset;
}

static const char *name_of(const struct cn_dpdk_port *p, uint32_t card)
{
	return p->is_bond ? p->card[card].name : p->conf->device;
}

static int reset_now(struct cn_dpdk_port *p, uint32_t card)
{
	if (p->is_bond) {
		return cn_ethdev_reset_member(p, &p->card[card]);
	}
	return p->conf->xdp != NULL ? cn_xdp_reset(p->conf->xdp) : cn_ethdev_reset(p);
}

/** A virtual function fails here for as long as its physical function is down. */
static void try_reset(struct cn_dpdk_port *p, uint32_t card)
{
	struct cn_devwatch_reset *r = reset_of(p, card);
	int rc;

	/* This reset also answers the events raised so far. */
	__atomic_store_n(&r->needed, false, __ATOMIC_RELAXED);
	cn_eal_log_mute(r->failed);
	rc = reset_now(p, card);
	cn_eal_log_mute(false);
	if (rc != 0 && !r->failed) {
		cn_eal_log_add("device %s: the reset failed (%s), and is retried until it succeeds",
			name_of(p, card), strerrordesc_np(-rc));
	}
	r->failed = rc != 0;
	if (rc != 0 || p->is_bond) { /* a member may ask for the next reset at once */
		r->retry_tsc = rte_rdtsc() + (uint64_t)((double)RESET_RETRY / p->ns_per_tsc);
	}
	if (rc != 0) {
		return;
	}
	if (p->conf->xdp == NULL) { /* cn_xdp_follow() logs what has become of its port */
		cn_eal_log_add("device %s: recovered after its reset", name_of(p, card));
	}
	cn_devwatch_ask_link(p);
	(void)__atomic_add_fetch(&p->said.resets, 1, __ATOMIC_RELEASE);
	__atomic_store_n(&r->phase, CN_RESET_DONE, __ATOMIC_RELEASE);
}

/** Takes the next step of a reset, if one is needed. @return true while the card is out of use */
static bool advance_reset(struct cn_dpdk_port *p, uint32_t card)
{
	struct cn_devwatch_reset *r = reset_of(p, card);
	/* Pairs with the releases in nic.c and bond.c, which follow the last burst. */
	uint32_t phase = __atomic_load_n(&r->phase, __ATOMIC_ACQUIRE);
	bool is_missed = p->card[card].is_missed;

	if (phase == CN_RESET_NONE &&
		(is_missed || __atomic_load_n(&r->needed, __ATOMIC_RELAXED))) {
		p->card[card].is_missed = false;
		cn_eal_log_add("device %s: %s", name_of(p, card),
			p->conf->xdp != NULL ? "its interface has changed"
			: is_missed ? "its link is up, but the bonding driver has missed that, so "
				      "it is reset"
				    : "its driver requests a reset");
		if (p->is_bond) {
			cn_bond_remove(p, &p->card[card]);
		} else {
			__atomic_store_n(&p->said.up, false, __ATOMIC_RELAXED);
		}
		__atomic_store_n(&r->phase, CN_RESET_REQUESTED, __ATOMIC_RELEASE);
		return true;
	}
	if (phase == CN_RESET_PAUSED && rte_rdtsc() >= r->retry_tsc) {
		try_reset(p, card);
	}
	return phase != CN_RESET_NONE;
}

/** @return true while the port must not be asked anything */
static bool advance_resets(struct cn_dpdk_port *p)
{
	for (uint32_t i = 0; p->is_bond && i < p->n_cards; i++) {
		(void)advance_reset(p, i); /* the bond answers without the member */
	}
	return !p->is_bond && advance_reset(p, 0);
}

static void run_timer(struct rte_timer *timer)
{
	timer->f(timer, timer->arg);
}

/** ena detects faults in a timer. It belongs to the lcore that started the device: the main one at
 * first, ours after a reset. rte_timer_manage() would run only the latter. In an application's DPDK
 * this thread is no lcore, and the timers are the application's to run. */
static void run_timers(void)
{
	unsigned lcores[] = {rte_get_main_lcore(), rte_lcore_id()};

	if (lcores[1] != LCORE_ID_ANY) {
		/* 0 is the default set of timers. The call fails if no driver uses timers. */
		(void)rte_timer_alt_manage(0, lcores, CN_ARRAY_LEN(lcores), run_timer);
	}
}

/* The thread. */

/** The control thread's priority, which a thread inherits, is not for who may wait busily. */
static void be_ordinary(void)
{
	struct sched_param sp = {0};
	int policy = SCHED_OTHER;

	(void)pthread_getschedparam(pthread_self(), &policy, &sp); /* cannot fail for itself */
	if (policy == SCHED_RR || policy == SCHED_FIFO) {
		sp.sched_priority = 0;
		(void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &sp); /* always allowed */
	}
}

/** One question a turn, so that who ends the thread waits for one at most. */
static void *run(void *arg)
{
	struct cn_devwatch *w = arg;
	struct pollfd quit = {.fd = w->quit_fd, .events = POLLIN};
	int pause_ms = (int)(CN_DPDK_LINK_CHECK / CN_MS(1) / w->n);

	(void)pthread_setname_np(pthread_self(), "coronet-watch");
	be_ordinary();
	cn_eal_register_thread();
	/* It may also be interrupted. */
	for (uint32_t turn = 0; poll(&quit, 1, pause_ms) <= 0; turn++) {
		struct cn_dpdk_port *p = &w->ports[turn % w->n];
		run_timers();
		if (advance_resets(p)) {
			continue;
		}
		if (turn / w->n % LOSSES_EVERY == 0) {
			ask_losses(p);
			cn_xstats_ask(p, turn / w->n / LOSSES_EVERY);
		} else {
			cn_devwatch_ask_link(p);
		}
	}
	cn_eal_unregister_thread();
	return NULL;
}

int cn_devwatch_start(struct cn_devwatch *w, struct cn_dpdk_port *ports, uint32_t n)
{
	int rc;

	w->ports = ports;
	w->n = n;
	w->quit_fd = eventfd(0, EFD_CLOEXEC);
	if (w->quit_fd < 0) {
		return -errno;
	}
	rc = cn_thread_start(&w->thread, NULL, run, w);
	if (rc != 0) {
		(void)close(w->quit_fd); /* nothing was written */
		return rc;
	}
	w->runs = true;
	for (uint32_t i = 0; i < n && rc == 0; i++) {
		for (uint32_t k = 0; k < ports[i].n_cards && rc == 0; k++) {
			rc = rte_eth_dev_callback_register(ports[i].card[k].id,
				RTE_ETH_EVENT_INTR_RESET, on_reset_event, reset_of(&ports[i], k));
		}
	}
	return rc;
}

void cn_devwatch_stop(struct cn_devwatch *w)
{
	if (!w->runs) {
		return;
	}
	(void)eventfd_write(w->quit_fd, 1);  /* there is room for it */
	(void)pthread_join(w->thread, NULL); /* it is ours */
	(void)close(w->quit_fd);             /* nothing is lost */
	for (uint32_t i = 0; i < w->n; i++) {
		struct cn_dpdk_port *p = &w->ports[i];
		for (uint32_t k = 0; k < p->n_cards; k++) {
			while (rte_eth_dev_callback_unregister(p->card[k].id,
				       RTE_ETH_EVENT_INTR_RESET, on_reset_event,
				       reset_of(p, k)) == -EAGAIN) {
				(void)sched_yield(); /* the callback is running */
			}
		}
	}
	w->runs = false;
}
