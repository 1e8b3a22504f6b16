/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Figures from counters, and their two forms. Called once by main(), which checks the stream at the
 * end; so results of single prints are not looked at.
 */
#include "apps/bench/load_report.h"

#include "apps/bench/load_modes.h"
#include "rings/base/assert.h"

#include <inttypes.h>

static const char *const role_names[CN_LOAD_ROLE_N] = {
	[CN_LOAD_RECEIVER] = "receiver",
	[CN_LOAD_SENDER] = "sender",
	[CN_LOAD_PINGER] = "pingpong",
	[CN_LOAD_ECHO] = "echo",
};

static bool order_equal(const struct cn_load_session *s);
static void print_text(const struct cn_load_session *s, FILE *out);
static void print_json(const struct cn_load_session *s, FILE *out);

/* Only such a process depends on the others' clocks. */
static bool is_one_way(const struct cn_load_session *s)
{
	return s->opt->mode == CN_LOAD_ARRIVALS ||
	       (s->opt->mode == CN_LOAD_RECEIVE && s->generator->latency.count != 0);
}

static bool clocks_differ(const struct cn_load_session *s)
{
	return is_one_way(s) && s->generator->early_ns != 0;
}

bool cn_load_report_good(const struct cn_load_session *s)
{
	bool is_right =
		order_equal(s) && s->n_foreign == 0 && s->n_own == s->n_sent && !clocks_differ(s);

	for (uint32_t i = 0; i < s->n_members; i++) {
		is_right = is_right && s->members[i].result.n_errors == 0;
	}
	return is_right;
}

void cn_load_report_print(const struct cn_load_session *s, FILE *out)
{
	cn_assert(s->phase == CN_LOAD_OVER);
	if (s->opt->json) {
		print_json(s, out);
	} else {
		print_text(s, out);
	}
}

static bool order_equal(const struct cn_load_session *s)
{
	for (uint32_t i = 1; i < s->n_members; i++) {
		if (s->members[i].result.digest != s->members[0].result.digest ||
			s->members[i].result.n_messages != s->members[0].result.n_messages) {
			return false;
		}
	}
	return true;
}

static double per_second(uint64_t n, cn_ns ns)
{
	return ns == 0 ? 0.0 : (double)n * 1e9 / (double)ns;
}

/* From GO to the delivery of the own DONE: until all that was sent has come back. */
static cn_ns own_elapsed(const struct cn_load_session *s)
{
	return s->own_done_at == 0 ? 0 : s->own_done_at - s->go_at;
}

static void print_latency_text(const struct cn_load_session *s, FILE *out)
{
	const struct cn_histogram *h = &s->generator->latency;

	if (h->count == 0) {
		if (s->opt->warmup != 0 && !is_one_way(s)) {
			fprintf(out, "latency:      none, all messages were warm-up\n");
		}
		return;
	}
	fprintf(out, "latency, us:  min %.1f  mean %.1f", (double)h->min / 1e3,
		(double)cn_histogram_mean(h) / 1e3);
	for (size_t i = 0; i < CN_HISTOGRAM_REPORTED; i++) {
		fprintf(out, "  %s %.1f", cn_histogram_reported[i].text,
			(double)cn_histogram_percentile(h, cn_histogram_reported[i].ppm) / 1e3);
	}
	fprintf(out, "  max %.1f  (%" PRIu64 " timed)\n", (double)h->max / 1e3, h->count);
	if (is_one_way(s)) {
		fprintf(out, "over 1 ms:    %" PRIu64 " of the others' messages, %.2f %%\n",
			s->generator->n_late,
			100.0 * (double)s->generator->n_late / (double)h->count);
	}
}

static void print_text(const struct cn_load_session *s, FILE *out)
{
	const struct cn_load_options *opt = s->opt;
	cn_ns total_ns = s->done_at - s->go_at;

	fprintf(out, "mode %s, process %" PRIu32 " of node %" PRIu32 ", %" PRIu32 " members\n",
		cn_load_options_mode_name(opt->mode), s->pid, s->nodeid, s->n_members);
	if (s->own_done_at != 0) {
		fprintf(out,
			"sent:         %" PRIu64 " messages, %" PRIu64
			" bytes, all back after %.3f s: %.0f messages/s, %.2f MB/s\n",
			s->n_sent, s->n_bytes_sent, (double)own_elapsed(s) / 1e9,
			per_second(s->n_sent, own_elapsed(s)),
			per_second(s->n_bytes_sent, own_elapsed(s)) / 1e6);
		fprintf(out, "refused:      %" PRIu64 " try again, %" PRIu64 " interrupted\n",
			s->n_try_again, s->n_interrupt);
	}
	fprintf(out,
		"received:     %" PRIu64 " messages, %" PRIu64
		" bytes in %.3f s: %.0f messages/s, %.2f MB/s\n",
		s->tally.n_messages, s->tally.n_bytes, (double)total_ns / 1e9,
		per_second(s->tally.n_messages, total_ns),
		per_second(s->tally.n_bytes, total_ns) / 1e6);
	print_latency_text(s, out);
	for (uint32_t i = 0; i < s->n_members; i++) {
		const struct cn_load_member *m = &s->members[i];
		fprintf(out,
			"order:        %016" PRIx64 "  node %" PRIu32 " process %" PRIu32
			" (%s), %" PRIu64 " messages, %" PRIu64 " errors\n",
			m->result.digest, m->from.nodeid, m->from.pid, role_names[m->role],
			m->result.n_messages, m->result.n_errors);
	}
	if (s->n_foreign != 0) {
		fprintf(out, "foreign:      %" PRIu64 " messages from outside this run\n",
			s->n_foreign);
	}
	if (clocks_differ(s)) {
		fprintf(out,
			"clocks:       this host's is at least %.1f us behind another's; "
			"synchronise them with PTP\n",
			(double)s->generator->early_ns / 1e3);
	}
	fprintf(out, "verdict:      %s\n",
		cn_load_report_good(s) ? "good, one order"
		: order_equal(s)       ? "BAD"
				       : "BAD, the orders differ");
}

static void print_latency_json(const struct cn_histogram *h, FILE *out)
{
	if (h->count == 0) {
		fputs("  \"latency_ns\": null,\n", out);
		return;
	}
	fprintf(out,
		"  \"latency_ns\": {\"count\": %" PRIu64 ", \"min\": %" PRIu64
		", \"mean\": %" PRIu64,
		h->count, h->min, cn_histogram_mean(h));
	for (size_t i = 0; i < CN_HISTOGRAM_REPORTED; i++) {
		fprintf(out, ", \"%s\": %" PRIu64, cn_histogram_reported[i].key,
			cn_histogram_percentile(h, cn_histogram_reported[i].ppm));
	}
	fprintf(out, ", \"max\": %" PRIu64 "},\n", h->max);
}

static void print_members_json(const struct cn_load_session *s, FILE *out)
{
	fputs("  \"members\": [", out);
	for (uint32_t i = 0; i < s->n_members; i++) {
		const struct cn_load_member *m = &s->members[i];
		fprintf(out,
			"%s\n    {\"nodeid\": %" PRIu32 ", \"pid\": %" PRIu32
			", \"role\": \"%s\", \"sent\": %" PRIu64 ", \"messages\": %" PRIu64
			", \"bytes\": %" PRIu64 ", \"errors\": %" PRIu64
			", \"elapsed_ns\": %" PRIu64 ", \"digest\": \"%016" PRIx64 "\"}",
			i == 0 ? "" : ",", m->from.nodeid, m->from.pid, role_names[m->role],
			m->n_announced, m->result.n_messages, m->result.n_bytes, m->result.n_errors,
			m->result.elapsed_ns, m->result.digest);
	}
	fputs("\n  ],\n", out);
}

static void print_json(const struct cn_load_session *s, FILE *out)
{
	const struct cn_load_options *opt = s->opt;
	cn_ns total_ns = s->done_at - s->go_at;

	fprintf(out,
		"{\n  \"mode\": \"%s\", \"nodeid\": %" PRIu32 ", \"pid\": %" PRIu32
		",\n  \"size_min\": %" PRIu32 ", \"size_max\": %" PRIu32
		", \"safe\": %s, \"zero_copy\": %s, \"verify\": \"%s\",\n",
		cn_load_options_mode_name(opt->mode), s->nodeid, s->pid, opt->size_min,
		opt->size_max, opt->safe ? "true" : "false", opt->zero_copy ? "true" : "false",
		opt->verify_full ? "full" : "edges");
	fprintf(out,
		"  \"sent\": {\"messages\": %" PRIu64 ", \"bytes\": %" PRIu64
		", \"pongs\": %" PRIu64 ", \"elapsed_ns\": %" PRIu64
		", \"msgs_per_s\": %.1f, \"bytes_per_s\": %.1f"
		", \"try_again\": %" PRIu64 ", \"interrupted\": %" PRIu64 "},\n",
		s->n_sent, s->n_bytes_sent, s->n_pongs, own_elapsed(s),
		per_second(s->n_sent, own_elapsed(s)), per_second(s->n_bytes_sent, own_elapsed(s)),
		s->n_try_again, s->n_interrupt);
	fprintf(out,
		"  \"received\": {\"messages\": %" PRIu64 ", \"bytes\": %" PRIu64
		", \"elapsed_ns\": %" PRIu64 ", \"msgs_per_s\": %.1f, \"bytes_per_s\": %.1f"
		", \"gaps\": %" PRIu64 ", \"damaged\": %" PRIu64 ", \"foreign\": %" PRIu64 "},\n",
		s->tally.n_messages, s->tally.n_bytes, total_ns,
		per_second(s->tally.n_messages, total_ns), per_second(s->tally.n_bytes, total_ns),
		s->tally.n_gaps, s->tally.n_damaged, s->n_foreign);
	print_latency_json(&s->generator->latency, out);
	if (is_one_way(s)) {
		fprintf(out,
			"  \"one_way\": {\"over_1_ms\": %" PRIu64 ", \"clock_behind_ns\": %" PRIu64
			"},\n",
			s->generator->n_late, s->generator->early_ns);
	}
	print_members_json(s, out);
	fprintf(out, "  \"digest\": \"%016" PRIx64 "\", \"order_equal\": %s, \"good\": %s\n}\n",
		s->digest, order_equal(s) ? "true" : "false",
		cn_load_report_good(s) ? "true" : "false");
}
