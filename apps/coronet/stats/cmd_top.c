/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet top`: what the ring does now, as this node sees it. On a terminal the screen is written
 * anew each time; into a file or a pipe each look is a block of lines.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/stats/keyboard.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/stats/render.h"
#include "apps/coronet/stats/top_members.h"
#include "apps/coronet/status/status_text.h"
#include "controlplane/status/status_page.h"
#include "dataplane/core/senders.h"
#include "ipc-shm/proto/attach.h"
#include "rings/base/clock.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/** A daemon that has written nothing for so long has ended, or hangs: at rest with a long token
 * timeout it may sleep for 10 s. */
#define SILENT_NS 20000000000u

struct options {
	double interval_s;
	unsigned long count; /**< looks; 0: without end */
	enum cn_detail detail;
};

static bool take_options(int argc, char **argv, struct options *ret)
{
	static const struct option options[] = {{"interval", required_argument, NULL, 'i'},
		{"count", required_argument, NULL, 'c'}, {"all", no_argument, NULL, 'a'}, {0}};
	int opt;

	*ret = (struct options){.interval_s = 1};
	while ((opt = cn_args_option(argc, argv, "", options)) != -1) {
		char *end;

		if (opt == 'a') {
			ret->detail = CN_DETAIL_ALL;
		} else if (opt == 'i') {
			ret->interval_s = strtod(optarg, &end);
			if (*end != '\0' || !(ret->interval_s >= 0.1 && ret->interval_s <= 3600)) {
				return cn_args_refuse(
					"--interval must be 0.1 to 3600 seconds, not \"%s\"",
					optarg);
			}
		} else if (opt == 'c') {
			ret->count = strtoul(optarg, &end, 10);
			if (*end != '\0' || ret->count == 0) {
				return cn_args_refuse(
					"--count must be a number above 0, not \"%s\"", optarg);
			}
		} else {
			return false;
		}
	}
	return cn_args_end_at(argc, argv, optind);
}

/** What is seen at one time. */
struct sight {
	struct cn_render_sample all;
	struct cn_senders senders;
};

/** Can a client still attach? */
static bool is_served(void)
{
	int fd = cn_attach_connect(cn_attach_dir());

	return fd >= 0 && close(fd) == 0;
}

/** @return false: the daemon has ended, or has written nothing for a while */
static bool look(const struct cn_pages *pages, struct sight *ret)
{
	const struct cn_senders_page *p = cn_pages_find(pages, CN_STATUS_PAGE_COUNTERS, sizeof *p);
	const struct cn_ipc_page *ipc = cn_pages_find(pages, CN_ATTACH_PAGE_IPC, sizeof *ipc);
	uint64_t written = 0;

	*ret = (struct sight){0};
	if (p != NULL) {
		cn_render_sample(&p->stats, &ret->all);
		ret->senders = p->senders;
		written = __atomic_load_n(&p->stats.updated_ns, __ATOMIC_RELAXED); /* a time */
	}
	if (ipc != NULL) {
		ret->all.clients = __atomic_load_n(&ipc->stats.clients, __ATOMIC_RELAXED);
		ret->all.backlog = __atomic_load_n(&ipc->stats.backlog, __ATOMIC_RELAXED);
	}
	ret->all.ns = cn_clock_now();
	return ret->all.ns < written + SILENT_NS && is_served();
}

static void print_rates(const struct cn_render_sample *from, const struct cn_render_sample *to)
{
	struct cn_render_rates r = cn_render_rates(from, to);

	(void)printf("\n%-22s%14.1f us   %14.0f /s", "token rotation", r.rotation_us, r.rotations);
	if (to->holder != 0) {
		(void)printf("; now parked at node %llu", (unsigned long long)to->holder);
	}
	(void)putchar('\n');
	(void)printf("%-22s%14.0f /s   %14.0f /s from this node\n", "messages", r.messages, r.sent);
	(void)printf("%-22s%14.2f MB/s %14.2f MB/s sent\n", "received", r.rx_bytes / 1e6,
		r.tx_bytes / 1e6);
	(void)printf("%-22s%14.1f /s\n", "retransmits", r.retransmits);
	(void)printf("%-22s%14.0f %%    %14llu of %llu frames\n", "window", r.window_fill * 100,
		(unsigned long long)to->window_held, (unsigned long long)to->window_size);
	(void)printf("%-22s%14llu      %14.2f MB queued for slow clients\n", "clients",
		(unsigned long long)to->clients, (double)to->backlog / 1e6);
}

/** The rates come from the counters, so they are shown for a daemon of any version. */
static void show(const struct cn_pages *pages, enum cn_detail detail, const struct sight *from,
	const struct sight *to)
{
	static struct cn_status s;
	char errbuf[256];

	if (cn_pages_read_status(pages, &s, errbuf, sizeof errbuf) != 0) {
		(void)printf("no status: %s\n", errbuf);
		print_rates(&from->all, &to->all);
		return;
	}
	(void)printf("state: %s\n", cn_status_text_state(&s));
	(void)printf("ring: %s\n", cn_status_text_ring(&s).text);
	cn_top_members_print(
		&s, detail, &from->senders, &to->senders, to->all.ns - from->all.ns, stdout);
	print_rates(&from->all, &to->all);
	(void)printf("%-22s%14u %%    %14u %% submit queue (fullest of each)\n", "delivery queue",
		s.delivery_fill, s.submit_fill);
}

int cn_cmd_top(int argc, char **argv)
{
	static struct sight from;
	static struct sight to;
	struct cn_pages pages;
	struct options o;
	char errbuf[256];
	bool terminal = isatty(STDOUT_FILENO) == 1;

	if (!take_options(argc, argv, &o)) {
		return CN_CMD_USAGE;
	}
	if (cn_pages_open(&pages, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet top: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	bool lives = look(&pages, &from);
	for (unsigned long n = 0; lives && (o.count == 0 || n < o.count); n++) {
		if (cn_keyboard_wait_quit((cn_ns)(o.interval_s * 1e9))) {
			break;
		}
		lives = look(&pages, &to);
		(void)fputs(terminal ? "\033[H\033[J" : (n != 0 ? "\n" : ""), stdout);
		show(&pages, o.detail, &from, &to);
		(void)fputs(terminal ? "\nPress q to quit.\n" : "", stdout);
		(void)fflush(stdout);
		from = to;
	}
	cn_pages_close(&pages);
	if (!lives) {
		(void)fputs("coronet top: the daemon has exited or is not responding\n", stderr);
		return CN_CMD_FAILED;
	}
	return CN_CMD_OK;
}
