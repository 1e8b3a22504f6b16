/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodes pcapng's blocks, in the host's byte order; see capture_blocks.h.
 */
#include "dataplane/transport/dpdk/capture_blocks.h"

#include "dataplane/transport/capture_wire.h"
#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define BYTE_ORDER_MAGIC  0x1a2b3c4du
#define LINKTYPE_ETHERNET 1u
/** Longest description of an interface [bytes]. */
#define DESCRIPTION_MAX 128u

enum option {
	OPT_END = 0,
	OPT_COMMENT = 1,
	SHB_USERAPPL = 4,
	IF_NAME = 2,
	IF_DESCRIPTION = 3,
	IF_TSRESOL = 9,
	ISB_IFRECV = 4,
	ISB_IFDROP = 5
};

/** @return the block's length with the option, which is padded to 32 bits */
static uint32_t add_option(
	uint8_t *block, uint32_t at, enum option code, const void *value, size_t len)
{
	const uint16_t head[2] = {(uint16_t)code, (uint16_t)len};
	uint32_t padded = CN_ALIGN_UP((uint32_t)len, 4u);

	memcpy(block + at, head, sizeof head);
	memset(block + at + sizeof head, 0, padded);
	memcpy(block + at + sizeof head, value, len);
	return at + (uint32_t)sizeof head + padded;
}

/** Ends the options, and writes the block's length at both its ends. @return that length */
static uint32_t finish(uint8_t *block, uint32_t at)
{
	uint32_t len = add_option(block, at, OPT_END, "", 0) + (uint32_t)sizeof len;

	memcpy(block + sizeof len, &len, sizeof len);
	memcpy(block + len - sizeof len, &len, sizeof len);
	return len;
}

uint32_t cn_capture_blocks_section(uint8_t *ret)
{
	static const char program[] = "Coronet";
	const struct {
		uint32_t type, len, byte_order;
		uint16_t major, minor;
		int64_t section_len;
	} head = {CN_CAPTURE_SECTION, 0, BYTE_ORDER_MAGIC, 1, 0, -1};

	memcpy(ret, &head, sizeof head);
	return finish(ret, add_option(ret, sizeof head, SHB_USERAPPL, program, strlen(program)));
}

uint32_t cn_capture_blocks_interface(uint32_t port, const char *device, uint8_t *ret)
{
	const struct {
		uint32_t type, len;
		uint16_t link_type, reserved;
		uint32_t snap_len;
	} head = {CN_CAPTURE_INTERFACE, 0, LINKTYPE_ETHERNET, 0, 0};
	const uint8_t digits = 9;
	char name[sizeof "port4294967295"];
	uint32_t at = sizeof head;

	(void)snprintf(name, sizeof name, "port%u", port);
	memcpy(ret, &head, sizeof head);
	at = add_option(ret, at, IF_NAME, name, strlen(name));
	/* A device's arguments may hold a secret, as those of memif do. */
	at = add_option(
		ret, at, IF_DESCRIPTION, device, CN_MIN(strcspn(device, ","), DESCRIPTION_MAX));
	return finish(ret, add_option(ret, at, IF_TSRESOL, &digits, sizeof digits));
}

uint32_t cn_capture_blocks_statistics(
	uint32_t interface, uint64_t copied, uint64_t dropped, bool is_last, uint8_t *ret)
{
	struct cn_capture_statistics s = {.type = CN_CAPTURE_STATISTICS,
		.len = sizeof s,
		.interface = interface,
		.seen_option = {ISB_IFRECV, sizeof s.seen},
		.seen = copied + dropped,
		.dropped_option = {ISB_IFDROP, sizeof s.dropped},
		.dropped = dropped,
		.comment_option = {OPT_COMMENT, sizeof s.comment},
		.len_again = sizeof s};
	char text[sizeof s.comment];
	int len = snprintf(text, sizeof text, "%s the capture has dropped %" PRIu64 " packets.",
		is_last ? CN_CAPTURE_LAST : "So far", dropped);
	struct timespec now;
	uint64_t now_ns;

	(void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail */
	now_ns = (uint64_t)now.tv_sec * CN_SEC(1) + (uint64_t)now.tv_nsec;
	s.time_high = (uint32_t)(now_ns >> 32);
	s.time_low = (uint32_t)now_ns;
	memset(s.comment, ' ', sizeof s.comment);
	memcpy(s.comment, text, (size_t)len);
	memcpy(ret, &s, sizeof s);
	return sizeof s;
}
