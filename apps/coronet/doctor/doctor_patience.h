/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells a user who comes from Corosync which outages cost quorum or a member, and finds a patience
 * that is unsafe beside sbd.
 */
#ifndef CN_DOCTOR_PATIENCE_H
#define CN_DOCTOR_PATIENCE_H

#include <stdint.h>
#include <stdio.h>

struct cn_conf;

/**
 * Prints the patience if it is Corosync's, which no key of the file spells out. A short one is to
 * be fixed if the host has watchdog-only sbd enabled.
 *
 * @param root where etc is: "" on a host
 * @return the number of things to fix
 * @role any
 */
uint32_t cn_doctor_patience(const struct cn_conf *c, const char *root, FILE *out);

#endif
