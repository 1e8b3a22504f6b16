/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The buffer for DPDK's messages; see eal_log.h.
 */
#include "dataplane/transport/dpdk/eal_log.h"

#include "rings/base/bits.h"

#include <pthread.h>
#include <rte_log.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static FILE *stream;
static bool is_verbose;
/** What DPDK's log had before it was redirected. */
static FILE *stream_before;
static uint32_t level_before;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/** Guarded by `lock`. */
static char buffer[CN_EAL_LOG_MAX];
static _Thread_local bool muted;

/** A dead device fails every query with the same message, so the buffer holds each only once. */
static void store(const char *message)
{
	size_t at;

	(void)pthread_mutex_lock(&lock);
	at = strlen(buffer);
	if (strstr(buffer, message) == NULL) {
		(void)snprintf(buffer + at, sizeof buffer - at, "%s%.*s", at != 0 ? "; " : "",
			(int)(sizeof buffer - sizeof "; "), message);
	}
	(void)pthread_mutex_unlock(&lock);
}

static ssize_t write_stream(void *cookie, const char *text, size_t len)
{
	char message[CN_EAL_LOG_MAX];
	size_t n = CN_MIN(len, sizeof message - 1);

	(void)cookie;
	if (is_verbose) {
		(void)fwrite(text, 1, len, stderr); /* there is nobody to tell */
		if (rte_log_cur_msg_loglevel() > (int)RTE_LOG_ERR) {
			return (ssize_t)len;
		}
	}
	memcpy(message, text, n);
	for (size_t i = 0; i < n; i++) {
		if ((unsigned char)message[i] < ' ') {
			message[i] = ' ';
		}
	}
	while (n != 0 && (message[n - 1] == ' ' || message[n - 1] == '.')) {
		n--;
	}
	message[n] = '\0';
	/* DPDK opens that file even if no port needs it. If one does, card_access.c says more. */
	if (!muted && strstr(message, "Cannot open VFIO container") == NULL) {
		store(message);
	}
	return (ssize_t)len;
}

void cn_eal_log_open(bool verbose)
{
	if (stream == NULL) {
		is_verbose = verbose;
		stream_before = rte_log_get_stream() != stderr ? rte_log_get_stream() : NULL;
		level_before = rte_log_get_global_level();
		stream = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_stream});
	}
	(void)rte_openlog_stream(stream); /* always 0; NULL leaves DPDK on stderr */
	if (!is_verbose) {
		rte_log_set_global_level(RTE_LOG_ERR);
	}
}

void cn_eal_log_close(void)
{
	(void)rte_openlog_stream(stream_before); /* always 0 */
	rte_log_set_global_level(level_before);
	if (stream != NULL) {
		(void)fclose(stream); /* DPDK flushes each message */
		stream = NULL;
	}
}

void cn_eal_log_add(const char *fmt, ...)
{
	char message[CN_EAL_LOG_MAX];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(message, sizeof message, fmt, ap);
	va_end(ap);
	store(message);
}

void cn_eal_log_mute(bool mute)
{
	muted = mute;
}

bool cn_eal_log_take(char *ret, uint32_t cap)
{
	(void)pthread_mutex_lock(&lock);
	(void)snprintf(ret, cap, "%s", buffer);
	buffer[0] = '\0';
	(void)pthread_mutex_unlock(&lock);
	return ret[0] != '\0';
}

void cn_eal_log_append(char *errbuf, uint32_t errlen)
{
	char messages[CN_EAL_LOG_MAX];
	size_t at = strlen(errbuf);

	if (cn_eal_log_take(messages, sizeof messages)) {
		(void)snprintf(errbuf + at, errlen - at, "; DPDK reports: %s", messages);
	}
}
