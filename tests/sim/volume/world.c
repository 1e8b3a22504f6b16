/* SPDX-License-Identifier: BSD-3-Clause */
/* The log, the model and the nodes' lives; see world.h. */
#include "tests/sim/volume/world.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

struct cn_world cn_world;
static struct cn_disk_node *running;
static char module_paths[CN_N_NODES][32];
static char last_error[1024];

__attribute__((visibility("default"), noreturn)) void cn_node_exit(int status) __asm__(
	"__wrap__exit");

__attribute__((visibility("default"))) void nbdkit_error(const char *msg, ...)
{
	va_list args;

	va_start(args, msg);
	(void)vsnprintf(last_error, sizeof last_error, msg, args);
	va_end(args);
	if (cn_world.is_verbose) {
		printf("node %td: %s\n", running - cn_world.nodes, last_error);
	}
}

void cn_node_exit(int status)
{
	(void)fprintf(stderr, "a node exits with %d: %s\n", status, last_error);
	abort();
}

uint64_t cn_world_spot(uint32_t spot)
{
	return spot * cn_world.stride + (2u << 20) - CN_SPOT_LEN / 2;
}

size_t cn_world_spot_len(const struct cn_content *content, uint32_t spot)
{
	return cn_disk_min(CN_SPOT_LEN, content->size - cn_world_spot(spot));
}

void cn_world_commit(struct cn_record record)
{
	struct cn_mail *entry = &cn_world.log[++cn_world.head];

	cn_assert(cn_world.head <= CN_LOG_MAX);
	entry->data = malloc(CN_RECORD_HEADER_MAX + CN_SPOT_LEN);
	cn_assert(entry->data != NULL);
	entry->len = cn_record_encode(&record, entry->data);
	if (cn_world.is_verbose) {
		printf("record %" PRIu64 ": kind %d, %" PRIu64 " bytes at block %" PRIu64
		       " + %" PRIu64 "%s\n",
			cn_world.head, record.kind, record.len, record.offset / CN_BLOCK_LEN,
			record.offset % CN_BLOCK_LEN, record.data != NULL ? " with data" : "");
	}
	if (record.kind == CN_RECORD_SIZE) {
		cn_world.content.size = record.len;
		return;
	}
	for (uint32_t spot = 0; spot < CN_N_SPOTS; spot++) {
		const uint64_t begin = cn_world_spot(spot);
		const uint64_t from = cn_disk_max(begin, record.offset);
		const uint64_t to = cn_disk_min(begin + CN_SPOT_LEN, record.offset + record.len);

		if (from < to && record.data != NULL) {
			memcpy(cn_world.content.spots[spot] + (from - begin), record.data,
				to - from);
		} else if (from < to) {
			memset(cn_world.content.spots[spot] + (from - begin), 0, to - from);
		}
	}
}

static uint64_t draw_place(uint32_t spot)
{
	static const uint64_t units[] = {1, 512, 512, 4096, 4096};
	const uint64_t at = cn_draw(CN_SPOT_LEN + 4096);

	return cn_world_spot(spot) +
	       cn_disk_min(at - at % units[cn_draw(5)], cn_world_spot_len(&cn_world.content, spot));
}

/** Most records go to the last spots, so that they meet each other and the damage. */
void cn_world_commit_any(void)
{
	static uint64_t words[CN_SPOT_LEN / sizeof(uint64_t)];
	const uint32_t spot = CN_N_SPOTS - 1 - (uint32_t)cn_draw(cn_draw(2) ? 2 : CN_N_SPOTS);
	const uint64_t what = cn_draw(100);
	const uint64_t a = draw_place(spot);
	const uint64_t b = what < 4   ? draw_place((uint32_t)cn_draw(CN_N_SPOTS))
			   : what % 3 ? draw_place(spot)
				      : cn_disk_max(a - 512, cn_world_spot(spot));
	struct cn_record record = {
		.kind = what % 2 && what < 25 ? CN_RECORD_ALLOCATE : CN_RECORD_WRITE,
		.offset = cn_disk_min(a, b),
		.len = a < b ? b - a : a - b,
		.data = what < 25 ? NULL : words};

	if (what == 4 && cn_world.content.size < cn_world_spot(CN_N_SPOTS - 1) + CN_SPOT_LEN) {
		record = (struct cn_record){.kind = CN_RECORD_SIZE,
			.offset = cn_world.content.size,
			.len = cn_world.content.size + 1 + cn_draw(6000)};
	}
	for (size_t i = 0; record.data != NULL && i * sizeof *words < record.len; i++) {
		words[i] = what < 30 ? 0 : cn_rng_u64(&cn_world.rng);
	}
	cn_world_commit(record);
}

bool cn_world_may_harm(const struct cn_disk_node *node, enum cn_file file, uint64_t block)
{
	const uint64_t id = (uint64_t)(node - cn_world.nodes);

	return cn_world.harm == CN_HARM_ANYWHERE ||
	       (cn_world.harm == CN_HARM_TWO_NODES && id != 0) ||
	       (cn_world.harm == CN_HARM_TWO_COPIES && file == CN_FILE_VOLUME && block % 3 != id);
}

static bool may_lose(enum cn_file file, uint64_t block)
{
	return cn_world_may_harm(running, file, block);
}

/** The poller's thread applies a record, unless it would have to wait for the caller. */
static void yield(uint64_t erased, uint64_t erased_len)
{
	const struct cn_node_code *code = running->code;
	const uint32_t n_yields = cn_world.n_yields;
	const struct cn_mail *next = &cn_world.log[code->cn_copy->applied.index + 1];
	struct cn_record record;

	if (n_yields == 0 || cn_draw(3) != 0 || code->cn_blocks_load() >= 50 ||
		code->cn_copy->origin != CN_VOLUME_CHECKPOINTED ||
		pthread_mutex_trylock(code->cn_table_lock) != 0) {
		return;
	}
	pthread_mutex_unlock(code->cn_table_lock);
	if (code->cn_copy->applied.index == cn_world.head) {
		cn_world_commit_any();
	}
	cn_assert(cn_record_decode(next->data, next->len, &record));
	if (erased_len == 0 ||
		(record.kind != CN_RECORD_SIZE && (record.offset >= erased + erased_len ||
							  record.offset + record.len <= erased))) {
		cn_world.marks[CN_MARK_INTERLEAVED]++;
		cn_world.n_yields = 0;
		cn_node_apply(running, 1);
		cn_world.n_yields = n_yields - 1;
	}
}

const struct cn_node_code *cn_node_enter(struct cn_disk_node *node)
{
	running = node;
	cn_media.present = &node->medium;
	return node->code;
}

static void send_mail(const void *message, size_t len)
{
	for (struct cn_disk_node *to = cn_world.nodes; to < cn_world.nodes + cn_world.n_nodes;
		to++) {
		if (to != running && !running->medium.is_off && to->n_mails < CN_MAIL_MAX &&
			cn_draw(100) >= cn_world.mail_loss_percent) {
			void *data = malloc(len);

			cn_assert(data != NULL);
			to->mails[to->n_mails++] =
				(struct cn_mail){len, memcpy(data, message, len)};
		}
	}
}

void cn_node_end_backup(struct cn_disk_node *node)
{
	if (node->has_backup) {
		cn_node_enter(node)->cn_freeze_end(&node->backup);
		node->has_backup = false;
	}
}

void cn_node_stop(struct cn_disk_node *node)
{
	static const uint32_t losses[] = {0, CN_PPM, CN_PPM / 2, CN_PPM / 50};

	cn_node_end_backup(node);
	while (node->n_mails != 0) {
		free(node->mails[--node->n_mails].data);
	}
	if (node->module != NULL) {
		if (!node->medium.is_off) {
			cn_world.marks[CN_MARK_REPAIRS] +=
				node->code->cn_repair_report().n_repaired;
		}
		if (!node->medium.is_off && node->code->cn_repair_report().n_repaired != 0 &&
			cn_world.harm == CN_HARM_NONE) {
			cn_check_fail(
				cn_world.check, "Z3", 0, "a block is repaired without damage");
		}
		cn_assert(dlclose(node->module) == 0);
		cn_medium_restart(&node->medium, node->keeps_power ? 0 : losses[cn_draw(4)]);
	}
	node->module = NULL;
}

void cn_node_restart(struct cn_disk_node *node)
{
	do {
		if (cn_world.is_verbose) {
			printf("node %td starts\n", node - cn_world.nodes);
		}
		cn_world.marks[CN_MARK_POWER_CUTS] += node->medium.is_off;
		cn_node_stop(node);
		node->module = dlopen(module_paths[node - cn_world.nodes], RTLD_NOW);
		cn_assert(node->module != NULL);
		node->code = dlsym(node->module, "cn_node_code");
		cn_assert(cn_node_enter(node)->cn_settings->dir == NULL);
		node->code->cn_settings->dir = node->medium.dir;
		node->code->cn_settings->size = cn_world.first_size;
		node->medium.n_steps = cn_draw(4) == 0 ? 1 + (uint32_t)cn_draw(60) : 0;
		if (node->is_adopted) {
			cn_medium_touch(&node->medium, "keep-trims");
		}
		node->code->cn_copy_open(&node->config);
		/* The replica of an outdated volume begins anew, and the log fills it. */
		if (node->config.state_index != node->code->cn_copy->applied.index) {
			node->config.restore_begin(NULL);
		}
		cn_world.marks[CN_MARK_CUT_STARTS] += node->medium.is_off;
	} while (node->medium.is_off);
	node->medium.n_steps = 0;
	node->code->cn_repair_init(cn_rng_u64(&cn_world.rng), send_mail);
	node->code->cn_repair_set_peers(cn_world.n_nodes - 1);
}

void cn_node_apply(struct cn_disk_node *node, uint64_t n)
{
	const struct cn_node_code *code = cn_node_enter(node);

	for (uint64_t index;
		n-- != 0 && (index = code->cn_copy->applied.index + 1) <= cn_world.head;) {
		const struct coronet_write write = {.data = cn_world.log[index].data,
			.len = cn_world.log[index].len,
			.index = index};

		cn_assert(code->cn_copy_apply(&write) == CN_RECORD_ACCEPTED);
	}
	if (code->cn_copy->applied.index == cn_world.head) {
		code->cn_repair_set_current(1, cn_world.n_nodes);
	}
}

void cn_node_repair(struct cn_disk_node *node)
{
	const struct cn_node_code *code = cn_node_enter(node);
	const uint32_t n_yields = cn_world.n_yields;

	cn_world.n_yields = 0;
	for (uint32_t i = 0; i < node->n_mails; i++) {
		while (code->cn_repair_is_early(node->mails[i].data, node->mails[i].len) &&
			cn_draw(100) >= cn_world.mail_loss_percent) {
			cn_node_apply(node, 1);
		}
		/* A message that is cut short must count for nothing. */
		code->cn_repair_receive(node->mails[i].data, cn_draw(node->mails[i].len));
		code->cn_repair_receive(node->mails[i].data, node->mails[i].len);
		free(node->mails[i].data);
	}
	node->n_mails = 0;
	cn_world.n_yields = n_yields;
	(void)code->cn_repair_tick(cn_world.now_ms);
}

/** The dynamic linker loads a file only once, so each node gets a copy. */
void cn_world_load_module(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	cn_assert(fd >= 0);
	for (uint32_t i = 0; i < CN_N_NODES; i++) {
		const int copy = memfd_create("node", MFD_CLOEXEC);

		cn_assert(sendfile(copy, fd, &(off_t){0}, INT32_MAX) > 0);
		(void)snprintf(module_paths[i], sizeof module_paths[i], "/proc/self/fd/%d", copy);
	}
	(void)close(fd);
	cn_media.yield = yield;
	cn_media.may_lose = may_lose;
}
