/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-quorumtool: shows the quorum and changes votes. This file has the options, the
 * connections and the requests; quorumtool_report.c prints the report.
 */
#include "apps/corosync-tools/cli.h"
#include "apps/corosync-tools/quorumtool_report.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Exit status of -s in a partition without quorum. */
#define NOT_QUORATE 2

static const char usage[] =
	"usage: corosync-quorumtool [-s | -m | -l] [-a] [-i] [-p] [-H] [-o a|i|n]\n"
	"       corosync-quorumtool -v VOTES [-n ID] | -e VOTES | -f\n"
	"Shows the quorum of this partition, and changes votes.\n"
	"\n"
	"  -s          show quorum, votes and members (default); exit status 2 without quorum\n"
	"  -m          show the same again whenever the quorum or the members change\n"
	"  -l          show only the members\n"
	"  -a          name each link of a member\n"
	"  -i          show addresses instead of names\n"
	"  -p          always show the column of the quorum device, for scripts\n"
	"  -H          show node IDs in hexadecimal\n"
	"  -o a|i|n    sort the members by node ID (a, i) or by name (n)\n"
	"  -v VOTES    set the votes of this node\n"
	"  -n ID       with -v: of that node instead\n"
	"  -e VOTES    set the expected votes of the cluster\n"
	"  -f          unregister this node's quorum device; this can cost the quorum\n"
	"  -V          print the version of Corosync that this tool corresponds to\n"
	"  -h, --help  print this text\n";

struct tool {
	struct cn_quorumtool_report report;
	quorum_handle_t quorum;
	bool is_notified; /**< the report has a new notification */
	int action;       /**< the letter of the last option that names one */
	uint32_t nodeid;  /**< 0: this node */
	uint32_t n_votes;
};

static void on_quorum(quorum_handle_t quorum, uint32_t quorate, struct quorum_ring_id ring,
	uint32_t n_members, const uint32_t *members)
{
	const void *context = NULL;
	struct tool *t;

	quorum_context_get(quorum, &context);
	memcpy(&t, &context, sizeof t); /* the library adds the const */
	t->report.quorate = quorate != 0;
	t->report.ring = ring;
	t->report.n_members = n_members < CN_NODES_MAX ? n_members : CN_NODES_MAX;
	for (uint32_t i = 0; i < t->report.n_members; i++) {
		t->report.members[i] = members[i];
	}
	t->is_notified = true;
}

static int start_tracking(const struct tool *t, unsigned flags)
{
	unsigned n_tries = 0;
	cs_error_t err;

	do {
		err = quorum_trackstart(t->quorum, flags);
	} while (cn_cli_retry(err, &n_tries));
	if (err != CS_OK) {
		return cn_cli_fail("Unable to start quorum status tracking: %s", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int wait_for_notification(struct tool *t)
{
	for (t->is_notified = false; !t->is_notified;) {
		cs_error_t err = quorum_dispatch(t->quorum, CS_DISPATCH_ONE);

		if (err != CS_OK) {
			return cn_cli_fail(
				"Unable to dispatch quorum status: %s", cs_strerror(err));
		}
	}
	return EXIT_SUCCESS;
}

static int read_current(struct tool *t)
{
	int status = start_tracking(t, CS_TRACK_CURRENT);

	return status == EXIT_SUCCESS ? wait_for_notification(t) : status;
}

/** Scripts know this message as the sign of a cluster without a quorum provider. */
static int fail_without_provider(void)
{
	return cn_cli_fail("Unable to start votequorum status tracking: CS_ERR_BAD_HANDLE");
}

static int show_status(struct tool *t)
{
	if (!t->report.has_votes) {
		return fail_without_provider();
	}
	if (read_current(t) != EXIT_SUCCESS ||
		cn_quorumtool_report_status(&t->report) != EXIT_SUCCESS) {
		return EXIT_FAILURE;
	}
	return t->report.quorate ? EXIT_SUCCESS : NOT_QUORATE;
}

/** Ends only with an error, such as the end of the daemon. */
static int monitor(struct tool *t)
{
	if (!t->report.has_votes) {
		puts("\nQuorum is not configured - cannot monitor");
		return fail_without_provider();
	}
	if (start_tracking(t, CS_TRACK_CHANGES) != EXIT_SUCCESS) {
		return EXIT_FAILURE;
	}
	while (fflush(stdout) == 0 && wait_for_notification(t) == EXIT_SUCCESS &&
		cn_quorumtool_report_status(&t->report) == EXIT_SUCCESS) {
		putchar('\n');
	}
	return EXIT_FAILURE;
}

static int set_votes(const struct tool *t)
{
	uint32_t nodeid = t->nodeid != 0 ? t->nodeid : t->report.local_nodeid;
	cs_error_t err;

	if (!t->report.has_votes) {
		return cn_cli_fail(
			"You cannot change node votes, corosync is not using votequorum");
	}
	err = votequorum_setvotes(t->report.votes, nodeid, t->n_votes);
	if (err != CS_OK) {
		return cn_cli_fail("Unable to set votes %u for nodeid: %u: %s", t->n_votes, nodeid,
			cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int set_expected(const struct tool *t)
{
	cs_error_t err;

	if (!t->report.has_votes) {
		return cn_cli_fail(
			"You cannot change expected votes, corosync is not using votequorum");
	}
	err = votequorum_setexpected(t->report.votes, t->n_votes);
	if (err != CS_OK) {
		return cn_cli_fail("Unable to set expected votes: %s", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int unregister_device(const struct tool *t)
{
	struct votequorum_info info;
	cs_error_t err;

	if (!t->report.has_votes) {
		return cn_cli_fail(
			"You cannot unregister quorum device, corosync is not using votequorum");
	}
	err = votequorum_getinfo(t->report.votes, t->report.local_nodeid, &info);
	if (err == CS_OK && (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0) {
		err = votequorum_qdevice_unregister(t->report.votes, info.qdevice_name);
	}
	if (err != CS_OK) {
		return cn_cli_fail("Unable to unregister quorum device: %s", cs_strerror(err));
	}
	return EXIT_SUCCESS;
}

static int act(struct tool *t)
{
	switch (t->action) {
	case 'm':
		return monitor(t);
	case 'l':
		return read_current(t) == EXIT_SUCCESS ? cn_quorumtool_report_members(&t->report)
						       : EXIT_FAILURE;
	case 'v':
		return set_votes(t);
	case 'e':
		return set_expected(t);
	case 'f':
		return unregister_device(t);
	default:
		return show_status(t);
	}
}

static bool uses_votequorum(cmap_handle_t cmap)
{
	char *provider = NULL;
	bool uses = cmap_get_string(cmap, "quorum.provider", &provider) == CS_OK &&
		    strcmp(provider, "corosync_votequorum") == 0;

	free(provider);
	return uses;
}

/** @return NULL; the name of the service that does not answer */
static const char *connect_services(struct tool *t)
{
	quorum_model_v1_data_t model = {.model = QUORUM_MODEL_V1, .quorum_notify_fn = on_quorum};
	struct cn_quorumtool_report *r = &t->report;
	uint32_t type;

	if (cmap_initialize(&r->cmap) != CS_OK) {
		return "CMAP";
	}
	if (quorum_model_initialize(&t->quorum, QUORUM_MODEL_V1, (quorum_model_data_t *)&model,
		    &type, t) != CS_OK) {
		return "QUORUM";
	}
	if (corosync_cfg_initialize(&r->cfg, NULL) != CS_OK ||
		corosync_cfg_local_get(r->cfg, &r->local_nodeid) != CS_OK) {
		return "CFG";
	}
	r->has_votes = type == QUORUM_SET && uses_votequorum(r->cmap);
	if (r->has_votes && votequorum_initialize(&r->votes, NULL) != CS_OK) {
		return "VOTEQUORUM";
	}
	return NULL;
}

static int run(struct tool *t)
{
	const char *failed = connect_services(t);
	int status = failed != NULL ? cn_cli_fail("Cannot initialize %s service", failed) : act(t);

	/* The libraries refuse the handles that were never opened. */
	votequorum_finalize(t->report.votes);
	corosync_cfg_finalize(t->report.cfg);
	quorum_finalize(t->quorum);
	cmap_finalize(t->report.cmap);
	return status;
}

static int take_option(struct tool *t, int opt, const char *argument)
{
	switch (opt) {
	case 'a':
		t->report.all_links = true;
		return EXIT_SUCCESS;
	case 'i':
		t->report.numeric = true;
		return EXIT_SUCCESS;
	case 'p':
		t->report.device_column = true;
		return EXIT_SUCCESS;
	case 'H':
		t->report.hex = true;
		return EXIT_SUCCESS;
	case 'o':
		if (strlen(argument) != 1 || strchr("ain", argument[0]) == NULL) {
			return cn_cli_fail("Invalid ordering option. valid orders are a(address), "
					   "i(node ID) or n(name)");
		}
		t->report.by_name = argument[0] == 'n';
		return EXIT_SUCCESS;
	case 'n':
		return cn_cli_nodeid(argument, &t->nodeid) ? EXIT_SUCCESS : EXIT_FAILURE;
	case 'v':
		if (!cn_cli_number(argument, 0, INT32_MAX, &t->n_votes)) {
			return cn_cli_fail(
				"New votes value was not valid, try a positive number or zero");
		}
		break;
	case 'e':
		if (!cn_cli_number(argument, 1, INT32_MAX, &t->n_votes)) {
			return cn_cli_fail(
				"New expected votes value was not valid, try a positive number");
		}
		break;
	case '?':
		fputs(usage, stdout);
		return EXIT_FAILURE;
	default:
		break;
	}
	t->action = opt;
	return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"help", no_argument, NULL, 'h'}, {0}};
	struct tool t = {.action = 's'};
	int opt;

	while ((opt = getopt_long(argc, argv, "smlaipHo:v:n:e:fVh", longs, NULL)) != -1) {
		if (opt == 'h' || opt == 'V') {
			fputs(opt == 'h' ? usage
					 : "corosync-quorumtool version: " CN_COROSYNC_VERSION "\n",
				stdout);
			return cn_cli_finish(EXIT_SUCCESS);
		}
		if (take_option(&t, opt, optarg) != EXIT_SUCCESS) {
			return EXIT_FAILURE;
		}
	}
	return cn_cli_finish(run(&t));
}
