/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The whole way of a file with the first, second, third ... allocation failing, until none fails
 * any more: each time a clean refusal, and nothing is left allocated.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/conf_reload.h"
#include "controlplane/config/schema/schema.h"
#include "tests/unit/support/fake_host.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* The linker sends every allocation of this program here. */
void *__real_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
void *__real_realloc(void *p, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *p, size_t size);

static unsigned fail_at; /* 0: none */
static unsigned n_allocs;

static bool fails(void)
{
	return fail_at != 0 && ++n_allocs == fail_at;
}

void *__wrap_malloc(size_t size)
{
	return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
	return fails() ? NULL : __real_calloc(n, size);
}

void *__wrap_realloc(void *p, size_t size)
{
	return fails() ? NULL : __real_realloc(p, size);
}

static const char text[] =
	"totem {\nversion: 2\ntransport: udp\ncluster_name: c\nclear_node_high_bit: on\ntokn: 1\n"
	"interface {\nlinknumber: 0\nmcastaddr: 239.1.1.1\nknet_transport: udp\n}\n}\n"
	"nodelist {\nnode {\nname: vm\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n"
	"node {\nname: b\nring0_addr: alpha\n}\n}\n"
	"logging {\nlogfile: /x\nlogger_subsys {\nsubsys: CPG\nlogfile: /y\n}\n"
	"logging_daemon {\nname: corosync\nsubsys: TOTEM\ndebug: on\n}\n}\n"
	"uidgid {\nuid: root\ngid: 5\n}\nsystem {\npriority: max\nstate_dir: /s\n}\n";

/* One run; everything is freed again, whatever failed. */
static int run(const char *path)
{
	struct cn_conf_env e;
	struct cn_conf_tree t = {0};
	struct cn_conf_diags d = {0};
	struct cn_conf c;
	struct cn_conf_changes ch = {0};
	struct cn_conf_diags again = {0};
	struct cn_conf_reload r;

	cn_fake_host(&e);
	int err = cn_conf_load(path, &e, &d, &t, &c);
	if (err == 0) {
		err = cn_conf_diff(&t, &t, &ch);
	}
	if (err == 0) {
		struct cn_conf_running run = {.file = path, .tree = &t, .conf = &c};
		err = cn_conf_reload_read(&run, &e, &again, &r);
	}
	if (err == 0) {
		cn_conf_reload_fini(&r);
	}
	if (err == 0 && (c.n_nodes != 2 || c.n_uids != 1 || d.n != 3)) {
		err = -EBADMSG; /* a success that lost something */
	}
	cn_conf_diff_fini(&ch);
	cn_conf_fini(&c);
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
	cn_conf_diag_fini(&again);
	return err;
}

static void cn_conf_load__kth_allocation_fails__refused_without_leak(void **state)
{
	char path[] = "/tmp/coronet-test-XXXXXX";
	int fd = mkstemp(path);
	int err = -ENOMEM;
	unsigned k = 0;

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(write(fd, text, sizeof text - 1), (ssize_t)sizeof text - 1);
	assert_int_equal(close(fd), 0);
	assert_int_equal(run(path), 0);
	while (err != 0) {
		n_allocs = 0;
		fail_at = ++k;
		err = run(path);
		fail_at = 0;
		if (err != 0 && err != -ENOMEM) {
			fail_msg("allocation %u: result %d", k, err);
		}
	}
	assert_true(k > 80); /* the loop has seen them all */
	assert_int_equal(remove(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_load__kth_allocation_fails__refused_without_leak),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
