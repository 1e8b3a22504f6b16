/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Digests of the settings that all nodes should share, one for each group of keys. Heartbeats carry
 * them, so the groups and the way they are hashed are part of the wire format. A digest is made of
 * values, not of text: spelling, order and a default that is written out do not change it.
 */
#ifndef CN_CONF_DIGEST_H
#define CN_CONF_DIGEST_H

#include <stdint.h>

struct cn_conf;
struct cn_conf_tree;

/** The groups: name, and its keys for people. The first two say whom a node sends to. */
#define CN_CONF_GROUPS(X)                                                      \
	X(NODES, "the node list")                                              \
	X(ADDRESSES, "the nodes' addresses")                                   \
	X(NAMES_VOTES, "the nodes' names or quorum_votes")                     \
	X(CLUSTER_NAME, "totem.cluster_name")                                  \
	X(TRANSPORT, "totem.transport or the multicast address")               \
	X(TOKEN, "totem.token")                                                \
	X(TIMERS, "totem.token_coefficient, consensus or join")                \
	X(NETMTU, "totem.netmtu")                                              \
	X(WINDOW, "totem.window_size or max_messages")                         \
	X(QUORUM, "quorum.provider or expected_votes")                         \
	X(QUORUM_OPTIONS, "quorum.two_node, wait_for_all, last_man_standing, " \
			  "auto_tie_breaker or allow_downscale")               \
	X(QUORUM_DEVICE, "quorum.device")

enum cn_conf_group {
#define CN_CONF_GROUP(name, keys) CN_CONF_GROUP_##name,
	CN_CONF_GROUPS(CN_CONF_GROUP)
#undef CN_CONF_GROUP
		CN_CONF_GROUP_N
};

/**
 * Computes the digests. Two different settings have the same one in 1 case of 65536.
 *
 * @param c   a valid configuration
 * @param t   the sealed tree that it was made from
 * @param ret by enum cn_conf_group
 * @role any
 */
void cn_conf_digest(
	const struct cn_conf *c, const struct cn_conf_tree *t, uint16_t ret[CN_CONF_GROUP_N]);

/**
 * A digest of all keys of a file, by which `coronet diagnose` sees that it has changed. It leaves
 * out comments and layout, the secret of totem.key, and uidgid.d, which its reader may not see.
 *
 * @param t the sealed tree of the file
 * @return the digest
 * @role any
 */
uint64_t cn_conf_digest_file(const struct cn_conf_tree *t);

#endif
