/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Prints corosync-quorumtool's report from a quorum notification and the votes of each member.
 */
#include "apps/corosync-tools/quorumtool_report.h"

#include "apps/corosync-tools/cli.h"
#include "rings/base/bits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** A row of the table of members. */
struct member {
	uint32_t nodeid;
	struct votequorum_info votes; /**< zeros if they are unknown */
	struct cn_nodes_addrs names;
};

static void print_heading(const char *title)
{
	printf("%s\n%.*s\n", title, (int)strlen(title), "------------------------");
}

static void print_quorum(const struct cn_quorumtool_report *r)
{
	time_t now = time(NULL);

	print_heading("Quorum information");
	printf("Date:             %s", ctime(&now));
	printf("Quorum provider:  corosync_votequorum\n");
	printf("Nodes:            %u\n", r->n_members);
	printf(r->hex ? "Node ID:          0x%08x\n" : "Node ID:          %u\n", r->local_nodeid);
	printf("Ring ID:          %x.%" PRIx64 "\n", r->ring.nodeid, r->ring.seq);
	printf("Quorate:          %s\n", r->quorate ? "Yes" : "No");
}

static void print_votes(const struct votequorum_info *info)
{
	static const struct {
		unsigned bit;
		const char *name;
	} flags[] = {
		{VOTEQUORUM_INFO_TWONODE, "2Node"},
		{VOTEQUORUM_INFO_QUORATE, "Quorate"},
		{VOTEQUORUM_INFO_WAIT_FOR_ALL, "WaitForAll"},
		{VOTEQUORUM_INFO_LAST_MAN_STANDING, "LastManStanding"},
		{VOTEQUORUM_INFO_AUTO_TIE_BREAKER, "AutoTieBreaker"},
		{VOTEQUORUM_INFO_ALLOW_DOWNSCALE, "AllowDownscale"},
		{VOTEQUORUM_INFO_QDEVICE_REGISTERED, "Qdevice"},
	};

	putchar('\n');
	print_heading("Votequorum information");
	printf("Expected votes:   %u\n", info->node_expected_votes);
	printf("Highest expected: %u\n", info->highest_expected);
	printf("Total votes:      %u\n", info->total_votes);
	printf("Quorum:           %u %s\n", info->quorum,
		(info->flags & VOTEQUORUM_INFO_QUORATE) != 0 ? " " : "Activity blocked");
	printf("Flags:            ");
	for (size_t i = 0; i < CN_ARRAY_LEN(flags); i++) {
		if ((info->flags & flags[i].bit) != 0) {
			printf("%s ", flags[i].name);
		}
	}
	putchar('\n');
}

/** A node's configured name stands for its first address. */
static void read_names(
	const struct cn_quorumtool_report *r, const struct cn_nodes *nodes, struct member *m)
{
	char *name = r->numeric ? NULL : cn_nodes_name(r->cmap, nodes, m->nodeid);

	/* A reverse lookup can take seconds, so none is made that the row does not need. */
	if (name == NULL || r->all_links) {
		cn_nodes_addrs(r->cfg, m->nodeid, !r->numeric, &m->names);
	}
	if (name != NULL) {
		snprintf(m->names.text[0], sizeof m->names.text[0], "%s", name);
		free(name);
	}
	if (!r->all_links || m->names.n == 0) {
		m->names.n = 1;
	}
}

static int by_name(const void *a, const void *b)
{
	const struct member *x = a;
	const struct member *y = b;

	return strcmp(x->names.text[0], y->names.text[0]);
}

static void print_nodeid(const struct cn_quorumtool_report *r, uint32_t nodeid)
{
	printf(r->hex ? "0x%08x " : "%10u ", nodeid);
}

static void print_device_state(unsigned flags)
{
	char state[sizeof "NA,NV,NMW"] = "NR";

	if ((flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0) {
		snprintf(state, sizeof state, "%s,%s,%s",
			(flags & VOTEQUORUM_INFO_QDEVICE_ALIVE) != 0 ? "A" : "NA",
			(flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0 ? "V" : "NV",
			(flags & VOTEQUORUM_INFO_QDEVICE_MASTER_WINS) != 0 ? "MW" : "NMW");
	}
	printf("%10s ", state);
}

/** The device's votes count here only if it casts them for this node. */
static void print_device(const struct cn_quorumtool_report *r, const struct votequorum_info *local)
{
	bool votes = (local->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0;

	print_nodeid(r, VOTEQUORUM_QDEVICE_NODEID);
	printf("%10u %10s %s", votes ? local->qdevice_votes : 0, "", local->qdevice_name);
	if (!votes) {
		printf(" (votes %u)", local->qdevice_votes);
	}
	putchar('\n');
}

static void print_members(const struct cn_quorumtool_report *r, const struct member *members)
{
	const struct member *local = NULL;
	bool has_device = false;
	bool device_column;

	for (uint32_t i = 0; i < r->n_members; i++) {
		has_device |= (members[i].votes.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0;
		local = members[i].nodeid == r->local_nodeid ? &members[i] : local;
	}
	device_column = r->has_votes && (has_device || r->device_column);
	putchar('\n');
	print_heading("Membership information");
	printf("    Nodeid %s%sName\n", r->has_votes ? "     Votes " : "",
		device_column ? "   Qdevice " : "");
	for (const struct member *m = members; m < members + r->n_members; m++) {
		print_nodeid(r, m->nodeid);
		if (r->has_votes) {
			printf("%10u ", m->votes.node_votes);
		}
		if (device_column) {
			print_device_state(m->votes.flags);
		}
		cn_nodes_print_addrs(&m->names, ", ");
		puts(m == local ? " (local)" : "");
	}
	if (has_device && local != NULL) {
		print_device(r, &local->votes);
	}
}

int cn_quorumtool_report_members(const struct cn_quorumtool_report *r)
{
	struct member *members = calloc(r->n_members + 1, sizeof *members);
	struct cn_nodes nodes;
	cs_error_t err = members != NULL ? cn_nodes_read(r->cmap, &nodes) : CS_ERR_NO_MEMORY;

	if (err != CS_OK) {
		free(members);
		return cn_cli_fail("Unable to read the node list: %s", cs_strerror(err));
	}
	for (uint32_t i = 0; i < r->n_members; i++) {
		members[i].nodeid = r->members[i];
		if (r->has_votes) {
			votequorum_getinfo(r->votes, r->members[i], &members[i].votes);
		}
		read_names(r, &nodes, &members[i]);
	}
	if (r->by_name) {
		qsort(members, r->n_members, sizeof *members, by_name);
	}
	print_members(r, members);
	free(members);
	return EXIT_SUCCESS;
}

int cn_quorumtool_report_status(const struct cn_quorumtool_report *r)
{
	struct votequorum_info info;
	cs_error_t err = votequorum_getinfo(r->votes, r->local_nodeid, &info);

	print_quorum(r);
	if (err != CS_OK) {
		return cn_cli_fail("Unable to get node info: %s", cs_strerror(err));
	}
	print_votes(&info);
	return cn_quorumtool_report_members(r);
}
