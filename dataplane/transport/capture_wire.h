/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What `coronet dpdk capture` and the daemon say on the capture socket, in the host's byte order.
 *
 *     command  struct cn_capture_request
 *     daemon   struct cn_capture_answer; if it has no error, a pcapng stream
 *
 * The command ends a capture by shutting its side down for writing. The daemon then sends the
 * copies that it still has and each port's statistics, and closes the socket. The daemon never sees
 * the file, so no path, full disk or stalled reader of a client can affect it.
 */
#ifndef CN_CAPTURE_WIRE_H
#define CN_CAPTURE_WIRE_H

#include <stdint.h>

/** Name of the socket in the runtime directory. */
#define CN_CAPTURE_SOCKET "capture.sock"
#define CN_CAPTURE_MAGIC  0x31504e43u
/** Instead of a port's number. */
#define CN_CAPTURE_ALL_PORTS UINT32_MAX
/** Shortest snap length: an Ethernet header [bytes]. */
#define CN_CAPTURE_SNAP_MIN 14u

struct cn_capture_request {
	uint32_t magic;
	uint32_t port;        /**< or CN_CAPTURE_ALL_PORTS */
	uint32_t snap_len;    /**< bytes that are kept of each packet; 0: all */
	uint32_t duration_ms; /**< 0: no limit */
	uint64_t count;       /**< packets; 0: no limit */
};
_Static_assert(sizeof(struct cn_capture_request) == 24, "layout is shared");

struct cn_capture_answer {
	uint32_t magic;
	/** 0; EACCES; EBUSY: another capture runs; ENODEV: no such port; EPROTO; or another errno
	 */
	uint32_t error;
};
_Static_assert(sizeof(struct cn_capture_answer) == 8, "layout is shared");

/** The types of pcapng's blocks. */
enum cn_capture_block {
	CN_CAPTURE_INTERFACE = 1,
	CN_CAPTURE_STATISTICS = 5,
	CN_CAPTURE_PACKET = 6,
	CN_CAPTURE_SECTION = 0x0a0d0d0a
};

/** How the comment of a port's last statistics begins. Without those a stream is incomplete. */
#define CN_CAPTURE_LAST "In all"

/** The daemon's Interface Statistics Block. It always has these options, so it can be copied. */
struct __attribute__((packed)) cn_capture_statistics {
	uint32_t type;
	uint32_t len;
	uint32_t interface;
	uint32_t time_high; /**< [ns] since 1970 */
	uint32_t time_low;
	uint16_t seen_option[2]; /**< code and length of isb_ifrecv */
	uint64_t seen;           /**< packets that have passed the port, dropped copies included */
	uint16_t dropped_option[2]; /**< code and length of isb_ifdrop */
	uint64_t dropped;           /**< packets of which the capture has no copy */
	uint16_t comment_option[2];
	char comment[64]; /**< the same as text, padded with spaces: every reader shows that */
	uint32_t end_of_options;
	uint32_t len_again;
};
_Static_assert(sizeof(struct cn_capture_statistics) == 120, "layout is shared");

#endif
