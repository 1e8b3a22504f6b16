/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Texts for people; see report.h. The form of the lines about membership is Corosync's, which
 * monitoring tools look for.
 */
#include "controlplane/status/report.h"

#include "controlplane/log/log.h"
#include "controlplane/status/report_ring.h"
#include "rings/base/bits.h"

#include <stdio.h>
#include <string.h>

/* Status. */

static const char *node_name(const struct cn_report *r, uint32_t node)
{
	for (size_t i = 0; i < r->conf->n_nodes; i++) {
		const struct cn_conf_node *n = &r->conf->nodes[i];
		if (n->nodeid == node) {
			return n->name != NULL ? n->name : n->ring[0].text;
		}
	}
	return "not in the node list";
}

static void status_ring(const struct cn_report *r, struct cn_status_text *t)
{
	cn_status_line(t, "state: %s", cn_memb_state_name(r->state));
	cn_status_line(t, "ring: %x.%llx", r->ring.rep, (unsigned long long)r->ring.seq);
	cn_status_line(t, "members: %u", r->n_members);
	for (uint32_t i = 0; i < r->n_members; i++) {
		cn_status_line(t, "member: %u %s%s", r->members[i], node_name(r, r->members[i]),
			r->members[i] == r->me ? " (local)" : "");
	}
	if ((r->limits.features & CN_FEATURE_SAFE) != 0) {
		cn_status_line(t, "safe delivery (runtime.coronet.safe): 1");
	} else {
		cn_status_line(t, "safe delivery (runtime.coronet.safe): 0");
		cn_status_line(t, "no safe delivery: not every member can, so SAFE is agreed");
	}
}

/** The window in effect, and what bounds it. */
static void status_window(const struct cn_report *r, struct cn_status_text *t)
{
	const struct cn_conf_totem *totem = &r->conf->totem;
	const char *bound = "half of the smallest receive buffer that a member announced";

	if (r->limits.window_size == 0) {
		cn_status_line(t, "window: being agreed on");
		return;
	}
	if (totem->window_size != 0) {
		bound = "the configuration";
	} else if (r->limits.features == 0) {
		bound = "Corosync's default: not every member has announced more";
	} else if (r->limits.window_size == r->window_offer) {
		bound = "what this node offers at most";
	}
	cn_status_line(t, "window: %u frames a rotation, %u a visit; bounded by %s",
		r->limits.window_size, r->limits.max_messages, bound);
}

static void status_engine(const struct cn_loader_engine *e, struct cn_status_text *t)
{
	char text[512];
	size_t n = 0;

	if (e->engine->control != NULL && e->engine->control->status != NULL) {
		n = e->engine->control->status(e->e, text, sizeof text - 1);
	}
	text[CN_MIN(n, sizeof text - 1)] = '\0';
	text[strcspn(text, "\n")] = '\0';
	cn_status_line(t, "engine: %s (service %u, %s plane)%s%s", e->engine->name,
		e->engine->service, e->engine->plane == CN_PLANE_DATA ? "data" : "control",
		text[0] != '\0' ? ": " : "", text);
}

void cn_report_status(
	const struct cn_report *r, const struct cn_loader *engines, struct cn_status_text *ret)
{
	const struct cn_engine *idle;

	ret->len = 0;
	cn_status_line(ret, "version: %s", r->version);
	cn_status_line(ret, "node: %u", r->me);
	cn_status_line(ret, "interface: %s", r->link_up ? "up" : "down");
	status_ring(r, ret);
	cn_report_ring_status(r, ret);
	status_window(r, ret);
	cn_status_line(ret, "receive buffer: %u frames", r->rx_capacity);
	cn_status_line(ret, "memory: %s", r->memory);
	cn_status_line(ret, "clients: %u", r->n_clients);
	cn_status_line(ret, "fullest ring to a client (%%): %u", r->fill_to);
	cn_status_line(ret, "fullest ring from a client (%%): %u", r->fill_from);
	for (uint32_t i = 0; i < cn_loader_count(engines); i++) {
		status_engine(cn_loader_get(engines, i), ret);
	}
	for (uint32_t i = 0; (idle = cn_loader_idle(engines, i)) != NULL; i++) {
		cn_status_line(ret, "engine: %s (service %u, %s plane) is not configured",
			idle->name, idle->service,
			idle->plane == CN_PLANE_DATA ? "data" : "control");
	}
}

/* Membership. */

/** Node ids as text, cut if there are very many. */
static void list_nodes(char *buf, size_t cap, const char *title, const uint32_t *nodes, uint32_t n)
{
	size_t at = 0;

	buf[0] = '\0';
	for (uint32_t i = 0; i < n && at + 32 < cap; i++) {
		int k = snprintf(buf + at, cap - at, "%s%u", i == 0 ? title : " ", nodes[i]);
		at += k > 0 ? (size_t)k : 0;
	}
}

void cn_report_cause(struct cn_report *r, const struct cn_memb_trace *t)
{
	bool first = t->from == CN_STATE_OPERATIONAL || t->from == CN_STATE_START;

	if (first && t->state == CN_STATE_GATHER) {
		r->cause = (enum cn_memb_cause)t->cause;
		r->cause_node = t->a;
	}
}

void cn_report_changed(struct cn_report *r, const struct cn_install *in, cn_ns now)
{
	struct cn_report_change *c = &r->change;

	c->at = now;
	c->cause = r->cause;
	c->node = r->cause_node;
	list_nodes(c->joined, sizeof c->joined, "; joined: ", in->regular.joined,
		in->regular.n_joined);
	list_nodes(c->left, sizeof c->left, "; left: ", in->trans.left, in->trans.n_left);
}

void cn_report_ring(const struct cn_install *in)
{
	const struct cn_ring_id *id = &in->regular.ring;
	char joined[1024];
	char left[1024];

	list_nodes(joined, sizeof joined, " Members joined: ", in->regular.joined,
		in->regular.n_joined);
	list_nodes(left, sizeof left, " Members left: ", in->trans.left, in->trans.n_left);
	cn_log(CN_LOG_TOTEM, LOG_NOTICE, "A new membership (%x.%llx) was formed.%s%s", id->rep,
		(unsigned long long)id->seq, joined, left);
}

void cn_report_state(const struct cn_memb_trace *t)
{
	enum cn_memb_cause cause = (enum cn_memb_cause)t->cause;
	char who[32] = "";

	if (t->a != 0) {
		(void)snprintf(who, sizeof who, ", node %u", t->a); /* it fits */
	}
	if (t->from == CN_STATE_OPERATIONAL && t->state == CN_STATE_GATHER) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "The membership ends (%s%s).",
			cn_memb_cause_name(cause), who);
	}
	if (cause == CN_CAUSE_DISK_LATE) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The disk is slow to write the ring id: this node joins no ring until it "
			"is written.");
	}
	cn_log(CN_LOG_TOTEM, LOG_DEBUG, "entering %s state from %s: %s%s",
		cn_memb_state_name((enum cn_memb_state)t->state),
		cn_memb_state_name((enum cn_memb_state)t->from), cn_memb_cause_name(cause), who);
}

/* Dropped packets. */

/** Verdicts that a sound network of sound peers does not bring about. */
static const bool is_fault[CN_VERDICT_N] = {
	[CN_DROP_SHORT] = true,
	[CN_DROP_LONG] = true,
	[CN_DROP_MAGIC] = true,
	[CN_DROP_VERSION] = true,
	[CN_DROP_TYPE] = true,
	[CN_DROP_COUNT] = true,
	[CN_DROP_FIELD] = true,
	[CN_DROP_NOBUF] = true,
	[CN_DROP_PACK] = true,
};

static const char *const helps[CN_VERDICT_N] = {
#define CN_REPORT_HELP(name, key, help) help,
	CN_VERDICT_LIST(CN_REPORT_HELP)
#undef CN_REPORT_HELP
};

static uint64_t value(const struct cn_stat *s)
{
	return __atomic_load_n(&s->value, __ATOMIC_RELAXED); /* alone it means nothing */
}

/** How many there have been since that was told. */
static uint64_t news(uint64_t now, uint64_t *told)
{
	uint64_t n = now - *told;

	*told = now;
	return n;
}

static uint32_t tell(uint64_t now, uint64_t *told, const char *why)
{
	uint64_t n = news(now, told);

	if (n == 0) {
		return 0;
	}
	cn_log(CN_LOG_TOTEM, LOG_WARNING, "%llu packets were dropped: %s.", (unsigned long long)n,
		why);
	return 1;
}

static uint32_t tell_late(uint64_t now, uint64_t *told)
{
	uint64_t n = news(now, told);

	if (n == 0) {
		return 0;
	}
	cn_log(CN_LOG_TOTEM, LOG_WARNING,
		"The token came late %llu times: a node, or the network, was held up.",
		(unsigned long long)n);
	return 1;
}

/** Only the DPDK transport can know: otherwise the kernel has the address. */
static uint32_t tell_claims(const struct cn_stats_page *page, uint64_t *told)
{
	const struct cn_stat *ports[] = {cn_stats_page_find(page, "dpdk.0.arp_claimed"),
		cn_stats_page_find(page, "dpdk.1.arp_claimed")};
	uint64_t now = 0;
	uint64_t n;

	for (size_t i = 0; i < CN_ARRAY_LEN(ports); i++) {
		now += ports[i] != NULL ? value(ports[i]) : 0;
	}
	n = news(now, told);
	if (n == 0) {
		return 0;
	}
	cn_log(CN_LOG_TOTEM, LOG_WARNING,
		"Another station claimed an address of this node %llu times: two hosts have it.",
		(unsigned long long)n);
	return 1;
}

uint32_t cn_report_drops(struct cn_report_drops *d, const struct cn_stats_page *page,
	const struct cn_memb_stats *memb, cn_ns now)
{
	const struct cn_stat *verdicts =
		cn_stats_page_find(page, "srp.rx_ok"); /* the others follow it */
	const struct cn_stat *source = cn_stats_page_find(page, "transport.rx_drop_source");
	const struct cn_stat *late = cn_stats_page_find(page, "srp.token_late");
	uint32_t n = 0;

	if (now < d->next) {
		return 0;
	}
	for (uint32_t i = 0; verdicts != NULL && i < CN_VERDICT_N; i++) {
		if (is_fault[i]) {
			n += tell(value(&verdicts[i]) + memb->verdict[i], &d->told[i], helps[i]);
		}
	}
	if (source != NULL) {
		n += tell(value(source), &d->told_source, helps[CN_DROP_SOURCE]);
	}
	if (late != NULL) {
		n += tell_late(value(late), &d->told_late);
	}
	n += tell_claims(page, &d->told_claims);
	if (n != 0) {
		d->next = now + CN_REPORT_DROPS_INTERVAL;
	}
	return n;
}
