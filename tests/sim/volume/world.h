/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodes of sim_volume, with a log that all share and a model of the disk. Only some spots of
 * the disk are written, each across the border of two pages of the table.
 */
#ifndef CN_SIM_VOLUME_WORLD_H
#define CN_SIM_VOLUME_WORLD_H

#include "tests/sim/check/check.h"
#include "tests/sim/volume/media.h"
#include "tests/sim/volume/node.h"

#define CN_N_NODES  3u
#define CN_N_SPOTS  12u
#define CN_SPOT_LEN 32768u
#define CN_LOG_MAX  2048u
#define CN_MAIL_MAX 16u

enum cn_volume_mark {
	CN_MARK_READS,
	CN_MARK_BACKUP_READS,
	CN_MARK_POWER_CUTS,
	CN_MARK_CUT_STARTS,
	CN_MARK_INTERLEAVED,
	CN_MARK_DAMAGED_VOLUMES,
	CN_MARK_DAMAGED_TABLES,
	CN_MARK_LOST_WRITES,
	CN_MARK_REPAIRS,
	CN_MARK_FAILED_READS,
	CN_MARK_REFILLS,
	CN_MARK_UNKNOWN_CHUNKS,
	CN_MARK_MIGRATIONS,
	CN_MARK_OUTVOTED,
	CN_MARK_RECLAIMED,
	CN_MARK_ADOPTIONS,
	CN_N_VOLUME_MARKS
};

/** Where a run's damage may fall. */
enum cn_harm {
	CN_HARM_NONE,
	CN_HARM_TWO_NODES,  /**< anywhere but on node 0 */
	CN_HARM_TWO_COPIES, /**< on the volumes, but not on block b of node b % 3 */
	CN_HARM_ANYWHERE,   /**< so reads may fail */
	CN_N_HARMS
};

struct cn_content {
	uint64_t size;
	uint8_t spots[CN_N_SPOTS][CN_SPOT_LEN];
};

struct cn_mail {
	size_t len;
	void *data; /**< owned */
};

struct cn_disk_node {
	struct cn_medium medium;
	void *module;
	const struct cn_node_code *code;
	struct coronet_replica_config config;
	bool is_migrating; /**< its stored table may have unhashed blocks, whose damage cannot show
			    */
	bool keeps_power;  /**< so that only its process ends */
	bool is_adopted;   /**< the user creates `keep-trims` for each start */
	bool has_backup;
	struct cn_frozen backup;
	struct cn_content backup_content;
	uint32_t n_mails;
	struct cn_mail mails[CN_MAIL_MAX];
};

extern struct cn_world {
	struct cn_rng rng;
	struct cn_check *check;
	uint64_t *marks;
	bool is_verbose;
	enum cn_harm harm;
	uint32_t n_nodes;
	uint64_t stride, first_size, now_ms;
	uint32_t mail_loss_percent;
	uint32_t n_yields; /**< so many records may still be applied within the present call */
	uint64_t head;     /**< the log's last index */
	struct cn_mail log[CN_LOG_MAX + 1];
	struct cn_content content; /**< at the head */
	struct cn_disk_node nodes[CN_N_NODES];
} cn_world;

static inline uint64_t cn_draw(uint64_t n)
{
	return cn_rng_u64(&cn_world.rng) % n;
}

/** @return where a spot begins on the disk */
uint64_t cn_world_spot(uint32_t spot);

/** @return how much of a spot lies within a disk of that content */
size_t cn_world_spot_len(const struct cn_content *content, uint32_t spot);

/** Appends a record to the log, and applies it to the model. */
void cn_world_commit(struct cn_record record);

/** Commits a random write, erase or growth. */
void cn_world_commit_any(void);

/** @return true if the run's harm allows damage there */
bool cn_world_may_harm(const struct cn_disk_node *node, enum cn_file file, uint64_t block);

/** Directs the system calls to this node's medium. @return its code */
const struct cn_node_code *cn_node_enter(struct cn_disk_node *node);

/** Ends the node if it runs, as a kill or a power failure, and starts it. */
void cn_node_restart(struct cn_disk_node *node);

/** Ends the node for good. */
void cn_node_stop(struct cn_disk_node *node);

/** Applies up to so many records. At the head, the node is current, as after a read barrier. */
void cn_node_apply(struct cn_disk_node *node, uint64_t n);

/** Runs the node's repair once, with the mail that it has. */
void cn_node_repair(struct cn_disk_node *node);

/** Ends the node's backup, if it has one. */
void cn_node_end_backup(struct cn_disk_node *node);

/** Reads the module from this file. */
void cn_world_load_module(const char *path);

#endif
