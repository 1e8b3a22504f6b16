/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The client byte ring against a naive list of records: random claims, shorter commits, aborts,
 * batch publications, two cursors that read ahead of what is released.
 */
#include "rings/arena/shm.h"
#include "rings/ring/spsc_var.h"
#include "tests/model/rnd.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define STEPS     100000u
#define CAP       4096u
#define N_CURSORS 2u

/* A record of the twin. */
struct twin_rec {
	uint64_t at; /* where it begins */
	uint32_t len;
	uint32_t id;
};

/* The twin: records by number; a table that is as long as the run. */
struct twin {
	struct twin_rec rec[STEPS];
	uint32_t n_committed;
	uint32_t n_published;
	uint32_t n_released;
	uint32_t next[N_CURSORS]; /* record that a cursor stands at */
	uint64_t end;             /* where the next record begins */
	uint32_t n_full;          /* claims refused */
};

static struct twin t;
static struct cn_spsc_var_ctl ctl;
static struct cn_spsc_var_prod p;
static struct cn_spsc_var_cons c;
static uint64_t cursor[N_CURSORS];

static uint64_t twin_released(void)
{
	return t.n_released < t.n_committed ? t.rec[t.n_released].at : t.end;
}

static uint8_t byte_of(uint32_t id, uint32_t i)
{
	return (uint8_t)(id * 7 + i + (id >> 8));
}

static void do_send(struct cn_rnd *r)
{
	uint32_t want = cn_rnd_below(r, 16) == 0 ? cn_rnd_below(r, CAP + 64) : cn_rnd_below(r, 200);
	uint32_t len = cn_rnd_below(r, 4) == 0 ? cn_rnd_below(r, want + 1) : want;
	uint64_t need = (want + 8ull + 7) / 8 * 8;
	uint64_t used = t.end - twin_released();
	uint8_t *room = NULL;
	int got = cn_spsc_var_claim(&p, want, &room);

	if (need > CAP) {
		assert_int_equal(got, -EMSGSIZE);
		return;
	}
	if (need > CAP - used) {
		assert_int_equal(got, -EAGAIN);
		t.n_full++;
		return;
	}
	assert_int_equal(got, 0);
	if (cn_rnd_below(r, 8) == 0) {
		memset(room, 0xee, want);
		cn_spsc_var_abort(&p);
		return;
	}
	for (uint32_t i = 0; i < len; i++) {
		room[i] = byte_of(t.n_committed, i);
	}
	cn_spsc_var_commit(&p, len, (uint16_t)t.n_committed, (uint16_t)(t.n_committed >> 16));
	t.rec[t.n_committed] = (struct twin_rec){.at = t.end, .len = len, .id = t.n_committed};
	t.n_committed++;
	t.end += (len + 8ull + 7) / 8 * 8;
}

static void do_publish(void)
{
	assert_int_equal(cn_spsc_var_publish(&p), t.end);
	t.n_published = t.n_committed;
}

static void do_next(uint32_t k)
{
	struct cn_spsc_var_rec rec = {0};
	int got = cn_spsc_var_next(&c, &cursor[k], &rec);

	if (t.next[k] == t.n_published) {
		assert_int_equal(got, 0);
		return;
	}
	const struct twin_rec *want = &t.rec[t.next[k]];
	assert_int_equal(got, 1);
	assert_int_equal(rec.len, want->len);
	assert_int_equal(rec.type, (uint16_t)want->id);
	assert_int_equal(rec.flags, want->id >> 16);
	for (uint32_t i = 0; i < rec.len; i++) {
		assert_int_equal(rec.data[i], byte_of(want->id, i));
	}
	t.next[k]++;
}

static void do_release(uint32_t k)
{
	uint32_t other = (k + 1) % N_CURSORS;

	if (t.next[other] < t.next[k]) {
		k = other; /* the hindmost decides */
	}
	cn_spsc_var_release(&c, cursor[k]);
	t.n_released = t.next[k];
	assert_int_equal(cn_spsc_var_released(&c), twin_released());
}

static void step(struct cn_rnd *r)
{
	uint32_t k = cn_rnd_below(r, N_CURSORS);
	uint64_t published = t.n_published < t.n_committed ? t.rec[t.n_published].at : t.end;

	switch (cn_rnd_below(r, 10)) {
	case 0:
	case 1:
	case 2:
		do_send(r);
		break;
	case 3:
	case 4:
		do_publish();
		break;
	case 5:
	case 6:
	case 7:
		do_next(k);
		break;
	case 8:
		do_release(k);
		break;
	default:
		assert_int_equal(cn_spsc_var_pending(&c, cursor[k]), published - cursor[k]);
		assert_int_equal(cn_spsc_var_room(&p), CAP - (t.end - twin_released()));
		break;
	}
}

static void spsc_var__random_operations__as_a_list(void **state)
{
	(void)state;
	struct cn_rnd r = {42};
	struct cn_shm shm;
	struct cn_shm_map map;

	assert_int_equal(cn_shm_create("model", CAP, CN_HUGEPAGES_NO, &shm), 0);
	assert_int_equal(cn_shm_map_twice(&shm, true, &map), 0);
	cn_spsc_var_prod_init(&p, &ctl, map.base, CAP);
	cn_spsc_var_cons_init(&c, &ctl, map.base, CAP);
	for (uint32_t i = 0; i < STEPS; i++) {
		step(&r);
	}
	assert_true(t.end > 100 * CAP && t.n_full > 100);
	cn_shm_unmap(&map);
	cn_shm_close(&shm);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spsc_var__random_operations__as_a_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
