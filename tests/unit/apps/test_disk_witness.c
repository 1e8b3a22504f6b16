/* SPDX-License-Identifier: BSD-3-Clause */
/* The witnesses of the replicated disk, on a volume in which each block is one number. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "apps/disk/witness.h"

#define N_BLOCKS 1000u

static struct volume {
	uint64_t block[N_BLOCKS];
} volume;
static struct cn_witnesses all;

static int setup(void **state)
{
	(void)state;
	volume = (struct volume){0};
	all = (struct cn_witnesses){0};
	return 0;
}

static uint64_t hash(uint64_t offset)
{
	return volume.block[offset / CN_WITNESS_BLOCK_LEN];
}

/** @param value 0: a trim */
static struct cn_record change(uint64_t block, uint64_t value)
{
	volume.block[block] = value;
	return (struct cn_record){.offset = block * CN_WITNESS_BLOCK_LEN,
		.len = CN_WITNESS_BLOCK_LEN,
		.data = value != 0 ? &volume : NULL};
}

static void write_block(uint64_t block, uint64_t value)
{
	const struct cn_record record = change(block, value);

	cn_witness_record_write(&all, &record);
}

/** Takes a checkpoint, and starts with another volume. @return true if that is suspect */
static bool restart_with(struct volume other)
{
	const struct cn_stored_witnesses stored = cn_witness_store(&all, hash);

	volume = other;
	cn_witness_load(&all, &stored, hash);
	return cn_witness_has_suspect(&all);
}

static void a_volume_that_lacks_the_last_write_is_suspect(void **state)
{
	(void)state;
	for (uint64_t i = 1; i < 3 * N_BLOCKS; i++) {
		const struct volume old = volume;

		write_block(i * 7 % N_BLOCKS, i);
		assert_false(restart_with(volume));
		assert_true(restart_with(old));
		write_block(i * 7 % N_BLOCKS, i);
		assert_false(cn_witness_has_suspect(&all));
	}
}

static void only_a_write_to_its_block_clears_a_suspect(void **state)
{
	(void)state;
	write_block(5, 1);
	assert_true(restart_with((struct volume){0}));
	for (uint64_t block = 0; block < N_BLOCKS; block++) {
		if (block != 5) {
			write_block(block, 2);
		}
	}
	cn_witness_record_write(&all, &(struct cn_record){.offset = 5 * CN_WITNESS_BLOCK_LEN + 1});
	assert_true(cn_witness_has_suspect(&all));
	cn_witness_record_write(&all, &(struct cn_record){.len = 100 * CN_WITNESS_BLOCK_LEN});
	assert_false(cn_witness_has_suspect(&all));
}

static void trims_and_a_refill_displace_no_write(void **state)
{
	struct volume old;

	(void)state;
	write_block(0, 1);
	for (uint64_t block = 1; block < N_BLOCKS; block++) {
		write_block(block, 0);
	}
	cn_witness_record_erase(&all);
	for (uint64_t block = 0; block < N_BLOCKS; block++) {
		const struct cn_record chunk = change(block, 1);

		cn_witness_record_chunk(&all, &chunk);
	}
	old = volume;
	old.block[0] = 0;
	assert_false(restart_with(volume));
	assert_true(restart_with(old));
}

static void a_later_checkpoint_does_not_vouch_for_a_change_from_outside(void **state)
{
	(void)state;
	write_block(5, 1);
	assert_false(restart_with(volume));
	volume.block[5] = 0;
	assert_true(restart_with(volume));
}

/** Only the last sector of block 5 has data. */
static bool read_torn_block(void *buf, size_t len, uint64_t offset)
{
	memset(buf, offset / 512 == 47 ? 'n' : 0, len);
	return true;
}

static void a_logged_write_clears_a_suspect_only_if_the_block_has_its_bytes(void **state)
{
	uint8_t data[2 * CN_WITNESS_BLOCK_LEN];
	struct cn_record logged = {
		.offset = 4 * CN_WITNESS_BLOCK_LEN, .len = sizeof data, .data = data};
	const struct cn_record trim = {.offset = 47 * 512 + 1, .len = 1000};

	(void)state;
	write_block(5, 1);
	assert_true(restart_with((struct volume){0}));
	memset(data, 'x', sizeof data);
	cn_witness_confirm(&all, &logged, read_torn_block);
	cn_witness_confirm(&all, &trim, read_torn_block);
	memset(data, 'n', sizeof data);
	logged.len -= 512;
	cn_witness_confirm(&all, &logged, read_torn_block);
	assert_true(cn_witness_has_suspect(&all));
	logged.len += 512;
	cn_witness_confirm(&all, &logged, read_torn_block);
	assert_false(cn_witness_has_suspect(&all));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_volume_that_lacks_the_last_write_is_suspect, setup),
		cmocka_unit_test_setup(only_a_write_to_its_block_clears_a_suspect, setup),
		cmocka_unit_test_setup(trims_and_a_refill_displace_no_write, setup),
		cmocka_unit_test_setup(
			a_later_checkpoint_does_not_vouch_for_a_change_from_outside, setup),
		cmocka_unit_test_setup(
			a_logged_write_clears_a_suspect_only_if_the_block_has_its_bytes, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
