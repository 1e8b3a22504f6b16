/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The queues of the simulated switch. A queue is the time at which it will be empty; its fill is
 * what the port can send until then.
 */
#include "tests/sim/cluster/switch.h"

#include "rings/base/bits.h"

/** UDP, IPv4 and Ethernet with preamble and gap [bytes]. */
#define OVERHEAD 66u

static cn_ns duration(uint32_t bytes, uint32_t mbit)
{
	return (cn_ns)bytes * 8000u / mbit;
}

cn_ns cn_switch_ingress(
	const struct cn_switch_conf *conf, struct cn_switch_port *from, uint32_t len, cn_ns now)
{
	from->ingress_free_at =
		CN_MAX(from->ingress_free_at, now) + duration(len + OVERHEAD, conf->sender_mbit);
	return from->ingress_free_at - now;
}

cn_ns cn_switch_egress(
	const struct cn_switch_conf *conf, struct cn_switch_port *to, uint32_t len, cn_ns now)
{
	cn_ns free_at = CN_MAX(to->egress_free_at, now) + duration(len + OVERHEAD, conf->port_mbit);

	if (free_at - now > duration(conf->buffer_bytes, conf->port_mbit)) {
		return CN_NEVER;
	}
	to->egress_free_at = free_at;
	return free_at - now;
}
