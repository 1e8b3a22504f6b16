/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log, in files of a folder of its own: which line goes where, by subsystem and priority, and
 * what happens when it cannot be written.
 */
#include "controlplane/log/log.h"

#include "controlplane/config/conf.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static char dir[64];
static char path[2][96];
static char text[4096];
static struct cn_conf_logging conf;

/* libqb's way to syslog, as it was compiled. */
static char to_syslog[1024];
void __syslog_chk(int priority, int flag, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

void __syslog_chk(int priority, int flag, const char *fmt, ...)
{
	va_list ap;

	(void)priority;
	(void)flag;
	va_start(ap, fmt);
	(void)vsnprintf(to_syslog, sizeof to_syslog, fmt, ap);
	va_end(ap);
}

static char syslog_tag[32];

void openlog(const char *ident, int option, int facility)
{
	(void)option;
	(void)facility;
	(void)snprintf(syslog_tag, sizeof syslog_tag, "%s", ident);
}

static int setup(void **state)
{
	(void)state;
	(void)snprintf(dir, sizeof dir, "/tmp/cn_log_XXXXXX");
	if (mkdtemp(dir) == NULL) {
		return 1;
	}
	for (uint32_t i = 0; i < 2; i++) {
		(void)snprintf(path[i], sizeof path[i], "%s/log%u", dir, i);
	}
	conf = (struct cn_conf_logging){.all = {.to_logfile = true,
						.logfile = path[0],
						.logfile_priority = LOG_INFO,
						.syslog_priority = LOG_INFO,
						.syslog_facility = LOG_DAEMON},
		.timestamp = CN_CONF_TIMESTAMP_OFF};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)unlink(path[0]);
	(void)unlink(path[1]);
	(void)rmdir(dir);
	return 0;
}

static const char *read_file(uint32_t i)
{
	FILE *f = fopen(path[i], "r");
	size_t n = 0;

	if (f != NULL) {
		n = fread(text, 1, sizeof text - 1, f);
		(void)fclose(f);
	}
	text[n] = '\0';
	return text;
}

static void open_log(void)
{
	char err[256] = "";

	assert_int_equal(cn_log_open(&conf, false, err, sizeof err), 0);
}

static void log__file__lines_above_its_priority_in_their_form(void **state)
{
	char want[512];
	char host[256];

	(void)state;
	open_log();
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "first %d", 1);
	cn_log(CN_LOG_TOTEM, LOG_INFO, "second");
	cn_log(CN_LOG_TOTEM, LOG_DEBUG, "not this one");
	cn_log_close();
	assert_int_equal(gethostname(host, sizeof host), 0);
	host[strcspn(host, ".")] = '\0';
	(void)snprintf(want, sizeof want, "[%d] ", getpid());
	assert_non_null(strstr(read_file(0), want));
	assert_non_null(strstr(text, host));
	assert_non_null(strstr(text, "notice  [MAIN  ] first 1\n"));
	assert_non_null(strstr(text, "info    [TOTEM ] second\n"));
	assert_null(strstr(text, "not this one"));
}

static void log__subsystem_with_a_part_of_its_own__goes_by_that(void **state)
{
	(void)state;
	conf.n_subsys = 3;
	conf.subsys[0] = conf.all; /* more of it */
	conf.subsys[0].subsys = (char[]){"totem"};
	conf.subsys[0].debug = CN_CONF_DEBUG_ON;
	conf.subsys[1] = conf.all; /* elsewhere */
	conf.subsys[1].subsys = (char[]){"CPG"};
	conf.subsys[1].logfile = path[1];
	conf.subsys[2] = conf.all; /* not at all */
	conf.subsys[2].subsys = (char[]){"SERV"};
	conf.subsys[2].to_logfile = false;
	open_log();
	cn_log(CN_LOG_TOTEM, LOG_DEBUG, "totem in detail");
	cn_log(CN_LOG_MAIN, LOG_DEBUG, "main in detail");
	cn_log(CN_LOG_MAIN, LOG_INFO, "main");
	cn_log(CN_LOG_CPG, LOG_INFO, "groups");
	cn_log(CN_LOG_SERV, LOG_CRIT, "services");
	cn_log_close();
	assert_non_null(strstr(read_file(0), "totem in detail\n"));
	assert_non_null(strstr(text, "main\n"));
	assert_null(strstr(text, "main in detail"));
	assert_null(strstr(text, "groups"));
	assert_null(strstr(text, "services"));
	assert_non_null(strstr(read_file(1), "[CPG   ] groups\n"));
	assert_null(strstr(text, "main"));
}

static void log__no_file_wanted__none_made(void **state)
{
	(void)state;
	conf.all.to_logfile = false;
	open_log();
	cn_log(CN_LOG_MAIN, LOG_CRIT, "nowhere");
	cn_log_close();
	assert_int_equal(access(path[0], F_OK), -1);
}

static void log_open__file_cannot_be__refused_and_named(void **state)
{
	char err[256] = "";

	(void)state;
	conf.n_subsys = 1;
	conf.subsys[0] = conf.all;
	conf.subsys[0].subsys = (char[]){"CPG"};
	conf.subsys[0].logfile = (char[]){"/nowhere/at/all"};
	assert_int_equal(cn_log_open(&conf, false, err, sizeof err), -ENOENT);
	assert_non_null(strstr(err, "/nowhere/at/all"));
}

static void log_reopen__file_was_moved__a_new_one(void **state)
{
	(void)state;
	open_log();
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "before");
	assert_int_equal(rename(path[0], path[1]), 0);
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "between");
	assert_int_equal(cn_log_reopen(), 0);
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "after");
	cn_log_close();
	assert_non_null(strstr(read_file(1), "before\n"));
	assert_non_null(strstr(text, "between\n"));
	assert_null(strstr(text, "after"));
	assert_non_null(strstr(read_file(0), "after\n"));
}

static void log_reopen__folder_is_gone__refused(void **state)
{
	(void)state;
	open_log();
	assert_int_equal(unlink(path[0]), 0);
	assert_int_equal(rmdir(dir), 0);
	assert_true(cn_log_reopen() < 0);
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "lost");
	cn_log_close();
}

/** Logs one line in the foreground; what came on standard error is in `text`, as if in a file. */
static void log_in_foreground(void)
{
	char err[256] = "";
	int terminal = dup(STDERR_FILENO);
	int file = open(path[0], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct stat st;

	assert_true(terminal >= 0 && file >= 0);
	assert_int_equal(dup2(file, STDERR_FILENO), STDERR_FILENO);
	if (getenv("JOURNAL_STREAM") != NULL) {
		assert_int_equal(fstat(file, &st), 0);
		(void)snprintf(err, sizeof err, "%llu:%llu", (unsigned long long)st.st_dev,
			(unsigned long long)st.st_ino);
		assert_int_equal(setenv("JOURNAL_STREAM", err, 1), 0);
	}
	assert_int_equal(cn_log_open(&conf, true, err, sizeof err), 0);
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "hello");
	cn_log_close();
	assert_int_equal(dup2(terminal, STDERR_FILENO), STDERR_FILENO);
	(void)close(terminal);
	(void)close(file);
	(void)read_file(0);
}

static void log__in_the_foreground__stderr_and_syslog_but_not_the_journal_twice(void **state)
{
	(void)state;
	conf.all.to_logfile = false;
	(void)unsetenv("JOURNAL_STREAM");
	to_syslog[0] = '\0';
	log_in_foreground();
	assert_non_null(strstr(text, "hello\n"));
	assert_string_equal(to_syslog, "");
	conf.all.to_syslog = true;
	log_in_foreground();
	assert_non_null(strstr(text, "hello\n"));
	assert_non_null(strstr(to_syslog, "hello"));
	assert_int_equal(setenv("JOURNAL_STREAM", "", 1), 0);
	to_syslog[0] = '\0';
	log_in_foreground();
	assert_string_equal(text, "");
	assert_non_null(strstr(to_syslog, "hello"));
	(void)unsetenv("JOURNAL_STREAM");
}

/** A log that is a pipe. */
struct pipe_log {
	int fd;
	size_t n;         /**< bytes in `text` that have been read and not looked at */
	char before[512]; /**< the line before the last one that was looked for */
};

/** Reads up to the line with this text; what came after it stays for the next call. */
static void read_pipe(struct pipe_log *log, const char *until)
{
	struct pollfd p = {.fd = log->fd, .events = POLLIN};
	bool found = false;

	while (!found) {
		char *end = memchr(text, '\n', log->n);
		if (end == NULL) {
			ssize_t got;
			assert_int_equal(poll(&p, 1, 30000), 1);
			got = read(log->fd, text + log->n, sizeof text - log->n);
			assert_true(got > 0);
			log->n += (size_t)got;
			continue;
		}
		*end = '\0';
		found = strstr(text, until) != NULL;
		if (!found) {
			(void)snprintf(log->before, sizeof log->before, "%.511s", text);
		}
		log->n -= (size_t)(end + 1 - text);
		memmove(text, end + 1, log->n);
	}
}

static void log__disk_takes_nothing__nobody_waits_and_lost_lines_are_counted(void **state)
{
	struct pipe_log log = {0};
	char err[256] = "";

	(void)state;
	/* A pipe that nobody reads holds 64 KiB, then whoever writes to it waits. */
	assert_int_equal(mkfifo(path[0], 0600), 0);
	log.fd = open(path[0], O_RDWR | O_CLOEXEC | O_NONBLOCK);
	assert_true(log.fd >= 0);
	open_log();
	for (uint32_t i = 0; i < 20000; i++) {
		cn_log(CN_LOG_MAIN, LOG_INFO, "line %u of many, and none of them is short", i);
	}
	assert_int_equal(cn_log_reopen(), -ETIMEDOUT);
	assert_int_equal(cn_log_reconf(&conf, err, sizeof err), -ETIMEDOUT);
	read_pipe(&log, "line 1000 of many");
	assert_non_null(strstr(log.before, "line 999 of many"));
	cn_log(CN_LOG_MAIN, LOG_INFO, "it goes on");
	/* Not always right before the last one: a writer that began late has made room since. */
	read_pipe(&log, "log lines were dropped here");
	read_pipe(&log, "it goes on");
	while (cn_log_reopen() != 0) {
		/* The writer has not had the processor since. */
	}
	cn_log_close();
	(void)close(log.fd);
}

static void log_reconf__other_settings__used_from_there_on(void **state)
{
	struct cn_conf_logging now = conf;
	char err[256] = "";

	(void)state;
	now.all.logfile = path[1];
	now.all.debug = CN_CONF_DEBUG_ON;
	open_log();
	cn_log(CN_LOG_MAIN, LOG_NOTICE, "before");
	assert_int_equal(cn_log_reconf(&now, err, sizeof err), 0);
	cn_log(CN_LOG_MAIN, LOG_DEBUG, "after");
	now.all.logfile = (char[]){"/nowhere/at/all"};
	assert_int_equal(cn_log_reconf(&now, err, sizeof err), -ENOENT);
	assert_non_null(strstr(err, "/nowhere/at/all"));
	cn_log(CN_LOG_MAIN, LOG_DEBUG, "it goes on");
	cn_log_close();
	assert_non_null(strstr(read_file(0), "before\n"));
	assert_null(strstr(text, "after"));
	assert_non_null(strstr(read_file(1), "after\n"));
	assert_non_null(strstr(text, "it goes on\n"));
}

static void log_set_tag__corosync__syslog_has_it(void **state)
{
	(void)state;
	conf.all.to_syslog = true;
	cn_log_set_tag("corosync");
	open_log();
	cn_log_close();
	assert_string_equal(syslog_tag, "corosync");
	cn_log_set_tag("coronet");
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(log__file__lines_above_its_priority_in_their_form),
		CASE(log__subsystem_with_a_part_of_its_own__goes_by_that),
		CASE(log__no_file_wanted__none_made),
		CASE(log_open__file_cannot_be__refused_and_named),
		CASE(log_reopen__file_was_moved__a_new_one),
		CASE(log_reopen__folder_is_gone__refused),
		CASE(log__in_the_foreground__stderr_and_syslog_but_not_the_journal_twice),
		CASE(log__disk_takes_nothing__nobody_waits_and_lost_lines_are_counted),
		CASE(log_set_tag__corosync__syslog_has_it),
		CASE(log_reconf__other_settings__used_from_there_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
