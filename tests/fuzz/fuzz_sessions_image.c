/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzz target: the image of the sessions, without a cluster. The input gets its checksum here, so
 * that changes reach the parser. A state that loads must then stand each kind of operation.
 */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/sessions_use.h"

#include <stdlib.h>
#include <xxhash.h>

static void apply(struct cn_sessions *all, struct cn_service_op op)
{
	struct {
		struct cn_entry entry;
		struct cn_service_op op;
	} next = {{.index = all->state.index + 1,
			  .time_ns = UINT64_MAX,
			  .len = sizeof op,
			  .kind = CN_ENTRY_SERVICE},
		op};

	cn_fuzz_sessions_apply(all, &next.entry);
}

static void use(struct cn_sessions *all)
{
	struct cn_service_op timers[4];
	const size_t n = cn_sessions_due_timers(all, UINT64_MAX, timers, CN_ARRAY_LEN(timers));

	(void)cn_sessions_is_void(all, all->state.index / 2);
	for (size_t i = 0; i < n; i++) {
		apply(all, timers[i]);
	}
	for (size_t i = cn_sessions_count(all); i-- != 0;) {
		const struct cn_service_session_state s = cn_sessions_at(all, i)->state;
		struct cn_service_op op = {.kind = CN_OP_REQUEST,
			.cause = CORONET_SESSION_CLOSED,
			.session = s.id,
			.attachment = s.attachment,
			.number = s.n_applied + 1,
			.n_read = s.n_read + 1};

		apply(all, op);
		apply(all, op); /* void */
		op.kind = CN_OP_END;
		apply(all, op);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint64_t checksum = XXH3_64bits(data, size);
	uint8_t *image = malloc(size + sizeof checksum);
	struct cn_sessions all = CN_FUZZ_SESSIONS;

	cn_assert(image != NULL);
	memcpy(image, data, size);
	memcpy(image + size, &checksum, sizeof checksum);
	if (cn_sessions_load(&all, image, size + sizeof checksum)) {
		cn_fuzz_sessions_check_image(&all);
		use(&all);
		image[size / 2] ^= 1;
		cn_assert(!cn_sessions_load(&all, image, size + sizeof checksum));
	}
	cn_assert(cn_sessions_count(&all) == 0 && !cn_sessions_begun(&all));
	free(image);
	return 0;
}
