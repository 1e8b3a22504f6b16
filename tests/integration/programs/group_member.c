/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * group_member GROUP: a native member that sends a few messages each millisecond, AGREED and SAFE,
 * and writes a line for each event until its input ends. groupcheck.py judges the lines:
 *
 *   S member                                   itself
 *   V ring seq quorate safe confirms members joined left     lists: with commas, or "-"
 *   M ring seq sender confirmed length text         text: the first word of the message
 *
 * The text of its own messages is "S" (SAFE) or "A" and a serial number.
 */
#include <coronet/coronet.h>

#include <ctype.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define BATCH 16u

static void print_list(const struct coronet_member *m, uint32_t n)
{
	printf(n == 0 ? " -" : " ");
	for (uint32_t i = 0; i < n; i++) {
		printf("%s%" PRIu32 ":%" PRIu32, i != 0 ? "," : "", m[i].node, m[i].pid);
	}
}

static void print_event(const struct coronet_event *ev)
{
	const char *text = ev->data;
	int n = 0;

	printf("%c %" PRIu64 " %" PRIu64, ev->type == CORONET_VIEW ? 'V' : 'M', ev->position.ring,
		ev->position.seq);
	if (ev->type == CORONET_VIEW) {
		printf(" %d %d %d", ev->view->quorate, ev->view->safe, ev->view->confirms);
		print_list(ev->view->members, ev->view->n_members);
		print_list(ev->view->joined, ev->view->n_joined);
		print_list(ev->view->left, ev->view->n_left);
		printf("\n");
		return;
	}
	while ((size_t)n < ev->len && n < 20 && isalnum((unsigned char)text[n])) {
		n++;
	}
	print_list(&ev->sender, 1);
	printf(" %d %zu %.*s\n", ev->confirmed, ev->len, n, text);
}

/** Sends one message if a millisecond has passed. Every seventh needs several frames. */
static cs_error_t send_next(coronet_group_t g)
{
	static uint32_t serial;
	static int64_t last_ms;
	bool safe = serial % 3 != 0;
	size_t len = serial % 7 == 0 ? 4000 : 32;
	struct timespec ts;
	cs_error_t err;
	int64_t ms;
	void *buf;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts);
	ms = (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
	if (ms == last_ms) {
		return CS_OK;
	}
	last_ms = ms;
	err = coronet_claim(g, len, &buf);
	if (err != CS_OK) {
		return err == CS_ERR_TRY_AGAIN ? CS_OK : err;
	}
	memset(buf, 0, len);
	(void)snprintf(buf, len, "%c%" PRIu32, safe ? 'S' : 'A', serial++);
	return coronet_commit(g, len, safe ? CORONET_SAFE : CORONET_AGREED);
}

static cs_error_t run(coronet_group_t g)
{
	struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.events = POLLIN}};
	cs_error_t err = coronet_fd(g, &fds[1].fd);

	while (err == CS_OK && fds[0].revents == 0) {
		struct coronet_event events[BATCH];
		size_t n;

		err = coronet_poll(g, events, BATCH, &n);
		for (size_t i = 0; i < n; i++) {
			print_event(&events[i]);
		}
		if (err == CS_OK && n == 0) {
			err = send_next(g);
			(void)fflush(stdout);
			(void)poll(fds, 2, 1);
		}
	}
	return err;
}

int main(int argc, char **argv)
{
	struct coronet_member self;
	coronet_group_t g = 0;
	cs_error_t err = CS_ERR_TRY_AGAIN;

	while (argc == 2 && (err = coronet_join(argv[1], &g)) == CS_ERR_TRY_AGAIN) {
		(void)usleep(1000);
	}
	if (err == CS_OK && coronet_self(g, &self) == CS_OK) {
		printf("S");
		print_list(&self, 1);
		printf("\n");
		err = run(g);
		(void)coronet_leave(g);
	}
	if (err != CS_OK) {
		(void)fprintf(stderr, "group_member: %s\n", cs_strerror(err));
	}
	return err != CS_OK;
}
