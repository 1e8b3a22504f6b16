/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the records of a member's delivery queue into events. Lengths are checked although the
 * daemon is trusted: a record that contradicts itself ends the membership instead of the program.
 */
#include "ipc-shm/lib/coronet/group_layer.h"
#include "rings/wake/bell.h"

#include <string.h>

/**
 * How far ahead of the cursor the queue is prefetched [bytes]. Each record's place is known only
 * from the one before, and another CPU has written them, so the misses would come one by one.
 */
#define PREFETCH 1024u

/** What a record came to. */
enum step {
	STEP_NONE,      /**< no event */
	STEP_EVENT,     /**< an event */
	STEP_LAST,      /**< an event in memory that the next record may need */
	STEP_NO_MEMORY, /**< nothing; the record stays next */
	STEP_BAD
};

/** What the events of a run of messages have in common. */
struct context {
	uint64_t self; /**< member_word() of this member */
	uint64_t ring;
	bool confirmed;
};

/** @return the node and pid at `member`, for one comparison */
static inline uint64_t member_word(const void *member)
{
	uint64_t word;

	_Static_assert(sizeof(struct coronet_member) == sizeof word, "node and pid");
	memcpy(&word, member, sizeof word);
	return word;
}

/** @param confirmed as the node says */
static inline struct context context_of(const struct cn_group *g, bool confirmed)
{
	/* Replicas count a majority of their own, so no other quorum can undo a write. */
	return (struct context){.self = member_word(&g->link.self),
		.ring = g->ring,
		.confirmed = confirmed && (g->view.shown.confirms || g->layer != NULL)};
}

static inline void set_message(struct context c, const struct cn_event_native_message *m,
	const void *data, size_t len, struct coronet_event *ev)
{
	_Static_assert(offsetof(struct cn_event_native_message, pid) ==
			       offsetof(struct coronet_member, pid),
		"a message begins with its sender");
	*ev = (struct coronet_event){.type = CORONET_MESSAGE,
		.confirmed = c.confirmed,
		.own = member_word(m) == c.self,
		.sender = {.node = m->nodeid, .pid = m->pid},
		.position = {.ring = c.ring, .seq = m->seq},
		.data = data,
		.len = len,
		.view = NULL};
}

/** Hands out a progress record of that member, if it was asked for. */
static enum step set_progress(const struct cn_group *g, struct coronet_member sender,
	const void *record, size_t len, struct coronet_event *ev)
{
	if ((g->options & CN_GROUP_PROGRESS) == 0 || len == 0 || len > CN_NATIVE_PROGRESS_MAX) {
		return STEP_NONE;
	}
	*ev = (struct coronet_event){
		.type = CN_GROUP_EVENT_PROGRESS, .sender = sender, .data = record, .len = len};
	return STEP_EVENT;
}

static enum step take_progress(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	struct cn_event_native_progress head;

	if (rec->len < sizeof head) {
		return STEP_BAD;
	}
	memcpy(&head, rec->data, sizeof head);
	return set_progress(g, (struct coronet_member){.node = head.nodeid, .pid = head.pid},
		rec->data + sizeof head, rec->len - sizeof head, ev);
}

static enum step take_direct(const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	struct cn_native_member sender;

	if (rec->len < sizeof sender) {
		return STEP_BAD;
	}
	memcpy(&sender, rec->data, sizeof sender);
	*ev = (struct coronet_event){.type = CN_GROUP_EVENT_DIRECT,
		.sender = {.node = sender.nodeid, .pid = sender.pid},
		.data = rec->data + sizeof sender,
		.len = rec->len - sizeof sender};
	return STEP_EVENT;
}

/** Sorts out a message of the library's own, which is in *ev. */
static enum step take_kind(struct cn_group *g, uint32_t kind, struct coronet_event *ev)
{
	if (kind == CN_NATIVE_KIND_PROGRESS) {
		g->progress.in_order = g->progress.in_order && !ev->own;
		/* Otherwise it is left over, and a newer record may have overtaken it. */
		return !ev->own && g->config == CN_GROUP_REGULAR && !g->progress.bypasses_order
			       ? set_progress(g, ev->sender, ev->data, ev->len, ev)
			       : STEP_NONE;
	}
	ev->type = CN_GROUP_EVENT_KIND + kind;
	if (kind == CN_NATIVE_KIND_REPORT && (g->options & CN_GROUP_REPORTS) == 0) {
		return STEP_NONE;
	}
	return g->layer != NULL ? STEP_EVENT : STEP_NONE;
}

static enum step take_part(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	struct cn_event_native_part head;
	const void *whole;
	uint32_t len;

	if (rec->len < sizeof head) {
		return STEP_BAD;
	}
	memcpy(&head, rec->data, sizeof head);
	len = rec->len - (uint32_t)sizeof head;
	if (head.part == CN_IPC_CPG_CONTINUED && head.msg_len > CN_NATIVE_KIND_LEN) {
		set_message(context_of(g, head.confirmed != 0), &head.message,
			rec->data + sizeof head, len, ev);
		return take_kind(g, head.msg_len - CN_NATIVE_KIND_LEN, ev);
	}
	if (!cn_group_large_part(&g->large, &head, rec->data + sizeof head, len, &whole)) {
		return STEP_NO_MEMORY;
	}
	if (whole == NULL) {
		return STEP_NONE;
	}
	set_message(context_of(g, head.confirmed != 0), &head.message, whole, head.msg_len, ev);
	return STEP_LAST;
}

/** Takes the addresses that follow a header of head_len bytes. */
static enum step take_addresses(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, size_t head_len)
{
	if (rec->len < head_len) {
		return STEP_BAD;
	}
	cn_group_view_addresses(&g->view, (const void *)(rec->data + head_len),
		(rec->len - head_len) / sizeof(struct cn_ipc_cpg_address));
	return STEP_NONE;
}

static enum step take_change(struct cn_group *g, const struct cn_spsc_var_rec *rec)
{
	struct cn_event_cpg_confchg head;

	if (rec->len < sizeof head) {
		return STEP_BAD;
	}
	memcpy(&head, rec->data, sizeof head);
	if (!cn_group_view_change(&g->view, &head)) {
		return STEP_NO_MEMORY;
	}
	cn_group_large_drop(&g->large);
	return take_addresses(g, rec, sizeof head);
}

static enum step take_view(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	struct cn_event_native_view v;

	if (rec->len < sizeof v || g->view.members_due != 0) {
		return STEP_BAD;
	}
	memcpy(&v, rec->data, sizeof v);
	cn_group_view_end(&g->view, g->link.self);
	g->view.shown.quorate = v.quorate != 0;
	g->view.shown.safe = v.safe != 0;
	g->view.shown.confirms = v.quorate == CN_NATIVE_QUORUM && v.safe != 0;
	g->ring = v.ring;
	/* There may be members and nodes that have neither. */
	g->progress.due = g->progress.len != 0;
	g->report.due_at = 0;
	*ev = (struct coronet_event){.type = CORONET_VIEW,
		.position = {.ring = v.ring, .seq = v.seq},
		.view = &g->view.shown};
	return STEP_LAST;
}

static enum step take_config(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	enum cn_group_config before = g->config;
	struct cn_event_native_config c;

	if (rec->len < sizeof c) {
		return STEP_BAD;
	}
	memcpy(&c, rec->data, sizeof c);
	g->direct_max =
		(g->options & CN_GROUP_DIRECT) != 0 && g->link.direct.cap != 0 ? c.direct_max : 0;
	g->hot = c.hot != 0;
	g->config = c.regular != 0 ? CN_GROUP_REGULAR : CN_GROUP_TRANSITIONAL;
	g->progress.bypasses_order = c.progress != 0;
	g->progress.due = g->progress.len != 0;
	if ((g->options & CN_GROUP_BOUNDARIES) == 0 ||
		(before == CN_GROUP_NO_CONFIG && c.regular != 0)) {
		return STEP_NONE;
	}
	if (c.regular == 0) {
		*ev = (struct coronet_event){.type = CN_GROUP_EVENT_TRANSITIONAL};
		return STEP_EVENT;
	}
	*ev = (struct coronet_event){.type = CN_GROUP_EVENT_REGULAR, .view = &g->view.shown};
	return STEP_LAST;
}

/** Any record but a whole message. Not inlined, so that the loop over messages stays small. */
__attribute__((noinline)) static enum step take_other(
	struct cn_group *g, const struct cn_spsc_var_rec *rec, struct coronet_event *ev)
{
	switch (rec->type) {
	case CN_EVENT_NATIVE_PART:
		return take_part(g, rec, ev);
	case CN_EVENT_CPG_CONFCHG:
		return take_change(g, rec);
	case CN_EVENT_CPG_CONFCHG_MORE:
		return take_addresses(g, rec, sizeof(struct cn_event_cpg_more));
	case CN_EVENT_NATIVE_VIEW:
		return take_view(g, rec, ev);
	case CN_EVENT_NATIVE_CONFIG:
		return take_config(g, rec, ev);
	case CN_EVENT_NATIVE_PROGRESS:
		return take_progress(g, rec, ev);
	case CN_EVENT_NATIVE_DIRECT:
		return g->direct_max != 0 ? take_direct(rec, ev) : STEP_NONE;
	case CN_EVENT_CPG_TOTEM_CONFCHG: /* from before the join */
		return STEP_NONE;
	default:
		return STEP_BAD;
	}
}

static bool is_message(uint16_t type, uint32_t len)
{
	return (type == CN_EVENT_NATIVE_MESSAGE || type == CN_EVENT_NATIVE_CONFIRMED) &&
	       len >= sizeof(struct cn_event_native_message);
}

/** Takes a whole message, and those of its type that follow it. @return how many, up to limit */
static CN_NOINLINE size_t take_messages(
	struct cn_group *g, struct cn_spsc_var_rec rec, struct coronet_event *events, size_t limit)
{
	const struct context c = context_of(g, rec.type == CN_EVENT_NATIVE_CONFIRMED);
	const uint8_t *at = rec.data - sizeof(struct cn_spsc_var_hdr);
	const uint8_t *end =
		at + CN_SPSC_VAR_BYTES(rec.len) + (g->link.deliver.published - g->cursor);
	struct cn_spsc_var_hdr hdr = {.len = rec.len, .type = rec.type};
	const uint8_t *prefetch_end = end - CN_MIN(end - at, PREFETCH + CN_CACHE_LINE);
	struct coronet_event *ev = events;

	do {
		size_t size = CN_SPSC_VAR_BYTES(hdr.len);

		do {
			const struct cn_event_native_message *m = (const void *)(at + sizeof hdr);

			if (at < prefetch_end) {
				__builtin_prefetch(at + PREFETCH);
				__builtin_prefetch(at + PREFETCH + CN_CACHE_LINE);
			}
			set_message(c, m, m + 1, hdr.len - sizeof *m, ev++);
			at += size;
		} while (ev != events + limit && at <= end - size && cn_spsc_var_repeats(at, hdr));
		if (ev == events + limit || at == end) {
			break;
		}
		hdr = cn_spsc_var_header_read(at);
	} while (hdr.type == rec.type && is_message(hdr.type, hdr.len) &&
		 CN_SPSC_VAR_BYTES(hdr.len) <= (size_t)(end - at));
	g->cursor = g->link.deliver.published - (uint64_t)(end - at);
	return (size_t)(ev - events);
}

/** Fills events up to the limit. @return the step that ended it */
static CN_ALWAYS_INLINE enum step take(
	struct cn_group *g, struct coronet_event *events, size_t limit, size_t *ret_n)
{
	enum step step = STEP_NONE;
	size_t n = 0;

	while (!cn_spsc_var_is_drained(&g->link.deliver, g->cursor) && n < limit &&
		step <= STEP_EVENT) {
		struct cn_spsc_var_rec rec;
		uint64_t at = g->cursor;
		int got = cn_spsc_var_next(&g->link.deliver, &g->cursor, &rec);

		if (got <= 0) {
			step = got == 0 ? STEP_NONE : STEP_BAD;
			break;
		}
		if (CN_LIKELY(is_message(rec.type, rec.len))) {
			n += take_messages(g, rec, events + n, limit - n);
			continue;
		}
		step = take_other(g, &rec, &events[n]);
		n += step == STEP_EVENT || step == STEP_LAST;
		if (step == STEP_NO_MEMORY || step == STEP_BAD) {
			g->cursor = at;
		}
	}
	*ret_n = n;
	return step;
}

void cn_group_release(struct cn_group *g)
{
	if (CN_UNLIKELY(g->detached)) {
		return;
	}
	cn_spsc_var_release(&g->link.deliver, g->cursor);
	if (CN_UNLIKELY(g->large.whole != NULL)) {
		cn_group_large_release(&g->large);
	}
}

/**
 * Runs an embedded node. This thread reads the queue next, so the node need not wake it with a
 * system call. That holds only if no descriptor has to show events that a poll leaves behind.
 */
static cs_error_t step_node(struct cn_group *g)
{
	uint64_t *armed = &g->link.deliver.ctl->armed;
	uint64_t before;
	cs_error_t err;

	if (g->muted_steps == 0 || g->watched) {
		return g->link.ops->progress(g->link.env);
	}
	g->muted_steps--;
	before = cn_bell_mute(armed);
	err = g->link.ops->progress(g->link.env);
	cn_bell_unmute(armed, before);
	return err;
}

cs_error_t cn_group_poll(
	struct cn_group *g, struct coronet_event *events, size_t limit, size_t *ret_n)
{
	enum step step;

	if (CN_UNLIKELY(g->detached)) {
		*ret_n = 0;
		return g->error;
	}
	cn_group_release(g);
	if (g->link.ops->progress != NULL && g->error == CS_OK) {
		g->error = step_node(g);
	}
	step = take(g, events, limit, ret_n);
	if (CN_UNLIKELY(g->progress.due)) {
		cn_group_send_progress(g);
	}
	/* Events that came before an error are handed out first; it is met again by the next call.
	 */
	if (*ret_n != 0) {
		return CS_OK;
	}
	if (step == STEP_NO_MEMORY) {
		return CS_ERR_NO_MEMORY;
	}
	if (g->error != CS_OK || step == STEP_BAD) {
		g->error = g->error != CS_OK ? g->error : CS_ERR_LIBRARY;
		return g->error;
	}
	g->error = g->link.ops->idle(g->link.env);
	if (g->error != CS_OK) {
		(void)take(g, events, limit, ret_n); /* what the node wrote just before its end */
	}
	return *ret_n != 0 ? CS_OK : g->error;
}
