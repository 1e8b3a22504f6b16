/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the child of a fork() finds in secret memory.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/crypto/secret.h"

#include <sys/wait.h>
#include <unistd.h>

/** @return what a child finds in a new secret of the value 7. */
static int inherited_secret(void)
{
	uint8_t *secret = cn_secret_alloc(1);
	int status;
	pid_t pid;

	*secret = 7;
	pid = fork();
	if (pid == 0) {
		_exit(*secret);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void secret_wipe_on_fork__child__finds_zeros(void **state)
{
	(void)state;
	assert_int_equal(inherited_secret(), 7);
	cn_secret_wipe_on_fork();
	assert_int_equal(inherited_secret(), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(secret_wipe_on_fork__child__finds_zeros),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
