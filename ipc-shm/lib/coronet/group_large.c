/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages in parts; see group_large.h. */
#include "ipc-shm/lib/coronet/group_large.h"

#include "ipc-shm/client/assembly.h"

#include <stdlib.h>

bool cn_group_large_part(struct cn_group_large *l, const struct cn_event_native_part *head,
	const void *data, uint32_t len, const void **ret)
{
	static struct cn_spill no_spill; /* a group's handle is not shared with a child of fork() */
	const struct cn_event_cpg_partial part = {.nodeid = head->message.nodeid,
		.pid = head->message.pid,
		.part = head->part,
		.msg_len = head->msg_len};
	cs_error_t err;

	if (l->partials == NULL) {
		l->partials = calloc(1, sizeof *l->partials);
		if (l->partials == NULL) {
			return false;
		}
		l->partials->spill = &no_spill;
		l->partials->retries = true;
	}
	err = cn_assembly_part(l->partials, &part, data, len, &l->whole);
	*ret = l->whole;
	return err == CS_OK;
}

void cn_group_large_release(struct cn_group_large *l)
{
	free(l->whole);
	l->whole = NULL;
}

void cn_group_large_drop(struct cn_group_large *l)
{
	if (l->partials != NULL) {
		cn_assembly_drop_all(l->partials);
		free(l->partials);
		l->partials = NULL;
	}
}
