/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The DPDK transport as node 1 on a fake card, with the test as node 2 at the other end of the
 * wire. Failures are cmocka's.
 */
#ifndef CARD_FIXTURE_H
#define CARD_FIXTURE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "dataplane/transport/dpdk/netwire.h"
#include "tests/unit/dpdk/fake_ethdev.h"

/** Types of Totem messages. */
enum fixture_type { FIXTURE_TOKEN = 0, FIXTURE_DATA = 1, FIXTURE_JOIN = 3 };

struct fixture {
	const struct card *card;
	struct fake_device *device;
	/* Settings, which a test may change before it opens the transport. */
	struct cn_dpdk_conf dpdk;
	struct cn_transport_conf conf;
	uint8_t family;
	/* Results. */
	char text[1024]; /**< the error, or the remark, of opening */
	struct cn_transport *t;
	struct cn_transport_caps caps;
	struct cn_netwire_self self;
	struct cn_netwire_self peer;
	struct cn_pool *pool;
	struct fake_packet sent;                   /**< the last frame on the wire */
	void (*on_send)(struct fake_packet *sent); /**< sees each one; or NULL */
	char sysfs[32];
};

/** cmocka's setup: replaces the card in *state by a fixture with default settings. @role any */
int fixture_setup(void **state);
/** cmocka's teardown. @role any */
int fixture_teardown(void **state);

/** Opens the transport. @return 0; -errno. @role any */
int fixture_try_open(struct fixture *x);
/** Opens it, and lets it learn node 2's MAC address. @role any */
void fixture_open(struct fixture *x);
/** Closes it, and checks that every buffer has come back. @role any */
void fixture_close(struct fixture *x);

/** Node 2 sends a message of `len` bytes, with x->peer's VLAN and DSCP. @role any */
void fixture_inject(struct fixture *x, enum fixture_type type, uint32_t len);
/** Polls once. @param ret [64] types of the messages; or NULL. @return how many. @role any */
uint32_t fixture_poll(struct fixture *x, uint8_t *ret);
/** Polls until `n` messages have come; `ret` [n + 64] or NULL as above. @role any */
void fixture_expect(struct fixture *x, uint32_t n, uint8_t *ret);
/** Sends a message to node 2, and checks the frame in x->sent. @role any */
void fixture_send(struct fixture *x, enum fixture_type type, uint32_t len);

/** @return the time by which any wait must be over. @role any */
time_t fixture_deadline(void);
/** Yields the CPU; fails once the deadline has passed. @role any */
void fixture_wait(time_t deadline);

#endif
