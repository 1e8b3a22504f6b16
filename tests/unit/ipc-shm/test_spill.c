/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The event backlog of a connection that has crossed fork(), under RLIMIT_FSIZE. The test fills the
 * deliver ring with numbered events, and each process checks that it dispatches the next one.
 */
#include "ipc-shm/client/spill.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** The body of an event [bytes]; events straddle the blocks of the spill file. */
#define BODY 1000u

static struct cn_conn *conn;
static struct cn_spsc_var_prod deliver;
static uint32_t n_given;
static uint32_t *n_taken; /**< by all processes */

static int setup(void **state)
{
	struct cn_shm_map *ring;
	struct cn_shm shm;

	(void)state;
	conn = cn_conn_alloc();
	assert_non_null(conn);
	conn->shared = cn_fork_map(CN_SHARED_SIZE);
	n_taken = cn_fork_map(sizeof *n_taken);
	n_given = 0;
	ring = &conn->map[CN_ATTACH_DELIVER];
	assert_int_equal(cn_shm_create("test", CN_SHARED_RING, CN_HUGEPAGES_NO, &shm), 0);
	assert_int_equal(cn_shm_map_twice(&shm, true, ring), 0);
	cn_shm_close(&shm);
	cn_spsc_var_prod_init(&deliver, &conn->shared->deliver, ring->base, CN_SHARED_RING);
	cn_spsc_var_cons_init(
		&conn->common->deliver, &conn->shared->deliver, ring->base, CN_SHARED_RING);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_fork_unmap(conn->shared, CN_SHARED_SIZE);
	cn_fork_unmap(n_taken, sizeof *n_taken);
	cn_conn_free(conn);
	return 0;
}

static void give_until_half_full(void)
{
	while (cn_spsc_var_room(&deliver) >= CN_SHARED_RING / 2) {
		uint8_t *body = NULL;

		assert_int_equal(cn_spsc_var_claim(&deliver, BODY, &body), 0);
		memset(body, (uint8_t)n_given++, BODY);
		cn_spsc_var_commit(&deliver, BODY, 1, 0);
		(void)cn_spsc_var_publish(&deliver);
	}
}

static cs_error_t check_event(void *env, const struct cn_dispatch_event *ev)
{
	uint8_t wanted[BODY];

	(void)env;
	memset(wanted, (uint8_t)(*n_taken)++, BODY);
	return ev->len == BODY && memcmp(ev->body, wanted, BODY) == 0 ? CS_OK
								      : CS_ERR_MESSAGE_ERROR;
}

static cs_error_t dispatch(cs_dispatch_flags_t flags)
{
	return cn_dispatch(conn, flags, check_event, NULL);
}

/* Starts a child that dispatches n events once it is let go, and exits with the last result. */
static pid_t fork_reader(uint32_t n, int *ret_go)
{
	cs_error_t err = CS_OK;
	int go[2];
	char byte;
	pid_t pid;

	assert_int_equal(pipe(go), 0);
	pid = fork();
	assert_true(pid >= 0);
	(void)close(go[pid == 0]);
	if (pid == 0) {
		(void)!read(go[0], &byte, 1);
		for (uint32_t i = 0; i < n && err == CS_OK; i++) {
			err = dispatch(CS_DISPATCH_ONE_NONBLOCKING);
		}
		_exit((int)err);
	}
	*ret_go = go[1];
	return pid;
}

static int run_reader(pid_t pid, int go)
{
	int status = -1;

	(void)close(go);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

/* Moves half a ring of events into the backlog while RLIMIT_FSIZE is so many bytes. */
static void relieve_under_limit(rlim_t bytes)
{
	struct rlimit before;
	struct rlimit limit;

	give_until_half_full();
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	limit = (struct rlimit){.rlim_cur = bytes, .rlim_max = before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
	(void)cn_aside_relieve(conn);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(cn_spsc_var_room(&deliver), CN_SHARED_RING);
}

static void aside__below_file_size_limit__shared_and_space_reused(void **state)
{
	(void)state;
	for (unsigned round = 0; round < 5; round++) {
		int go;
		pid_t pid = fork_reader(1, &go);

		relieve_under_limit(2U << 20);
		assert_int_equal(run_reader(pid, go), CS_OK);
		assert_int_equal(dispatch(CS_DISPATCH_ALL), CS_OK);
	}
}

static void aside__above_file_size_limit__kept_for_us_and_later_children(void **state)
{
	(void)state;
	int go;
	pid_t pid = fork_reader(1, &go);

	relieve_under_limit(0);
	assert_int_equal(run_reader(pid, go), CS_ERR_LIBRARY);
	pid = fork_reader(10, &go);
	assert_int_equal(run_reader(pid, go), CS_OK);
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_OK);
	/* A block that is begun in the file moves to the heap. */
	relieve_under_limit(8U << 20);
	relieve_under_limit(0);
	for (uint32_t i = 11; i < n_given; i++) {
		assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_OK);
	}
	assert_int_equal(dispatch(CS_DISPATCH_ONE_NONBLOCKING), CS_ERR_TRY_AGAIN);
}

static void aside__connection_ended__its_space_serves_the_others(void **state)
{
	(void)state;
	static const uint8_t bytes[2U << 20];
	struct cn_conn *other = cn_conn_alloc();
	int go;
	pid_t pid = fork_reader(1, &go);

	assert_true(cn_spill_write(&other->spill, 0, bytes, sizeof bytes));
	other->common->dead = true;
	cn_conn_free(other);
	relieve_under_limit(sizeof bytes);
	assert_int_equal(run_reader(pid, go), CS_OK);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(aside__below_file_size_limit__shared_and_space_reused),
		T(aside__above_file_size_limit__kept_for_us_and_later_children),
		T(aside__connection_ended__its_space_serves_the_others),
	};

	return cmocka_run_group_tests_name("spill", tests, NULL, NULL);
}
