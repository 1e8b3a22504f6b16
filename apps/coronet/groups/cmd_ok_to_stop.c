/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet ok-to-stop`: watches the status until every working replica has had time to report, and
 * then asks stop_check.c. What was reported before the command began is not believed.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/groups/ring_probe.h"
#include "apps/coronet/groups/stop_check.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"
#include "rings/base/clock.h"
#include "rings/base/ids.h"
#include "rings/base/integer.h"

#include <corosync/votequorum.h>
#include <poll.h>
#include <string.h>

/** How long a ring is watched. An idle replica takes two seconds to notice that its disk hangs. */
#define WATCH (CN_REPLICA_REPORT_INTERVAL * 5 / 2)
/** An attempt gives up if no ring that stays steady has begun within this time. */
#define ATTEMPT_MAX CN_SEC(10)
#define LOOK_MS     100
/** Largest value of --wait: a week. */
#define WAIT_SECONDS_MAX 604800u

static struct cn_status status; /* too large for the stack */

struct options {
	cn_ns deadline; /**< 0: without --wait */
	int n_names;
	char **names; /**< [n_names] of the nodes */
};

/** `--wait 3` looks like three seconds, but names node 3. Scripts rely on that, so the command only
 * prints a hint. */
static void explain_number_after_wait(const char *next)
{
	uint64_t number;

	if (next != NULL && cn_integer_parse(next, 0, UINT32_MAX, &number)) {
		(void)fprintf(stderr,
			"coronet ok-to-stop: --wait %s asks about node %s. For a time limit, write "
			"--wait=%s.\n",
			next, next, next);
	}
}

static bool parse_options(int argc, char **argv, struct options *ret)
{
	static const struct option options[] = {{"wait", optional_argument, NULL, 'w'}, {0}};
	int opt;

	while ((opt = cn_args_option(argc, argv, "", options)) == 'w') {
		uint64_t seconds = 0;

		if (optarg != NULL &&
			!cn_args_number("--wait", optarg, 0, WAIT_SECONDS_MAX, &seconds)) {
			return false;
		}
		if (optarg == NULL) {
			explain_number_after_wait(argv[optind]);
		}
		ret->deadline = optarg != NULL ? cn_clock_now() + CN_SEC(seconds) : CN_NEVER;
	}
	ret->n_names = argc - optind;
	ret->names = argv + optind;
	return opt == -1;
}

/** Fills `status`. The daemon may be restarted meanwhile, so its pages are mapped each time. */
static bool read_status(FILE *out)
{
	char errbuf[256];
	int rc = cn_pages_fetch_status(&status, errbuf, sizeof errbuf);

	if (rc != 0) {
		(void)fprintf(out, "The daemon cannot be asked: %s.\n", errbuf);
	}
	return rc == 0;
}

/** @return the node with that id, name or address; 0: there is none */
static uint32_t find_node(const char *name)
{
	uint64_t id = 0;
	bool is_id = cn_integer_parse(name, 0, UINT32_MAX, &id);

	for (const struct cn_status_node *n = status.node; n < status.node + status.n_nodes; n++) {
		bool found =
			is_id ? n->id == id : strcmp(cn_status_str(&status, n->name), name) == 0;

		for (uint32_t i = 0; i < CN_STATUS_LINKS && !is_id; i++) {
			found |= strcmp(cn_status_str(&status, n->link[i].address), name) == 0;
		}
		if (found && name[0] != '\0') {
			return n->id;
		}
	}
	return cn_ids_has(status.members.id, status.members.n, (uint32_t)id) ? (uint32_t)id : 0;
}

/** @return false, after a message: a name is wrong */
static bool find_nodes(const struct options *o, struct cn_status_ids *ret)
{
	*ret = (struct cn_status_ids){.n = o->n_names == 0, .id = {status.node_id}};
	for (int i = 0; i < o->n_names; i++) {
		uint32_t id = find_node(o->names[i]);

		if (id == 0) {
			(void)fprintf(stderr,
				"coronet ok-to-stop: no node has the id, name or address \"%s\"\n",
				o->names[i]);
			return false;
		}
		if (!cn_ids_has(ret->id, ret->n, id) && ret->n < CN_NODES_MAX) {
			ret->id[ret->n++] = id;
		}
	}
	return true;
}

/**
 * Leaves in `status` the end of a span of WATCH, from q->since_ns, in one synchronised ring.
 *
 * @param ret the answer, if there is no such span
 */
static bool watch(struct cn_stop_question *q, FILE *out, enum cn_stop_answer *ret)
{
	cn_ns give_up_at = cn_clock_now() + ATTEMPT_MAX;
	cn_ns since = 0;
	uint64_t changed_at = 0;
	/* The silent members are remembered until a ring is stable, because a ring that is forming
	 * no longer lists the members that it drops. */
	struct cn_status_ids silent = {0};
	struct cn_status_ids crashed = {0};

	while (read_status(out)) {
		bool is_steady = status.state == CN_STATE_OPERATIONAL && status.window_size != 0;

		if (!is_steady || since == 0 || status.change.at_ns != changed_at) {
			since = is_steady ? cn_clock_now() : 0;
			changed_at = status.change.at_ns;
		} else if (status.written_ns >= since + WATCH) {
			q->since_ns = since;
			return true;
		}
		if (status.silent.n != 0 || is_steady) {
			silent = status.silent;
			crashed = status.crashed;
		}
		/* A ring that has formed in time is watched to the end, or a failure that it has
		 * just settled would get no answer. */
		if (cn_clock_now() >= (since != 0 && since < give_up_at
						      ? CN_MAX(give_up_at, since + 2 * WATCH)
						      : give_up_at)) {
			if (cn_clock_now() < status.written_ns + WATCH) {
				*ret = cn_stop_check_unsteady(&silent, &crashed, q, out);
			} else {
				(void)fputs("The daemon hangs. Run coronet diagnose.\n", out);
			}
			break;
		}
		(void)poll(NULL, 0, LOOK_MS); /* a shorter sleep does no harm */
	}
	return false;
}

/** Reads the votes of each member, and of the device. */
static bool count_votes(struct cn_stop_question *q, FILE *out)
{
	votequorum_handle_t handle;
	cs_error_t err;

	memset(q->votes, 0, sizeof q->votes);
	if (status.quorum != CN_STATUS_QUORUM_YES) {
		return true;
	}
	err = votequorum_initialize(&handle, NULL);
	if (err == CS_OK) {
		for (uint32_t i = 0; i < status.members.n && err == CS_OK; i++) {
			struct votequorum_info info = {0};

			err = votequorum_getinfo(handle, status.members.id[i], &info);
			q->votes[i] = info.node_votes;
			q->device_votes = info.qdevice_votes;
		}
		(void)votequorum_finalize(handle); /* the answer is there */
	}
	if (err != CS_OK) {
		(void)fprintf(out, "The nodes' votes cannot be read: %s.\n", cs_strerror(err));
	}
	return err == CS_OK;
}

/** A member without heartbeats may have failed, although the status still counts it. */
static enum cn_stop_answer check_ring(FILE *out)
{
	const uint64_t changed_at = status.change.at_ns;
	const cs_error_t err = cn_ring_probe(WATCH);

	if (err != CS_OK && err != CS_ERR_TIMEOUT) {
		(void)fprintf(out, "The ring cannot be tested: %s.\n", cs_strerror(err));
		return CN_STOP_UNKNOWN;
	}
	if (!read_status(out)) {
		return CN_STOP_UNKNOWN;
	}
	if (err == CS_ERR_TIMEOUT || status.change.at_ns != changed_at) {
		(void)fputs("The ring is stalled or changing, so a member may have failed.\n", out);
		return CN_STOP_NO;
	}
	return CN_STOP_YES;
}

/** One attempt, with the objections in `out`. @return false, after a message: a name is wrong */
static bool attempt(
	const struct options *o, struct cn_stop_question *q, FILE *out, enum cn_stop_answer *ret)
{
	*ret = CN_STOP_UNKNOWN;
	q->since_ns = 0;
	if (!read_status(out)) {
		return true;
	}
	if (!find_nodes(o, &q->nodes)) {
		return false;
	}
	if (watch(q, out, ret) && count_votes(q, out)) {
		*ret = cn_stop_check(&status, q, out);
	}
	if (*ret == CN_STOP_YES && !status.watches_all) {
		*ret = check_ring(out);
	}
	return true;
}

static int conclude(enum cn_stop_answer answer, const struct cn_stop_question *q, const char *why)
{
	switch (answer) {
	case CN_STOP_YES:
		(void)printf(
			"It is safe to stop %s.\n%s", cn_status_text_nodes(&q->nodes).text, why);
		return CN_CMD_OK;
	case CN_STOP_NO:
		(void)printf("Do not stop %s.\n%s", cn_status_text_nodes(&q->nodes).text, why);
		return CN_CMD_FOUND;
	case CN_STOP_UNKNOWN:
	default:
		(void)printf("It is not known whether stopping is safe.\n%s", why);
		return CN_CMD_FAILED;
	}
}

int cn_cmd_ok_to_stop(int argc, char **argv)
{
	static char why[16384];
	static char told[sizeof why];
	struct cn_stop_question q = {0};
	struct options o = {0};

	if (!parse_options(argc, argv, &o)) {
		return CN_CMD_USAGE;
	}
	for (;;) {
		FILE *out = fmemopen(memset(why, 0, sizeof why), sizeof why - 1, "w");
		enum cn_stop_answer answer;
		bool is_asked;

		if (out == NULL) {
			perror("coronet ok-to-stop");
			return CN_CMD_FAILED;
		}
		is_asked = attempt(&o, &q, out, &answer);
		(void)fclose(out); /* objections that do not fit are cut off */
		if (!is_asked) {
			return CN_CMD_FAILED;
		}
		if (answer == CN_STOP_YES || cn_clock_now() >= o.deadline) {
			return conclude(answer, &q, why);
		}
		if (strcmp(why, told) != 0) {
			(void)fprintf(stderr, "Waiting: %s", why);
			memcpy(told, why, sizeof told);
		}
		(void)poll(NULL, 0, LOOK_MS); /* a shorter sleep does no harm */
	}
}
