/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One run of the apply step: what it reads, what it fills, where it complains. Shared by the files
 * of this folder that each apply one part; nobody else includes it.
 */
#ifndef CN_CONF_JOB_H
#define CN_CONF_JOB_H

#include "controlplane/config/conf.h"
#include "controlplane/config/resolve/conf_env.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/assert.h"

/** The run. */
struct cn_conf_job {
	const struct cn_conf_tree *t; /**< sealed, checked against the schema */
	const struct cn_conf_env *e;
	struct cn_conf *c;
	struct cn_conf_diags *d;
};

/**
 * Appends an error with the file and line of a key, or of the file alone if the key is not written.
 *
 * @param j     run
 * @param stage where it was found
 * @param key   path of the key to blame
 * @param fmt   the sentence, as for printf
 * @return nothing
 * @role any
 */
void cn_conf_job_error(const struct cn_conf_job *j, enum cn_conf_stage stage, const char *key,
	const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/**
 * Appends a warning; parameters as for cn_conf_job_error().
 *
 * @return nothing
 * @role any
 */
void cn_conf_job_warn(const struct cn_conf_job *j, const char *key, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Says whether a key is written in the file.
 *
 * @param j   run
 * @param key path
 * @return true if so
 * @role any
 */
bool cn_conf_job_written(const struct cn_conf_job *j, const char *key);

/**
 * Fills every field of one owner that has a default in the schema.
 *
 * @param owner enum cn_schema_owner
 * @param base  the struct; strings in it are NULL or owned by it
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_job_defaults(enum cn_schema_owner owner, void *base);

/**
 * Fills one field from an item. A 0 that stands for the default, and a word that the schema
 * ignores, leave the field as it is.
 *
 * @param row  row of the item
 * @param item item
 * @param base the struct that row->owner says
 * @return 0, -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_job_store(
	const struct cn_schema_row *row, const struct cn_conf_item *item, void *base);

/**
 * Finds the items of a section: those whose path begins with a prefix stand side by side.
 *
 * @param j         run
 * @param prefix    prefix, with its last dot
 * @param ret_first index of the first in j->t->sorted
 * @return how many there are
 * @role any
 */
size_t cn_conf_job_range(const struct cn_conf_job *j, const char *prefix, size_t *ret_first);

#endif
