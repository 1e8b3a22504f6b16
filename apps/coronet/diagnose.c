/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules; see diagnose.h. The lines that they look at are written by
 * controlplane/status/report.c and report_ring.c.
 */
#include "apps/coronet/diagnose.h"

#include "apps/coronet/render.h"
#include "rings/base/bits.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/** Longest line that is looked at [bytes]. */
#define LINE_MAX_BYTES 1024
/** A direction counts as broken once it was seen so often: one loss may have any cause. */
#define UNHEARD_TIMES 2u
/** And if that was not longer ago than this [s]. */
#define UNHEARD_AGE_S 120u
/** Bytes that wait for clients and are no accident. */
#define BACKLOG_BYTES (1024u * 1024u)

static void add(struct cn_diagnose *d, const char *kind, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static void add(struct cn_diagnose *d, const char *kind, const char *fmt, ...)
{
	struct cn_diagnose_finding *f = &d->found[d->n];
	va_list ap;

	if (d->n == CN_DIAGNOSE_MAX) {
		return;
	}
	f->kind = kind;
	va_start(ap, fmt);
	(void)vsnprintf(f->text, sizeof f->text, fmt, ap); /* a longer one is cut */
	va_end(ap);
	d->n++;
}

/* Rules, each for a line of one key. */

static void look_written(
	const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	uint64_t at = strtoull(v, NULL, 10);
	uint64_t age = facts->now_ms > at ? facts->now_ms - at : 0;

	d->known = age <= CN_DIAGNOSE_STALE_MS;
	if (!d->known) {
		(void)snprintf(d->why, sizeof d->why,
			"The daemon has not written its status for %" PRIu64
			" s: its control thread hangs.",
			age / 1000);
	}
}

static void look_state(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	if (strcmp(v, "OPERATIONAL") != 0) {
		add(d, "forming", "The ring is being formed anew (%s): no message is delivered.",
			v);
	}
}

static void look_interface(
	const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	if (strcmp(v, "up") != 0) {
		add(d, "interface", "The network interface of this node is down.");
	}
}

/** "1 of this node at 10.0.0.1: down"; links to other nodes are found by `missing` and `unheard`.
 */
static void look_link(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	const char *state = strrchr(v, ' ');
	bool told = d->n != 0 && strcmp(d->found[0].kind, "interface") == 0; /* all of them */

	(void)facts;
	if (!told && strstr(v, " of this node at ") != NULL && strcmp(state, " up") != 0) {
		add(d, "link", "Link %.*s is%s.", (int)(state - v - 1), v, state);
	}
}

static void look_quorum(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	if (strcmp(v, "no") == 0) {
		add(d, "quorum", "This part of the cluster has no quorum.");
	}
}

static void look_change(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	(void)snprintf(d->change, sizeof d->change, "The ring changed last %s.", v);
}

static void look_missing(
	const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	add(d, "missing", "Node %s is configured and not in the ring.", v);
}

static void look_unheard(
	const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	unsigned deaf;
	unsigned mute;
	unsigned times;
	unsigned age;

	(void)facts;
	// NOLINTNEXTLINE(cert-err34-c): the daemon writes no other numbers
	if (sscanf(v, "node %u does not hear node %u, seen %u times, %u s ago", &deaf, &mute,
		    &times, &age) == 4 &&
		times >= UNHEARD_TIMES && age <= UNHEARD_AGE_S) {
		add(d, "link",
			"Node %u does not hear node %u, although node %u is there "
			"(seen %u times, last %u s ago): look at the network from %u to %u.",
			deaf, mute, mute, times, age, mute, deaf);
	}
}

static void look_sync(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	(void)facts;
	add(d, "synchronisation", "The synchronisation of %s.", v);
}

static void look_recent(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v)
{
	static const struct {
		const char *kind;
		const char *form; /**< the sentence around number and text */
	} kinds[] = {
		{"dropped", "Packets are dropped"},
		{"late", "The token is late"},
		{"paused", "This node was held up"},
		{"broken", "The ring broke"},
		{"clients", "Clients do not keep up"},
	};

	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		size_t n = strlen(kinds[i].kind);
		if (strncmp(v, kinds[i].kind, n) == 0 && v[n] == ' ') {
			add(d, kinds[i].kind, "%s: within the last two minutes %s.", kinds[i].form,
				v + n + 1);
		}
	}
	if (strncmp(v, "late ", 5) == 0 && facts->late_behind != 0) {
		add(d, "late",
			"When the token last came late, node %" PRIu64 " had sent last before the "
			"silence: it, or a node behind it in the order of ids, was held up.",
			facts->late_behind);
	}
}

static const struct {
	const char *key;
	void (*look)(const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *v);
} rules[] = {
	{"written at ms", look_written},
	{"state", look_state},
	{"interface", look_interface}, /* the first line of all these */
	{"link", look_link},
	{"quorum", look_quorum},
	{"missing", look_missing},
	{"change", look_change},
	{"unheard", look_unheard},
	{"synchronisation", look_sync},
	{"recent", look_recent},
};

static void look_line(
	const struct cn_diagnose_facts *facts, struct cn_diagnose *d, const char *line)
{
	const char *colon = strstr(line, ": ");
	size_t n = colon == NULL ? 0 : (size_t)(colon - line);

	for (size_t i = 0; colon != NULL && i < CN_ARRAY_LEN(rules); i++) {
		if (strlen(rules[i].key) == n && memcmp(rules[i].key, line, n) == 0) {
			rules[i].look(facts, d, colon + 2);
		}
	}
}

/** What stands in no line. */
static void look_counters(const struct cn_diagnose_facts *facts, struct cn_diagnose *d)
{
	if (facts->laggard != 0 && facts->window != 0) {
		add(d, "slow",
			"Node %" PRIu64 " is slow, or loses packets: the others wait for what it "
			"misses at more than every fourth visit of the token.",
			facts->laggard);
	}
	if (facts->backlog >= BACKLOG_BYTES) {
		add(d, "clients", "Clients do not keep up: %" PRIu64 " bytes wait for them.",
			facts->backlog);
	}
}

void cn_diagnose(const struct cn_diagnose_facts *facts, struct cn_diagnose *ret)
{
	size_t n;

	memset(ret, 0, sizeof *ret);
	(void)snprintf(ret->why, sizeof ret->why, "The daemon does not say when it wrote this.");
	for (size_t at = 0; at < facts->len; at += n + 1) {
		const char *end = memchr(facts->text + at, '\n', facts->len - at);
		char line[LINE_MAX_BYTES];
		n = end == NULL ? facts->len - at : (size_t)(end - (facts->text + at));
		(void)snprintf(line, sizeof line, "%.*s", (int)n, facts->text + at);
		look_line(facts, ret, line);
	}
	look_counters(facts, ret);
}

void cn_diagnose_print(const struct cn_diagnose *d, FILE *out)
{
	for (uint32_t i = 0; i < d->n; i++) {
		(void)fprintf(out, "%s\n", d->found[i].text);
	}
	if (d->n == 0) {
		(void)fputs("Nothing is wrong as far as this node can tell.\n", out);
	}
	if (d->change[0] != '\0') {
		(void)fprintf(out, "%s\n", d->change);
	}
}

void cn_diagnose_json(const struct cn_diagnose *d, FILE *out)
{
	(void)fprintf(out, "{\n  \"healthy\": %s,\n  \"change\": ", d->n == 0 ? "true" : "false");
	cn_render_text(d->change, strlen(d->change), out);
	(void)fputs(",\n  \"findings\": [", out);
	for (uint32_t i = 0; i < d->n; i++) {
		(void)fprintf(out, "%s\n    {\"kind\": \"%s\", \"text\": ", i == 0 ? "" : ",",
			d->found[i].kind);
		cn_render_text(d->found[i].text, strlen(d->found[i].text), out);
		(void)fputc('}', out);
	}
	(void)fputs("]\n}\n", out);
}
