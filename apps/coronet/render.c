/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Other forms of what the daemon shows; see render.h.
 */
#include "apps/coronet/render.h"

#include "dataplane/core/senders.h"
#include "rings/base/bits.h"
#include "rings/base/stats_page.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <string.h>

/** Longest line that is looked at [bytes]. */
#define LINE_MAX_BYTES 1024

/* JSON. */

static const char *const lists[] = {"member", "link", "missing", "unheard", "recent", "engine"};

/**
 * How the lines of a list are made. A sign and a letter stand for what changes, up to the character
 * that follows them: # for a number, $ for a text, as the field of that letter. The first form that
 * fits counts. They are written by controlplane/status/report.c, report_ring.c and recent.c.
 */
static const struct {
	const char *list;
	const char *form;
	const char *fields[4]; /**< of a, b, c, d */
	const char *more;      /**< what the form itself says */
} forms[] = {
	{"member", "#a $b (local)", {"node", "name"}, ", \"local\": true"},
	{"member", "#a $b", {"node", "name"}, ", \"local\": false"},
	{"link", "#a of this node at $b: $c", {"link", "address", "state"}, ", \"local\": true"},
	{"link", "#a to node #b at $c: $d", {"link", "node", "address", "state"},
		", \"local\": false"},
	{"missing", "#a $b", {"node", "name"}, ""},
	{"unheard", "node #a does not hear node #b, seen #c times, #d s ago",
		{"node", "unheard", "times", "seconds_ago"}, ""},
	{"recent", "$a #b $c", {"kind", "count", "text"}, ""},
	{"engine", "$a (service #b, $c plane) is not configured", {"name", "service", "plane"},
		", \"configured\": false"},
	{"engine", "$a (service #b, $c plane): $d", {"name", "service", "plane", "state"},
		", \"configured\": true"},
	{"engine", "$a (service #b, $c plane)", {"name", "service", "plane"},
		", \"state\": \"\", \"configured\": true"},
};
#define FIELDS CN_ARRAY_LEN(forms[0].fields)

/** A part of a line. */
struct part {
	const char *at;
	size_t len;
	bool number;
};

/** @return bytes of the UTF-8 character that s begins with; 0: it begins with none */
static size_t character(const char *s, size_t len)
{
	unsigned char c = (unsigned char)s[0];
	size_t n = c < 0x80 ? 1 : c >= 0xc2 && c < 0xe0 ? 2 : c >= 0xe0 && c < 0xf0 ? 3 : 4;

	if (n > len || (n == 4 && (c < 0xf0 || c > 0xf4))) {
		return 0;
	}
	for (size_t i = 1; i < n; i++) {
		if (((unsigned char)s[i] & 0xc0) != 0x80) {
			return 0;
		}
	}
	return n;
}

void cn_render_text(const char *s, size_t len, FILE *out)
{
	size_t n;

	(void)fputc('"', out);
	for (size_t i = 0; i < len; i += n) {
		unsigned char c = (unsigned char)s[i];
		n = character(s + i, len - i);
		if (n > 1) {
			(void)fwrite(s + i, 1, n, out);
		} else if (c == '"' || c == '\\') {
			(void)fprintf(out, "\\%c", c);
		} else if (c < ' ' || n == 0) {
			n = 1; /* what is not UTF-8 is taken for Latin-1 */
			(void)fprintf(out, "\\u%04x", c);
		} else {
			(void)fputc(c, out);
		}
	}
	(void)fputc('"', out);
}

static void print_value(const char *s, size_t len, FILE *out)
{
	bool number = len > 0 && len < 19 && (s[0] != '0' || len == 1);

	for (size_t i = 0; i < len; i++) {
		number = number && isdigit((unsigned char)s[i]);
	}
	if (number) {
		(void)fprintf(out, "%.*s", (int)len, s);
	} else {
		cn_render_text(s, len, out);
	}
}

/** One line: its key as JSON has it, and its value. @return false: it is none */
static bool split(const char *line, size_t len, char *key, size_t cap, const char **value)
{
	const char *colon = memmem(line, len, ": ", 2);
	size_t n;

	if (colon == NULL) {
		return false;
	}
	n = strcspn(line, "(");
	n = CN_MIN(CN_MIN(n, (size_t)(colon - line)), cap - 1);
	while (n > 0 && line[n - 1] == ' ') {
		n--;
	}
	for (size_t i = 0; i < n; i++) {
		key[i] = line[i];
		if (key[i] == ' ') {
			key[i] = '_';
		}
	}
	key[n] = '\0';
	*value = colon + 2;
	return true;
}

static bool is_list(const char *key)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(lists); i++) {
		if (strcmp(key, lists[i]) == 0) {
			return true;
		}
	}
	return false;
}

/** Takes a line apart as the form says. @return false: it is of another form */
static bool match(const char *form, const char *line, struct part ret[FIELDS])
{
	while (*form != '\0') {
		if (*form != '#' && *form != '$') {
			if (*form++ != *line++) {
				return false;
			}
			continue;
		}
		struct part *p = &ret[form[1] - 'a'];
		const char *rest = form + 2;
		size_t fixed = strcspn(rest, "#$");
		const char *end = line + strlen(line);
		if (fixed != 0) {
			/* A text that ends the line may hold what stands before its end, too. */
			end = rest[fixed] == '\0' && strlen(line) >= fixed
				      ? end - fixed
				      : memmem(line, strlen(line), rest, fixed);
		}
		if (end == NULL) {
			return false;
		}
		*p = (struct part){line, (size_t)(end - line), *form == '#'};
		if (p->number && (p->len == 0 || strspn(line, "0123456789") < p->len)) {
			return false;
		}
		line = end;
		form = rest;
	}
	return *line == '\0';
}

/** One entry of a list as an object; a line that no form fits as its text. */
static void print_entry(const char *list, const char *line, FILE *out)
{
	struct part part[FIELDS] = {{0}};

	for (size_t i = 0; i < CN_ARRAY_LEN(forms); i++) {
		if (strcmp(forms[i].list, list) != 0 || !match(forms[i].form, line, part)) {
			continue;
		}
		for (size_t k = 0; k < FIELDS && forms[i].fields[k] != NULL; k++) {
			(void)fprintf(out, "%s\"%s\": ", k == 0 ? "{" : ", ", forms[i].fields[k]);
			if (part[k].number) {
				(void)fprintf(out, "%.*s", (int)part[k].len, part[k].at);
			} else {
				cn_render_text(part[k].at, part[k].len, out);
			}
		}
		(void)fprintf(out, "%s}", forms[i].more);
		return;
	}
	(void)fputs("{\"text\": ", out);
	cn_render_text(line, strlen(line), out);
	(void)fputs("}", out);
}

/** Calls print for the lines whose key is `only`, or, if that is NULL, for those of no list. */
static void each_line(const char *text, size_t len, const char *only, FILE *out)
{
	bool first = true;
	size_t n;

	for (size_t at = 0; at < len; at += n + 1) {
		const char *end = memchr(text + at, '\n', len - at);
		const char *value;
		char line[LINE_MAX_BYTES];
		char key[64];
		n = end == NULL ? len - at : (size_t)(end - (text + at));
		(void)snprintf(line, sizeof line, "%.*s", (int)n, text + at);
		if (!split(line, strlen(line), key, sizeof key, &value) ||
			(only == NULL ? is_list(key) : strcmp(key, only) != 0)) {
			continue;
		}
		if (only == NULL) {
			(void)fprintf(out, "  \"%s\": ", key);
			print_value(value, strlen(value), out);
			(void)fputs(",\n", out);
		} else {
			(void)fputs(first ? "\n    " : ",\n    ", out);
			print_entry(only, value, out);
		}
		first = false;
	}
}

void cn_render_json(const char *text, size_t len, FILE *out)
{
	(void)fputs("{\n", out);
	each_line(text, len, NULL, out);
	for (size_t i = 0; i < CN_ARRAY_LEN(lists); i++) {
		(void)fprintf(out, "  \"%s\": [", lists[i]);
		each_line(text, len, lists[i], out);
		(void)fputs(i + 1 < CN_ARRAY_LEN(lists) ? "],\n" : "]\n", out);
	}
	(void)fputs("}\n", out);
}

/* Prometheus. */

void cn_render_prometheus(const char *name, enum cn_render_kind kind, uint64_t value, FILE *out)
{
	bool counter = kind == CN_RENDER_COUNTER;
	char as[96];
	size_t n = 0;

	for (; name[n] != '\0' && n < sizeof as - 1; n++) {
		as[n] = isalnum((unsigned char)name[n]) ? name[n] : '_';
	}
	as[n] = '\0';
	(void)fprintf(out, "# TYPE coronet_%s%s %s\ncoronet_%s%s %" PRIu64 "\n", as,
		counter ? "_total" : "", counter ? "counter" : "gauge", as, counter ? "_total" : "",
		value);
}

/* Rates. */

void cn_render_sample(const struct cn_stats_page *p, struct cn_render_sample *ret)
{
	const struct {
		const char *name;
		uint64_t *value;
		bool more; /**< added to what another name has brought */
	} wanted[] = {
		{"srp.rotations", &ret->rotations, false},
		{"srp.msg_delivered", &ret->messages, false},
		{"srp.msg_tx", &ret->sent, false},
		{"transport.rx_bytes", &ret->rx_bytes, false},
		{"transport.tx_bytes", &ret->tx_bytes, false},
		{"srp.mcast_retx", &ret->retransmits, false},
		{"srp.mcast_requested", &ret->retransmits, true},
		{"ring.window_held", &ret->window_held, false},
		{"ring.window_size", &ret->window_size, false},
		{"ring.members", &ret->members, false},
	};

	for (size_t w = 0; w < CN_ARRAY_LEN(wanted); w++) {
		const struct cn_stat *stat = cn_stats_page_find(p, wanted[w].name);
		if (stat != NULL) {
			uint64_t v = __atomic_load_n(&stat->value, __ATOMIC_RELAXED);
			*wanted[w].value = wanted[w].more ? *wanted[w].value + v : v;
		}
	}
}

static double rate(uint64_t from, uint64_t to, double s)
{
	return to < from ? 0 : (double)(to - from) / s;
}

struct cn_render_rates cn_render_rates(
	const struct cn_render_sample *from, const struct cn_render_sample *to)
{
	struct cn_render_rates r = {0};
	double s = to->ns <= from->ns ? 0 : (double)(to->ns - from->ns) / 1e9;

	if (to->window_size != 0) {
		r.window_fill = (double)to->window_held / (double)to->window_size;
	}
	if (s <= 0) {
		return r;
	}
	r.rotations = rate(from->rotations, to->rotations, s);
	r.rotation_us = r.rotations > 0 ? 1e6 / r.rotations : 0;
	r.messages = rate(from->messages, to->messages, s);
	r.sent = rate(from->sent, to->sent, s);
	r.rx_bytes = rate(from->rx_bytes, to->rx_bytes, s);
	r.tx_bytes = rate(from->tx_bytes, to->tx_bytes, s);
	r.retransmits = rate(from->retransmits, to->retransmits, s);
	return r;
}

struct cn_render_flow cn_render_flow(
	const struct cn_senders *from, const struct cn_senders *to, uint32_t node, uint64_t ns)
{
	const struct cn_sender *a = cn_senders_find(from, node);
	const struct cn_sender *b = cn_senders_find(to, node);

	if (a == NULL || b == NULL || ns == 0) {
		return (struct cn_render_flow){0};
	}
	return (struct cn_render_flow){.messages = rate(a->messages, b->messages, (double)ns / 1e9),
		.bytes = rate(a->bytes, b->bytes, (double)ns / 1e9)};
}
