/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What node 1 makes of node 2's datagrams to its watch address while the two change their key.
 * The test plays the poll thread and the log. Key 0 is clear traffic.
 */
#include "controlplane/host/watcher/notice_socket.h"

#include "controlplane/host/watcher/notice_wire.h"
#include "controlplane/log/log.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
/* after those that it wants before it */
#include <cmocka.h>

#define RUN 7u /**< an incarnation of node 2 */

enum outcome { PASSED_ON, DROPPED, LOGGED };

static const uint32_t members[] = {1, 2};
static const uint8_t changes[][2] = {{1, 2}, {0, 1}, {1, 0}};
static struct cn_conf_node nodes[] = {{.nodeid = 1}, {.nodeid = 2}};
static const struct cn_conf conf = {.nodes = nodes, .n_nodes = 2};
static struct cn_rekey keys;
static cn_ns now;
static enum outcome outcome;

void cn_log(enum cn_log_subsys subsys, int priority, const char *fmt, ...)
{
	(void)subsys, (void)fmt;
	outcome = priority == LOG_WARNING ? LOGGED : outcome;
}

bool cn_channel_command(struct cn_channel *ch, const struct cn_channel_item *it)
{
	(void)ch;
	assert_int_equal(it->ended.nodeid, 2);
	outcome = PASSED_ON;
	return true;
}

static void request(void *env, struct cn_keyring_request *req)
{
	(void)env;
	cn_keyring_serve(req);
}

static bool announce(void *env, uint64_t key_id)
{
	(void)env, (void)key_id;
	return true;
}

static void switched(void *env)
{
	(void)env;
}

static const struct cn_conf_key *key(uint8_t number)
{
	static struct cn_conf_key k;

	k = (struct cn_conf_key){.hash = number != 0 ? CN_HASH_SHA256 : CN_HASH_NONE, .len = 128};
	memset(k.bytes, number, k.len);
	return &k;
}

static void reach(enum cn_keyring_phase phase)
{
	for (cn_rekey_poll(&keys, members, 2, now); keys.busy;
		cn_rekey_poll(&keys, members, 2, now)) {
		cn_rekey_served(&keys, now);
	}
	assert_int_equal(keys.phase, phase);
}

static void install(uint8_t from, uint8_t to)
{
	static const struct cn_rekey_ops ops = {request, announce, switched};

	keys = (struct cn_rekey){.ops = &ops, .me = 1};
	assert_int_equal(cn_rekey_init(&keys, key(from)), 0);
	assert_int_equal(cn_rekey_offer(&keys, key(to)), 0);
	reach(CN_KEYRING_INSTALLED);
}

/** Node 2 sends a datagram under a key, over the loopback. */
static enum outcome deliver(uint8_t number, uint64_t incarnation)
{
	struct cn_notice_socket s = {.conf = {.keys = &keys, .epfd = -1}, .budget = 1};
	union cn_conf_sockaddr at = nodes[1].watch.sa;
	socklen_t at_len = sizeof at.in;
	uint8_t data[CN_NOTICE_WIRE_MAX];
	struct cn_rekey peer = {0};
	uint32_t len;

	assert_int_equal(cn_rekey_init(&peer, key(number)), 0);
	len = cn_notice_wire_seal(
		peer.sealer, &(struct cn_ended){.nodeid = 2, .incarnation = incarnation}, data);
	cn_rekey_fini(&peer);
	s.fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	assert_true(s.fd >= 0 && bind(s.fd, &at.sa, at_len) == 0);
	assert_int_equal(getsockname(s.fd, &at.sa, &at_len), 0);
	assert_int_equal(sendto(s.fd, data, len, 0, &at.sa, at_len), len);
	outcome = DROPPED;
	cn_notice_socket_read(&s, &conf, now);
	(void)close(s.fd);
	return outcome;
}

static void a_peer_that_has_switched_first_is_heard(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(changes); i++) {
		install(changes[i][0], changes[i][1]);
		assert_int_equal(deliver(changes[i][0], CN_ENDED_PROBE), PASSED_ON);
		assert_int_equal(deliver(changes[i][1], CN_ENDED_PROBE), PASSED_ON);
		assert_int_equal(deliver(changes[i][1], RUN), PASSED_ON);
		assert_int_equal(deliver(3, CN_ENDED_PROBE), LOGGED);
		cn_rekey_fini(&keys);
	}
}

static void a_probe_that_crosses_the_switch_is_not_logged(void **state)
{
	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(changes); i++) {
		const uint8_t previous = changes[i][0];

		install(previous, changes[i][1]);
		cn_rekey_heard(&keys, &(struct cn_key_phase){.node = 2});
		reach(CN_KEYRING_SWITCHED);
		assert_int_equal(deliver(previous, CN_ENDED_PROBE), DROPPED);
		assert_int_equal(deliver(previous, RUN), LOGGED);
		assert_int_equal(deliver(3, CN_ENDED_PROBE), LOGGED);
		now += CN_REKEY_GRACE;
		reach(CN_KEYRING_STEADY);
		assert_int_equal(deliver(previous, CN_ENDED_PROBE), LOGGED);
		assert_int_equal(deliver(changes[i][1], CN_ENDED_PROBE), PASSED_ON);
		cn_rekey_fini(&keys);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_peer_that_has_switched_first_is_heard),
		cmocka_unit_test(a_probe_that_crosses_the_switch_is_not_logged),
	};

	nodes[1].watch.sa.in = (struct sockaddr_in){
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
