/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The logging part of the apply step. Opens nothing: who logs opens the file and the connection.
 */
#include "controlplane/config/apply/conf_logging.h"

#include <string.h>
#include <syslog.h>

/* In the order of the words of the schema. */
static const uint32_t facilities[] = {
	LOG_KERN,
	LOG_USER,
	LOG_MAIL,
	LOG_DAEMON,
	LOG_AUTH,
	LOG_SYSLOG,
	LOG_LPR,
	LOG_NEWS,
	LOG_UUCP,
	LOG_CRON,
	LOG_AUTHPRIV,
	LOG_FTP,
	LOG_LOCAL0,
	LOG_LOCAL1,
	LOG_LOCAL2,
	LOG_LOCAL3,
	LOG_LOCAL4,
	LOG_LOCAL5,
	LOG_LOCAL6,
	LOG_LOCAL7,
};

/* The priorities' words stand in syslog's order; one more is a second name of LOG_ERR. */
static uint32_t priority(uint32_t word)
{
	return word > LOG_DEBUG ? LOG_ERR : word;
}

static void words_to_numbers(struct cn_conf_log *l)
{
	l->logfile_priority = priority(l->logfile_priority);
	l->syslog_priority = priority(l->syslog_priority);
	cn_assert(l->syslog_facility < CN_ARRAY_LEN(facilities));
	l->syslog_facility = facilities[l->syslog_facility];
}

bool cn_conf_logging_word(const struct cn_schema_row *row, uint32_t value, char *ret, size_t cap)
{
	if (strstr(row->key, "priority") != NULL) {
		return value <= LOG_DEBUG && cn_schema_word(row->words, value, ret, cap);
	}
	for (unsigned k = 0; k < CN_ARRAY_LEN(facilities); k++) {
		if (facilities[k] == value) {
			return cn_schema_word(row->words, k, ret, cap);
		}
	}
	return false;
}

/* A new entry with the values that hold for all. */
static int add_subsys(struct cn_conf_logging *g, const char *name, size_t len)
{
	char text[CN_CONF_SUBSYS_NAME_MAX + 1];
	struct cn_conf_log *l = &g->subsys[g->n_subsys];

	memcpy(text, name, len);
	text[len] = '\0';
	*l = g->all;
	l->subsys = NULL;
	l->logfile = NULL;
	g->n_subsys++;
	int err = cn_conf_string(&l->subsys, text);
	return err == 0 ? cn_conf_string(&l->logfile, g->all.logfile) : err;
}

static bool may_add(struct cn_conf_job *j, const struct cn_conf_item *item, size_t len)
{
	if (len > CN_CONF_SUBSYS_NAME_MAX) {
		cn_conf_diag_error(j->d, CN_CONF_STAGE_LOGGING, item->file, item->line,
			"the name of a subsystem may have %u characters", CN_CONF_SUBSYS_NAME_MAX);
		return false;
	}
	if (j->c->logging.n_subsys == CN_CONF_SUBSYS_MAX) {
		cn_conf_diag_error(j->d, CN_CONF_STAGE_LOGGING, item->file, item->line,
			"more than %u logger_subsys sections: that is the maximum",
			CN_CONF_SUBSYS_MAX);
		return false;
	}
	return true;
}

static int subsystems(struct cn_conf_job *j)
{
	static const char prefix[] = "logging.logger_subsys.";
	struct cn_conf_logging *g = &j->c->logging;
	size_t first;
	size_t n = cn_conf_job_range(j, prefix, &first);
	const char *current = NULL;
	size_t current_len = 0;
	int err = 0;

	for (size_t i = first; i < first + n && err == 0; i++) {
		const struct cn_conf_item *item = j->t->sorted[i];
		const struct cn_schema_row *row = cn_schema_find(item->path);
		const char *name = item->path + strlen(prefix);
		size_t len = strcspn(name, ".");
		if (row == NULL) {
			continue;
		}
		if (current == NULL || len != current_len || memcmp(name, current, len) != 0) {
			if (!may_add(j, item, len)) {
				return 0;
			}
			err = add_subsys(g, name, len);
			current = name;
			current_len = len;
		}
		if (err == 0 && row->owner == CN_SCHEMA_OF_LOG) {
			err = cn_conf_job_store(row, item, &g->subsys[g->n_subsys - 1]);
		}
	}
	return err;
}

int cn_conf_logging_apply(struct cn_conf_job *j)
{
	struct cn_conf_logging *g = &j->c->logging;
	int err = subsystems(j);

	words_to_numbers(&g->all);
	for (size_t i = 0; i < g->n_subsys; i++) {
		words_to_numbers(&g->subsys[i]);
	}
	return err;
}
