/* SPDX-License-Identifier: BSD-3-Clause */
/* The log and the program's snapshot, for followers outside the group. Peers come first. */
#include "ipc-shm/replication/consensus/parts.h"

/** Entries that were not applied when the read began may have been replaced since. */
static void keep_applied(struct cn_durable *d, const struct cn_store_request *r)
{
	size_t len = 0;

	while (r->result == CN_STORE_OK && len < r->len) {
		const struct cn_entry *e = (const void *)((const uint8_t *)r->buf + len);

		if (e->index > d->service.read_limit) {
			break;
		}
		len += cn_entry_size(e->len);
	}
	d->service.io.request.len = len;
}

void cn_durable_export_log(struct cn_durable *d, uint64_t index, void *buf)
{
	struct cn_store_request *r = &d->service.io.request;

	r->index = index;
	r->buf = buf;
	r->cap = d->host.limits.batch;
	d->service.read_limit = d->apply.point.index;
	cn_durable_submit(d, &d->service.io, CN_STORE_READ, keep_applied);
}

const struct cn_store_request *cn_durable_exported_log(const struct cn_durable *d)
{
	return d->service.io.open ? NULL : &d->service.io.request;
}

void cn_durable_export_hold(struct cn_durable *d, uint64_t index)
{
	d->service.hold_index = index;
}

/**
 * The own snapshot goes first, since it frees the log. One that has failed may stay due for good,
 * as on a small disk, and must not keep every backup away.
 */
static bool own_snapshot_is_next(const struct cn_durable *d)
{
	return !d->config.own_state && cn_durable_snapshot_is_due(d) && !d->snapshot.is_stuck;
}

bool cn_durable_export_begin(struct cn_durable *d, struct cn_snapshot_info *ret)
{
	if (d->snapshot.reader != CN_READER_NONE || !cn_durable_is_fit(d, CN_DUTY_VOUCH) ||
		own_snapshot_is_next(d)) {
		return false;
	}
	d->service.export_base = d->apply.applied_len + d->log.padding;
	d->service.exported_len = 0;
	return cn_durable_snapshot_open(d, CN_READER_MIRROR, ret);
}

long cn_durable_export_chunk(struct cn_durable *d, void *buf)
{
	const long len =
		d->snapshot.reader == CN_READER_MIRROR ? cn_durable_snapshot_read(d, buf) : -1;

	d->service.exported_len += len > 0 ? (uint64_t)len : 0;
	return len;
}

void cn_durable_export_end(struct cn_durable *d)
{
	if (d->snapshot.reader == CN_READER_MIRROR) {
		cn_durable_snapshot_close(d);
	}
}

uint64_t cn_durable_export_start(const struct cn_durable *d, uint64_t next, uint64_t chain)
{
	const struct cn_snapshot_info *s = &d->log.snapshot;
	const bool lacks_no_write = next > d->snapshot.delivered && next <= s->point.index &&
				    (s->flags & CN_SNAPSHOT_SERVICE);

	return lacks_no_write && (chain == 0 || chain == s->protocol[CN_SNAPSHOT_LAST_CHAIN])
		       ? s->point.index + 1
		       : next;
}
