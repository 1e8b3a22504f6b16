/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet serve`: one thread that reads the daemon once a second, and answers HTTP requests from
 * what it has read.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/serve/documents.h"
#include "apps/coronet/serve/embedded.h"
#include "apps/coronet/serve/group_timeline.h"
#include "apps/coronet/serve/http.h"
#include "apps/coronet/serve/listener.h"
#include "apps/coronet/serve/metrics.h"
#include "apps/coronet/serve/privileges.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/** The argument of a route whose document has two forms. */
struct form {
	const struct server *server;
	enum cn_detail detail;
};

struct server {
	struct form whole, folded;
	struct cn_http *http;
	int signal_fd;
	struct cn_reader reader;
	struct cn_timeline timeline;
	struct cn_group_timelines groups;
	char reported[sizeof((struct cn_reader *)0)->error]; /**< the last error; empty: none */
};

/* The documents. */

/** @return the Unix time at which the monotonic clock was 0 */
static cn_ns epoch_ns(void)
{
	return cn_clock_read(CLOCK_REALTIME) - cn_clock_now();
}

static void print_json(json_t *document, FILE *body)
{
	(void)json_dumpf(document, body, JSON_COMPACT | JSON_REAL_PRECISION(6));
	(void)fputc('\n', body);
	json_decref(document);
}

static bool render_metrics(const void *form, FILE *body)
{
	const struct form *f = form;

	cn_metrics_print(&f->server->reader, f->detail, cn_clock_now(), body);
	return true; /* Prometheus stores coronet_up 0 only from a successful scrape */
}

static bool render_status(const void *form, FILE *body)
{
	const struct form *f = form;
	const struct server *s = f->server;

	print_json(cn_documents_status(&s->reader, &s->timeline, f->detail, epoch_ns()), body);
	return s->reader.up;
}

static bool render_timeline(const void *server, FILE *body)
{
	const struct server *s = server;
	json_t *doc = cn_documents_timeline(&s->timeline, epoch_ns(), cn_clock_now());

	json_object_set_new(doc, "groups", cn_group_timelines_json(&s->groups, epoch_ns()));
	print_json(doc, body);
	return true;
}

static bool render_file(const void *file, FILE *body)
{
	const struct cn_embedded_file *f = file;

	(void)fwrite(f->data, 1, f->len, body);
	return true;
}

static void add_routes(struct server *s)
{
	const struct cn_http_route routes[] = {
		{"/metrics", METRICS_TYPE, render_metrics, &s->whole},
		{"/metrics/summary", METRICS_TYPE, render_metrics, &s->folded},
		{"/status.json", "application/json", render_status, &s->whole},
		{"/summary.json", "application/json", render_status, &s->folded},
		{"/timeline.json", "application/json", render_timeline, s},
	};

	s->whole = (struct form){s, CN_DETAIL_ALL};
	s->folded = (struct form){s, CN_DETAIL_FOLDED};
	for (size_t i = 0; i < CN_ARRAY_LEN(routes); i++) {
		cn_http_add(s->http, routes[i]);
	}
	for (const struct cn_embedded_file *f = cn_embedded_files; f->path != NULL; f++) {
		cn_http_add(
			s->http, (struct cn_http_route){f->path, f->content_type, render_file, f});
	}
}

/* The loop. */

/** Says once that the daemon cannot be read, and once that it can again. */
static void report_change(struct server *s)
{
	const char *error = s->reader.up ? "" : s->reader.error;

	if (strcmp(error, s->reported) != 0) {
		(void)fprintf(
			stderr, "coronet serve: %s\n", s->reader.up ? "The daemon is up." : error);
		(void)snprintf(s->reported, sizeof s->reported, "%s", error);
	}
}

/** @return false: a signal asks to stop */
static bool wait_until(const struct server *s, cn_ns deadline)
{
	struct pollfd fds[] = {
		{.fd = s->signal_fd, .events = POLLIN},
		{.fd = cn_http_fd(s->http), .events = POLLIN},
		{.fd = s->reader.fd, .events = POLLIN},
	};
	cn_ns now = cn_clock_now();
	cn_ns left = deadline - CN_MIN(now, deadline);

	(void)poll(fds, CN_ARRAY_LEN(fds), (int)((left + CN_MS(1) - 1) / CN_MS(1)));
	return fds[0].revents == 0;
}

static void run(struct server *s)
{
	cn_ns deadline;

	cn_reader_init(&s->reader, cn_attach_dir());
	do {
		cn_ns now = cn_clock_now();

		if (cn_reader_run(&s->reader, now)) {
			cn_timeline_add(
				&s->timeline, s->reader.up ? s->reader.counters : NULL, now);
			if (s->reader.up) {
				cn_group_timelines_add(&s->groups, &s->reader.status, now);
			}
			cn_http_invalidate(s->http);
			report_change(s);
		}
		deadline = cn_http_run(s->http, cn_clock_now());
	} while (wait_until(s, cn_ns_min(deadline, s->reader.deadline)));
	cn_reader_fini(&s->reader);
}

/* The start. */

/** @return a descriptor that SIGINT and SIGTERM make readable; -1 */
static int open_signals(void)
{
	sigset_t stop;

	(void)signal(SIGPIPE, SIG_IGN);
	(void)sigemptyset(&stop);
	(void)sigaddset(&stop, SIGINT);
	(void)sigaddset(&stop, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &stop, NULL);
	return signalfd(-1, &stop, SFD_CLOEXEC);
}

static int fail(const char *what, int error)
{
	(void)fprintf(stderr, "coronet serve: cannot %s: %s\n", what, strerrordesc_np(error));
	return CN_CMD_FAILED;
}

static void announce(const struct cn_listener *l)
{
	if (geteuid() == 0) {
		(void)fputs(
			"coronet serve: Running as root without capabilities, because the "
			"group " CN_ATTACH_STATUS_GROUP
			" is not available. Create it and restart the daemon to run as nobody.\n",
			stderr);
	}
	if (!l->is_loopback) {
		(void)fputs("coronet serve: Whoever reaches this address can read the cluster's "
			    "status. Restrict it with a firewall.\n",
			stderr);
	}
	(void)printf("Serving %s (metrics at %smetrics)\n", l->url, l->url);
	(void)fflush(stdout);
}

static int serve(const struct cn_listener *l)
{
	static struct server s; /* too large for the stack */
	int rc = cn_privileges_drop();

	if (rc != 0) {
		return fail("drop privileges", -rc);
	}
	s.signal_fd = open_signals();
	if (s.signal_fd < 0) {
		return fail("watch for signals", errno);
	}
	s.http = cn_http_open(l->fd, l->is_loopback);
	if (s.http == NULL) {
		return fail("start libmicrohttpd", errno);
	}
	add_routes(&s);
	announce(l);
	run(&s);
	cn_http_close(s.http);
	(void)close(s.signal_fd);
	return CN_CMD_OK;
}

int cn_cmd_serve(int argc, char **argv)
{
	static const struct option options[] = {{"listen", required_argument, NULL, 'l'}, {0}};
	const char *address = CN_LISTENER_DEFAULT;
	struct cn_listener listener;
	char errbuf[256];
	int opt;
	int rc;

	while ((opt = cn_args_option(argc, argv, "", options)) == 'l') {
		address = optarg;
	}
	if (opt != -1 || !cn_args_end_at(argc, argv, optind)) {
		return CN_CMD_USAGE;
	}
	rc = cn_listener_open(address, &listener, errbuf, sizeof errbuf);
	if (rc != 0) {
		(void)fprintf(stderr, "coronet serve: %s\n", errbuf);
		return rc == -EINVAL ? CN_CMD_USAGE : CN_CMD_FAILED;
	}
	return serve(&listener);
}
