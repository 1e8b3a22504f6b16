/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The thread that asks the devices what only they know: whether their link is up, and what they
 * have lost. With a real device such a question may wait for the kernel's network lock or for
 * firmware, and a poll thread that waits holds up the ring. So the poll core only reads the last
 * answers. Used by dpdk.c.
 *
 * The thread also runs the drivers' timers, and resets a device whose driver requests it. DPDK
 * allows queries during a burst, but no reset. So the device changes hands, without a lock:
 *
 *     NONE -> REQUESTED -> PAUSED -> DONE -> NONE
 *
 * This thread sets REQUESTED and DONE, the thread that drives the device PAUSED and NONE. A member
 * of a bond leaves the bond before REQUESTED, and is back in it before DONE.
 */
#ifndef CN_DEVWATCH_H
#define CN_DEVWATCH_H

#include "rings/base/bits.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct cn_dpdk_port;

/* What a device has lost: its name in DPDK, name, help */
#define CN_DEVWATCH_LOSSES(X)                                                  \
	X(imissed, dev_rx_missed, "frames that the device had no room for")    \
	X(ierrors, dev_rx_errors, "frames that came damaged, says the device") \
	X(rx_nombuf, dev_rx_nobuf, "receive buffers that could not be had")    \
	X(oerrors, dev_tx_errors, "frames that the device failed to send")

/** The last answers of a device. The thread writes, the poll core reads; each is atomic. */
struct cn_devwatch_said {
	bool up;         /**< its link */
	uint64_t mac;    /**< the six bytes of its MAC address come first */
	uint64_t resets; /**< completed ones */
#define CN_DEVWATCH_LOSS(of, name, help) uint64_t of; /**< help */
	CN_DEVWATCH_LOSSES(CN_DEVWATCH_LOSS)
#undef CN_DEVWATCH_LOSS
};

enum cn_reset_phase { CN_RESET_NONE, CN_RESET_REQUESTED, CN_RESET_PAUSED, CN_RESET_DONE };

/** The reset of a device. */
struct cn_devwatch_reset {
	uint32_t phase;     /**< enum cn_reset_phase; atomic */
	bool needed;        /**< the driver has raised the event, on a thread of its own; atomic */
	bool failed;        /**< an attempt has failed, and that was logged */
	uint64_t retry_tsc; /**< next attempt */
};

/** The thread. Zeroed: there is none. */
struct cn_devwatch {
	bool runs;
	int quit_fd; /**< readable: it has to end */
	pthread_t thread;
	struct cn_dpdk_port *ports;
	uint32_t n;
};

/**
 * Asks a device for the state of its link, and waits for the answer.
 *
 * @param p open port
 * @role control, or helper; one at a time
 */
void cn_devwatch_ask_link(struct cn_dpdk_port *p);

/**
 * Starts the thread, with ordinary scheduling.
 *
 * @param w     zeroed
 * @param ports [n] open; they stay where they are
 * @param n     at least 1
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_devwatch_start(struct cn_devwatch *w, struct cn_dpdk_port *ports, uint32_t n);

/** Ends it; waits for one answer or reset at most. Without a thread it does nothing. @role control
 */
void cn_devwatch_stop(struct cn_devwatch *w);

#endif
