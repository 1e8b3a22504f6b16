/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logging through libqb. The blackbox is not opened: it would leave 8 MB in /dev/shm behind; the
 * flight recorder serves instead. libqb is called by the writer thread (log_writer.h), and by the
 * control thread while that one has nothing to do.
 */
#include "controlplane/log/log.h"

#include "controlplane/config/conf.h"
#include "controlplane/log/log_file.h"
#include "controlplane/log/log_writer.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/** What is queued has so long to be written before files are changed, and at the end [ms]. */
#define SETTLE_MS 1000u
#define CLOSE_MS  2000u
/** A line that was written later than this says so [ms]. */
#define LATE_MS 1000u
/** In place of a subsystem: no line, but the request to retry the files that have failed. */
#define RETRY_FILES CN_LOG_SUBSYS_N

static const char *const names[CN_LOG_SUBSYS_N] = CN_LOG_SUBSYS_NAMES;

/** Targets that are files. */
static struct cn_log_file files[CN_LOG_SUBSYS_N];
static uint32_t n_files;

/** The daemon stays on the terminal. */
static bool in_foreground;

/** Replaces all targets if it is set. */
static cn_log_callback callback;
static void *callback_env;

static const char *subsys_name(uint32_t tags)
{
	return tags < CN_LOG_SUBSYS_N ? names[tags] : names[CN_LOG_QB];
}

/** Level that lets messages of a subsystem pass. */
static int level_of(const struct cn_conf_log *l, uint32_t priority)
{
	switch (l->debug) {
	case CN_CONF_DEBUG_ON:
		return LOG_DEBUG;
	case CN_CONF_DEBUG_TRACE:
		return LOG_TRACE;
	case CN_CONF_DEBUG_OFF:
	default:
		return (int)priority;
	}
}

static const struct cn_conf_log *log_of(const struct cn_conf_logging *conf, enum cn_log_subsys s)
{
	for (size_t i = 0; i < conf->n_subsys; i++) {
		if (strcasecmp(conf->subsys[i].subsys, names[s]) == 0) {
			return &conf->subsys[i];
		}
	}
	return &conf->all;
}

/** Has a target take one subsystem's messages. libqb's filters match by the tag's text. */
static void take_subsys(int32_t target, enum cn_log_subsys s, int level)
{
	(void)qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FUNCTION, names[s],
		(uint8_t)level); /* our calls name the subsystem as their function */
}

/** Line form: time, process and host in files, the rest everywhere. */
static void set_format(const struct cn_conf_logging *conf, int32_t target, bool file)
{
	char form[128];
	const char *when = conf->timestamp == CN_CONF_TIMESTAMP_OFF     ? ""
			   : conf->timestamp == CN_CONF_TIMESTAMP_HIRES ? "%T "
									: "%t ";

	(void)snprintf(form, sizeof form, "%s%s%%7p [%%6g] %%b",
		target == QB_LOG_SYSLOG ? "" : when, file ? "[%P] %H coronet " : ""); /* fits */
	qb_log_format_set(target, target == QB_LOG_SYSLOG ? "[%6g] %b" : form);
}

/** Whether standard error leads to the journal, where lines for syslog end as well. */
static bool is_journal(void)
{
	const char *journal = secure_getenv("JOURNAL_STREAM"); /* set by systemd */
	struct stat st;
	char own[64];

	if (journal == NULL || fstat(STDERR_FILENO, &st) != 0) {
		return false;
	}
	(void)snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)st.st_dev,
		(unsigned long long)st.st_ino); /* fits */
	return strcmp(journal, own) == 0;
}

/** Opens QB_LOG_SYSLOG or QB_LOG_STDERR. In the foreground somebody looks at the terminal. */
static void open_builtin(const struct cn_conf_logging *conf, int32_t target)
{
	bool journal = is_journal();
	bool any = false;

	for (enum cn_log_subsys s = 0; s < CN_LOG_SUBSYS_N; s++) {
		const struct cn_conf_log *l = log_of(conf, s);
		bool to_stderr = (l->to_stderr || in_foreground) && !(journal && l->to_syslog);

		if (target == QB_LOG_SYSLOG ? l->to_syslog : to_stderr) {
			take_subsys(target, s, level_of(l, l->syslog_priority));
			any = true;
		}
	}
	if (any) {
		set_format(conf, target, false);
		(void)qb_log_ctl(target, QB_LOG_CONF_ENABLED, QB_TRUE);
	}
}

/** The target of a file; several subsystems may write to one. @return target; -errno */
static int32_t open_file(const struct cn_conf_logging *conf, const char *path)
{
	struct cn_log_file *f = &files[n_files];
	int rc;

	for (uint32_t i = 0; i < n_files; i++) {
		if (strcmp(files[i].path, path) == 0) {
			return files[i].target;
		}
	}
	rc = cn_log_file_open(f, path);
	if (rc != 0) {
		return rc;
	}
	set_format(conf, f->target, true);
	(void)qb_log_ctl(f->target, QB_LOG_CONF_ENABLED, QB_TRUE);
	n_files++;
	return f->target;
}

static int open_files(const struct cn_conf_logging *conf, char *errbuf, size_t errlen)
{
	int32_t targets[CN_LOG_SUBSYS_N];

	for (uint32_t s = 0; s < CN_LOG_SUBSYS_N; s++) {
		const struct cn_conf_log *l = log_of(conf, (enum cn_log_subsys)s);
		if (!l->to_logfile || l->logfile == NULL) {
			continue;
		}
		targets[s] = open_file(conf, l->logfile);
		if (targets[s] < 0) {
			(void)snprintf(errbuf, errlen, "log file %s: %s", l->logfile,
				strerrordesc_np(-targets[s]));
			return targets[s];
		}
		take_subsys(targets[s], (enum cn_log_subsys)s, level_of(l, l->logfile_priority));
	}
	return 0;
}

static void write_now(uint32_t subsys, int priority, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static void write_now(uint32_t subsys, int priority, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (callback != NULL) {
		char text[CN_LOG_WRITER_TEXT];
		(void)vsnprintf(text, sizeof text, fmt, ap); /* what is longer is cut */
		callback(callback_env, priority, names[subsys], text);
	} else {
		/* libqb tells places in the source apart by their line, not by their function. */
		qb_log_from_external_source_va(
			names[subsys], "coronetd", fmt, (uint8_t)priority, subsys + 1, subsys, ap);
	}
	va_end(ap);
}

/** On the writer thread. */
static void write_line(const struct cn_log_writer_line *line)
{
	if (line->lost != 0) {
		write_now(CN_LOG_MAIN, LOG_WARNING,
			"%u log lines were dropped here: the log could not be written fast enough.",
			line->lost);
	}
	if (line->subsys == RETRY_FILES) {
		for (uint32_t i = 0; i < n_files; i++) {
			cn_log_file_retry(&files[i]);
		}
	} else if (line->late_ms >= LATE_MS) {
		write_now(
			line->subsys, line->priority, "(%u ms ago) %s", line->late_ms, line->text);
	} else {
		write_now(line->subsys, line->priority, "%s", line->text);
	}
}

static const char *syslog_tag = "coronet";

void cn_log_set_tag(const char *tag)
{
	syslog_tag = tag;
}

static int open_targets(
	const struct cn_conf_logging *conf, bool foreground, char *errbuf, size_t errlen)
{
	int rc;

	n_files = 0;
	in_foreground = foreground;
	qb_log_init(syslog_tag, (int32_t)conf->all.syslog_facility, LOG_EMERG);
	qb_log_tags_stringify_fn_set(subsys_name);
	qb_log_filter_ctl(
		QB_LOG_SYSLOG, QB_LOG_FILTER_CLEAR_ALL, QB_LOG_FILTER_FILE, "*", LOG_TRACE);
	(void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	open_builtin(conf, QB_LOG_SYSLOG);
	open_builtin(conf, QB_LOG_STDERR);
	rc = open_files(conf, errbuf, errlen);
	if (rc != 0) {
		n_files = 0;
		qb_log_fini();
	}
	return rc;
}

int cn_log_open(const struct cn_conf_logging *conf, bool foreground, char *errbuf, size_t errlen)
{
	int rc = open_targets(conf, foreground, errbuf, errlen);

	if (rc == 0) {
		rc = cn_log_writer_start(write_line);
		if (rc != 0) {
			(void)snprintf(errbuf, errlen, "log thread: %s", strerrordesc_np(-rc));
			qb_log_fini();
		}
	}
	return rc;
}

int cn_log_open_callback(cn_log_callback fn, void *env)
{
	callback = fn;
	callback_env = env;
	return cn_log_writer_start(write_line);
}

/** Whether all files can be opened, before those that are open are closed. */
static int try_files(const struct cn_conf_logging *conf, char *errbuf, size_t errlen)
{
	for (uint32_t s = 0; s < CN_LOG_SUBSYS_N; s++) {
		const struct cn_conf_log *l = log_of(conf, (enum cn_log_subsys)s);
		int rc;
		if (!l->to_logfile || l->logfile == NULL) {
			continue;
		}
		rc = cn_log_file_check(l->logfile);
		if (rc != 0) {
			(void)snprintf(errbuf, errlen, "log file %s: %s", l->logfile,
				strerrordesc_np(-rc));
			return rc;
		}
	}
	return 0;
}

int cn_log_reconf(const struct cn_conf_logging *conf, char *errbuf, size_t errlen)
{
	int rc;

	if (callback != NULL) {
		return 0;
	}
	if (!cn_log_writer_settle(SETTLE_MS)) {
		(void)snprintf(errbuf, errlen, "the log cannot be written at the moment");
		return -ETIMEDOUT;
	}
	rc = try_files(conf, errbuf, errlen);
	if (rc != 0) {
		return rc;
	}
	qb_log_fini();
	rc = open_targets(conf, in_foreground, errbuf, errlen);
	if (rc != 0) { /* gone since: the system's log is what is left */
		qb_log_init(syslog_tag, (int32_t)conf->all.syslog_facility, LOG_INFO);
	}
	return rc;
}

int cn_log_reopen(void)
{
	int rc = cn_log_writer_settle(SETTLE_MS) ? 0 : -ETIMEDOUT;

	for (uint32_t i = 0; i < n_files && rc != -ETIMEDOUT; i++) {
		int err = cn_log_file_reopen(&files[i]);
		rc = rc == 0 ? err : rc;
	}
	return rc;
}

int cn_log_poll_file(uint32_t idx, cn_ns now, const char **ret_path)
{
	int rc;

	if (idx >= n_files) {
		return 0;
	}
	*ret_path = files[idx].path;
	rc = cn_log_file_result(&files[idx], now);
	if (rc != 0 && rc != -ETIMEDOUT) {
		cn_log(RETRY_FILES, LOG_DEBUG, "%s", "");
	}
	return rc;
}

bool cn_log_settle(void)
{
	return cn_log_writer_settle(SETTLE_MS);
}

bool cn_log_close(void)
{
	/* A callback must not run once its owner has closed the node, however slow it is. */
	bool ended = cn_log_writer_stop(callback != NULL ? UINT32_MAX : CLOSE_MS);

	if (ended && callback == NULL) {
		qb_log_fini();
	}
	return ended;
}

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	cn_log_writer_put((uint32_t)subsys, priority, fmt, ap);
	va_end(ap);
}

void cn_log_text(void *env, int priority, const char *text)
{
	(void)env;
	cn_log(CN_LOG_MAIN, priority, "%s", text);
}
