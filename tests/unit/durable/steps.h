/* SPDX-License-Identifier: BSD-3-Clause */
/* The replicas A to D of bed.h, and the steps that most tests with them share. */
#ifndef CN_DURABLE_STEPS_H
#define CN_DURABLE_STEPS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/mutants.h"
#include "tests/unit/durable/bed.h"

static struct cn_bed_replica *const a = &bed.replicas[0];
static struct cn_bed_replica *const b = &bed.replicas[1];
static struct cn_bed_replica *const c = &bed.replicas[2];
static struct cn_bed_replica *const d = &bed.replicas[3];

#define assert_reason(r, name) assert_int_equal(cn_bed_status(r).base.reason, CORONET_REASON_##name)

static inline void start(struct cn_bed_replica *r)
{
	cn_bed_start(r);
	cn_bed_run(0);
}

static inline void write_some(struct cn_bed_replica *r, uint32_t n, size_t len)
{
	static const uint8_t data[CORONET_WRITE_MAX];

	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(cn_durable_write(r->d, data, len, NULL), CS_OK);
		cn_bed_run(0);
	}
}

/** A group of the first n replicas, with ten writes. */
static inline void begin(uint32_t n)
{
	cn_bed_open(n);
	bed.limits.log_min = 80000;
	if (n == 1) {
		cn_bed_create(a, 1);
	}
	for (uint32_t i = 0; i < n; i++) {
		start(&bed.replicas[i]);
	}
	cn_bed_run(CN_SEC(1));
	write_some(a, 10, 8);
	assert_int_equal(a->n_done, 10);
}

static inline void wipe(struct cn_bed_replica *r)
{
	cn_bed_stop(r);
	cn_simfs_replace(r->fs);
}

static inline enum cn_durable_outcome request(enum cn_durable_change change, uint32_t id)
{
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];
	uint64_t nonce = bed.reply.nonce + 1;

	cn_bed_inject(buf,
		cn_durable_request_encode(&(struct cn_durable_request){change, id, nonce}, buf));
	cn_bed_run(0);
	assert_int_equal(bed.reply.nonce, nonce);
	return bed.reply.outcome;
}

static inline int close_bed(void **state)
{
	(void)state;
	cn_bed_close();
	cn_bed_datagram_max = CN_BED_DATAGRAM;
	return 0;
}

static inline int without_datagrams(void **state)
{
	(void)state;
	cn_bed_datagram_max = 0;
	return 0;
}

/** Takes the optional arguments MUTANT PLAY. @return false if there is no such mutant */
static inline bool choose_play(int argc, char **argv)
{
	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
	}
	return argc != 3 || cn_sim_mutant_choose(argv[1]);
}

/* A play in one mode, or in both. */
#define DIRECT(f)  cmocka_unit_test_teardown(f, close_bed)
#define ORDERED(f) cmocka_unit_test_setup_teardown(f, without_datagrams, close_bed)
#define TEST(f)    ORDERED(f), DIRECT(f)

#endif
