/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The media of sim_volume. A node's files are real ones in memory, and stand for its page cache.
 * The module's system calls come here, so that what is not synced can be undone sector by sector.
 */
#ifndef CN_SIM_VOLUME_MEDIA_H
#define CN_SIM_VOLUME_MEDIA_H

#include "tests/sim/rng.h"

#include <stddef.h>

enum cn_file {
	CN_FILE_VOLUME,
	CN_FILE_TABLE,
	CN_FILE_JOURNAL,
	CN_FILE_INDEX,
	CN_FILE_RECENT_0,
	CN_FILE_RECENT_1,
	CN_N_FILES
};

enum cn_erasing { CN_ERASES_TO_ZEROS, CN_ERASES_NOT, CN_ERASES_TO_GARBAGE, CN_N_ERASINGS };

struct cn_medium {
	char dir[64];
	int fds[CN_N_FILES]; /**< the simulator's own */
	enum cn_erasing erasing;
	uint32_t n_steps; /**< the power fails before the step that takes this to 0 */
	bool is_off;      /**< so that nothing more is stored */
	/** The next write to this file leaves a block out, if may_lose() agrees. */
	enum cn_file losing;
	uint64_t unreadable[CN_N_FILES]; /**< a block until it is written; or UINT64_MAX */
	uint32_t n_lost_writes;
	uint32_t n_boots; /**< after which something unsynced may have been lost */
	bool is_full;     /**< for the files of recent.h, until the next write to one */
	struct cn_undo *undo;
	size_t n_undo, undo_cap;
	uint32_t n_opened;
	struct {
		int fd;
		enum cn_file file;
	} opened[16];
};

/** The simulator sets these. */
extern struct cn_media {
	struct cn_medium *present; /**< of the node whose code runs */
	struct cn_rng rng;
	/** Another thread may run here. The range [bytes] is being erased. */
	void (*yield)(uint64_t offset, uint64_t len);
	bool (*may_lose)(enum cn_file file, uint64_t block);
} cn_media;

/** Makes a directory with empty files. */
void cn_medium_open(struct cn_medium *m);

/** Makes an empty file in that directory. */
void cn_medium_touch(const struct cn_medium *m, const char *name);

/** Gives it a `replica/` as `coronet replica create` does, and empties `index`. */
void cn_medium_found_group(const struct cn_medium *m);

/** Removes the directory. */
void cn_medium_close(struct cn_medium *m);

/** Closes the node's descriptors. Each unsynced sector is lost with this chance [ppm]. */
void cn_medium_restart(struct cn_medium *m, uint32_t loss_ppm);

#endif
