/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parsing and checking of the command line. Called once by main(); ends nothing itself and prints
 * only what it was asked for or what is wrong.
 */
#include "apps/bench/load_options.h"

#include "rings/base/integer.h"

#include <coronet/group.h>
#include <corosync/cpg.h>

#include <errno.h>
#include <getopt.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_COUNT_TIMED 10000u
#define DEFAULT_SECONDS     5u
#define DEFAULT_WARMUP      100u
/** One random interval in 500 million is longer than so many mean ones. */
#define INTERVALS_MAX 20.0
#define RATE_MAX      1e8
#define SECONDS_MAX   86400.0
#define COUNT_MAX     1000000000000.0

#define TIMED_MODES "latency, pingpong, rate and arrivals"

#ifndef CN_VERSION
#define CN_VERSION "unknown"
#endif

static const struct {
	const char *name;
	enum cn_load_role role;
} modes[CN_LOAD_MODE_N] = {
	[CN_LOAD_THROUGHPUT] = {"throughput", CN_LOAD_SENDER},
	[CN_LOAD_LATENCY] = {"latency", CN_LOAD_SENDER},
	[CN_LOAD_PINGPONG] = {"pingpong", CN_LOAD_PINGER},
	[CN_LOAD_RATE] = {"rate", CN_LOAD_SENDER},
	[CN_LOAD_INTEGRITY] = {"integrity", CN_LOAD_SENDER},
	[CN_LOAD_RECEIVE] = {"receive", CN_LOAD_RECEIVER},
	[CN_LOAD_ECHO_MODE] = {"echo", CN_LOAD_ECHO},
	[CN_LOAD_ARRIVALS] = {"arrivals", CN_LOAD_SENDER},
};

static const char *const apis[CN_LOAD_API_N] = {[CN_LOAD_API_CPG] = "cpg",
	[CN_LOAD_API_NATIVE] = "native",
	[CN_LOAD_API_EMBEDDED] = "embedded"};

static const char help_text[] =
	"usage: coronet-bench MODE [OPTION]...\n"
	"\n"
	"Loads a process group of the local Coronet or Corosync daemon and measures it. Start\n"
	"as many processes as --members says, on any nodes of the ring and in any order; they\n"
	"begin together once all have joined, and each prints its own report at the end.\n"
	"Every process checks that each sender's messages arrive complete and in order, and\n"
	"all compare a digest of the total order that they saw.\n"
	"\n"
	"Modes:\n"
	"  throughput   send as fast as the daemon takes messages\n"
	"  latency      one message in flight; time until it is delivered back to the sender\n"
	"  pingpong     one message in flight; time until the answer of the echo process is\n"
	"               delivered. Needs exactly one process in mode echo\n"
	"  rate         send at a fixed rate (--rate) whatever comes back; each message is timed\n"
	"               from the moment it was due, not from when it could be sent\n"
	"  integrity    as throughput, but every byte of each payload is checked by everyone\n"
	"  receive      only receive\n"
	"  echo         receive, and answer the pingpong process\n"
	"  arrivals     send at random times, --rate a second on average. The other processes in\n"
	"               mode arrivals or receive time each message from the moment it was due,\n"
	"               so the hosts' clocks must agree, as with PTP\n"
	"  suite        measure a whole cluster over ssh; see coronet-bench suite --help\n"
	"\n"
	"What is sent:\n"
	"  -s, --size=BYTES     length of a message, 16 to 20M; suffix K or M: times 1024 or\n"
	"                       1048576. MIN-MAX: lengths drawn evenly between the two (64)\n"
	"  -n, --count=N        send N messages (latency, pingpong, integrity: 10000)\n"
	"  -d, --duration=SEC   send for this long; with --count, whichever ends first\n"
	"                       (throughput, rate, arrivals: 5)\n"
	"  -r, --rate=N         messages per second, each timed from when it is due; required in\n"
	"                       rate and arrivals, optional in latency and pingpong\n"
	"      --pause=SEC      wait this long after each delivery or answer; latency, pingpong\n"
	"  -w, --warmup=N       the first N messages are not timed; latency, pingpong, rate,\n"
	"                       arrivals (100, but at most a tenth of all)\n"
	"      --safe           ask for safe delivery (CPG_TYPE_SAFE) instead of agreed\n"
	"      --zero-copy      send from a buffer of cpg_zcb_alloc(); up to 1000000 bytes\n"
	"      --verify=WHAT    what the check in each message covers: edges (the first and the\n"
	"                       last 64 bytes of the payload) or full (edges; integrity: full)\n"
	"      --seed=N         seed of payloads, lengths and random times (1)\n"
	"\n"
	"The run:\n"
	"  -m, --members=N      processes in the run, this one included, 1 to 128 (1)\n"
	"  -g, --group=NAME     process group, 1 to 128 bytes (coronet-bench)\n"
	"      --api=WAY        cpg (libcpg), native (libcoronet's groups; up to 1047552\n"
	"                       bytes), or embedded (the same on a node in this process).\n"
	"                       The processes of a run may differ (cpg)\n"
	"      --config=FILE    configuration of the embedded node\n"
	"      --node=ID        which node of that file it is (found by name or address)\n"
	"      --engines=DIR    directory of its engines (the installed ones)\n"
	"      --spin           never sleep while waiting: lower latency, one busy core\n"
	"      --connect=SEC    wait this long for the daemon (10)\n"
	"      --timeout=SEC    give up after this long without any message (30)\n"
	"  -j, --json           print the report as one JSON object\n"
	"      --histogram=FILE write the latencies [us] as HdrHistogram's percentile\n"
	"                       distribution; latency, pingpong, rate, arrivals, receive\n"
	"  -h, --help           print this text\n"
	"  -V, --version        print the version\n"
	"\n"
	"Exit status: 0 all went well; 1 the run failed, messages were lost or damaged, the\n"
	"processes saw different orders, or a message arrived before it was due; 2 the\n"
	"command line is wrong.\n";

enum {
	OPT_SAFE = 256,
	OPT_ZERO_COPY,
	OPT_VERIFY,
	OPT_SEED,
	OPT_SPIN,
	OPT_CONNECT,
	OPT_TIMEOUT,
	OPT_PAUSE,
	OPT_HISTOGRAM,
	OPT_API,
	OPT_CONFIG,
	OPT_NODE,
	OPT_ENGINES,
};

static const struct option long_options[] = {
	{"size", required_argument, NULL, 's'},
	{"count", required_argument, NULL, 'n'},
	{"duration", required_argument, NULL, 'd'},
	{"rate", required_argument, NULL, 'r'},
	{"pause", required_argument, NULL, OPT_PAUSE},
	{"warmup", required_argument, NULL, 'w'},
	{"safe", no_argument, NULL, OPT_SAFE},
	{"zero-copy", no_argument, NULL, OPT_ZERO_COPY},
	{"verify", required_argument, NULL, OPT_VERIFY},
	{"seed", required_argument, NULL, OPT_SEED},
	{"members", required_argument, NULL, 'm'},
	{"group", required_argument, NULL, 'g'},
	{"api", required_argument, NULL, OPT_API},
	{"config", required_argument, NULL, OPT_CONFIG},
	{"node", required_argument, NULL, OPT_NODE},
	{"engines", required_argument, NULL, OPT_ENGINES},
	{"spin", no_argument, NULL, OPT_SPIN},
	{"connect", required_argument, NULL, OPT_CONNECT},
	{"timeout", required_argument, NULL, OPT_TIMEOUT},
	{"json", no_argument, NULL, 'j'},
	{"histogram", required_argument, NULL, OPT_HISTOGRAM},
	{"help", no_argument, NULL, 'h'},
	{"version", no_argument, NULL, 'V'},
	{NULL, 0, NULL, 0},
};

/** A parse in progress. */
struct parse {
	struct cn_load_options *opt;
	FILE *err;
	bool warmup_given;
	bool verify_given;
};

static bool mode_find(const char *word, enum cn_load_mode *ret);
static void option_refuse(struct parse *p, int c, const char *word);
static bool option_apply(struct parse *p, int c, const char *arg);
static bool defaults_and_limits(struct parse *p);
static bool size_parse(struct parse *p, const char *arg);
static bool verify_parse(struct parse *p, const char *arg);
static bool api_option_apply(struct parse *p, int c, const char *arg);
static bool api_check(struct parse *p);
static bool group_parse(struct parse *p, const char *arg);
static bool number_parse(
	struct parse *p, const char *name, const char *arg, double min, double max, double *ret);
static bool whole_parse(struct parse *p, const char *name, const char *arg, uint64_t min,
	uint64_t max, uint64_t *ret);
static bool seconds_parse(struct parse *p, const char *name, const char *arg, cn_ns *ret);
__attribute__((format(printf, 2, 3))) static bool complain(
	struct parse *p, const char *format, ...);

enum cn_load_parsed cn_load_options_parse(
	int argc, char **argv, FILE *out, FILE *err, struct cn_load_options *ret)
{
	struct parse p = {.opt = ret, .err = err};
	int c;

	*ret = (struct cn_load_options){
		.mode = CN_LOAD_MODE_N,
		.group = "coronet-bench",
		.n_members = 1,
		.size_min = 64,
		.size_max = 64,
		.seed = 1,
		.connect_ns = CN_SEC(10),
		.timeout_ns = CN_SEC(30),
	};
	optind = 0; /* glibc: start anew, also in a second call */
	opterr = 0;
	/* '-': words that are no options come as option 1, in order; ':': a missing argument is
	 * ':'. */
	for (int word = 1;
		(c = getopt_long(argc, argv, "-:s:n:d:r:w:m:g:jhV", long_options, NULL)) != -1;
		word = optind) {
		if (c == 'h') {
			(void)fputs(
				help_text, out); /* the caller notices a failed stream at exit */
			return CN_LOAD_PARSED_EXIT;
		}
		if (c == 'V') {
			(void)fprintf(out, "coronet-bench %s\n", CN_VERSION); /* as above */
			return CN_LOAD_PARSED_EXIT;
		}
		if (c == '?' || c == ':') {
			option_refuse(&p, c, argv[word]);
			return CN_LOAD_PARSED_BAD;
		}
		if (!option_apply(&p, c, optarg)) {
			return CN_LOAD_PARSED_BAD;
		}
	}
	if (optind < argc) { /* words behind "--" */
		complain(&p, "unexpected argument '%s'", argv[optind]);
		return CN_LOAD_PARSED_BAD;
	}
	return defaults_and_limits(&p) ? CN_LOAD_PARSED_RUN : CN_LOAD_PARSED_BAD;
}

const char *cn_load_options_mode_name(enum cn_load_mode mode)
{
	return modes[mode].name;
}

enum cn_load_role cn_load_options_role(enum cn_load_mode mode)
{
	return modes[mode].role;
}

/* getopt_long() says only that something is wrong; this finds out what. */
static void option_refuse(struct parse *p, int c, const char *word)
{
	if (c == ':') {
		complain(p, "%s needs a value", word);
	} else if (optopt == 0) {
		complain(p, "unknown option %s", word);
	} else if (strncmp(word, "--", 2) == 0) {
		complain(p, "%s: this option takes no value", word);
	} else {
		complain(p, "unknown option -%c", optopt);
	}
}

static bool option_apply(struct parse *p, int c, const char *arg)
{
	struct cn_load_options *opt = p->opt;
	uint64_t n = 0;
	bool ok = true;

	switch (c) {
	case 1:
		if (opt->mode != CN_LOAD_MODE_N) {
			return complain(p, "unexpected argument '%s'", arg);
		}
		return mode_find(arg, &opt->mode) ||
		       complain(p, "unknown mode '%s'; --help lists them", arg);
	case 's':
		return size_parse(p, arg);
	case 'n':
		return whole_parse(p, "--count", arg, 1, (uint64_t)COUNT_MAX, &opt->count);
	case 'd':
		return seconds_parse(p, "--duration", arg, &opt->duration_ns);
	case 'r':
		return number_parse(p, "--rate", arg, 0.001, RATE_MAX, &opt->rate);
	case OPT_PAUSE:
		return seconds_parse(p, "--pause", arg, &opt->pause_ns);
	case 'w':
		p->warmup_given = true;
		return whole_parse(p, "--warmup", arg, 0, (uint64_t)COUNT_MAX, &opt->warmup);
	case OPT_SAFE:
		opt->safe = true;
		return true;
	case OPT_ZERO_COPY:
		opt->zero_copy = true;
		return true;
	case OPT_VERIFY:
		return verify_parse(p, arg);
	case OPT_SEED:
		return whole_parse(p, "--seed", arg, 0, UINT64_MAX, &opt->seed);
	case 'm':
		ok = whole_parse(p, "--members", arg, 1, CN_LOAD_MEMBERS_MAX, &n);
		opt->n_members = (uint32_t)n;
		return ok;
	case 'g':
		return group_parse(p, arg);
	case OPT_API:
	case OPT_CONFIG:
	case OPT_NODE:
	case OPT_ENGINES:
		return api_option_apply(p, c, arg);
	case OPT_SPIN:
		opt->spin = true;
		return true;
	case OPT_CONNECT:
		return seconds_parse(p, "--connect", arg, &opt->connect_ns);
	case OPT_TIMEOUT:
		return seconds_parse(p, "--timeout", arg, &opt->timeout_ns);
	case OPT_HISTOGRAM:
		opt->histogram = arg;
		return true;
	default: /* 'j': the table has no other */
		opt->json = true;
		return true;
	}
}

static bool mode_find(const char *word, enum cn_load_mode *ret)
{
	for (int i = 0; i < CN_LOAD_MODE_N; i++) {
		if (strcmp(word, modes[i].name) == 0) {
			*ret = (enum cn_load_mode)i;
			return true;
		}
	}
	return false;
}

/* A short run is timed too: at most a tenth of its messages are warm-up. */
static uint64_t default_warmup(const struct cn_load_options *opt)
{
	double n = 10.0 * DEFAULT_WARMUP;

	if (opt->count != 0) {
		n = CN_MIN(n, (double)opt->count);
	}
	if (opt->rate != 0 && opt->duration_ns != 0) {
		n = CN_MIN(n, opt->rate * (double)opt->duration_ns / 1e9);
	}
	if (opt->pause_ns != 0 && opt->duration_ns != 0) {
		n = CN_MIN(n, (double)opt->duration_ns / (double)opt->pause_ns);
	}
	return (uint64_t)(n / 10);
}

static bool arrivals_check(struct parse *p)
{
	const struct cn_load_options *opt = p->opt;

	if (opt->n_members < 2) {
		return complain(
			p, "mode arrivals needs a process that times it: --members=2 or more");
	}
	if (opt->size_min < CN_LOAD_STAMPED_LEN_MIN) {
		return complain(p, "mode arrivals needs a --size of at least %u, for the time",
			CN_LOAD_STAMPED_LEN_MIN);
	}
	if (opt->rate * (double)opt->timeout_ns < INTERVALS_MAX * 1e9) {
		return complain(p,
			"--timeout must be %.0f times the mean interval between messages",
			INTERVALS_MAX);
	}
	return true;
}

/* What options leave open, and what only their combination shows to be wrong. */
static bool defaults_and_limits(struct parse *p)
{
	struct cn_load_options *opt = p->opt;

	if (opt->mode == CN_LOAD_MODE_N) {
		return complain(p, "a mode is missing; --help lists them");
	}
	const char *mode = cn_load_options_mode_name(opt->mode);
	bool sends = opt->mode != CN_LOAD_RECEIVE && opt->mode != CN_LOAD_ECHO_MODE;
	bool paced = opt->mode == CN_LOAD_RATE || opt->mode == CN_LOAD_ARRIVALS;
	bool timed = opt->mode == CN_LOAD_LATENCY || opt->mode == CN_LOAD_PINGPONG || paced;

	if (!sends && (opt->count != 0 || opt->duration_ns != 0)) {
		return complain(p, "mode %s sends nothing: no --count, no --duration", mode);
	}
	if (paced && opt->rate == 0) {
		return complain(p, "mode %s needs --rate", mode);
	}
	if (opt->rate != 0 && opt->rate * (double)opt->timeout_ns < 1e9) {
		return complain(p, "--timeout must be longer than the interval between messages");
	}
	if (!timed && opt->rate != 0) {
		return complain(p, "--rate applies to " TIMED_MODES ", not to %s", mode);
	}
	if (opt->pause_ns != 0 && (!timed || paced)) {
		return complain(p, "--pause applies to latency and pingpong, not to %s", mode);
	}
	if (opt->pause_ns != 0 && opt->rate != 0) {
		return complain(p, "--pause and --rate exclude each other");
	}
	if (opt->pause_ns >= opt->timeout_ns) {
		return complain(p, "--timeout must be longer than --pause");
	}
	if (p->warmup_given && !timed) {
		return complain(p, "--warmup applies to " TIMED_MODES ", not to %s", mode);
	}
	if (opt->histogram != NULL && !timed && opt->mode != CN_LOAD_RECEIVE) {
		return complain(
			p, "--histogram applies to receive, " TIMED_MODES ", not to %s", mode);
	}
	if ((opt->mode == CN_LOAD_PINGPONG || opt->mode == CN_LOAD_ECHO_MODE) &&
		opt->n_members < 2) {
		return complain(p, "mode %s needs another process: --members=2 or more", mode);
	}
	if (opt->mode == CN_LOAD_RECEIVE && opt->n_members < 2) {
		return complain(p, "mode receive needs a sender: --members=2 or more");
	}
	if (opt->zero_copy && opt->size_max > 1000000) {
		return complain(p, "--zero-copy sends at most 1000000 bytes");
	}
	if (!api_check(p) || (opt->mode == CN_LOAD_ARRIVALS && !arrivals_check(p))) {
		return false;
	}
	if (!p->verify_given) {
		opt->verify_full = opt->mode == CN_LOAD_INTEGRITY;
	}
	if (sends && opt->count == 0 && opt->duration_ns == 0) {
		if (opt->mode == CN_LOAD_THROUGHPUT || paced) {
			opt->duration_ns = CN_SEC(DEFAULT_SECONDS);
		} else {
			opt->count = DEFAULT_COUNT_TIMED;
		}
	}
	if (timed && !p->warmup_given) {
		opt->warmup = default_warmup(opt);
	}
	return true;
}

/* BYTES with an optional suffix K or M; *ret_end is the first character behind it. */
static bool bytes_parse(const char *arg, const char **ret_end, uint32_t *ret)
{
	char *end;

	if (arg[0] < '0' || arg[0] > '9') {
		return false;
	}
	errno = 0;
	unsigned long long n = strtoull(arg, &end, 10);
	unsigned long long unit = *end == 'K' ? 1024u : *end == 'M' ? 1048576u : 1u;
	if (unit != 1) {
		end++;
	}
	if (errno != 0 || n > CN_LOAD_SIZE_MAX / unit || n * unit < CN_LOAD_HEADER_LEN) {
		return false;
	}
	*ret = (uint32_t)(n * unit);
	*ret_end = end;
	return true;
}

static bool size_parse(struct parse *p, const char *arg)
{
	const char *end = arg;
	uint32_t min = 0;
	uint32_t max = 0;
	bool ok = bytes_parse(arg, &end, &min);

	max = min;
	if (ok && *end == '-') {
		ok = bytes_parse(end + 1, &end, &max);
	}
	if (!ok || *end != '\0' || min > max) {
		return complain(
			p, "--size: '%s' is not a length from 16 to 20M, or a range MIN-MAX", arg);
	}
	p->opt->size_min = min;
	p->opt->size_max = max;
	return true;
}

static bool verify_parse(struct parse *p, const char *arg)
{
	p->verify_given = true;
	p->opt->verify_full = strcmp(arg, "full") == 0;
	return p->opt->verify_full || strcmp(arg, "edges") == 0 ||
	       complain(p, "--verify: '%s' is neither edges nor full", arg);
}

static bool api_parse(struct parse *p, const char *arg)
{
	for (int i = 0; i < CN_LOAD_API_N; i++) {
		if (strcmp(arg, apis[i]) == 0) {
			p->opt->api = (enum cn_load_api_kind)i;
			return true;
		}
	}
	return complain(p, "--api: unknown API '%s'; --help lists them", arg);
}

static bool api_option_apply(struct parse *p, int c, const char *arg)
{
	uint64_t id = 0;

	if (c == OPT_API) {
		return api_parse(p, arg);
	}
	if (c == OPT_CONFIG) {
		p->opt->config_file = arg;
	} else if (c == OPT_ENGINES) {
		p->opt->engine_dir = arg;
	} else if (whole_parse(p, "--node", arg, 1, UINT32_MAX, &id)) {
		p->opt->node_id = (uint32_t)id;
	} else {
		return false;
	}
	return true;
}

static bool api_check(struct parse *p)
{
	const struct cn_load_options *opt = p->opt;
	bool embedded = opt->api == CN_LOAD_API_EMBEDDED;

	if (opt->api != CN_LOAD_API_CPG &&
		(opt->zero_copy || opt->size_max > CORONET_MESSAGE_MAX)) {
		return complain(p, "--api=%s sends at most %u bytes, and takes no --zero-copy",
			apis[opt->api], CORONET_MESSAGE_MAX);
	}
	if (embedded && opt->config_file == NULL) {
		return complain(p, "--api=embedded needs --config");
	}
	if (!embedded &&
		(opt->config_file != NULL || opt->engine_dir != NULL || opt->node_id != 0)) {
		return complain(p, "--config, --node and --engines need --api=embedded");
	}
	return true;
}

static bool group_parse(struct parse *p, const char *arg)
{
	size_t len = strlen(arg);

	if (len == 0 || len > CPG_MAX_NAME_LENGTH) {
		return complain(
			p, "--group: a name has 1 to %d bytes, not %zu", CPG_MAX_NAME_LENGTH, len);
	}
	p->opt->group = arg;
	return true;
}

static bool number_parse(
	struct parse *p, const char *name, const char *arg, double min, double max, double *ret)
{
	char *end;
	double n = strtod(arg, &end);

	if (end == arg || *end != '\0' || !isfinite(n) || n < min || n > max) {
		return complain(p, "%s: '%s' is not a number from %g to %.0f", name, arg, min, max);
	}
	*ret = n;
	return true;
}

static bool whole_parse(struct parse *p, const char *name, const char *arg, uint64_t min,
	uint64_t max, uint64_t *ret)
{
	if (!cn_integer_parse(arg, min, max, ret)) {
		return complain(p, "%s: '%s' is not a whole number from %llu to %llu", name, arg,
			(unsigned long long)min, (unsigned long long)max);
	}
	return true;
}

static bool seconds_parse(struct parse *p, const char *name, const char *arg, cn_ns *ret)
{
	double seconds = 0;

	if (!number_parse(p, name, arg, 0.001, SECONDS_MAX, &seconds)) {
		return false;
	}
	*ret = (cn_ns)(seconds * 1e9);
	return true;
}

/* Says what is wrong; always false, so that a check can end in it. */
static bool complain(struct parse *p, const char *format, ...)
{
	va_list args;

	/* Nothing is left to be done if the error stream itself fails. */
	(void)fputs("coronet-bench: ", p->err);
	va_start(args, format);
	(void)vfprintf(p->err, format, args);
	va_end(args);
	(void)fputs("\n", p->err);
	return false;
}
