/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the cfg engine, by which the daemon is managed, asks of it: the links of nodes, its end, its
 * log files, its configuration. A table of operations, so that a module calls nothing by name.
 *
 * Everything here is role control, once the loop runs.
 */
#ifndef CN_MANAGE_H
#define CN_MANAGE_H

#include <stdbool.h>
#include <stdint.h>

/** One link of a node, as this node is configured. */
struct cn_node_link {
	uint8_t number;
	bool up;         /**< it can be used, as far as this node knows */
	uint16_t family; /**< AF_INET or AF_INET6 */
	uint8_t addr[16];
	uint32_t mtu; /**< of a packet's content [bytes], as Corosync counts it */
};

/** One of knet's links from this node to another. */
struct cn_link_to_node {
	bool enabled;   /**< both nodes have an address on it */
	bool connected; /**< pings are answered */
	uint32_t mtu;   /**< libknet's "data MTU" [bytes] */
};

/** A question to all members has been answered: rc is 0, or -errno of an objection. */
typedef void (*cn_manage_agreed)(void *arg, int rc);

/** This node's configuration was read again: rc is 0; -EINVAL: the file is wrong or asks for
 * something impossible, and nothing has changed; -ENOMEM; -EAGAIN: too much waits already. */
typedef void (*cn_manage_reloaded)(void *arg, uint64_t id, int rc);

/** A member's progress in a change of the encryption key. */
struct cn_key_phase {
	uint32_t node;
	bool sends;      /**< it sends with the new key; else it only accepts it */
	bool has_key_id; /**< false: Corosync, which does not say which key it means */
	uint64_t key_id; /**< cn_crypto_key_id() */
};

/** The operations. New ones are added at the end: size tells which exist.
 * @role control */
struct cn_manage {
	uint32_t size; /**< sizeof this struct */
	void *env;     /**< handed to each */
	/** Links of a node that is configured, by number. @return how many, at most cap; 0: there
	 * is no such node. */
	uint32_t (*links)(void *env, uint32_t node, struct cn_node_link *ret, uint32_t cap);
	/** The daemon ends with this status after the running call, without telling the others. */
	void (*die)(void *env, int status);
	/** Opens the log files again, after they were moved. @return 0; -errno of the first */
	int (*reopen_logs)(void *env);
	/**
	 * Asks every member whether its configuration file could be put into effect, unless some
	 * member does not understand the question. fn is called when that is known, maybe before
	 * this returns. One question at a time.
	 */
	void (*reload_ask)(void *env, cn_manage_agreed fn, void *arg);
	/**
	 * Reads this node's configuration file again and puts into effect what can be; the log says
	 * what. fn is called with arg and id when that is done: before this returns if all members
	 * have just been asked, else once the resolver has answered for the names in the file.
	 */
	void (*reload)(void *env, cn_manage_reloaded fn, void *arg, uint64_t id);
	/** A member has announced a phase of a key change. */
	void (*key_phase)(void *env, const struct cn_key_phase *phase);
	/** Fills ret [cap] with the links to a node, indexed by their numbers; there are none to
	 * this node. @return false, and ret is untouched: the transport is not knet. */
	bool (*knet_links)(void *env, uint32_t node, struct cn_link_to_node *ret, uint32_t cap);
};

#endif
