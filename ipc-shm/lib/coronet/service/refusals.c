/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts refusals by kind, and paces their lines; see refusals.h. */
#include "ipc-shm/lib/coronet/service/refusals.h"

#include "ipc-shm/replication/service/times.h"
#include "rings/base/hash.h"

#include <stdio.h>
#include <string.h>

/** @return the kind with this key; else the one without a count whose line is oldest, or NULL */
static struct cn_refusal_kind *find(struct cn_refusals *r, uint64_t key)
{
	struct cn_refusal_kind *unused = NULL;

	for (struct cn_refusal_kind *k = r->kinds; k < r->kinds + CN_REFUSAL_KINDS; k++) {
		if (k->key == key) {
			return k;
		}
		if (k->last.count == 0 && (unused == NULL || k->due_at < unused->due_at)) {
			unused = k;
		}
	}
	if (unused != NULL) {
		*unused = (struct cn_refusal_kind){.key = key};
	}
	return unused;
}

void cn_refusals_note(
	struct cn_refusals *r, const char *address, const char *cause, uint64_t time_s)
{
	const char *port = strrchr(address, ':');
	const uint64_t host =
		cn_hash(CN_HASH_INIT, address, port != NULL ? (size_t)(port - address) : 0);
	struct cn_refusal_kind *k = find(r, cn_hash(host, cause, strlen(cause)));

	(void)snprintf(k != NULL ? k->last.text : r->kinds[CN_REFUSAL_KINDS].last.text,
		CN_REFUSAL_TEXT_MAX, "%s%s: %s", k != NULL ? "" : "many hosts, last ", address,
		cause);
	k = k != NULL ? k : &r->kinds[CN_REFUSAL_KINDS];
	k->last.count++;
	k->last.time_s = time_s;
	r->is_pending = true;
}

/** New kinds come first, and then the one whose line is most overdue. @return NULL: none is due */
static struct cn_refusal_kind *next_due(struct cn_refusals *r, cn_ns now)
{
	struct cn_refusal_kind *next = NULL;

	for (struct cn_refusal_kind *k = r->kinds; k <= r->kinds + CN_REFUSAL_KINDS; k++) {
		if (k->last.count != 0 && (next == NULL || k->due_at < next->due_at ||
						  (k->due_at == next->due_at &&
							  k->last.time_s < next->last.time_s))) {
			next = k;
		}
	}
	r->is_pending = next != NULL;
	return next != NULL && next->due_at <= now ? next : NULL;
}

void cn_refusals_tick(struct cn_refusals *r, cn_ns now)
{
	while (r->is_pending) {
		const size_t place = r->report.n_lines % CN_REFUSAL_LINES;
		const bool has_room = r->report.n_lines < CN_REFUSAL_LINES ||
				      now >= r->added_at[place] + CN_SERVER_REFUSAL_SHOWN;
		struct cn_refusal_kind *k = has_room ? next_due(r, now) : NULL;

		if (k == NULL) {
			return;
		}
		r->report.lines[place] = k->last;
		r->report.n_lines++;
		r->added_at[place] = now;
		k->last.count = 0;
		k->due_at = now + CN_SERVER_REFUSAL_REPEAT;
	}
}
