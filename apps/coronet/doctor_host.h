/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the checks of `coronet doctor` share: the output of findings, and reads of /proc and /sys
 * below a root that tests can replace.
 */
#ifndef CN_DOCTOR_HOST_H
#define CN_DOCTOR_HOST_H

#include "apps/coronet/doctor.h"

/** Bytes of a path, and of a file's first line. */
#define CN_DOCTOR_PATH 256u
#define CN_DOCTOR_LINE 1024u

/** One run of the checks. */
struct cn_doctor {
	const struct cn_doctor_patient *p;
	FILE *out;
	uint32_t n_fix;
};

/** Prints a finding, marked `ok` or `FIX`. @role any */
void cn_doctor_say(struct cn_doctor *x, bool ok, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Reads the first line of the file whose path fmt gives.
 *
 * @param ret [CN_DOCTOR_LINE] the line without its end; empty if there is none
 * @return false: there is no such file
 * @role any
 */
bool cn_doctor_read(const struct cn_doctor *x, char *ret, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Finds the first line of a file that begins with a label.
 *
 * @param ret [CN_DOCTOR_LINE] what follows the label
 * @return false: there is no such line
 * @role any
 */
bool cn_doctor_read_field(
	const struct cn_doctor *x, const char *file, const char *label, char *ret);

/** @return whether a file exists. @role any */
bool cn_doctor_exists(const struct cn_doctor *x, const char *file);

/** Checks that enough hugepages are free, of whatever size. @role any */
void cn_doctor_hugepages(struct cn_doctor *x);

/** Checks a poll thread's PCI device: driver, IOMMU, NUMA node, and what its family needs. @role
 * any */
void cn_doctor_card(struct cn_doctor *x, const struct cn_doctor_core *c);

#endif
