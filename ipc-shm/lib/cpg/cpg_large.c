/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg: messages above what travels in one piece. The sender cuts them, each part is answered,
 * the last one once it has come back; the receiver puts them together by sending process. A chain
 * that is cut off by a change of the group is delivered nowhere, and its last part is answered so.
 */
#include "ipc-shm/lib/cpg/cpg_handle.h"

#include "ipc-shm/client/lock.h"

#include <stdlib.h>
#include <time.h>

/**
 * A part that cannot be sent now is tried again for so long. The pauses grow, since the part before
 * it may leave the queue in a fraction of a millisecond, or in many [ns].
 */
#define PATIENCE    1000000000L
#define PAUSE_FIRST 50000L
#define PAUSE_MOST  10000000L

static cs_error_t send_part(struct cn_cpg *h, const struct cn_conn_req *req)
{
	cs_error_t err = cn_conn_call(h->life.conn, req, NULL);

	for (long waited = 0; waited < PATIENCE && err == CS_ERR_TRY_AGAIN;) {
		const struct timespec pause = {
			.tv_nsec = CN_MIN(PAUSE_FIRST + waited / 4, PAUSE_MOST)};

		(void)nanosleep(&pause, NULL); /* a signal makes it shorter */
		waited += pause.tv_nsec;
		err = cn_conn_call(h->life.conn, req, NULL);
	}
	return err;
}

/* Cuts the next len bytes out of the pieces. Returns how many pieces of `cut` they are. */
static unsigned cut_out(const struct iovec **at, size_t *off, size_t len, struct iovec *cut)
{
	unsigned n = 0;

	while (len != 0) {
		size_t k = CN_MIN(len, (*at)->iov_len - *off);

		if (k != 0) {
			cut[n].iov_base = (uint8_t *)(*at)->iov_base + *off;
			cut[n].iov_len = k;
			n++;
			*off += k;
			len -= k;
		}
		if (*off == (*at)->iov_len) {
			(*at)++;
			*off = 0;
		}
	}
	return n;
}

cs_error_t cn_cpg_large_send(struct cn_cpg *h, cpg_guarantee_t guarantee, const struct iovec *iov,
	unsigned n_iov, size_t len)
{
	struct cn_req_cpg_partial head = {.msg_len = (uint32_t)len};
	struct iovec *cut = malloc(((size_t)n_iov + 1) * sizeof *cut);
	const struct iovec *at = iov;
	cs_error_t err = CS_OK;
	size_t sent = 0;
	size_t off = 0;
	int before;

	if (cut == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	cut[0] = (struct iovec){.iov_base = &head, .iov_len = sizeof head};
	before = cn_lock_take(&h->common->large_lock);
	while (err == CS_OK && sent < len) {
		size_t k = CN_MIN(len - sent, (size_t)CN_REQ_CPG_PAYLOAD_MAX);
		struct cn_conn_req req = {.type = CN_REQ_CPG_PARTIAL_MCAST,
			.flags = (uint16_t)guarantee,
			.iov = cut,
			.len = (uint32_t)(k + sizeof head)};

		head.part = sent == 0         ? CN_IPC_CPG_FIRST
			    : sent + k == len ? CN_IPC_CPG_LAST
					      : CN_IPC_CPG_CONTINUED;
		req.n_iov = 1 + cut_out(&at, &off, k, cut + 1);
		err = send_part(h, &req);
		sent += k;
	}
	cn_lock_drop(&h->common->large_lock, before);
	free(cut);
	return err;
}
