/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reloads, and the questions before them, with a resolver that answers when the test says so. The
 * planes and the log are of paper; the file, the keys and the turns of the loop are real.
 */
#include "controlplane/host/reload/resolver.h"

#include "controlplane/cmap/cmap_store.h"
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/host/reload/reload.h"
#include "controlplane/log/log.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define TAG 5u
#define FILE_HEAD                                                                           \
	"totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\nnodeid: 1\nname: a\n" \
	"ring0_addr: 127.0.0.1\n}\n"

/** The resolver. */
struct cn_conf_learn {
	int fd;
	bool done;
	struct cn_conf_names says;
};

static struct cn_conf_learn *asked; /**< NULL: no question runs */
static unsigned n_questions;
static int no_question; /**< what stands against one */

static char path[] = "/tmp/coronet-test-XXXXXX";
static struct cn_conf_env host;
static struct cn_conf_tree tree;
static struct cn_conf conf;
static struct cn_reload c;
static struct cn_cmap_store *keys;
static int epfd;
static cn_ns now;
static char lines[8192];
static unsigned n_log_reconf;
static int log_reconf;
static unsigned n_reloaded;
static int reloaded; /**< of the last */
static unsigned n_looked;
static int looked; /**< of the last */

int cn_conf_learn_begin(
	const char *file, const struct cn_conf_env *like, struct cn_conf_learn **ret)
{
	assert_string_equal(file, path);
	assert_ptr_equal(like, &host);
	assert_null(asked); /* one at a time */
	if (no_question != 0) {
		return no_question;
	}
	asked = calloc(1, sizeof *asked);
	assert_non_null(asked);
	asked->fd = eventfd(0, EFD_CLOEXEC);
	n_questions++;
	*ret = asked;
	return 0;
}

int cn_conf_learn_fd(const struct cn_conf_learn *l)
{
	return l->fd;
}

bool cn_conf_learn_done(struct cn_conf_learn *l)
{
	return l->done;
}

int cn_conf_learn_end(struct cn_conf_learn *l, struct cn_conf_names *names)
{
	int rc = l != NULL && l->done ? 0 : -ETIMEDOUT;

	if (rc == 0) {
		cn_conf_names_renew(names, &l->says);
	}
	if (l != NULL) {
		cn_conf_names_fini(&l->says);
		(void)close(l->fd);
		free(l);
		asked = NULL;
	}
	return rc;
}

/** The resolver answers. name: NULL, there was none in the file. */
static void answer(const char *name)
{
	union cn_conf_sockaddr a = {.in.sin_family = AF_INET};
	uint64_t one = 1;

	assert_non_null(asked);
	assert_int_equal(inet_pton(AF_INET, "10.1.1.2", &a.in.sin_addr), 1);
	if (name != NULL) {
		cn_conf_names_add(&asked->says, &(struct cn_conf_answer){.what = CN_CONF_ASKED_ADDR,
							.text = name,
							.addr = a,
							.version = conf.totem.ip_version,
							.found = true});
	}
	asked->done = true;
	assert_int_equal(write(asked->fd, &one, sizeof one), sizeof one);
}

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	size_t at = strlen(lines);
	va_list ap;

	(void)subsys;
	(void)priority;
	va_start(ap, fmt);
	(void)vsnprintf(lines + at, sizeof lines - at, fmt, ap);
	va_end(ap);
}

int cn_log_reconf(const struct cn_conf_logging *l, char *errbuf, size_t errlen)
{
	(void)l;
	(void)snprintf(errbuf, errlen, "the log hangs");
	n_log_reconf++;
	return log_reconf;
}

static void apply(void *env, const struct cn_conf *in_effect, bool warn)
{
	(void)env;
	(void)warn;
	assert_ptr_equal(in_effect, c.conf.conf);
}

static void keys_renewed(void *env)
{
	(void)env;
}

static const struct cn_reload_ops ops = {.apply = apply, .keys_renewed = keys_renewed};

/** A file with a second node of this name; NULL: without one. */
static void write_file(const char *name)
{
	FILE *f = fopen(path, "we");

	assert_non_null(f);
	assert_true(fputs(FILE_HEAD, f) >= 0);
	if (name != NULL) {
		assert_true(fprintf(f, "node {\nnodeid: 2\nring0_addr: %s\n}\n", name) > 0);
	}
	assert_true(fputs("}\n", f) >= 0);
	assert_int_equal(fclose(f), 0);
}

static int setup(void **state)
{
	struct cn_conf_diags d = {0};
	int fd = mkstemp(path);

	(void)state;
	assert_true(fd >= 0);
	assert_int_equal(close(fd), 0);
	write_file(NULL);
	assert_int_equal(cn_conf_env_system(&host, &d), 0);
	host.nodeid = 1;
	tree = (struct cn_conf_tree){0};
	assert_int_equal(cn_conf_load(path, &host, &d, &tree, &conf), 0);
	cn_conf_diag_fini(&d);
	epfd = epoll_create1(EPOLL_CLOEXEC);
	now = CN_SEC(100);
	c = (struct cn_reload){0};
	assert_int_equal(cn_cmap_store_open(&keys), 0);
	struct cn_reload_conf rc = {.conf = &conf,
		.tree = &tree,
		.keys = cn_cmap_store_map(keys),
		.resolver = {.file = path, .host = &host, .now = &now, .epfd = epfd, .tag = TAG},
		.ops = &ops};
	assert_int_equal(cn_reload_init(&c, &rc), 0);
	cn_reload_start(&c);
	lines[0] = '\0';
	n_questions = n_log_reconf = n_reloaded = n_looked = 0;
	no_question = log_reconf = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_reload_fini(&c);
	cn_cmap_store_close(keys);
	(void)close(epfd);
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&tree);
	cn_conf_env_fini(&host);
	assert_null(asked);
	assert_int_equal(remove(path), 0);
	(void)strcpy(path + sizeof path - 7, "XXXXXX");
	return 0;
}

/** One turn of the loop, so much later. */
static void turn(cn_ns later)
{
	struct epoll_event ev;

	now += later;
	if (epoll_wait(epfd, &ev, 1, 0) == 1) {
		assert_int_equal(ev.data.u32, TAG);
		c.resolver.at = now;
	}
	if (now >= c.resolver.at) {
		cn_resolver_on_time(&c.resolver);
	}
}

static void on_reloaded(void *arg, uint64_t id, int rc)
{
	assert_null(arg);
	assert_int_equal(id, 7);
	n_reloaded++;
	reloaded = rc;
}

static void reload(void)
{
	cn_reload_run(&c, on_reloaded, NULL, 7);
}

/** As a member's question does. */
static void look(const struct cn_resolver_request *w)
{
	char text[256];

	assert_int_equal(w->id, 9);
	n_looked++;
	looked =
		cn_reload_check(&c, text, sizeof text, (uint32_t[CN_NODES_MAX]){0}, &(uint32_t){0});
}

static void question(void)
{
	struct cn_resolver_request w = {.fn = look, .id = 9};

	assert_true(cn_resolver_request(&c.resolver, &w));
	turn(0);
}

static void reload_run__after_questions__done_before_it_returns(void **state)
{
	(void)state;
	write_file("new");
	question();
	question(); /* of another node */
	answer("new");
	turn(CN_MS(1));
	assert_int_equal(n_looked, 1);
	answer("new");
	turn(CN_MS(1));
	assert_int_equal(n_looked, 2);
	assert_int_equal(looked, 0);
	for (unsigned i = 1; i <= 2; i++) { /* that of each */
		reload();
		assert_int_equal(n_reloaded, i);
		assert_int_equal(reloaded, 0);
	}
	assert_int_equal(c.conf.conf->n_nodes, 2);
	assert_int_equal(n_questions, 2);
}

static void reload_run__without_a_question__done_once_there_is_an_answer(void **state)
{
	(void)state;
	write_file("new");
	for (unsigned i = 0; i < 2; i++) { /* who asks again may have mended a name */
		reload();
		turn(0);
		turn(CN_SEC(1));
		assert_int_equal(n_reloaded, i);
		answer("new");
		turn(0);
		assert_int_equal(n_reloaded, i + 1);
		assert_int_equal(reloaded, 0);
	}
	assert_int_equal(n_questions, 2);
	/* A question's answer is old at some time, too. */
	question();
	answer("new");
	turn(0);
	turn(CN_SEC(10));
	reload();
	assert_int_equal(n_reloaded, 2);
	turn(0);
	assert_non_null(asked); /* still, at the end of the daemon */
}

static void reload_run__with_a_question_that_comes_later__both_served(void **state)
{
	(void)state;
	write_file("new");
	reload();
	question();
	answer("new");
	turn(0);
	assert_int_equal(n_reloaded, 1);
	assert_int_equal(n_looked, 1);
	reload(); /* the one that was asked about */
	assert_int_equal(n_reloaded, 2);
}

static void reload_run__too_many_wait__refused_at_once(void **state)
{
	(void)state;
	for (unsigned i = 0; i < CN_RESOLVER_REQUESTS; i++) {
		reload();
	}
	assert_int_equal(n_reloaded, 0);
	reload();
	assert_int_equal(n_reloaded, 1);
	assert_int_equal(reloaded, -EAGAIN);
	turn(0);
	answer(NULL);
	turn(0);
	assert_int_equal(n_reloaded, 1 + CN_RESOLVER_REQUESTS);
	assert_int_equal(reloaded, 0);
}

static void cn_resolver_on_time__answer_comes_late__serves_the_next(void **state)
{
	(void)state;
	write_file("slow");
	question();
	turn(CN_SEC(2) - 1);
	assert_int_equal(n_looked, 0);
	turn(1);
	assert_int_equal(n_looked, 1);
	assert_int_equal(looked, -EINVAL);
	assert_non_null(strstr(lines, "Name resolution for /tmp/"));
	assert_int_equal(c.resolver.at, CN_NEVER);
	turn(CN_SEC(1));
	answer("slow");
	turn(0); /* woken by the answer alone */
	assert_null(asked);
	/* The resolver is as slow for the next one, long after that. */
	turn(CN_SEC(3600));
	question();
	assert_int_equal(n_questions, 2);
	turn(CN_SEC(2));
	assert_int_equal(n_looked, 2);
	assert_int_equal(looked, 0);
	reload();
	assert_int_equal(n_reloaded, 1);
	assert_int_equal(reloaded, 0);
	assert_int_equal(c.conf.conf->n_nodes, 2);
}

static void cn_resolver_on_time__a_question_runs__no_second_one_begins(void **state)
{
	(void)state;
	write_file("old");
	for (unsigned i = 1; i <= 5; i++) {
		reload();
		turn(0);
		turn(CN_SEC(2));
		assert_int_equal(n_reloaded, i);
		assert_int_equal(reloaded, -EINVAL);
	}
	assert_int_equal(n_questions, 1);
	/* Its answer is for another file than that of who waits now: that one is asked for. */
	write_file("new");
	reload();
	turn(CN_SEC(1));
	answer("old");
	turn(0);
	assert_int_equal(n_reloaded, 5);
	assert_int_equal(n_questions, 2);
	answer("new");
	turn(0);
	assert_int_equal(n_reloaded, 6);
	assert_int_equal(reloaded, 0);
}

static void cn_resolver_on_time__no_thread__says_so_and_goes_on(void **state)
{
	(void)state;
	no_question = -EMFILE;
	reload();
	turn(0);
	assert_int_equal(n_reloaded, 1);
	assert_int_equal(reloaded, 0); /* there is no name in the file */
	assert_non_null(strstr(lines, "(Too many open files)"));
	assert_null(strstr(lines, "timed out: known hosts"));
	assert_int_equal(c.resolver.at, CN_NEVER);
}

static void set_key(const char *key, const char *value)
{
	assert_int_equal(cn_map_set_str(cn_cmap_store_map(keys), key, value), 0);
}

static void reload_init__log_hangs__only_its_own_keys_wait_for_it(void **state)
{
	(void)state;
	log_reconf = -ETIMEDOUT;
	set_key("logging.debug", "on");
	assert_int_equal(n_log_reconf, 1);
	set_key("totem.token", "1500");
	set_key("totem.token", "1600");
	assert_int_equal(c.conf.conf->totem.token_ms, 1600);
	assert_int_equal(n_log_reconf, 1);
	log_reconf = 0;
	for (unsigned i = 0; i < 2; i++) {
		reload();
		turn(0);
		answer(NULL);
		turn(0);
		assert_int_equal(n_log_reconf, 2); /* once it is as it should be, no more */
	}
}

static void reload_init__refused_by_what_follows_too__first_error_is_told(void **state)
{
	(void)state;
	set_key("totem.token", "1"); /* and so consensus would be less than join */
	assert_non_null(strstr(lines, "Ignoring the new value of totem.token: "));
	assert_non_null(strstr(lines, "the token timeout of 1 nodes is 1 ms"));
	assert_null(strstr(lines, "consensus"));
}

static void reload_init__refused_before__used_once_another_key_allows_it(void **state)
{
	char key[64];

	(void)state;
	set_key("totem.join", "4000"); /* consensus is 3600 */
	set_key("logging.debug", "perhaps");
	set_key("totem.merge", "300");
	assert_int_equal(c.conf.conf->totem.join_ms, 50);
	set_key("totem.consensus", "5000");
	assert_int_equal(c.conf.conf->totem.join_ms, 4000);
	assert_int_equal(c.conf.conf->totem.merge_ms, 300);
	assert_non_null(strstr(lines, "totem.join changes from (absent) to 4000."));
	/* One that is gone stands against nothing, and the oldest of many are forgotten. */
	set_key("totem.consensus", "60");
	for (unsigned i = 0; i < CN_RELOAD_REFUSED; i++) {
		(void)snprintf(key, sizeof key, "logging.logger_subsys.%u.debug", i);
		set_key(key, "perhaps");
	}
	set_key("totem.join", "70");
	assert_int_equal(c.conf.conf->totem.consensus_ms, 5000);
	set_key("totem.consensus", "80");
	assert_int_equal(c.conf.conf->totem.consensus_ms, 80);
	/* A reload brings the file's. */
	set_key("totem.join", "90");
	reload();
	turn(0);
	answer(NULL);
	turn(0);
	assert_int_equal(reloaded, 0);
	set_key("totem.merge", "400");
	assert_int_equal(c.conf.conf->totem.join_ms, 50);
	assert_int_equal(c.n_refused, 0);
}

#define CASE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(reload_run__after_questions__done_before_it_returns),
		CASE(reload_run__without_a_question__done_once_there_is_an_answer),
		CASE(reload_run__with_a_question_that_comes_later__both_served),
		CASE(reload_run__too_many_wait__refused_at_once),
		CASE(cn_resolver_on_time__answer_comes_late__serves_the_next),
		CASE(cn_resolver_on_time__a_question_runs__no_second_one_begins),
		CASE(cn_resolver_on_time__no_thread__says_so_and_goes_on),
		CASE(reload_init__log_hangs__only_its_own_keys_wait_for_it),
		CASE(reload_init__refused_by_what_follows_too__first_error_is_told),
		CASE(reload_init__refused_before__used_once_another_key_allows_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
