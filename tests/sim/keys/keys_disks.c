/* SPDX-License-Identifier: BSD-3-Clause */
/* Takes the place of keys_store.c in sim_keys; see keys_disks.h. */
#include "tests/sim/keys/keys_disks.h"

#include "tests/unit/keys/bed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct bytes {
	uint8_t *data;
	size_t len;
};

/** What the store's thread writes in one go. */
struct batch {
	struct bytes bytes;
	bool replaces;
	uint64_t ticket; /**< 0: there is none */
};

struct cn_keys_store {
	struct bytes file;
	struct batch writing, waiting;
	cn_ns sync_ns, ends_at;
	enum cn_keys_disk_fault fault;
	uint64_t done;
	int rc;
};

static struct cn_keys_store disks[BED_NODES];
static struct cn_rng *draw;
static cn_ns now;

static void append(struct bytes *to, const void *data, size_t len)
{
	uint8_t *longer = realloc(to->data, to->len + len + 1);

	cn_assert(longer != NULL);
	if (len != 0) {
		memcpy(longer + to->len, data, len);
	}
	*to = (struct bytes){.data = longer, .len = to->len + len};
}

static void drop(struct batch *b)
{
	free(b->bytes.data);
	*b = (struct batch){0};
}

static void begin_write(struct cn_keys_store *s)
{
	if (s->writing.ticket == 0 && s->waiting.ticket != 0) {
		s->writing = s->waiting;
		s->waiting = (struct batch){0};
		s->ends_at = now + (cn_ns)cn_rng_range(draw, s->sync_ns / 2, 2 * s->sync_ns);
	}
}

/** After a failure the file takes nothing until it is replaced. */
static void end_write(struct cn_keys_store *s)
{
	if (s->fault == CN_KEYS_DISK_FAILS) {
		s->rc = -EIO;
	} else if (s->writing.replaces || s->rc == 0) {
		s->rc = 0;
		s->file.len = s->writing.replaces ? 0 : s->file.len;
		append(&s->file, s->writing.bytes.data, s->writing.bytes.len);
	}
	s->done = s->writing.ticket;
	drop(&s->writing);
}

void cn_keys_disks_reset(struct cn_rng *rng)
{
	draw = rng;
	now = CN_SEC(1);
	for (uint32_t i = 0; i < BED_NODES; i++) {
		free(disks[i].file.data);
		disks[i] = (struct cn_keys_store){.sync_ns = CN_MS(cn_rng_scale(rng, 40))};
	}
}

void cn_keys_disks_fault(uint32_t node, enum cn_keys_disk_fault fault)
{
	disks[node - 1].fault = fault;
}

void cn_keys_disks_run(cn_ns span)
{
	now += span;
	for (struct cn_keys_store *s = disks; s < disks + BED_NODES; s++) {
		if (s->writing.ticket != 0 && now >= s->ends_at && s->fault != CN_KEYS_DISK_HANGS) {
			end_write(s);
		}
		begin_write(s);
	}
}

cn_ns cn_keys_disks_now(void)
{
	return now;
}

int cn_keys_store_open(const char *dir, uint32_t node, struct cn_keys_store **ret,
	uint8_t **ret_data, size_t *ret_len)
{
	struct cn_keys_store *s = &disks[node - 1];
	struct bytes copy = {0};

	(void)dir;
	if (s->file.len != 0) {
		append(&copy, s->file.data, s->file.len);
	}
	s->done = 0;
	s->rc = 0;
	*ret = s;
	*ret_data = copy.data;
	*ret_len = copy.len;
	return 0;
}

void cn_keys_store_close(struct cn_keys_store *s)
{
	if (s->writing.ticket != 0 && s->fault == CN_KEYS_DISK_SOUND &&
		cn_rng_below(draw, 3) == 0) {
		if (!s->writing.replaces) {
			s->writing.bytes.len = cn_rng_range(draw, 0, s->writing.bytes.len);
		}
		end_write(s);
	}
	drop(&s->writing);
	drop(&s->waiting);
}

int cn_keys_store_append(struct cn_keys_store *s, const void *data, size_t len, uint64_t ticket)
{
	append(&s->waiting.bytes, data, len);
	s->waiting.ticket = ticket;
	begin_write(s);
	return 0;
}

void cn_keys_store_replace(struct cn_keys_store *s, uint8_t *data, size_t len, uint64_t ticket)
{
	drop(&s->waiting);
	s->waiting.bytes.data = data;
	s->waiting.bytes.len = len;
	s->waiting.replaces = true;
	s->waiting.ticket = ticket;
	begin_write(s);
}

int cn_keys_store_done(struct cn_keys_store *s, uint64_t *ret_ticket)
{
	*ret_ticket = s->done;
	return s->rc;
}

int cn_keys_store_fd(const struct cn_keys_store *s)
{
	(void)s;
	return -1;
}
