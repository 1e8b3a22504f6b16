/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends messages from a buffer of cpg_zcb_alloc(). Joins a group alone, sends, receives its own
 * messages back and checks them. Corosync 3.1.7 shares such a buffer with its daemon and waits for
 * it at each message; Coronet copies the message into the submit ring like any other, and does not.
 *
 *     zero_copy [BYTES [COUNT]]      length (default 100000, at most 1000000) and number (1000)
 *
 * Builds against Corosync's library too. For Coronet's:
 *
 *     lib=/usr/local/lib/x86_64-linux-gnu/coronet
 *     cc zero_copy.c -Wl,-rpath,$lib \
 *         $(PKG_CONFIG_PATH=$lib/pkgconfig pkg-config --cflags --libs libcpg)
 */
#include <corosync/cpg.h>

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** What the callback has seen. */
struct received {
	unsigned long n;
	unsigned long n_bad;
	size_t len;
};

/* Message number n consists of this byte: a buffer reused too early would show. */
static unsigned char pattern(unsigned long n)
{
	return (unsigned char)(n * 7u + 1u);
}

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	const unsigned char *p = msg;
	struct received *r;
	void *context;

	(void)name;
	(void)nodeid;
	(void)pid;
	if (cpg_context_get(handle, &context) != CS_OK) {
		return;
	}
	r = context;
	if (len != r->len || p[0] != pattern(r->n) || memcmp(p, p + 1, len - 1) != 0) {
		r->n_bad++;
	}
	r->n++;
}

/* Waits for at most a millisecond and takes what is there. */
static bool take(cpg_handle_t handle)
{
	struct pollfd pfd = {.events = POLLIN};

	if (cpg_fd_get(handle, &pfd.fd) != CS_OK) {
		return false;
	}
	return poll(&pfd, 1, 1) <= 0 || cpg_dispatch(handle, CS_DISPATCH_ALL) == CS_OK;
}

static bool run(cpg_handle_t handle, struct received *r, unsigned char *buf, unsigned long count)
{
	unsigned long n_sent = 0;

	while (r->n < count) {
		if (n_sent < count) {
			/* Ours again as soon as the call has returned, whatever it returned. */
			memset(buf, pattern(n_sent), r->len);
			cs_error_t rc = cpg_zcb_mcast_joined(handle, CPG_TYPE_AGREED, buf, r->len);
			if (rc == CS_OK) {
				n_sent++;
			} else if (rc != CS_ERR_TRY_AGAIN) {
				fprintf(stderr, "zero_copy: cannot send (error %d)\n", (int)rc);
				return false;
			}
		}
		if (!take(handle)) {
			fprintf(stderr, "zero_copy: the daemon has ended\n");
			return false;
		}
	}
	return true;
}

int main(int argc, char **argv)
{
	static const struct cpg_name group = {.length = 9, .value = "zero_copy"};
	cpg_model_v1_data_t model = {.model = CPG_MODEL_V1, .cpg_deliver_fn = on_message};
	struct received r = {.len = argc > 1 ? strtoul(argv[1], NULL, 10) : 100000};
	unsigned long count = argc > 2 ? strtoul(argv[2], NULL, 10) : 1000;
	struct timespec begin;
	struct timespec end;
	cpg_handle_t handle;
	void *buf = NULL;
	bool good = false;

	if (r.len < 1 || r.len > 1000000 || argc > 3) {
		fprintf(stderr, "usage: zero_copy [BYTES [COUNT]], BYTES from 1 to 1000000\n");
		return 2;
	}
	if (cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, &r) != CS_OK) {
		fprintf(stderr, "zero_copy: cannot connect to the daemon\n");
		return 1;
	}
	if (cpg_join(handle, &group) != CS_OK || cpg_zcb_alloc(handle, r.len, &buf) != CS_OK) {
		fprintf(stderr, "zero_copy: cannot join, or no buffer\n");
		goto out;
	}
	clock_gettime(CLOCK_MONOTONIC, &begin);
	good = run(handle, &r, buf, count);
	clock_gettime(CLOCK_MONOTONIC, &end);
	double seconds =
		(double)(end.tv_sec - begin.tv_sec) + (double)(end.tv_nsec - begin.tv_nsec) / 1e9;
	printf("%lu messages of %zu bytes in %.3f s: %.1f MB/s, %lu bad\n", r.n, r.len, seconds,
		(double)r.n * (double)r.len / seconds / 1e6, r.n_bad);
	cpg_zcb_free(handle, buf);
out:
	cpg_finalize(handle);
	return good && r.n_bad == 0 ? 0 : 1;
}
