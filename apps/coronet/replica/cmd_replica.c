/* SPDX-License-Identifier: BSD-3-Clause */
/* `coronet replica`: its verbs and their arguments. */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#define TIMEOUT_DEFAULT_S 10u
#define TIMEOUT_MAX_S     86400u

static const struct option options[] = {
	{"after", required_argument, NULL, 'A'},
	{"assume-synced", no_argument, NULL, 'a'},
	{"ca", required_argument, NULL, 'T'},
	{"cert", required_argument, NULL, 'C'},
	{"cleartext", no_argument, NULL, 'c'},
	{"follow", no_argument, NULL, 'F'},
	{"from", required_argument, NULL, 'f'},
	{"group", required_argument, NULL, 'g'},
	{"id", required_argument, NULL, 'i'},
	{"json", no_argument, NULL, 'j'},
	{"key", required_argument, NULL, 'k'},
	{"once", no_argument, NULL, '1'},
	{"own-state", no_argument, NULL, 'o'},
	{"private-key", required_argument, NULL, 'P'},
	{"since", required_argument, NULL, 's'},
	{"timeout", required_argument, NULL, 't'},
	{"yes", no_argument, NULL, 'y'},
	{0},
};

static const struct verb {
	const char *name;
	int (*run)(const struct cn_replica_args *args);
	const char *options; /**< their letters in the table above */
	const char *first;   /**< the name of its first argument */
	/** Its second argument; a version is optional. */
	enum second { NOTHING, ID, SESSION, DIRECTORY, VERSION } second;
} verbs[] = {
	{"create", cn_replica_cmd_create, "", "GROUP", DIRECTORY},
	{"add", cn_replica_cmd_add, "t", "GROUP", ID},
	{"remove", cn_replica_cmd_remove, "t", "GROUP", ID},
	{"upgrade", cn_replica_cmd_upgrade, "t", "GROUP", VERSION},
	{"snapshot", cn_replica_cmd_snapshot, "t", "GROUP", NOTHING},
	{"check", cn_replica_cmd_check, "t", "GROUP", NOTHING},
	{"trust", cn_replica_cmd_trust, "t", "GROUP", ID},
	{"hand-over", cn_replica_cmd_hand_over, "t", "GROUP", ID},
	{"retire", cn_replica_cmd_retire, "t", "GROUP", NOTHING},
	{"verify", cn_replica_cmd_verify, "", "DIRECTORY", NOTHING},
	{"convert", cn_replica_cmd_convert, "", "DIRECTORY", NOTHING},
	{"dump", cn_replica_cmd_dump, "ACFPTcfgkst", "DIRECTORY or SERVICE", NOTHING},
	{"recover", cn_replica_cmd_recover, "ioy", "DIRECTORY", NOTHING},
	{"keygen", cn_replica_cmd_keygen, "", "FILE", NOTHING},
	{"mirror", cn_replica_cmd_mirror, "1CPTacgkt", "SERVICE", DIRECTORY},
	{"results", cn_replica_cmd_results, "ACPTcfgkt", "SERVICE", NOTHING},
	{"sessions", cn_replica_cmd_sessions, "jt", "GROUP", NOTHING},
	{"end-session", cn_replica_cmd_end_session, "t", "GROUP", SESSION},
};

/** Reads the date, and what there is of the time of day. Returns the rest, or NULL. */
static const char *parse_calendar(const char *text, struct tm *ret)
{
	static const char *const formats[] = {"%FT%T", "%F %T", "%FT%R", "%F %R", "%F"};
	const char *rest = NULL;

	for (size_t i = 0; i < CN_ARRAY_LEN(formats) && rest == NULL; i++) {
		*ret = (struct tm){.tm_isdst = -1};
		rest = strptime(text, formats[i], ret);
	}
	return rest;
}

/** RFC 3339, as `dump` writes it; without a zone the time is local. */
static bool parse_time(const char *text, uint64_t *ret_ns)
{
	struct tm tm;
	const char *rest = parse_calendar(text, &tm);
	uint64_t fraction_ns = 0;
	time_t seconds = -1;

	if (rest != NULL && *rest == '.') {
		for (uint64_t unit = CN_MS(100); isdigit((unsigned char)*++rest); unit /= 10) {
			fraction_ns += unit * (uint64_t)(*rest - '0');
		}
	}
	if (rest != NULL && *rest == '\0') {
		seconds = mktime(&tm);
	} else if (rest != NULL && (rest = strptime(rest, "%z", &tm)) != NULL && *rest == '\0') {
		const long offset = tm.tm_gmtoff; /* which timegm() resets */

		seconds = timegm(&tm) - offset;
	}
	if (seconds < 0 || (uint64_t)seconds >= UINT64_MAX / CN_SEC(1)) {
		(void)cn_replica_cmd_fail(
			"--since needs a time such as 2026-03-01T09:30:00Z, not \"%s\"", text);
		return false;
	}
	*ret_ns = CN_SEC(seconds) + fraction_ns;
	return true;
}

static bool parse_u32(const char *what, const char *text, uint32_t *ret)
{
	uint64_t number = 0;
	const bool ok = cn_args_number(what, text, 1, UINT32_MAX, &number);

	*ret = (uint32_t)number;
	return ok;
}

static bool parse_option(int letter, struct cn_replica_args *args)
{
	uint64_t seconds = 0;

	switch (letter) {
	case '1':
		args->once = true;
		return true;
	case 'a':
		args->assume_synced = true;
		return true;
	case 'A':
		args->after = optarg;
		return true;
	case 'c':
		args->cleartext = true;
		return true;
	case 'C':
		args->cert_file = optarg;
		return true;
	case 'P':
		args->private_key_file = optarg;
		return true;
	case 'T':
		args->ca_file = optarg;
		return true;
	case 'j':
		args->json = true;
		return true;
	case 'F':
		args->follow = true;
		return true;
	case 'g':
		args->group = optarg;
		return true;
	case 'i':
		return parse_u32("ID", optarg, &args->id);
	case 'k':
		args->key_file = optarg;
		return true;
	case 'f':
		return cn_args_number("--from", optarg, 1, INT64_MAX, &args->from);
	case 'o':
		args->own_state = true;
		return true;
	case 's':
		return parse_time(optarg, &args->since_ns);
	case 't':
		if (!cn_args_number("--timeout", optarg, 1, TIMEOUT_MAX_S, &seconds)) {
			return false;
		}
		args->timeout_ns = CN_SEC(seconds);
		return true;
	default:
		args->yes = true;
		return true;
	}
}

static bool takes_option(const struct verb *verb, int letter)
{
	for (const struct option *o = options; o->name != NULL; o++) {
		if (o->val == letter) {
			return strchr(verb->options, letter) != NULL ||
			       cn_args_refuse("%s has no option --%s", verb->name, o->name);
		}
	}
	return false; /* cn_args_option() has named it */
}

static bool has_arguments(const struct verb *verb, enum second second, int n, char **words)
{
	static const char *const names[] = {
		[ID] = "ID", [SESSION] = "SESSION", [DIRECTORY] = "DIR", [VERSION] = "VERSION"};
	const int n_wanted = second != NOTHING ? 2 : 1;

	if (n < n_wanted) {
		return cn_args_refuse(
			"%s: %s is missing", verb->name, n == 0 ? verb->first : names[second]);
	}
	return cn_args_end_at(n, words, n_wanted);
}

static int run(const struct verb *verb, int argc, char **argv)
{
	struct cn_replica_args args = {.timeout_ns = CN_SEC(TIMEOUT_DEFAULT_S)};
	enum second second;
	int letter;

	while ((letter = cn_args_option(argc, argv, "", options)) != -1) {
		if (!takes_option(verb, letter) || !parse_option(letter, &args)) {
			return CN_CMD_USAGE;
		}
	}
	second = verb->second == VERSION && argc - optind == 1 ? NOTHING : verb->second;
	if (!has_arguments(verb, second, argc - optind, argv + optind) ||
		(second == ID && !parse_u32("ID", argv[optind + 1], &args.id)) ||
		(second == SESSION && !cn_args_number("SESSION", argv[optind + 1], 1, INT64_MAX,
					      &args.session)) ||
		(second == VERSION && !parse_u32("VERSION", argv[optind + 1], &args.version))) {
		return CN_CMD_USAGE;
	}
	if ((args.cert_file != NULL) != (args.private_key_file != NULL) ||
		(args.cert_file != NULL) != (args.ca_file != NULL)) {
		(void)cn_replica_cmd_fail("--cert, --private-key and --ca go together; --key is "
					  "for a pre-shared key");
		return CN_CMD_USAGE;
	}
	if ((args.key_file != NULL) + (args.cert_file != NULL) + args.cleartext !=
		(args.follow || verb->run == cn_replica_cmd_mirror ||
			verb->run == cn_replica_cmd_results)) {
		(void)cn_replica_cmd_fail("mirror, results and dump --follow, and only they, need "
					  "either --key or --cleartext, or else --cert");
		return CN_CMD_USAGE;
	}
	args.target = argv[optind];
	args.directory = argv[optind + 1];
	return verb->run(&args);
}

int cn_cmd_replica(int argc, char **argv)
{
	for (size_t i = 0; argc >= 2 && i < CN_ARRAY_LEN(verbs); i++) {
		if (strcmp(argv[1], verbs[i].name) == 0) {
			const int status = run(&verbs[i], argc - 1, argv + 1);

			/* The usual status of a wrong command line would mean a difference. */
			return status == CN_CMD_USAGE && verbs[i].run == cn_replica_cmd_check
				       ? cn_replica_cmd_fail("usage: coronet replica check "
							     "[--timeout SECONDS] GROUP")
				       : status;
		}
	}
	return cn_args_refuse_verb(argv[1]);
}
