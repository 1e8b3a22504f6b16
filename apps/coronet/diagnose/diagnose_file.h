/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The finding that the configuration file is not in effect. A reload that a signal has started
 * reports its failure only in a log, so the administrator may rely on settings that no node has.
 */
#ifndef CN_DIAGNOSE_FILE_H
#define CN_DIAGNOSE_FILE_H

#include "apps/coronet/diagnose/findings.h"

/** Reads the daemon's file, and sets s->file.has_changed. A file that the caller may not read, or
 * does not have, counts as unchanged. @role any */
void cn_diagnose_file_compare(struct cn_status *s);

/** Adds the finding, if the file has changed. @role any */
void cn_diagnose_file(const struct cn_status *s, struct cn_findings *f);

#endif
