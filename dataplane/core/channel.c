/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The two rings between the planes, each with its wake-up. Sized so that every frame of both pools
 * can be under way in either direction at once: what must not be lost always finds room.
 */
#include "dataplane/core/channel.h"

#include "rings/base/assert.h"
#include "rings/ring/spsc.h"
#include "rings/wake/wake.h"

#include <errno.h>
#include <stdlib.h>

/** One direction. */
struct lane {
	struct cn_spsc *ring;
	struct cn_wake wake;
	uint64_t *armed;   /**< the wake-up's word, a cache line of its own */
	uint32_t reserved; /**< places that only items which must not be lost may take */
};

struct cn_channel {
	struct lane command;
	struct lane event;
	bool wakeups;
};

static uint32_t round_up_pow2(uint32_t n)
{
	uint32_t cap = 64;

	while (cap < n) {
		cap *= 2;
	}
	return cap;
}

static int lane_open(struct lane *l, const struct cn_channel_conf *conf)
{
	uint32_t cap = round_up_pow2(2 * conf->n_frames + conf->n_other);
	size_t size = cn_spsc_size(cap, sizeof(struct cn_channel_item));
	void *mem;

	l->wake.fd = -1;
	l->reserved = conf->n_frames + conf->n_other / 2;
	mem = aligned_alloc(CN_CACHE_LINE, size);
	l->armed = aligned_alloc(CN_CACHE_LINE, CN_CACHE_LINE);
	if (mem == NULL || l->armed == NULL) {
		free(mem);
		return -ENOMEM;
	}
	*l->armed = 0;
	l->ring = cn_spsc_init(mem, cap, sizeof(struct cn_channel_item));
	return conf->wakeups ? cn_wake_open(&l->wake, l->armed) : 0;
}

static void lane_close(struct lane *l)
{
	if (l->wake.fd >= 0) {
		cn_wake_close(&l->wake);
	}
	free(l->ring);
	free(l->armed);
}

int cn_channel_open(const struct cn_channel_conf *conf, struct cn_channel **ret)
{
	struct cn_channel *ch = calloc(1, sizeof *ch);
	int rc;

	cn_assert(conf->size == sizeof *conf);
	if (ch == NULL) {
		return -ENOMEM;
	}
	ch->command.wake.fd = -1;
	ch->event.wake.fd = -1;
	ch->wakeups = conf->wakeups;
	rc = lane_open(&ch->command, conf);
	if (rc == 0) {
		rc = lane_open(&ch->event, conf);
	}
	if (rc != 0) {
		cn_channel_close(ch);
		return rc;
	}
	*ret = ch;
	return 0;
}

void cn_channel_close(struct cn_channel *ch)
{
	if (ch == NULL) {
		return;
	}
	lane_close(&ch->command);
	lane_close(&ch->event);
	free(ch);
}

static bool lane_put(struct lane *l, const struct cn_channel_item *it, bool may_fail)
{
	if (may_fail && cn_spsc_room(l->ring) <= l->reserved) {
		return false;
	}
	if (cn_spsc_enqueue(l->ring, it, 1) != 1) {
		cn_assert(may_fail);
		return false;
	}
	if (l->wake.fd >= 0) {
		(void)cn_wake_ring(&l->wake); /* whether a call was needed does not matter here */
	}
	return true;
}

static bool lane_arm(struct lane *l)
{
	if (l->wake.fd < 0) {
		return false;
	}
	cn_wake_arm(&l->wake);
	return cn_spsc_count(l->ring) == 0;
}

bool cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it)
{
	bool may_fail = it->kind == CN_CMD_SEND || it->kind == CN_CMD_SEND_LAST ||
			it->kind == CN_CMD_QUORATE || it->kind == CN_CMD_ENDED ||
			it->kind >= CN_CMD_OTHER;

	return lane_put(&ch->command, it, may_fail);
}

uint32_t cn_channel_commands(struct cn_channel *ch, struct cn_channel_item *ret, uint32_t max)
{
	return cn_spsc_dequeue(ch->command.ring, ret, max);
}

bool cn_channel_event(struct cn_channel *ch, const struct cn_channel_item *it)
{
	bool may_fail = it->kind == CN_EVT_FRAME || it->kind == CN_EVT_SUSPECT ||
			it->kind == CN_EVT_LINKS || it->kind >= CN_EVT_OTHER;

	return lane_put(&ch->event, it, may_fail);
}

uint32_t cn_channel_events(struct cn_channel *ch, struct cn_channel_item *ret, uint32_t max)
{
	return cn_spsc_dequeue(ch->event.ring, ret, max);
}

int cn_channel_command_fd(const struct cn_channel *ch)
{
	return ch->command.wake.fd;
}

bool cn_channel_command_arm(struct cn_channel *ch)
{
	return lane_arm(&ch->command);
}

void cn_channel_command_disarm(struct cn_channel *ch, bool rung)
{
	if (rung) {
		/* A stale ring would only cost one more turn. */
		(void)cn_wake_clear(&ch->command.wake);
	} else {
		cn_wake_disarm(&ch->command.wake);
	}
}

int cn_channel_event_fd(const struct cn_channel *ch)
{
	return ch->event.wake.fd;
}

bool cn_channel_event_arm(struct cn_channel *ch)
{
	return lane_arm(&ch->event);
}

void cn_channel_event_disarm(struct cn_channel *ch)
{
	(void)cn_wake_clear(&ch->event.wake); /* as above */
}
