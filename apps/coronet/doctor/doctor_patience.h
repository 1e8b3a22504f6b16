/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells a user who comes from Corosync which outages cost quorum or a member, and how to change
 * that.
 */
#ifndef CN_DOCTOR_PATIENCE_H
#define CN_DOCTOR_PATIENCE_H

#include <stdio.h>

struct cn_conf;

/**
 * Prints the patience if it is Corosync's, which no key of the file spells out.
 *
 * @param c loaded as under Corosync's name
 * @role any
 */
void cn_doctor_patience(const struct cn_conf *c, FILE *out);

#endif
