/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_scenario: plays the scenarios and compares their transcripts with those in the tree. A test
 * that fails here says that the protocol has changed; whether that was meant is for people to say.
 */
#include "rings/base/assert.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/swarm.h"
#include "tests/sim/transcript.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Longest golden transcript [bytes]. */
#define GOLDEN_MAX (1u << 20)

enum what { COMPARE, WRITE, PRINT };

__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line)
{
	printf("assertion failed: %s (%s:%d)\n", expr, file, line);
	(void)fflush(stdout);
	abort();
}

/** Plays a scenario. Its transcript is malloc'ed; every broken predicate stands in it. */
static char *play(const struct cn_scenario *sc, uint32_t *ret_violations)
{
	struct cn_sim_options o;
	struct cn_sim *s;
	char *text = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&text, &size);

	cn_assert(out != NULL);
	cn_swarm_quiet(sc->n_nodes, &o);
	if (sc->settings != NULL) {
		sc->settings(&o);
	}
	s = cn_sim_open(&o);
	s->trace.packets = sc->packets;
	sc->play(s);
	cn_sim_check(s);
	fprintf(out, "%s\n\n", sc->text);
	cn_transcript_print(&s->trace, s->shown_from, sc->packets, &s->check, out);
	*ret_violations = s->check.n;
	if (s->check.n != 0) {
		fprintf(out, "violated: %s: %s\n", s->check.v[0].id, s->check.v[0].text);
	}
	cn_sim_close(s);
	(void)fclose(out); /* of memory */
	cn_assert(text != NULL);
	return text;
}

static FILE *open_golden(const char *dir, const char *name, const char *how)
{
	char path[4096];
	FILE *f;

	(void)snprintf(path, sizeof path, "%s/%s.txt", dir, name); /* too long: it does not open */
	f = fopen(path, how);
	if (f == NULL) {
		printf("%s: %s\n", path, strerror(errno));
	}
	return f;
}

/** Length of the line at p. */
static int line_len(const char *p)
{
	return (int)strcspn(p, "\n");
}

/** Prints the first line in which they differ. */
static void print_difference(const char *name, const char *want, const char *got)
{
	uint32_t line = 1;

	for (; *want != 0 && *got != 0; line++) {
		int n = line_len(want);
		if (n != line_len(got) || memcmp(want, got, (size_t)n) != 0) {
			break;
		}
		want += n + (want[n] != 0);
		got += n + (got[n] != 0);
	}
	printf("%s: line %" PRIu32 " differs\n  was: %.*s\n  is:  %.*s\n", name, line,
		line_len(want), want, line_len(got), got);
}

static bool compare(const char *dir, const struct cn_scenario *sc, const char *text)
{
	static char want[GOLDEN_MAX];
	FILE *f = open_golden(dir, sc->name, "r");
	size_t n;

	if (f == NULL) {
		return false;
	}
	n = fread(want, 1, sizeof want - 1, f);
	want[n] = 0;
	(void)fclose(f); /* was only read */
	if (strcmp(want, text) != 0) {
		print_difference(sc->name, want, text);
		return false;
	}
	return true;
}

static bool write_golden(const char *dir, const struct cn_scenario *sc, const char *text)
{
	FILE *f = open_golden(dir, sc->name, "w");
	bool done;

	if (f == NULL) {
		return false;
	}
	done = fputs(text, f) >= 0;
	return fclose(f) == 0 && done;
}

/** One scenario; true if it is as it should be. */
static bool handle(const struct cn_scenario *sc, enum what what, const char *dir)
{
	uint32_t violations;
	char *text = play(sc, &violations);
	bool good = true;

	if (what == PRINT) {
		(void)fputs(text, stdout); /* main() looks at the stream */
	} else if (what == WRITE) {
		good = write_golden(dir, sc, text);
	} else {
		good = compare(dir, sc, text);
	}
	if (violations != 0) {
		printf("%s: %" PRIu32 " violations\n", sc->name, violations);
		good = false;
	}
	free(text);
	return good;
}

static int usage(void)
{
	fputs("usage: sim_scenario --compare DIR | --write DIR | NAME\n"
	      "Plays scenarios. --compare: their transcripts must be those in DIR/NAME.txt.\n"
	      "--write: writes these. NAME: prints the transcript of one.\nNames:",
		stderr);
	for (uint32_t i = 0; i < cn_scenario_ring_n; i++) {
		fprintf(stderr, " %s", cn_scenario_ring[i].name);
	}
	for (uint32_t i = 0; i < cn_scenario_message_n; i++) {
		fprintf(stderr, " %s", cn_scenario_message[i].name);
	}
	fputc('\n', stderr);
	return 2;
}

static const struct cn_scenario *scenario_at(uint32_t i)
{
	return i < cn_scenario_ring_n ? &cn_scenario_ring[i]
				      : &cn_scenario_message[i - cn_scenario_ring_n];
}

int main(int argc, char **argv)
{
	uint32_t n = cn_scenario_ring_n + cn_scenario_message_n;
	uint32_t n_played = 0;
	uint32_t n_good = 0;
	enum what what = PRINT;

	if (argc == 3 && strcmp(argv[1], "--compare") == 0) {
		what = COMPARE;
	} else if (argc == 3 && strcmp(argv[1], "--write") == 0) {
		what = WRITE;
	} else if (argc != 2) {
		return usage();
	}
	for (uint32_t i = 0; i < n; i++) {
		if (what != PRINT || strcmp(scenario_at(i)->name, argv[1]) == 0) {
			n_played++;
			n_good += handle(scenario_at(i), what, argv[argc - 1]);
		}
	}
	if (n_played == 0) {
		return usage();
	}
	if (what == COMPARE && n_good != n_played) {
		puts("If it was meant: sim_scenario --write tests/sim/golden, and look at the "
		     "difference.");
	}
	if (what != PRINT) {
		printf("%" PRIu32 " of %" PRIu32 " scenarios %s\n", n_good, n_played,
			what == WRITE ? "written" : "are as they were");
	}
	return n_good == n_played && fflush(stdout) == 0 ? 0 : 1;
}
