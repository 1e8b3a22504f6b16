/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The logging section. Part of the apply step.
 */
#ifndef CN_CONF_LOGGING_H
#define CN_CONF_LOGGING_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Turns the words of the logging section into syslog's numbers and fills the subsystems, each with
 * what it leaves out taken from the section itself.
 *
 * @param j run; the values of the section itself are in place, as indexes of their words
 * @return 0 (also with errors appended), -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_logging_apply(struct cn_conf_job *j);

/**
 * Gives the name of a syslog number, as the file would write it.
 *
 * @param row   row of logging.syslog_priority, logging.logfile_priority or logging.syslog_facility
 * @param value LOG_* number
 * @param ret   [cap bytes]
 * @param cap   bytes
 * @return false if the number has no name
 * @role any
 */
bool cn_conf_logging_word(const struct cn_schema_row *row, uint32_t value, char *ret, size_t cap);

#endif
