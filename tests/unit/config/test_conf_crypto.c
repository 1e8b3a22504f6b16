/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the key comes from, what is refused, and that totem.key stays out of the tree's values.
 */
#include "controlplane/config/apply/conf_apply.h"
#include "controlplane/config/apply/conf_crypto.h"
#include "controlplane/config/conf_diff.h"
#include "tests/unit/support/fake_host.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* The items begin on line 3. */
#define FILE_WITH \
	"totem {\nversion: 2\n%s\n}\nnodelist {\nnode {\nring0_addr: 10.1.1.9\nnodeid: 1\n}\n}\n"

static struct cn_conf_env env;
static struct cn_conf_tree tree;
static struct cn_conf conf;
static struct cn_conf_key *key;
static char items[1024], why[512];

static int teardown(void **state)
{
	(void)state;
	cn_conf_key_free(key);
	key = NULL;
	cn_conf_fini(&conf);
	cn_conf_tree_fini(&tree);
	return 0;
}

static int read_key(void)
{
	struct cn_conf_diags d = {0};
	char text[2048];
	size_t len = (size_t)snprintf(text, sizeof(text), FILE_WITH, items);

	teardown(NULL);
	cn_fake_host(&env);
	env.nodeid = 1;
	assert_int_equal(cn_conf_parse_text(&tree, &d, "test.conf", text, len, CN_CONF_ALL), 0);
	assert_int_equal(cn_conf_tree_seal(&tree), 0);
	assert_int_equal(cn_conf_apply(&tree, &env, &d, &conf), 0);
	cn_conf_diag_fini(&d);
	return cn_conf_key_read(
		&conf, &tree, &(struct cn_conf_key_reading){0}, why, sizeof(why), &key);
}

static int read_file_of(off_t len)
{
	int fd = memfd_create("key", MFD_CLOEXEC);
	int rc;

	assert_int_equal(write(fd, "k", 1), 1);
	assert_int_equal(ftruncate(fd, len), 0);
	(void)snprintf(
		items, sizeof(items), "secauth: on\nkeyfile: /dev/fd/%d\nkey: %0200d", fd, 7);
	rc = read_key();
	assert_int_equal(close(fd), 0);
	return rc;
}

static int read_text_of(int len, int number)
{
	(void)snprintf(items, sizeof(items), "crypto_hash: sha384\nkey: %0*d", len, number);
	return read_key();
}

static void key_read__file__preferred_and_within_the_limits(void **state)
{
	(void)state;
	assert_int_equal(read_file_of(128), 0);
	assert_true(key->cipher == CN_CIPHER_AES256 && key->hash == CN_HASH_SHA256);
	assert_true(key->len == 128 && key->bytes[0] == 'k');
	assert_int_equal(read_file_of(5000), 0);
	assert_int_equal(key->len, 4096);
	assert_int_equal(read_file_of(127), -EINVAL);
	assert_non_null(strstr(why, "has 127 bytes and needs at least 128"));
}

static void key_read__text__with_its_nul(void **state)
{
	(void)state;
	assert_int_equal(read_text_of(127, 7), 0);
	assert_true(key->cipher == CN_CIPHER_NONE && key->hash == CN_HASH_SHA384);
	assert_int_equal(key->len, 128);
	assert_memory_equal(key->bytes + 125, "07", 3);
	assert_int_equal(read_text_of(126, 7), -EINVAL);
	assert_string_equal(why, "totem.key has 126 characters and needs at least 127");
}

static void key_read__no_usable_file__refused_unless_there_is_no_hash(void **state)
{
	struct cn_conf_diags d = {0};

	(void)state;
	(void)snprintf(items, sizeof(items), "secauth: off\nkeyfile: /nonexistent/key");
	assert_int_equal(read_key(), 0);
	assert_int_equal(key->hash, CN_HASH_NONE);
	(void)snprintf(items, sizeof(items), "secauth: on\nkeyfile: /dev/zero");
	assert_int_equal(read_key(), -EINVAL);
	assert_non_null(strstr(why, "not a regular file"));
	(void)snprintf(items, sizeof(items), "secauth: on\nkeyfile: /nonexistent/key");
	assert_int_equal(read_key(), -ENOENT);
	assert_int_equal(cn_conf_key_check(
				 &(struct cn_conf_job){.t = &tree, .e = &env, .c = &conf, .d = &d}),
		0);
	assert_int_equal(d.n_errors, 1);
	assert_non_null(strstr(d.d[0].text, "test.conf:4: key file /nonexistent/key: No such"));
	cn_conf_diag_fini(&d);
}

static void diff__another_key__found_and_not_shown(void **state)
{
	struct cn_conf_changes changes;
	struct cn_conf_tree old;

	(void)state;
	assert_int_equal(read_text_of(200, 1), 0);
	old = tree;
	tree = (struct cn_conf_tree){0};
	for (int number = 1; number <= 2; number++) {
		assert_int_equal(read_text_of(200, number), 0);
		assert_int_equal(cn_conf_diff(&old, &tree, &changes), 0);
		assert_int_equal(changes.n, number - 1);
		for (size_t i = 0; i < changes.n; i++) {
			assert_string_equal(changes.c[i].from, "(secret)");
			assert_string_equal(changes.c[i].to, "(secret)");
		}
		cn_conf_diff_fini(&changes);
	}
	cn_conf_tree_fini(&old);
}

#define TEST(f) cmocka_unit_test_teardown(f, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(key_read__file__preferred_and_within_the_limits),
		TEST(key_read__text__with_its_nul),
		TEST(key_read__no_usable_file__refused_unless_there_is_no_hash),
		TEST(diff__another_key__found_and_not_shown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
