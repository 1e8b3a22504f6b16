/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens a port again whose queues are over; see rdma_repair.h.
 */
#include "dataplane/transport/rdma/rdma_repair.h"

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_group.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_port.h"
#include "rings/base/assert.h"

/** Back-off between attempts. */
#define BACKOFF_MIN CN_MS(50)
#define BACKOFF_MAX CN_SEC(5)
/** After a port has worked for so long, back-off begins anew. */
#define SETTLED CN_SEC(60)

static void tell(struct cn_rdma_cm *m, enum cn_rdma_note_kind kind, uint32_t a)
{
	cn_rdma_note_put(&m->t->to_data,
		&(struct cn_rdma_note){.kind = kind, .a = a, .b = m->repair != CN_RDMA_WORKS});
}

static void try_later(struct cn_rdma_cm *m, cn_ns now)
{
	m->open_backoff = CN_MAX(m->open_backoff, BACKOFF_MIN);
	m->open_at = now + m->open_backoff;
	m->open_backoff = CN_MIN(2 * m->open_backoff, BACKOFF_MAX);
}

void cn_rdma_repair_begin(struct cn_rdma_cm *m, cn_ns now)
{
	if (m->repair != CN_RDMA_WORKS) {
		return;
	}
	if (now - m->opened_at > SETTLED) {
		m->open_backoff = BACKOFF_MIN;
	}
	m->repair = CN_RDMA_ENDING;
	m->listening = false;
	cn_rdma_group_close(m);
	cn_rdma_cm_hang_up(m, now);
	tell(m, CN_RDMA_NOTE_PORT, 0);
}

void cn_rdma_repair_event(struct cn_rdma_cm *m, enum rdma_cm_event_type type, cn_ns now)
{
	if (type == RDMA_CM_EVENT_DEVICE_REMOVAL || type == RDMA_CM_EVENT_ADDR_CHANGE) {
		m->stats.device_errors++;
		cn_rdma_repair_begin(m, now);
	}
}

void cn_rdma_repair_unstopped(struct cn_rdma_cm *m, cn_ns now)
{
	/* An iWARP driver also refuses a sound queue pair that is already closing. */
	if (m->port->shared && !m->port->iwarp && m->repair == CN_RDMA_WORKS) {
		cn_rdma_report_add(&m->report,
			"%s cannot stop a queue pair: the port is reopened; see the kernel's log",
			m->port->ctx->device->name);
		cn_rdma_repair_begin(m, now);
	}
}

void cn_rdma_repair_left(struct cn_rdma_cm *m, cn_ns now)
{
	cn_assert(m->repair == CN_RDMA_LEAVING);
	cn_rdma_port_shut(m->port);
	m->repair = CN_RDMA_SHUT;
	try_later(m, now);
}

static bool has_links(const struct cn_rdma_cm *m)
{
	uint32_t i = 0;

	while (i < CN_RDMA_LINKS && m->link[i] == NULL) {
		i++;
	}
	return i < CN_RDMA_LINKS;
}

static void open_again(struct cn_rdma_cm *m, cn_ns now)
{
	char why[256];

	if (cn_rdma_port_reopen(m->port, &m->t->conf.local, m->n_conns, why, sizeof why) != 0) {
		cn_rdma_report_add(&m->report, "the RDMA port cannot be reopened yet: %s", why);
		m->stats.reopen_failed++;
		try_later(m, now);
		return;
	}
	m->stats.reopened++;
	m->repair = CN_RDMA_WORKS;
	m->opened_at = now;
	m->halted = false;
	m->drained = false;
	m->drain_at = 0;
	m->port_up = m->port->active;
	m->listen_at = now;
	m->group.next_at = now;
	for (uint32_t i = 0; i < m->n_conns; i++) {
		m->conn[i].next_at = now;
	}
	tell(m, CN_RDMA_NOTE_OPENED, 0);
	tell(m, CN_RDMA_NOTE_PORT, m->port_up);
}

cn_ns cn_rdma_repair_keep(struct cn_rdma_cm *m, cn_ns now)
{
	if (m->repair == CN_RDMA_ENDING && !has_links(m)) {
		m->repair = CN_RDMA_LEAVING;
		tell(m, CN_RDMA_NOTE_SHUT, 0);
	}
	if (m->repair == CN_RDMA_SHUT && m->open_at <= now) {
		open_again(m, now);
	}
	return m->repair == CN_RDMA_SHUT ? m->open_at : CN_NEVER;
}
