/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parts of the RDMA transport by themselves: notes between the threads, buffers, a send queue, the
 * port's addresses, the thread of the connection manager.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/rdma/rdma_thread.h"
#include "dataplane/transport/socket.h"
#include "tests/unit/rdma/bed.h"

#include <poll.h>
#include <sched.h>
#include <string.h>
#include <time.h>

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

/* Notes. */

static void note__put_and_taken__in_order_and_rung(void **state)
{
	struct cn_rdma_notes notes = {0};
	struct cn_rdma_note n;
	struct pollfd p = {.events = POLLIN};

	(void)state;
	cn_rdma_note_close(&notes); /* never opened */
	assert_int_equal(cn_rdma_note_open(&notes), 0);
	p.fd = notes.fd;
	assert_true(cn_rdma_note_arm(&notes));
	assert_int_equal(poll(&p, 1, 0), 0);
	for (uint32_t i = 0; i < 3; i++) {
		cn_rdma_note_put(&notes, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_PORT, .a = i});
	}
	assert_int_equal(poll(&p, 1, 0), 1);
	assert_false(cn_rdma_note_arm(&notes)); /* there is something; the bell is silent again */
	assert_int_equal(poll(&p, 1, 0), 0);
	for (uint32_t i = 0; i < 3; i++) {
		assert_true(cn_rdma_note_take(&notes, &n));
		assert_int_equal(n.kind, CN_RDMA_NOTE_PORT);
		assert_int_equal(n.a, i);
	}
	assert_false(cn_rdma_note_take(&notes, &n));
	assert_true(cn_rdma_note_arm(&notes));
	cn_rdma_note_close(&notes);
	cn_rdma_note_close(&notes);
}

/* Buffers. */

static void mem__given_while_read__free_after_the_last_reader(void **state)
{
	struct cn_rdma_mem *m;
	struct cn_rdma_buf *b;
	uint32_t n;

	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	m = bed[0].t->port->mem;
	n = m->n_free;
	b = cn_rdma_mem_take(m);
	assert_non_null(b);
	assert_ptr_equal(cn_rdma_mem_of(&b->frame), b);
	/* What the device writes ends where a datagram's bytes end; its header lies in front. */

	cn_rdma_mem_hold(b);
	cn_rdma_mem_hold(b);
	cn_rdma_mem_give(m, b);
	assert_int_equal(m->n_free, n - 1);
	cn_rdma_mem_release(m, b);
	assert_int_equal(m->n_free, n - 1);
	cn_rdma_mem_release(m, b);
	assert_int_equal(m->n_free, n);
	b = cn_rdma_mem_take(m);
	cn_rdma_mem_hold(b);
	cn_rdma_mem_release(m, b); /* still held by who took it */
	assert_int_equal(m->n_free, n - 1);
	cn_rdma_mem_give(m, b);
	assert_int_equal(m->n_free, n);
}

static void mem__all_taken__none(void **state)
{
	struct cn_rdma_mem *m;
	uint32_t n_free;

	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	m = bed[0].t->port->mem;
	n_free = m->n_free;
	m->n_free = 0;
	assert_null(cn_rdma_mem_take(m));
	m->n_free = n_free;
}

/* A send queue. */

static void sq__batch__posted_once_and_completed_at_once(void **state)
{
	struct cn_transport *t;
	struct cn_rdma_sq *q;
	struct cn_frame *f;
	uint32_t n_free;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	t = bed[0].t;
	q = &t->peer[0].link->sq;
	n_free = t->mem->n_free;
	fabric.hold = true;
	f = cn_pool_alloc(bed[0].pool, 900, CN_POOL_NORMAL);
	assert_non_null(f);
	memset(f->data, 7, 900);
	assert_true(cn_rdma_sq_word(t, q, CN_RDMA_WORD_PIECES | 3));
	for (uint32_t i = 0; i < 3; i++) {
		assert_non_null(cn_rdma_sq_add(t, q, f, 0));
	}
	assert_int_equal(cn_rdma_sq_room(q), q->cap - 4);
	assert_int_equal(t->n_dirty, 1);
	assert_int_equal(cn_rdma_mem_of(f)->holds, 3);
	cn_rdma_sq_flush(t);
	assert_int_equal(t->n_dirty, 0);
	assert_int_equal(q->n, 0);
	cn_pool_put(bed[0].pool, f);
	assert_int_equal(t->mem->n_free, n_free - 1);
	assert_false(cn_rdma_sq_done(t, q, q->head + 1)); /* of nothing that is under way */
	assert_int_equal(cn_rdma_sq_room(q), q->cap - 4);
	assert_true(cn_rdma_sq_done(t, q, q->head));
	assert_false(cn_rdma_sq_done(t, q, q->head));
	assert_int_equal(cn_rdma_sq_room(q), q->cap);
	assert_int_equal(t->mem->n_free, n_free);
	fabric.hold = false;
	fabric_pump();
	bed_turn(2);
	bed_expect(2, 2700, 7);
}

static void sq__dropped__gives_back_what_it_held(void **state)
{
	struct cn_transport *t;
	struct cn_rdma_sq q = {0};
	struct cn_frame *f;
	uint32_t n_free;

	(void)state;
	bed_form(2, CN_RDMA_DATA_RC);
	t = bed[0].t;
	n_free = t->mem->n_free;
	assert_int_equal(cn_rdma_sq_init(&q, t->peer[0].link->qp, 7, 64, 32), 0);
	f = cn_pool_alloc(bed[0].pool, 900, CN_POOL_NORMAL);
	assert_non_null(f);
	assert_non_null(cn_rdma_sq_add(t, &q, f, 0));
	t->n_dirty = 0; /* it is never posted */
	cn_pool_put(bed[0].pool, f);
	cn_rdma_sq_drop(t, &q);
	assert_int_equal(t->mem->n_free, n_free);
	assert_int_equal(cn_rdma_sq_room(&q), 64);
	cn_rdma_sq_fini(&q);
	cn_rdma_sq_fini(&q);
}

/* Links. */

static void link__found_by_serial_and_queue_pair__until_it_is_no_more(void **state)
{
	struct cn_transport *t;
	struct cn_rdma_link *l;
	uint32_t serial;
	uint32_t qpn;

	(void)state;
	bed_form(3, CN_RDMA_DATA_RC);
	t = bed[0].t;
	l = cn_rdma_link_peer(t, 3)->link;
	serial = l->sq.serial;
	qpn = l->qpn;
	assert_ptr_equal(cn_rdma_link_by_serial(t, serial), l);
	assert_ptr_equal(cn_rdma_link_by_qpn(t, qpn), l);
	assert_null(cn_rdma_link_by_serial(t, serial + CN_RDMA_LINKS)); /* at the same place */
	assert_null(cn_rdma_link_by_qpn(t, qpn + CN_RDMA_LINKS));
	assert_null(cn_rdma_link_peer(t, 1)); /* ourselves */
	cn_rdma_link_fail(t, l);
	cn_rdma_link_fail(t, l); /* once is enough */
	bed_turn(10);
	assert_int_equal(t->rdma.suspicions, 1);
	assert_null(cn_rdma_link_by_serial(t, serial));
	assert_null(cn_rdma_link_by_qpn(t, qpn));
}

/* The port. */

static void port__addresses__as_the_library_has_them(void **state)
{
	struct cn_addr a = {.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {10, 1, 2, 3}};
	struct sockaddr_storage s;
	const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)&s;
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)&s;

	(void)state;
	assert_true(cn_socket_address(&a, &s) != 0);
	assert_int_equal(in->sin_family, AF_INET);
	assert_int_equal(in->sin_port, htons(5405));
	assert_int_equal(in->sin_addr.s_addr, htonl(0x0a010203));
	a = (struct cn_addr){.family = CN_FAMILY_IPV6,
		.port = 5406,
		.scope = 4,
		.bytes = {0xfe, 0x80, [15] = 9}};
	assert_true(cn_socket_address(&a, &s) != 0);
	assert_int_equal(in6->sin6_family, AF_INET6);
	assert_int_equal(in6->sin6_port, htons(5406));
	assert_int_equal(in6->sin6_scope_id, 4);
	assert_memory_equal(&in6->sin6_addr, a.bytes, 16);
	a.family = CN_FAMILY_NONE;
	assert_false(cn_socket_address(&a, &s) != 0);
}

static void port__settings__in_each_address_vector(void **state)
{
	struct cn_rdma_port p = {.conf = {.gid_index = 3, .service_level = 4, .traffic_class = 5}};
	struct ibv_ah_attr a = {.sl = 1, .grh = {.sgid_index = 1, .traffic_class = 1}};

	(void)state;
	cn_rdma_port_address(&p, &a);
	assert_int_equal(a.grh.sgid_index, 3);
	assert_int_equal(a.sl, 4);
	assert_int_equal(a.grh.traffic_class, 5);
	p.conf = (struct cn_rdma_conf){.gid_index = -1}; /* what is not set stays the library's */
	cn_rdma_port_address(&p, &a);
	assert_int_equal(a.grh.sgid_index, 3);
	assert_int_equal(a.sl, 4);
	assert_int_equal(a.grh.traffic_class, 5);
}

/* The thread. */

static void thread__node_alone__tries_to_connect_and_ends(void **state)
{
	time_t until = time(NULL) + 60;
	struct cn_transport *t;

	(void)state;
	cn_rdma_thread_stop(&(struct cn_transport){0}); /* never started */
	bed_conf.stepped = false;
	assert_int_equal(bed_open(1, 2), 0);
	t = bed[0].t;
	assert_true(t->threaded);
	while (__atomic_load_n(&t->cm.shown.cm_attempts, __ATOMIC_RELAXED) < 2) {
		assert_true(time(NULL) < until);
		(void)sched_yield();
	}
	cn_rdma_thread_stop(t);
	assert_false(t->threaded);
	assert_int_equal(cn_rdma_thread_start(t), 0);
	assert_true(t->threaded); /* the end of the test stops it */
}

/** The poll thread, here the test's own, lets go of the port and has it back. */
static void thread__queue_is_over__port_changes_hands(void **state)
{
	time_t until = time(NULL) + 60;
	struct cn_transport *t;
	struct cn_frame *f[4];

	(void)state;
	assert_int_equal(bed_open(1, 2), 0);
	t = bed[0].t;
	fabric_async(0, IBV_EVENT_CQ_ERR);
	assert_int_equal(cn_rdma_thread_start(t), 0);
	while (__atomic_load_n(&t->cm.shown.reopened, __ATOMIC_RELAXED) < 1 || t->shut) {
		assert_true(time(NULL) < until);
		assert_int_equal(bed_ops->rx(t, f, 4), 0);
		(void)sched_yield();
	}
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(note__put_and_taken__in_order_and_rung),
		CASE(mem__given_while_read__free_after_the_last_reader),
		CASE(mem__all_taken__none),
		CASE(sq__batch__posted_once_and_completed_at_once),
		CASE(sq__dropped__gives_back_what_it_held),
		CASE(link__found_by_serial_and_queue_pair__until_it_is_no_more),
		CASE(port__addresses__as_the_library_has_them),
		CASE(port__settings__in_each_address_vector),
		CASE(thread__node_alone__tries_to_connect_and_ends),
		CASE(thread__queue_is_over__port_changes_hands),
	};

	return BED_RUN(tests);
}
