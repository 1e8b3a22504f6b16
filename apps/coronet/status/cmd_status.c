/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The commands that read the daemon's status once: `status`, `diagnose`, `members` and `engines`.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/diagnose/diagnose.h"
#include "apps/coronet/diagnose/diagnose_file.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/status_json.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/config/sbd.h"
#include "rings/base/clock.h"

static struct cn_status status; /* too large for the stack */

struct options {
	bool json; /**< JSON is for programs, so it is never folded */
	enum cn_detail detail;
};

/** Parses the arguments of `status` and `diagnose`. @return false: they are wrong */
static bool parse_options(int argc, char **argv, struct options *ret)
{
	static const struct option options[] = {
		{"json", no_argument, NULL, 'j'}, {"all", no_argument, NULL, 'a'}, {0}};
	int opt;

	*ret = (struct options){.detail = CN_DETAIL_FOLDED};
	while ((opt = cn_args_option(argc, argv, "", options)) == 'j' || opt == 'a') {
		ret->json |= opt == 'j';
		ret->detail = CN_DETAIL_ALL;
	}
	return opt == -1 && cn_args_end_at(argc, argv, optind);
}

static int fail(const char *command, const char *why)
{
	(void)fprintf(stderr, "coronet %s: %s\n", command, why);
	return CN_CMD_FAILED;
}

/** Fills `status`. @return CN_CMD_OK; CN_CMD_FAILED, after a message */
static int read_status(const char *command)
{
	char errbuf[256];
	int rc = cn_pages_fetch_status(&status, errbuf, sizeof errbuf);

	return rc == 0 ? CN_CMD_OK : fail(command, errbuf);
}

int cn_cmd_status(int argc, char **argv)
{
	struct options o;
	int rc = parse_options(argc, argv, &o) ? read_status(argv[0]) : CN_CMD_USAGE;

	if (rc != CN_CMD_OK) {
		return rc;
	}
	if (o.json) {
		cn_json_print(cn_status_json(&status, o.detail), stdout);
	} else {
		cn_status_text_print(&status, o.detail, cn_clock_now(), stdout);
	}
	return CN_CMD_OK;
}

int cn_cmd_diagnose(int argc, char **argv)
{
	char errbuf[256];
	uint32_t n;
	struct options o;
	int rc = parse_options(argc, argv, &o) ? read_status(argv[0]) : CN_CMD_USAGE;

	if (rc != CN_CMD_OK) {
		return rc;
	}
	if (!cn_diagnose_is_current(&status, cn_clock_now(), errbuf, sizeof errbuf)) {
		return fail(argv[0], errbuf);
	}
	cn_diagnose_file_compare(&status);
	status.is_sbd_watchdog_only = cn_sbd_is_watchdog_only("");
	n = o.json ? cn_diagnose_print_json(&status, stdout)
		   : cn_diagnose_print(&status, o.detail, stdout);
	return n == 0 ? CN_CMD_OK : CN_CMD_FOUND;
}

int cn_cmd_members(int argc, char **argv)
{
	int rc = cn_args_end_at(argc, argv, 1) ? read_status(argv[0]) : CN_CMD_USAGE;

	for (uint32_t i = 0; rc == CN_CMD_OK && i < status.members.n; i++) {
		const struct cn_phrase release = cn_status_text_release(&status, i);

		(void)printf("%s%s%s\n", cn_status_text_member(&status, status.members.id[i]).text,
			release.text[0] != '\0' ? "  " : "", release.text);
	}
	return rc;
}

int cn_cmd_engines(int argc, char **argv)
{
	int rc = cn_args_end_at(argc, argv, 1) ? read_status(argv[0]) : CN_CMD_USAGE;

	for (uint32_t i = 0; rc == CN_CMD_OK && i < status.n_engines; i++) {
		(void)puts(cn_status_text_engine(&status, &status.engine[i]).text);
	}
	return rc;
}
