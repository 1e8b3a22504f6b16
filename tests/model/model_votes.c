/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The tables of quorum. What Debian's simulator of votes said of every combination of options is
 * recorded, and ours must say the same or what the record says that it says instead. And random
 * histories of all combinations, of 1 to 8 nodes: there are never two quorate partitions where the
 * options forbid it.
 *
 * With --play it plays scenarios from its standard input and adds what it finds, with --early as
 * the simulator would; used by tests/interop/test_quorum_tables.py.
 */
#include "tests/model/rnd.h"
#include "tests/model/votes_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Histories of each combination, and steps of each. */
#define HISTORIES 6u
#define STEPS     24u

static struct cn_votes_cluster c;
static struct cn_rnd *orders; /**< as struct cn_votes_cluster's */
static bool forgets;          /**< same */

/* Records. */

/** What stands behind the mark in a line of a record; NULL: nothing. Cuts the line there. */
static char *behind(char *line, const char *mark)
{
	char *p = strstr(line, mark);

	if (p == NULL) {
		return NULL;
	}
	*p = '\0';
	return p + strlen(mark);
}

/** Plays one line. @return what we say; NULL: a comment */
static const char *play_line(char *line)
{
	static char now[256];
	const char *why;

	line[strcspn(line, "\n")] = '\0';
	if (line[0] == '\0' || line[0] == '#') {
		return NULL;
	}
	if (strncmp(line, "conf ", 5) == 0) {
		why = cn_votes_cluster_conf(&c, line + 5);
		c.orders = orders;
		c.forgets = forgets;
		return why == NULL ? "" : "refused";
	}
	if (!cn_votes_cluster_do(&c, line)) {
		return "is not lowest, highest";
	}
	cn_votes_cluster_text(&c, now, sizeof now);
	return now;
}

/** "OPERATION : what the simulator said", and if ours differs " ! NAME OF WHY : ours". */
static void recorded__every_scenario__as_recorded(void **state)
{
	FILE *f = fopen(getenv("CN_TEST_QUORUM"), "re");
	char line[512];
	unsigned n = 0;
	unsigned number = 0;

	(void)state;
	assert_non_null(f);
	while (fgets(line, sizeof line, f) != NULL) {
		const char *theirs;
		const char *ours;
		const char *now;
		char *differs;

		number++;
		line[strcspn(line, "\n")] = '\0';
		differs = behind(line, " ! ");
		theirs = behind(line, " : ");
		ours = differs == NULL ? theirs : behind(differs, " : ");
		now = play_line(line);
		if (now != NULL && strcmp(now, ours == NULL ? "" : ours) != 0) {
			fail_msg("line %u, %s: recorded %s, found %s", number, line, ours, now);
		}
		n += now != NULL;
	}
	(void)fclose(f); /* it was read only */
	assert_true(n > 1000);
}

/* Histories. */

/** The combinations; bit by bit, and the form of the tie breaker. */
enum option { TWO = 1, WAIT = 2, LAST = 4, DOWN = 8, TRACK = 16, HEAVY = 32, OPTIONS = 64 };

static const char *const ties[] = {
	"", " auto_tie_breaker=1", " auto_tie_breaker=1 auto_tie_breaker_node=highest", NULL};

/** What a device does: it votes for one partition. */
static void vote_of_device(struct cn_rnd *r, char *buf, size_t cap)
{
	uint32_t first = cn_rnd_below(r, c.n);
	size_t len = 0;

	while (!c.node[first].up) {
		first = (first + 1) % c.n;
	}
	for (uint32_t i = 0; i < c.n; i++) {
		if (c.node[i].up && c.node[i].part == c.node[first].part) {
			len += (size_t)snprintf(
				buf + len, cap - len, "%s%u", len == 0 ? "device " : ",", i + 1);
		}
	}
}

/** A configuration as text. A list names the nodes from the last to the first. */
static void conf_text(char *buf, size_t cap, uint32_t n, uint32_t options, uint32_t tie)
{
	size_t len = (size_t)snprintf(buf, cap, "%u%s%s%s%s%s", n,
		(options & TWO) != 0 ? " two_node=1" : "",
		(options & WAIT) != 0 ? " wait_for_all=1" : "",
		(options & LAST) != 0 ? " last_man_standing=1" : "",
		(options & DOWN) != 0 ? " allow_downscale=1" : "",
		(options & TRACK) != 0 ? " expected_votes_tracking=1" : "");

	if ((options & HEAVY) != 0) {
		len += (size_t)snprintf(buf + len, cap - len, " votes=2");
	}
	if (ties[tie] != NULL) {
		(void)snprintf(buf + len, cap - len, "%s", ties[tie]);
		return;
	}
	len += (size_t)snprintf(
		buf + len, cap - len, " auto_tie_breaker=1 auto_tie_breaker_node=%u", n);
	for (uint32_t i = n - 1; i > 0; i--) {
		len += (size_t)snprintf(buf + len, cap - len, ",%u", i);
	}
}

/**
 * Do the options forbid a second quorate partition now? two_node never does. Where votes are given
 * up (last_man_standing, allow_downscale) or half of them are enough (auto_tie_breaker), nodes that
 * come back from elsewhere may know another story. The tie breaker and allow_downscale count nodes
 * where it should be votes, and are for nodes of one vote each.
 */
static bool forbidden(void)
{
	const struct cn_vote_conf *v = &c.conf[0].vote;

	bool counts_nodes = v->tie != CN_VOTE_TIE_NONE || v->downscale;

	if (v->two_node || (counts_nodes && v->votes != 1)) {
		return false;
	}
	return c.pristine || (!v->last_man && !v->downscale && v->tie == CN_VOTE_TIE_NONE);
}

/** Something that can be done now. */
static void any_step(struct cn_rnd *r, char *buf, size_t cap)
{
	uint32_t i = cn_rnd_below(r, c.n);
	size_t len;

	if (!c.node[i].up) {
		(void)snprintf(buf, cap, "up %u", i + 1);
		return;
	}
	switch (cn_rnd_below(r, 6)) {
	case 0:
		(void)snprintf(buf, cap, "down %u", i + 1);
		return;
	case 1:
		(void)snprintf(buf, cap, "leave %u", i + 1);
		return;
	case 2:
		(void)snprintf(buf, cap, "join");
		return;
	default:
		break;
	}
	len = (size_t)snprintf(buf, cap, "split %u", i + 1);
	for (uint32_t k = 0; k < c.n; k++) {
		if (k != i && c.node[k].up && cn_rnd_below(r, 2) == 0) {
			len += (size_t)snprintf(buf + len, cap - len, ",%u", k + 1);
		}
	}
}

static bool anybody_up(void)
{
	for (uint32_t i = 0; i < c.n; i++) {
		if (c.node[i].up) {
			return true;
		}
	}
	return false;
}

static void check(const char *conf, const char *history)
{
	char now[256];

	if (forbidden() && cn_votes_cluster_quorate(&c) > 1) {
		cn_votes_cluster_text(&c, now, sizeof now);
		fail_msg("conf %s: %s: %s", conf, history, now);
	}
}

static void play_history(const char *conf, struct cn_rnd *r, bool by_one)
{
	char history[STEPS * 64] = "start";
	size_t len = strlen(history);

	if (cn_votes_cluster_conf(&c, conf) != NULL) {
		return; /* refused */
	}
	c.abrupt = true;
	if (by_one) {
		history[0] = '\0';
		len = 0;
	} else {
		assert_true(cn_votes_cluster_do(&c, "start"));
		check(conf, history);
	}
	for (unsigned k = 0; k < STEPS; k++) {
		char step[64];

		any_step(r, step, sizeof step);
		if (strcmp(step, "join") == 0 && !anybody_up()) {
			continue;
		}
		assert_true(cn_votes_cluster_do(&c, step));
		len += (size_t)snprintf(history + len, sizeof history - len, "; %s", step);
		check(conf, history);
		if (c.conf[0].device && anybody_up()) {
			vote_of_device(r, step, sizeof step);
			assert_true(cn_votes_cluster_do(&c, step));
			len += (size_t)snprintf(history + len, sizeof history - len, "; %s", step);
			check(conf, history);
		}
	}
}

static void histories__every_combination__never_two_where_forbidden(void **state)
{
	struct cn_rnd r = {.x = 20261124};
	char conf[256];
	const char *more = getenv("CN_TEST_QUORUM_HISTORIES");
	unsigned histories = more == NULL ? HISTORIES : (unsigned)strtoul(more, NULL, 10);

	(void)state;
	for (uint32_t n = 1; n <= CN_VOTES_CLUSTER_MAX; n++) {
		for (uint32_t k = 0; k < OPTIONS * CN_ARRAY_LEN(ties); k++) {
			conf_text(conf, sizeof conf, n, k % OPTIONS, k / OPTIONS);
			for (unsigned h = 0; h < histories; h++) {
				play_history(conf, &r, h % 2 == 1);
			}
		}
	}
}

/** With a device, which excludes the other options; its votes as they are without being set. */
static void histories__device__never_two_quorate(void **state)
{
	static const char *const options[] = {"", " wait_for_all=1", " expected_votes_tracking=1",
		" wait_for_all=1 expected_votes_tracking=1"};
	struct cn_rnd r = {.x = 20261218};
	uint32_t alone = 0;
	char conf[128];

	(void)state;
	for (uint32_t n = 2; n <= CN_VOTES_CLUSTER_MAX; n++) {
		for (uint32_t k = 0; k < 2 * CN_ARRAY_LEN(options); k++) {
			(void)snprintf(conf, sizeof conf, "%u device=%u%s%s", n, n - 1,
				options[k / 2], k % 2 == 0 ? "" : " master_wins=1");
			for (unsigned h = 0; h < 10 * HISTORIES; h++) {
				play_history(conf, &r, h % 2 == 1);
				alone += c.parts > 1 && cn_votes_cluster_quorate(&c) == 1;
			}
		}
	}
	assert_true(alone > 100);
}

/** A second quorate partition is found where nothing forbids it: the search can find one. */
static void histories__two_nodes_cut__both_quorate(void **state)
{
	(void)state;
	assert_null(cn_votes_cluster_conf(&c, "2 two_node=1"));
	assert_true(cn_votes_cluster_do(&c, "start"));
	assert_true(cn_votes_cluster_do(&c, "split 1"));
	assert_int_equal(cn_votes_cluster_quorate(&c), 2);
}

static int play_stdin(void)
{
	char line[512];

	while (fgets(line, sizeof line, stdin) != NULL) {
		const char *now = play_line(line);

		printf("%s%s%s\n", line, now == NULL ? "" : " : ", now == NULL ? "" : now);
	}
	return 0;
}

/* Explanations. */

#define LINES_MAX  64u
#define ORDERS_MAX 20000u

static char scenario[LINES_MAX][256];
static unsigned n_lines;

/** Does ours say all that the simulator has said? */
static bool says_the_same(void)
{
	for (unsigned i = 0; i < n_lines; i++) {
		char line[256];
		const char *theirs;
		const char *now;

		(void)strcpy(line, scenario[i]); /* the same room */
		theirs = behind(line, " : ");
		now = play_line(line);
		if (now != NULL && strcmp(now, theirs == NULL ? "" : theirs) != 0) {
			return false;
		}
	}
	return true;
}

/** Is there an order in which it does? */
static bool some_order(void)
{
	static struct cn_rnd r;

	r.x = 1;
	orders = &r;
	for (unsigned k = 0; k < ORDERS_MAX; k++) {
		if (says_the_same()) {
			return true;
		}
	}
	return false;
}

/** Which of the simulator's ways makes ours say all of the scenario. */
static const char *explain(void)
{
	const char *name = "nothing";

	orders = NULL;
	forgets = true;
	if (says_the_same()) {
		name = "held";
	} else {
		forgets = false;
		if (some_order()) {
			name = "order";
		} else {
			forgets = true;
			name = some_order() ? "held+order" : name;
		}
	}
	orders = NULL;
	forgets = false;
	return name;
}

static int explain_stdin(void)
{
	while (n_lines < LINES_MAX && fgets(scenario[n_lines], sizeof scenario[0], stdin) != NULL) {
		scenario[n_lines][strcspn(scenario[n_lines], "\n")] = '\0';
		n_lines++;
	}
	(void)puts(explain()); /* whoever reads sees that it is missing */
	return 0;
}

static const char *explain_lines(const char *const *lines, unsigned n)
{
	for (n_lines = 0; n_lines < n; n_lines++) {
		(void)strcpy(scenario[n_lines], lines[n_lines]); /* they are short */
	}
	return explain();
}

/** Node 4 comes back to nodes that expect fewer votes by now, and has heard so before it speaks. */
static void explain__node_back_heard_others_first__order(void **state)
{
	static const char *const lines[] = {
		"conf 6 last_man_standing=1 expected_votes_tracking=1",
		"start : 1,2,3,4,5,6=111111",
		"down 4 : 1,2,3,5,6=11111",
		"down 6 : 1,2,3,5=1111",
		"up 4 : 1,2,3,4,5=11111",
		"split 1,5 : 1,5=00 2,3,4=111",
	};

	(void)state;
	assert_string_equal(explain_lines(lines, CN_ARRAY_LEN(lines)), "order");
}

/** Node 2 learns that it need not wait for all only after it has counted for the last time. */
static void explain__node_back_heard_others_last__order(void **state)
{
	static const char *const lines[] = {
		"conf 3 two_node=1 wait_for_all=1",
		"start : 1,2,3=111",
		"split 1 : 1=1 2,3=11",
		"down 2 : 1=1 3=1",
		"split 3 : 1=1 3=1",
		"up 2 : 1,2=10 3=1",
	};

	(void)state;
	assert_string_equal(explain_lines(lines, CN_ARRAY_LEN(lines)), "order");
}

/** Node 5 has the new view before it hears of node 1, so it has forgotten that four were gone. */
static void explain__view_before_first_word__held_and_order(void **state)
{
	static const char conf[] = "conf 5 wait_for_all=1 last_man_standing=1 allow_downscale=1 "
				   "auto_tie_breaker=1 auto_tie_breaker_node=highest";
	static const char *const lines[] = {
		conf,
		"start : 1,2,3,4,5=11111",
		"split 3,5 : 1,2,4=111 3,5=00",
		"split 3 : 1,2,4=111 3=0 5=0",
		"join : 1,2,3,4,5=11111",
		"split 1,2,3,4 : 1,2,3,4=1111 5=0",
		"down 1 : 2,3,4=111 5=0",
		"up 1 : 1,5=01 2,3,4=111",
	};

	(void)state;
	assert_string_equal(explain_lines(lines, CN_ARRAY_LEN(lines)), "held+order");
}

/** No order makes a minority quorate: the search does not explain just anything. */
static void explain__quorate_minority__nothing(void **state)
{
	static const char *const lines[] = {"conf 3", "start : 1,2,3=111", "split 1 : 1=1 2,3=11"};

	(void)state;
	assert_string_equal(explain_lines(lines, CN_ARRAY_LEN(lines)), "nothing");
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(recorded__every_scenario__as_recorded),
		cmocka_unit_test(histories__every_combination__never_two_where_forbidden),
		cmocka_unit_test(histories__device__never_two_quorate),
		cmocka_unit_test(histories__two_nodes_cut__both_quorate),
		cmocka_unit_test(explain__node_back_heard_others_first__order),
		cmocka_unit_test(explain__node_back_heard_others_last__order),
		cmocka_unit_test(explain__view_before_first_word__held_and_order),
		cmocka_unit_test(explain__quorate_minority__nothing),
	};

	if (argc > 1) {
		return strcmp(argv[1], "--explain") == 0 ? explain_stdin() : play_stdin();
	}
	return cmocka_run_group_tests_name("votes", tests, NULL, NULL);
}
