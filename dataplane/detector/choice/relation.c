/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derives the bitmaps of rows, and mirrors them to get those of paths; see relation.h.
 */
#include "dataplane/detector/choice/relation.h"

#include "dataplane/detector/detector_state.h"

/** @return a bit for each enum cn_relation that the cell has. */
static uint32_t relations_of(struct cn_path cell)
{
	bool hears = (cell.flags & (CN_PATH_HEARD | CN_PATH_EXPIRED)) == CN_PATH_HEARD;

	return (uint32_t)hears << CN_HEARS |
	       (uint32_t)((cell.flags & CN_PATH_ACCEPTED) != 0) << CN_ACCEPTS |
	       (uint32_t)((cell.flags & CN_PATH_CHOSEN) != 0) << CN_CHOOSES |
	       (uint32_t)((cell.flags & CN_PATH_HELD) != 0) << CN_HOLDS_DOWN |
	       (uint32_t)(cn_loss_class(cell.loss_pct) != CN_LOSS_SOUND) << CN_FINDS_UNSOUND |
	       (uint32_t)(cn_loss_class(cell.loss_pct) == CN_LOSS_LOSSY) << CN_FINDS_LOSSY |
	       (uint32_t)(cell.mtu >= CN_PATH_MTU_MIN) << CN_FINDS_NARROW;
}

/** Neighbouring cells are mostly alike, so a word is only touched where a relation begins or ends.
 */
static void derive(struct cn_detector *d, uint32_t idx)
{
	struct cn_detector_node *node = &d->node[idx];
	uint32_t before = 0;

	node->bits = (struct cn_row_bits){.valid = true};
	for (uint32_t i = 0; i <= d->n; i++) {
		uint32_t has = i != d->n && i != idx ? relations_of(node->row[i]) : 0;
		uint32_t changed = i % 64 == 0 ? has : has ^ before;

		for (; changed != 0; changed &= changed - 1) {
			node->bits.of[__builtin_ctz(changed)].word[i / 64] ^= UINT64_MAX << i % 64;
		}
		before = has;
	}
}

const struct cn_node_set *cn_relation_row(
	struct cn_detector *d, uint32_t idx, enum cn_relation relation)
{
	static const struct cn_node_set nobody;

	if (relation == CN_HEARS &&
		cn_detector_announces(d, idx, CN_HEARTBEAT_WITHDRAWN | CN_HEARTBEAT_HUNG)) {
		return &nobody;
	}
	if (!d->node[idx].bits.valid) {
		derive(d, idx);
	}
	return &d->node[idx].bits.of[relation];
}

/** Mirrors 64 by 64 bits, by swapping the two off-diagonal quarters of ever smaller squares. */
static void transpose(uint64_t *block)
{
	uint64_t low = UINT32_MAX;

	for (uint32_t half = 32; half != 0; half /= 2, low ^= low << half) {
		for (uint32_t square = 0; square < 64; square += 2 * half) {
			for (uint32_t i = square; i < square + half; i++) {
				uint64_t differ = (block[i] >> half ^ block[i + half]) & low;

				block[i] ^= differ << half;
				block[i + half] ^= differ;
			}
		}
	}
}

/** Combines a block of bits with its mirror image. Doing that twice changes nothing, so the
 * blocks of a matrix can be done in place. */
static void mirror_block(
	struct cn_node_set *rows, uint32_t n, uint32_t row, uint32_t column, enum cn_ends ends)
{
	uint64_t block[64] = {0};

	for (uint32_t i = column; i < CN_MIN(column + 64, n); i++) {
		block[i - column] = rows[i].word[row / 64];
	}
	transpose(block);
	for (uint32_t i = row; i < CN_MIN(row + 64, n); i++) {
		uint64_t *word = &rows[i].word[column / 64];

		*word = ends == CN_BOTH_ENDS ? *word & block[i - row] : *word | block[i - row];
	}
}

void cn_relation_paths(struct cn_detector *d, enum cn_relation relation, enum cn_ends ends,
	struct cn_node_set *ret)
{
	struct cn_node_set any = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		ret[i] = *cn_relation_row(d, i, relation);
		cn_node_set_add(&any, &ret[i]);
	}
	for (uint32_t row = 0; row < d->n && !cn_node_set_is_empty(&any); row += 64) {
		for (uint32_t column = 0; column < d->n; column += 64) {
			mirror_block(ret, d->n, row, column, ends);
		}
	}
}
