/* SPDX-License-Identifier: BSD-3-Clause */
/* The examples' commands and load generator. Only console_run() is needed for replication. */
#include "console.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define IN_FLIGHT  64u
#define LATENCY_US 100000u /* longer latencies count as this */
/** Far more writes than are ever applied and not done: 512 KiB, at 40 bytes each. */
#define RESULTS 65536u

static struct {
	uint64_t number, id, quantity;
} results[RESULTS];

static struct {
	char text[4096];
	size_t len;
	uint64_t next_read_us;
} input;

/** The made-up writes. Those under way are sent[n_done % IN_FLIGHT] and the following. */
static struct {
	uint64_t rate, due_ns;
	uint64_t n_sent, n_done;
	struct {
		uint64_t number, at_us;
	} sent[IN_FLIGHT];
} load;

static struct {
	uint64_t since_us, last_us, pause_us, n_ok;
	uint32_t by_latency[LATENCY_US + 1];
} meter;

static uint64_t now_us(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static void reset_meter(void)
{
	memset(&meter, 0, sizeof meter);
	meter.since_us = meter.last_us = now_us();
}

static uint32_t percentile(uint64_t percent)
{
	uint64_t n = 0;
	uint32_t us = 0;

	while ((n += meter.by_latency[us]) * 100 < meter.n_ok * percent) {
		us++;
	}
	return us;
}

static void report(void)
{
	uint64_t now = now_us();
	uint64_t pause =
		now - meter.last_us > meter.pause_us ? now - meter.last_us : meter.pause_us;

	printf("writes=%" PRIu64 " per_second=%" PRIu64 " p50_us=%" PRIu32 " p99_us=%" PRIu32
	       " pause_us=%" PRIu64 "\n",
		meter.n_ok, meter.n_ok * 1000000 / (now - meter.since_us + 1), percentile(50),
		percentile(99), pause);
	reset_meter();
}

static void print_status(const struct coronet_replica_status *s)
{
	static const char *const states[] = {"", "waiting", "loading", "no_quorum", "ready"};

	printf("state=%s replicas=%" PRIu32 " current=%" PRIu32 " index=%" PRIu64 " donor=%" PRIu32
	       " loaded=%" PRIu64 " backlog=%" PRIu64 " restarts=%" PRIu64 " refused=%" PRIu64
	       " rollbacks=%" PRIu64 " reason=%" PRIu32 " epoch=%" PRIu64 " logged=%" PRIu64
	       " sequencer=%" PRIu32 "\n",
		states[s->state], s->replicas, s->current, s->index, s->donor.node, s->loaded,
		s->backlog, s->restarts, s->refused, s->rollbacks, s->reason, s->epoch, s->logged,
		s->sequencer);
}

static void execute(coronet_group_t group, const struct console_service *service, const char *line)
{
	struct coronet_replica_status status;
	uint64_t number = 0;
	cs_error_t rc = coronet_replica_status(group, &status);

	if (rc == CS_OK && strcmp(line, "status") == 0) {
		print_status(&status);
	} else if (strcmp(line, "why") == 0) {
		puts(coronet_replica_explain(group));
	} else if (strcmp(line, "report") == 0) {
		report();
	} else if (console_parse(line, "load", &number, 1, 1000000000)) {
		load.rate = number;
		number = 0;
		reset_meter();
		puts("ok");
	} else if (rc == CS_OK) {
		/* The state of a replica that is not ready is partial, or out of date. */
		rc = status.state == CORONET_REPLICA_READY ? service->command(line, &number)
							   : CS_ERR_TRY_AGAIN;
	}
	if (rc == CS_ERR_NOT_SUPPORTED) {
		printf("error: no such command, or a bad argument: %.60s\n", line);
	} else if (rc != CS_OK) {
		printf("error: %s\n", cs_strerror(rc));
	} else if (number != 0) {
		printf("sent %" PRIu64 "\n", number);
	}
}

static bool read_commands(coronet_group_t group, const struct console_service *service)
{
	struct pollfd in = {.fd = STDIN_FILENO, .events = POLLIN};
	ssize_t n;
	char *end;

	if (poll(&in, 1, 0) != 1) {
		return true;
	}
	if (input.len == sizeof input.text) {
		(void)fprintf(stderr, "a command is longer than %zu bytes\n", input.len - 1);
		exit(2);
	}
	n = read(STDIN_FILENO, input.text + input.len, sizeof input.text - input.len);
	input.len += n > 0 ? (size_t)n : 0;
	while ((end = memchr(input.text, '\n', input.len)) != NULL) {
		*end++ = '\0';
		execute(group, service, input.text);
		input.len -= (size_t)(end - input.text);
		memmove(input.text, end, input.len);
	}
	return n > 0;
}

bool console_options(const char *replicas, char **argv, struct coronet_replica_config *config)
{
	uint64_t n;

	if (!console_parse(replicas, "", &n, 1, CORONET_REPLICAS_MAX) || n == 0) {
		return false;
	}
	config->replicas = (uint32_t)n;
	for (; *argv != NULL; argv++) {
		bool may_serve = config->query != NULL && argv[1] != NULL;

		if (strcmp(*argv, "--dir") == 0 && argv[1] != NULL) {
			config->directory = *++argv;
		} else if (strcmp(*argv, "--listen") == 0 && may_serve) {
			config->listen = *++argv;
		} else if (strcmp(*argv, "--key") == 0 && may_serve) {
			config->key_file = *++argv;
		} else if (strcmp(*argv, "--read-key") == 0 && may_serve) {
			config->read_key_file = *++argv;
		} else if (strcmp(*argv, "--cert") == 0 && may_serve) {
			config->cert_file = *++argv;
		} else if (strcmp(*argv, "--private-key") == 0 && may_serve) {
			config->private_key_file = *++argv;
		} else if (strcmp(*argv, "--ca") == 0 && may_serve) {
			config->ca_file = *++argv;
		} else if (strcmp(*argv, "--access") == 0 && may_serve) {
			config->access_file = *++argv;
		} else if (strcmp(*argv, "--no-sync") == 0) {
			config->no_sync = true;
		} else if (strcmp(*argv, "--bootstrap") == 0) {
			config->bootstrap = true;
		} else {
			return false;
		}
	}
	return true;
}

int console_end(const char *program, coronet_group_t group, cs_error_t rc)
{
	const char *why = coronet_replica_explain(group);

	if (rc != CS_OK) {
		(void)fprintf(
			stderr, "%s: %s%s%s\n", program, cs_strerror(rc), *why ? ": " : "", why);
	}
	(void)coronet_leave(group);
	return rc != CS_OK;
}

bool console_serve(coronet_group_t group, const struct console_service *service)
{
	uint64_t now = now_us();
	bool more = true;

	if (load.due_ns / 1000 + 10000 < now) {
		load.due_ns = now * 1000; /* no burst after a pause */
	}
	while (load.rate != 0 && load.due_ns / 1000 <= now &&
		load.n_sent - load.n_done < IN_FLIGHT &&
		service->make_up(&load.sent[load.n_sent % IN_FLIGHT].number) == CS_OK) {
		load.sent[load.n_sent++ % IN_FLIGHT].at_us = now;
		load.due_ns += 1000000000 / load.rate;
	}
	if (now >= input.next_read_us) {
		input.next_read_us = now + 1000;
		more = read_commands(group, service);
		(void)fflush(stdout);
	}
	return more;
}

bool console_done(uint64_t number, cs_error_t result)
{
	if (load.n_done == load.n_sent || load.sent[load.n_done % IN_FLIGHT].number != number) {
		return true;
	}
	uint64_t now = now_us();
	uint64_t latency = now - load.sent[load.n_done++ % IN_FLIGHT].at_us;

	if (result == CS_OK) {
		meter.n_ok++;
		meter.by_latency[latency < LATENCY_US ? latency : LATENCY_US]++;
		meter.pause_us =
			now - meter.last_us > meter.pause_us ? now - meter.last_us : meter.pause_us;
		meter.last_us = now;
	}
	return false;
}

void console_result(uint64_t number, uint64_t id, uint64_t quantity)
{
	if (number != 0) {
		results[number % RESULTS].number = number;
		results[number % RESULTS].id = id;
		results[number % RESULTS].quantity = quantity;
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	if (!console_done(number, result)) {
		return;
	}
	printf("%s %" PRIu64, result == CS_OK ? "done" : "unknown", number);
	if (result == CS_OK && results[number % RESULTS].number == number) {
		printf(" id=%" PRIu64 " quantity=%" PRIu64, results[number % RESULTS].id,
			results[number % RESULTS].quantity);
	}
	putchar('\n');
}

int console_run(const char *name, coronet_group_t *group, struct coronet_replica_config *config,
	const struct console_service *service)
{
	cs_error_t rc = coronet_join(name, group);

	config->rejoin = true;
	config->done = done;
	if (rc == CS_OK) {
		rc = coronet_replicate(*group, config);
	}
	while (rc == CS_OK && console_serve(*group, service)) {
		rc = coronet_replica_poll(*group, 2, NULL);
	}
	return console_end(name, *group, rc);
}

const char *console_line(const void *data, size_t len)
{
	static char line[80];

	if (len == 0 || len >= sizeof line || memchr(data, '\0', len) != NULL) {
		return "";
	}
	line[len] = '\0';
	return memcpy(line, data, len);
}

bool console_parse(const char *line, const char *word, uint64_t *numbers, int n, uint64_t max)
{
	if (strncmp(line, word, strlen(word)) != 0) {
		return false;
	}
	line += strlen(word);
	for (int i = 0; i < n; i++) {
		char *end;

		line += strspn(line, " ");
		if (*line < '0' || *line > '9' || (numbers[i] = strtoull(line, &end, 10)) > max) {
			return false;
		}
		line = end;
	}
	return *line == '\0';
}

void *console_must(void *p)
{
	if (p == NULL) {
		(void)fputs("out of memory\n", stderr);
		exit(1);
	}
	return p;
}
