/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notes between the threads; see rdma_note.h.
 */
#include "dataplane/transport/rdma/rdma_note.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

int cn_rdma_note_open(struct cn_rdma_notes *n)
{
	void *mem = aligned_alloc(
		CN_CACHE_LINE, cn_spsc_size(CN_RDMA_NOTES, sizeof(struct cn_rdma_note)));

	n->fd = mem != NULL ? eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC) : -1;
	if (n->fd < 0) {
		int rc = mem != NULL ? -errno : -ENOMEM;
		free(mem);
		return rc;
	}
	n->ring = cn_spsc_init(mem, CN_RDMA_NOTES, sizeof(struct cn_rdma_note));
	return 0;
}

void cn_rdma_note_close(struct cn_rdma_notes *n)
{
	if (n->ring != NULL) {
		(void)close(n->fd);
		free(n->ring);
		n->ring = NULL;
	}
}

void cn_rdma_note_put(struct cn_rdma_notes *n, const struct cn_rdma_note *note)
{
	bool put = cn_spsc_enqueue(n->ring, note, 1) == 1;

	cn_assert(put);
	(void)eventfd_write(n->fd, 1); /* a counter that is full is readable, too */
}

bool cn_rdma_note_take(struct cn_rdma_notes *n, struct cn_rdma_note *ret)
{
	return cn_spsc_dequeue(n->ring, ret, 1) == 1;
}

bool cn_rdma_note_arm(struct cn_rdma_notes *n)
{
	uint64_t count;

	(void)eventfd_read(n->fd, &count); /* nothing to read is what is hoped for */
	return cn_spsc_count(n->ring) == 0;
}
