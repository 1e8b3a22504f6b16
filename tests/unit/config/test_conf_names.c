/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Names that were asked for: remembered, renewed, and learned by a thread that may take too long.
 */
#include "controlplane/config/resolve/conf_learn.h"
#include "controlplane/config/resolve/conf_names.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** A resolver that answers when it is told to. */
static bool waits;
static sem_t answer;
int __real_getaddrinfo(
	const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **ret);
int __wrap_getaddrinfo(
	const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **ret);

int __wrap_getaddrinfo(
	const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **ret)
{
	if (waits) {
		(void)sem_wait(&answer);
	}
	return __real_getaddrinfo(node, service, hints, ret);
}

static union cn_conf_sockaddr address(const char *text)
{
	union cn_conf_sockaddr a = {0};

	a.in.sin_family = AF_INET;
	assert_int_equal(inet_pton(AF_INET, text, &a.in.sin_addr), 1);
	return a;
}

#define ENTRY(kind, ...) (&(struct cn_conf_answer){.what = CN_CONF_ASKED_##kind, __VA_ARGS__})
#define ADD(names, ...)  cn_conf_names_add(names, ENTRY(__VA_ARGS__))
#define FIND(names, ...) cn_conf_names_find(names, ENTRY(__VA_ARGS__))

static void expect_addr(const struct cn_conf_names *n, const char *name, const char *wanted)
{
	const struct cn_conf_answer *got = FIND(n, ADDR, .text = name, .version = CN_CONF_IPV4);
	union cn_conf_sockaddr a = address(wanted != NULL ? wanted : "0.0.0.0");

	assert_non_null(got);
	assert_int_equal(got->found, wanted != NULL);
	assert_true(wanted == NULL || cn_conf_addr_equal(&got->addr, &a));
}

static void cn_conf_names_find__added__found_of_that_kind_only(void **state)
{
	struct cn_conf_names n = {0};
	union cn_conf_sockaddr a = address("10.0.0.1");
	char name[64];

	(void)state;
	assert_null(FIND(NULL, ADDR, .text = "one", .version = CN_CONF_IPV4));
	for (int i = 0; i < 40; i++) {
		(void)snprintf(name, sizeof name, "other%d", i);
		ADD(&n, ADDR, .text = name, .version = CN_CONF_IPV4);
	}
	ADD(&n, ADDR, .text = "one", .version = CN_CONF_IPV4, .addr = a, .found = true);
	ADD(&n, NAME, .addr = a, .text = "one.example", .found = true);
	expect_addr(&n, "one", "10.0.0.1");
	expect_addr(&n, "other39", NULL);
	assert_null(FIND(&n, ADDR, .text = "one", .version = CN_CONF_IPV6));
	assert_true(FIND(&n, NAME, .addr = a)->found);
	assert_string_equal(FIND(&n, NAME, .addr = a)->text, "one.example");
	a = address("10.0.0.2");
	assert_null(FIND(&n, NAME, .addr = a));
	ADD(&n, NAME, .addr = a);
	assert_false(FIND(&n, NAME, .addr = a)->found);
	cn_conf_names_fini(&n);
}

static void cn_conf_names_renew__newer_answers__only_what_was_found_replaces(void **state)
{
	struct cn_conf_names n = {0};
	struct cn_conf_names fresh = {0};
	union cn_conf_sockaddr a = address("10.0.0.1");
	union cn_conf_sockaddr b = address("10.0.0.2");
	uint32_t id = 7;

	(void)state;
	ADD(&n, ADDR, .text = "moved", .version = CN_CONF_IPV4, .addr = a, .found = true);
	ADD(&n, ADDR, .text = "lost", .version = CN_CONF_IPV4, .addr = a, .found = true);
	ADD(&n, ADDR, .text = "kept", .version = CN_CONF_IPV4, .addr = a, .found = true);
	ADD(&n, USER, .text = "gone", .id = id, .found = true);
	ADD(&n, GROUP, .text = "gone", .id = id, .found = true);
	ADD(&fresh, USER, .text = "gone");
	ADD(&fresh, ADDR, .text = "moved", .version = CN_CONF_IPV4, .addr = b, .found = true);
	ADD(&fresh, ADDR, .text = "lost", .version = CN_CONF_IPV4);
	ADD(&fresh, ADDR, .text = "new", .version = CN_CONF_IPV4, .addr = b, .found = true);
	cn_conf_names_renew(&n, &fresh);
	assert_int_equal(fresh.n, 0);
	expect_addr(&n, "moved", "10.0.0.2");
	expect_addr(&n, "lost", "10.0.0.1");
	expect_addr(&n, "kept", "10.0.0.1");
	expect_addr(&n, "new", "10.0.0.2");
	assert_false(FIND(&n, USER, .text = "gone")->found);
	assert_true(FIND(&n, GROUP, .text = "gone")->found);
	assert_int_equal(FIND(&n, GROUP, .text = "gone")->id, 7);
	cn_conf_names_fini(&n);
}

static void cn_conf_names_copy__then_renewed__the_first_list_is_as_it_was(void **state)
{
	struct cn_conf_names n = {0};
	struct cn_conf_names copy = {0};
	struct cn_conf_names fresh = {0};
	union cn_conf_sockaddr a = address("10.0.0.1");
	union cn_conf_sockaddr b = address("10.0.0.2");

	(void)state;
	ADD(&n, ADDR, .text = "moved", .version = CN_CONF_IPV4, .addr = a, .found = true);
	ADD(&n, NAME, .addr = a);
	cn_conf_names_copy(&n, &copy);
	ADD(&fresh, ADDR, .text = "moved", .version = CN_CONF_IPV4, .addr = b, .found = true);
	cn_conf_names_renew(&copy, &fresh);
	assert_int_equal(copy.n, 2);
	expect_addr(&copy, "moved", "10.0.0.2");
	cn_conf_names_fini(&copy);
	expect_addr(&n, "moved", "10.0.0.1");
	cn_conf_names_fini(&n);
}

static void cn_conf_env_system__silent__nobody_is_asked(void **state)
{
	struct cn_conf_diags d = {0};
	union cn_conf_sockaddr a;
	union cn_conf_sockaddr known = address("10.0.0.7");
	struct cn_conf_env e;
	char name[64];
	uint32_t id = 7;

	(void)state;
	assert_int_equal(cn_conf_env_system(&e, &d), 0);
	/* Asked once, remembered then. */
	assert_int_equal(e.user(&e, "root", &id), 0);
	assert_int_equal(id, 0);
	e.silent = true;
	id = 7;
	assert_int_equal(e.user(&e, "root", &id), 0);
	assert_int_equal(id, 0);
	assert_int_equal(e.group(&e, "root", &id), -ENOENT);
	/* This name has an address on every host. */
	assert_int_equal(e.resolve(&e, "localhost", CN_CONF_IPV4, &a), -ENOENT);
	assert_int_equal(e.resolve(&e, "10.1.2.3", CN_CONF_IPV4, &a), 0);
	a = address("127.0.0.1");
	assert_int_equal(e.reverse(&e, &a, name, sizeof name), -ENOENT);
	ADD(e.names, ADDR, .text = "localhost", .version = CN_CONF_IPV4, .addr = known,
		.found = true);
	assert_int_equal(e.resolve(&e, "localhost", CN_CONF_IPV4, &a), 0);
	assert_true(cn_conf_addr_equal(&a, &known));
	cn_conf_env_fini(&e);
	cn_conf_diag_fini(&d);
}

/** A file with one name in it. */
static void write_file(char *path)
{
	static const char text[] = "totem {\n\tversion: 2\n\ttransport: udpu\n}\nnodelist {\n"
				   "\tnode {\n\t\tnodeid: 1\n\t\tring0_addr: localhost\n\t}\n}\n";
	int fd = mkstemp(path);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, text, sizeof text - 1), sizeof text - 1);
	(void)close(fd);
}

static void wait_learned(const struct cn_conf_learn *l)
{
	struct pollfd p = {.fd = cn_conf_learn_fd(l), .events = POLLIN};

	assert_int_equal(poll(&p, 1, 60000), 1);
}

static void cn_conf_learn_begin__file__its_names_are_known(void **state)
{
	char path[] = "/tmp/conf_names_XXXXXX";
	struct cn_conf_names n = {0};
	struct cn_conf_env like = {.nodeid = 1};
	struct cn_conf_learn *l;

	(void)state;
	write_file(path);
	assert_int_equal(cn_conf_learn_begin(path, &like, &l), 0);
	wait_learned(l);
	assert_true(cn_conf_learn_done(l));
	assert_int_equal(cn_conf_learn_end(l, &n), 0);
	assert_true(FIND(&n, ADDR, .text = "localhost", .version = CN_CONF_IPV6_4)->found);
	cn_conf_names_fini(&n);
	(void)unlink(path);
}

static void cn_conf_learn_end__resolver_is_silent__names_are_what_they_were(void **state)
{
	char path[] = "/tmp/conf_names_XXXXXX";
	struct cn_conf_names n = {0};
	struct cn_conf_env like = {.nodeid = 1};
	union cn_conf_sockaddr a = address("10.0.0.1");
	struct cn_conf_learn *l;

	(void)state;
	write_file(path);
	ADD(&n, ADDR, .text = "localhost", .version = CN_CONF_IPV4, .addr = a, .found = true);
	assert_int_equal(sem_init(&answer, 0, 0), 0);
	waits = true;
	assert_int_equal(cn_conf_learn_begin(path, &like, &l), 0);
	assert_false(cn_conf_learn_done(l));
	assert_int_equal(cn_conf_learn_end(l, &n), -ETIMEDOUT);
	assert_int_equal(cn_conf_learn_end(NULL, &n), -ETIMEDOUT);
	assert_int_equal(n.n, 1);
	expect_addr(&n, "localhost", "10.0.0.1");
	for (int i = 0; i < 100; i++) {
		assert_int_equal(sem_post(&answer), 0); /* so that the thread goes on, and ends */
	}
	(void)unlink(path);
	cn_conf_names_fini(&n);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cn_conf_names_find__added__found_of_that_kind_only),
		cmocka_unit_test(cn_conf_names_renew__newer_answers__only_what_was_found_replaces),
		cmocka_unit_test(cn_conf_names_copy__then_renewed__the_first_list_is_as_it_was),
		cmocka_unit_test(cn_conf_env_system__silent__nobody_is_asked),
		cmocka_unit_test(cn_conf_learn_begin__file__its_names_are_known),
		cmocka_unit_test(cn_conf_learn_end__resolver_is_silent__names_are_what_they_were),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
