/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The blocks of a pcapng stream around its packets: the section, the interfaces and their
 * statistics. librte_pcapng writes these only for ports of ethdev, which an AF_XDP port is not. In
 * DPDK 22.11 it also queries an application's ports for them, and leaves out those with an owner.
 */
#ifndef CN_CAPTURE_BLOCKS_H
#define CN_CAPTURE_BLOCKS_H

#include <stdbool.h>
#include <stdint.h>

/** Longest of these blocks [bytes]. */
#define CN_CAPTURE_BLOCK_MAX 256u

/* Each function writes one block to ret[CN_CAPTURE_BLOCK_MAX]. */

/** Begins the stream. @return length. @role any */
uint32_t cn_capture_blocks_section(uint8_t *ret);

/** Describes a port; its times are in nanoseconds. @return length. @role any */
uint32_t cn_capture_blocks_interface(uint32_t port, const char *device, uint8_t *ret);

/** States how many packets of an interface were copied until now, and how many not. @return length.
 * @role any */
uint32_t cn_capture_blocks_statistics(
	uint32_t interface, uint64_t copied, uint64_t dropped, bool is_last, uint8_t *ret);

#endif
