/* SPDX-License-Identifier: BSD-3-Clause */
/* The messages about a wrong command line, which all commands of `coronet` share. */
#include "apps/coronet/args.h"

#include "apps/coronet/cmd.h"
#include "rings/base/integer.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

static char prefix[32] = "coronet";

void cn_args_set_command(const char *command)
{
	(void)snprintf(prefix, sizeof prefix, "coronet %s", command);
}

bool cn_args_refuse(const char *format, ...)
{
	va_list args;

	(void)fprintf(stderr, "%s: ", prefix);
	va_start(args, format);
	(void)vfprintf(stderr, format, args);
	va_end(args);
	(void)fputc('\n', stderr);
	return false;
}

bool cn_args_refuse_word(const char *word)
{
	return cn_args_refuse("unexpected %s \"%s\"", word[0] == '-' ? "option" : "argument", word);
}

int cn_args_refuse_verb(const char *verb)
{
	if (verb == NULL) {
		(void)cn_args_refuse("a subcommand is missing");
	} else if (verb[0] == '-') {
		(void)cn_args_refuse("expected a subcommand, not the option \"%s\"", verb);
	} else {
		(void)cn_args_refuse("unknown subcommand \"%s\"", verb);
	}
	return CN_CMD_USAGE;
}

int cn_args_option(int argc, char **argv, const char *shorts, const struct option *longs)
{
	/* Without a table, a wrong --word would be reported as the letter '-'. */
	static const struct option none[] = {{0}};
	char *const word = argv[0];
	int option;

	argv[0] = prefix; /* getopt_long() begins its messages with it */
	// NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread
	option = getopt_long(argc, argv, shorts, longs != NULL ? longs : none, NULL);
	argv[0] = word;
	return option;
}

bool cn_args_end_at(int argc, char **argv, int idx)
{
	return idx >= argc || cn_args_refuse_word(argv[idx]);
}

bool cn_args_number(const char *what, const char *text, uint64_t min, uint64_t max, uint64_t *ret)
{
	return cn_integer_parse(text, min, max, ret) ||
	       cn_args_refuse("%s must be a number from %" PRIu64 " to %" PRIu64 ", not \"%s\"",
		       what, min, max, text);
}

bool cn_args_node_and_file(int argc, char **argv, uint32_t *ret_nodeid, const char **ret_path)
{
	uint64_t nodeid = *ret_nodeid;
	int option;

	optind = 0; /* resets getopt, which an earlier call may have left inside a word */
	while ((option = cn_args_option(argc, argv, "n:", NULL)) != -1) {
		if (option != 'n' || !cn_args_number("-n", optarg, 1, UINT32_MAX, &nodeid)) {
			return false;
		}
	}
	if (!cn_args_end_at(argc, argv, optind + 1)) {
		return false;
	}
	*ret_nodeid = (uint32_t)nodeid;
	if (optind < argc) {
		*ret_path = argv[optind];
	}
	return true;
}
