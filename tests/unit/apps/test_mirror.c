/* SPDX-License-Identifier: BSD-3-Clause */
/* When `coronet replica mirror` fetches and installs a snapshot, with a fake group and disk. */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB             ((uint64_t)1 << 20)
#define ENTRIES_PER_MIB 16u
#define OLD_INDEX       10u
#define SNAPSHOT_INDEX  20u

static struct fixture {
	struct cn_store_found found; /**< the directory at the start */
	uint64_t n_entries;          /**< that complete the group's snapshot */
	unsigned n_breaks;           /**< snapshots that break off */
	bool is_trimmed;             /**< the group lacks the entry after OLD_INDEX */
	bool takes_one_client;
	uint64_t differed_at; /**< as the group tells it */
	struct cn_service_client clients[2];
	unsigned n_connects, n_begun, n_installed, n_idle_polls;
	uint64_t sent, sent_at_install; /**< of entries [bytes] */
} f;

/** Declares the linker's wrapper of a function, with that function's type. */
#define FAKE(name) __typeof__(name) fake_##name __asm__("__wrap_" #name)
FAKE(cn_replica_cmd_connect);
FAKE(coronet_client_fd);
FAKE(coronet_client_poll);
FAKE(coronet_client_explain);
FAKE(coronet_disconnect);
FAKE(cn_mirror_open);
FAKE(cn_offline_execute);
FAKE(cn_mirror_begin_next);
FAKE(cn_mirror_drop_next);
FAKE(cn_mirror_replace);
FAKE(cn_mirror_close);
FAKE(cn_store_maintenance_due);
FAKE(cn_store_finish);

cs_error_t fake_cn_replica_cmd_connect(
	const struct cn_replica_args *args, struct cn_replica_remote *ret)
{
	(void)args;
	if (++f.n_connects > 1 && f.takes_one_client) {
		return CS_ERR_TIMEOUT;
	}
	assert_in_range(f.n_connects, 1, CN_ARRAY_LEN(f.clients));
	ret->protocol = &f.clients[f.n_connects - 1];
	ret->client = (void *)ret->protocol;
	*ret->protocol = (struct cn_service_client){.n_addresses = 1, .welcome.group = {1}};
	return CS_OK;
}

cs_error_t fake_coronet_client_fd(coronet_client_t client, int *ret)
{
	(void)client;
	*ret = -1;
	return CS_OK;
}

/** A mirror would follow for ever, so the group fails once it has long had nothing to send. */
cs_error_t fake_coronet_client_poll(coronet_client_t client, int timeout_ms,
	struct coronet_client_event *events, size_t cap, size_t *ret_n)
{
	static const struct cn_snapshot_info snapshot = {.point.index = SNAPSHOT_INDEX};
	static struct cn_entry entry[MIB / ENTRIES_PER_MIB / sizeof(struct cn_entry)];
	struct cn_service_client *c = (void *)client;

	(void)timeout_ms;
	(void)cap;
	*ret_n = 1;
	c->follower.target = SNAPSHOT_INDEX + f.n_entries;
	c->follower.differed_at = f.differed_at;
	if (c->follower.mode == CN_FOLLOWER_SNAPSHOT) {
		c->follower.differed_before_snapshot = f.differed_at;
		c->follower.mode = ++f.n_begun > f.n_breaks ? CN_FOLLOWER_CHUNKS : c->follower.mode;
		*events = (struct coronet_client_event){
			.type = CN_CLIENT_SNAPSHOT, .data = &snapshot, .len = sizeof snapshot};
		return CS_OK;
	}
	if (c->follower.mode == CN_FOLLOWER_CHUNKS) {
		c->follower.mode = CN_FOLLOWER_ENTRIES;
		c->follower.last = snapshot.point;
		*events = (struct coronet_client_event){.type = CN_CLIENT_CHUNK};
		return CS_OK;
	}
	if (c->follower.last.index == OLD_INDEX && f.is_trimmed) {
		return CS_ERR_NO_SECTIONS;
	}
	if (c->follower.last.index == c->follower.target) {
		*ret_n = 0;
		return ++f.n_idle_polls < 5 ? CS_OK : CS_ERR_LIBRARY;
	}
	*entry = (struct cn_entry){.index = ++c->follower.last.index,
		.len = sizeof entry - sizeof *entry,
		.kind = CN_ENTRY_WRITE};
	*events = (struct coronet_client_event){
		.type = CN_CLIENT_ENTRY, .data = entry, .len = sizeof entry};
	f.sent += sizeof entry;
	return CS_OK;
}

const char *fake_coronet_client_explain(coronet_client_t client)
{
	(void)client;
	return "The fake group has ended this client.";
}

cs_error_t fake_coronet_disconnect(coronet_client_t client, bool keep_session)
{
	(void)client;
	(void)keep_session;
	return CS_OK;
}

bool fake_cn_mirror_open(
	const char *path, const struct cn_service_welcome *group, struct cn_mirror_dir *dir)
{
	(void)path;
	f.found.state.group[0] = group->group[0];
	f.found.state.mark = CN_MARK_EMPTY;
	dir->is_locked = true;
	dir->current = &dir->copies[0];
	dir->next = &dir->copies[1];
	dir->current->files = (struct cn_offline){.store = (void *)&f, .found = f.found};
	return true;
}

bool fake_cn_mirror_begin_next(struct cn_mirror_dir *dir, const struct cn_snapshot_info *snapshot)
{
	dir->next->files = (struct cn_offline){.store = (void *)&f,
		.found = {.state = f.found.state, .snapshot = *snapshot, .last = snapshot->point}};
	return true;
}

void fake_cn_mirror_drop_next(struct cn_mirror_dir *dir)
{
	dir->next->files.store = NULL;
}

bool fake_cn_mirror_replace(struct cn_mirror_dir *dir)
{
	dir->current->files = dir->next->files;
	dir->next->files.store = NULL;
	f.n_installed++;
	f.sent_at_install = f.sent;
	return true;
}

void fake_cn_mirror_close(struct cn_mirror_dir *dir)
{
	(void)dir;
}

bool fake_cn_offline_execute(struct cn_offline *dir, struct cn_store_request *request)
{
	request->last = dir->found.last;
	if (request->op == CN_STORE_APPEND) {
		request->last.index += request->len * ENTRIES_PER_MIB / MIB;
	}
	return true;
}

enum cn_store_urgency fake_cn_store_maintenance_due(const struct cn_store *store)
{
	(void)store;
	return CN_DUE_NEVER;
}

void fake_cn_store_finish(struct cn_store *store)
{
	(void)store;
}

static int run(bool once, struct fixture fixture)
{
	f = fixture;
	return cn_replica_cmd_mirror(&(struct cn_replica_args){
		.directory = "/dev/null/mirror", .timeout_ns = CN_SEC(600), .once = once});
}

#define BACK_UP(...) run(true, (struct fixture){__VA_ARGS__})
#define MIRROR(...)  run(false, (struct fixture){__VA_ARGS__})

static struct cn_store_found old_copy(uint64_t snapshot_mib, uint64_t log_mib)
{
	return (struct cn_store_found){.has_snapshot = true,
		.last.index = OLD_INDEX,
		.snapshot_len = snapshot_mib * MIB,
		.log_len = log_mib * MIB};
}

static void backup__three_snapshots_break_off__gives_up(void **state)
{
	(void)state;
	assert_int_equal(BACK_UP(.n_breaks = 2), CN_CMD_OK);
	assert_int_equal(f.n_installed, 1);
	assert_int_equal(BACK_UP(.n_breaks = 3), CN_CMD_FAILED);
	assert_int_equal(f.n_installed, 0);
}

static void mirror__snapshots_break_off__tries_on(void **state)
{
	(void)state;
	(void)MIRROR(.n_breaks = 10);
	assert_int_equal(f.n_installed, 1);
}

static void backup__log_reaches_64_mib_and_the_snapshot__is_replaced(void **state)
{
	static const struct {
		uint64_t snapshot_mib, log_mib, n_installed;
	} cases[] = {{1, 63, 0}, {1, 64, 1}, {100, 99, 0}, {100, 100, 1}};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		assert_int_equal(
			BACK_UP(.found = old_copy(cases[i].snapshot_mib, cases[i].log_mib)),
			CN_CMD_OK);
		assert_int_equal(f.n_installed, cases[i].n_installed);
	}
}

static void backup__snapshot_lacks_entries__old_copy_stays_until_they_come(void **state)
{
	(void)state;
	assert_int_equal(BACK_UP(.found = old_copy(1, 1), .is_trimmed = true,
				 .n_entries = 300 * ENTRIES_PER_MIB),
		CN_CMD_OK);
	assert_int_equal(f.sent_at_install, 300 * MIB);
}

static void backup__replica_has_differed_since_its_snapshot__is_replaced_once(void **state)
{
	struct cn_store_found found = old_copy(1, 1);

	(void)state;
	found.snapshot.point.index = OLD_INDEX;
	assert_int_equal(BACK_UP(.found = found, .differed_at = OLD_INDEX - 1), CN_CMD_OK);
	assert_int_equal(f.n_installed, 0);
	assert_int_equal(BACK_UP(.found = found, .differed_at = OLD_INDEX), CN_CMD_OK);
	assert_int_equal(f.n_installed, 1);
	(void)MIRROR(.found = found, .differed_at = SNAPSHOT_INDEX + 1);
	assert_int_equal(f.n_installed, 1);
	assert_int_equal(
		BACK_UP(.found = found, .differed_at = OLD_INDEX, .n_breaks = 3), CN_CMD_FAILED);
}

static void mirror__second_client_times_out__log_goes_on_without_a_retry(void **state)
{
	(void)state;
	(void)MIRROR(.found = old_copy(1, 64), .takes_one_client = true, .n_entries = 400);
	assert_int_equal(f.clients[0].follower.last.index, SNAPSHOT_INDEX + 400);
	assert_int_equal(f.n_connects, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(backup__three_snapshots_break_off__gives_up),
		cmocka_unit_test(mirror__snapshots_break_off__tries_on),
		cmocka_unit_test(backup__log_reaches_64_mib_and_the_snapshot__is_replaced),
		cmocka_unit_test(backup__snapshot_lacks_entries__old_copy_stays_until_they_come),
		cmocka_unit_test(backup__replica_has_differed_since_its_snapshot__is_replaced_once),
		cmocka_unit_test(mirror__second_client_times_out__log_goes_on_without_a_retry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
