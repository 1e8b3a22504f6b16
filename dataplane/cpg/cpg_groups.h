/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The process groups as this node knows them: which processes of which nodes are in which group.
 * Changed only at a message's place in the order, so every member has the same tables. Part of the
 * cpg engine's data half: no allocation but from memory that was handed over, no system call.
 */
#ifndef CN_CPG_GROUPS_H
#define CN_CPG_GROUPS_H

#include "dataplane/cpg/cpg_wire.h"
#include "dataplane/cpg/progress_wire.h"
#include "rings/base/limits.h"
#include "rings/base/list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Buckets of the tables of groups and of processes. */
#define CN_CPG_GROUP_BUCKETS 4096u
#define CN_CPG_PROC_BUCKETS  16384u

/**
 * Most processes of one node that are known: as many as it can list, and as many new ones while it
 * reports that the old ones have gone. An honest node has no more.
 */
#define CN_CPG_NODE_PROCS_MAX (2 * CN_CPG_JOINLIST_MAX)

/** Bytes of each piece of memory that the tables keep for themselves. */
#define CN_CPG_GROUPS_REGION 32u

/** Joins that fit in one frame, roughly. */
#define CN_CPG_GROUPS_JOINS 512u

/**
 * Most memory that the messages of one frame can use up: the end of a full joinlist and joins
 * behind it, each entry with a group of its own.
 */
#define CN_CPG_GROUPS_RESERVE                          \
	((CN_CPG_JOINLIST_MAX + CN_CPG_GROUPS_JOINS) * \
		(sizeof(struct cn_cpg_group) + sizeof(struct cn_cpg_proc)))

/** One group. It exists while it has a process or a local client. */
struct cn_cpg_group {
	struct cn_list bucket;
	struct cn_list procs;   /**< struct cn_cpg_proc, live ones, ascending by node and pid */
	struct cn_list locals;  /**< clients of this node that are joined or leaving */
	struct cn_list touched; /**< in a list of groups with a pending change */
	struct cn_list news;    /**< processes that come with it, by change */
	struct cn_cpg_wire_name name;
	uint32_t hash;
	uint32_t n_procs;
	uint64_t present[CN_NODES_MAX / 64]; /**< by node place: has a process here */

	/* Backpressure; see cpg_backpressure.h. */
	uint32_t n_slow;     /**< slow readers; 0: the group sends freely */
	uint32_t n_ready;    /**< those of them that have asked for the next round */
	uint32_t round;      /**< number of the current round; wraps */
	uint32_t delivered;  /**< bytes in this round, counted until they reach one node's credit */
	uint32_t credit;     /**< bytes that this node may still send in this round */
	struct cn_list held; /**< clients of this node that wait for credit, by in_held */

	/* Who waits for progress records; see cpg_progress.h. */
	uint32_t last_sender; /**< node of the latest message of libcoronet's own kinds */
	uint32_t n_in_a_row;  /**< such messages of that node, up to CN_CPG_PROGRESS_SOLE */
};

/** A process in a group. */
struct cn_cpg_proc {
	struct cn_list bucket;
	struct cn_list all;      /**< in the tables' list of all processes */
	struct cn_list in_group; /**< in the group's procs, if live */
	struct cn_list pending;  /**< in the list of processes known from joinlists */
	struct cn_list change;   /**< in the list of the running change */
	struct cn_cpg_group *group;
	uint32_t node;
	uint32_t pid;
	uint32_t place;     /**< of the node */
	uint32_t reason;    /**< of the running change */
	uint16_t number;    /**< in short headers; 0: none. See cpg_short.h */
	bool live;          /**< in the group; else only announced */
	bool listed;        /**< in its node's joinlist of this synchronisation */
	bool slow;          /**< its node has announced it as a slow reader */
	bool is_replica;    /**< the control half has been told so */
	uint32_t ready_for; /**< if slow: the last round that it has asked for or was slow in */
	struct cn_progress_record progress; /**< see cpg_progress.h */
};

/** The tables. Treat as private. */
struct cn_cpg_groups {
	struct cn_list groups[CN_CPG_GROUP_BUCKETS];
	struct cn_list procs[CN_CPG_PROC_BUCKETS];
	struct cn_list all;         /**< processes: quicker to walk than the buckets */
	struct cn_list free_groups; /**< by touched */
	struct cn_list free_procs;  /**< by pending */
	struct cn_list regions;     /**< memory handed over and not used up, oldest first */
	size_t mem_left;            /**< bytes left in all of them */
	struct cn_cpg_group *last;  /**< of the last lookup */
	uint32_t n_nodes;
	uint32_t nodes[CN_NODES_MAX];      /**< [n_nodes] by place */
	uint32_t node_procs[CN_NODES_MAX]; /**< [n_nodes] processes; 0: the place is free */
	uint32_t n_procs;
};

/** Makes empty tables. @role data, or control before the loop runs */
void cn_cpg_groups_init(struct cn_cpg_groups *t);

/**
 * Adds memory, to be used after the rest of the earlier memory.
 *
 * @param mem   [bytes] aligned to 16; the tables' until the end
 * @param bytes more than CN_CPG_GROUPS_REGION
 * @role data
 */
void cn_cpg_groups_grow(struct cn_cpg_groups *t, void *mem, size_t bytes);

/** @return bytes that can still be used without growing. @role data */
size_t cn_cpg_groups_left(const struct cn_cpg_groups *t);

/** Memory for an object of the caller's, never given back. @return NULL: none left. @role data */
void *cn_cpg_groups_take(struct cn_cpg_groups *t, size_t size);

/** Finds a group. @return NULL: there is none. @role data */
struct cn_cpg_group *cn_cpg_groups_find(
	struct cn_cpg_groups *t, const struct cn_cpg_wire_name *name);

/** Finds or makes a group. @return NULL: no memory. @role data */
struct cn_cpg_group *cn_cpg_groups_get(
	struct cn_cpg_groups *t, const struct cn_cpg_wire_name *name);

/** Forgets a group that has neither process nor local client; others stay. @role data */
void cn_cpg_groups_drop(struct cn_cpg_groups *t, struct cn_cpg_group *g);

/** Finds a process, live or announced. @return NULL: unknown. @role data */
struct cn_cpg_proc *cn_cpg_groups_proc(
	struct cn_cpg_groups *t, const struct cn_cpg_group *g, uint32_t node, uint32_t pid);

/**
 * Makes a process that is not live yet.
 *
 * @return NULL: no memory, too many nodes, or too many processes of this one
 * @role data
 */
struct cn_cpg_proc *cn_cpg_groups_add(
	struct cn_cpg_groups *t, struct cn_cpg_group *g, uint32_t node, uint32_t pid);

/** Puts a process into its group's list. @role data; O(1) for ascending order, else O(members) */
void cn_cpg_groups_enter(struct cn_cpg_groups *t, struct cn_cpg_proc *p);

/**
 * Puts many processes into one group's list.
 *
 * @param procs processes of group g that are not live, by in_group, in any order; empty afterwards
 * @role data; O(n log n + members)
 */
void cn_cpg_groups_enter_all(
	struct cn_cpg_groups *t, struct cn_cpg_group *g, struct cn_list *procs);

/** Takes a live process out of its group's list; it stays known. @role data */
void cn_cpg_groups_leave(struct cn_cpg_groups *t, struct cn_cpg_proc *p);

/** Takes a process out of its group's list, if it is live, and forgets it. @role data */
void cn_cpg_groups_remove(struct cn_cpg_groups *t, struct cn_cpg_proc *p);

/** @return true if any process of node is in g. O(nodes). @role data */
bool cn_cpg_groups_has_node(
	const struct cn_cpg_groups *t, const struct cn_cpg_group *g, uint32_t node);

/** True if entry a sorts before entry b. */
typedef bool (*cn_cpg_groups_less)(struct cn_list *a, struct cn_list *b);

/** Sorts a list. Stable, O(n log n), no recursion. @role data */
void cn_cpg_groups_sort(struct cn_list *head, cn_cpg_groups_less less);

/**
 * Order of groups (by `touched`): ascending by name.
 *
 * @return true if a comes before b
 * @role any
 */
bool cn_cpg_groups_by_name(struct cn_list *a, struct cn_list *b);
/**
 * Order of processes (by `change`): ascending by pid.
 *
 * @return true if a comes before b
 * @role any
 */
bool cn_cpg_groups_by_pid(struct cn_list *a, struct cn_list *b);

#endif
