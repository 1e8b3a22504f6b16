/* SPDX-License-Identifier: BSD-3-Clause */
/* What the fuzz targets of operations and of images both do with the sessions. */
#ifndef CN_FUZZ_SESSIONS_USE_H
#define CN_FUZZ_SESSIONS_USE_H

#include "ipc-shm/replication/sessions/sessions.h"
#include "rings/base/assert.h"

#include <string.h>

/** So small that short inputs reach them. */
#define CN_FUZZ_SESSIONS ((struct cn_sessions){.limits = {4, 4, 2, 256, 512}})

/** Applies an entry, for a program that replies with the write's data and sets a timer. */
static inline void cn_fuzz_sessions_apply(struct cn_sessions *all, const struct cn_entry *entry)
{
	struct coronet_write write;

	if (cn_sessions_apply(all, entry) == CN_OUTCOME_APPLIED &&
		cn_service_write_of(entry, &write)) {
		all->applying = &write;
		(void)cn_sessions_reply(all, write.session, write.data, write.len);
		(void)cn_sessions_wake_at(all, write.time_ns, write.request);
		all->applying = NULL;
	}
	cn_assert(!all->failed);
}

/** The state's image must load, and give the same image again. */
static inline void cn_fuzz_sessions_check_image(const struct cn_sessions *all)
{
	struct cn_sessions copy = CN_FUZZ_SESSIONS;
	struct cn_buffer first = {0};
	struct cn_buffer second = {0};

	cn_assert(cn_sessions_save(all, &first));
	if (first.len != 0) {
		cn_assert(cn_sessions_load(&copy, first.data, first.len));
		cn_assert(cn_sessions_save(&copy, &second) && second.len == first.len);
		cn_assert(memcmp(first.data, second.data, first.len) == 0);
	}
	cn_sessions_reset(&copy);
	cn_buffer_free(&first);
	cn_buffer_free(&second);
}

#endif
