/* SPDX-License-Identifier: BSD-3-Clause */
/* A durable replica's life, and the dispatch of its messages, completions and ticks. */
#include "ipc-shm/replication/consensus/durable.h"

#include "ipc-shm/replication/consensus/parts.h"

/** Room for a batch that is being appended, the next, and a gap [bytes]. */
#define FETCHED_LEN ((size_t)1 << 20)
/** A full send queue is tried again so soon. */
#define SEND_RETRY CN_MS(1)

#define ALIGNED(len) CN_ALIGN_UP((size_t)(len), (size_t)CN_CACHE_LINE)
#define ENTRY_BUF    ALIGNED(CN_ENTRY_SIZE_MAX)

_Static_assert(CORONET_WRITE_MAX == CN_ENTRY_DATA_MAX, "each write fits an entry");
_Static_assert(CORONET_CHUNK_MAX == CN_STORE_CHUNK_MAX, "each chunk fits the store");
_Static_assert(CORONET_REPLICAS_MAX == CN_VOTERS_MAX, "each replica can vote");
_Static_assert(6 + CN_DURABLE_CHUNKS <= CN_DURABLE_REQUESTS_MAX, "one for each cn_durable_io");

size_t cn_durable_size(const struct cn_durable_limits *limits)
{
	return ALIGNED(sizeof(struct cn_durable)) + limits->window + limits->cache + FETCHED_LEN +
	       limits->sequenced + limits->stream / 2 + 4 * ENTRY_BUF +
	       (CN_DURABLE_CHUNKS + 1) * (size_t)CORONET_CHUNK_MAX;
}

static void *carve(uint8_t **memory, size_t len)
{
	*memory += len;
	return *memory - len;
}

struct cn_durable *cn_durable_init(void *memory, const struct coronet_replica_config *config,
	const struct cn_durable_host *host)
{
	const struct cn_durable_limits *limits = &host->limits;
	uint8_t *rest = memory;
	struct cn_durable *d = carve(&rest, ALIGNED(sizeof *d));

	cn_assert(host->incarnation != 0 && host->default_id != 0);
	cn_assert(limits->batch <= CN_ENTRY_SIZE_MAX && 2 * limits->batch <= limits->window);
	cn_assert(CN_IS_POW2(limits->stream) && CN_IS_POW2(limits->sequenced / limits->stream / 2));
	cn_assert(!config->own_state || !config->no_sync);
	memset(d, 0, sizeof *d);
	d->config = *config;
	d->host = *host;
	d->error = CS_OK;
	cn_durable_ring_init(&d->window.ring, carve(&rest, limits->window), limits->window);
	cn_durable_ring_init(&d->history.cache.ring, carve(&rest, limits->cache), limits->cache);
	cn_durable_ring_init(&d->catch_up.fetched.ring, carve(&rest, FETCHED_LEN), FETCHED_LEN);
	d->direct.sequencer.buffer =
		(struct cn_stream_buffer){carve(&rest, limits->sequenced), limits->sequenced};
	d->direct.scratch = carve(&rest, limits->stream / 2);
	d->history.scratch = carve(&rest, ENTRY_BUF);
	d->catch_up.buf = carve(&rest, ENTRY_BUF);
	d->donor.buf = carve(&rest, ENTRY_BUF);
	d->apply.buf = carve(&rest, ENTRY_BUF);
	d->donor.chunk_buf = carve(&rest, CORONET_CHUNK_MAX);
	d->snapshot.chunks = carve(&rest, CN_DURABLE_CHUNKS * (size_t)CORONET_CHUNK_MAX);
	cn_assert(rest == (uint8_t *)memory + cn_durable_size(limits));
	d->apply.skip_to = d->apply.stored = config->own_state ? config->state_index : 0;
	d->election.timeout = CN_TIME_ELECTION(d);
	d->election.deadline = CN_NEVER;
	d->fitness.own.doubts = cn_spans_are_compared(d) ? CN_DOUBT_UNCOMPARED : 0;
	cn_durable_service_init(d);
	return d;
}

void cn_durable_stop(struct cn_durable *d)
{
	d->error = CS_ERR_BAD_HANDLE;
}

void cn_durable_fini(struct cn_durable *d)
{
	cn_durable_stop(d);
	cn_durable_detach(d);
	cn_durable_snapshot_close(d);
	cn_durable_discard_sessions(d);
}

cs_error_t cn_durable_error(const struct cn_durable *d)
{
	return d->error;
}

void cn_durable_set_text(struct cn_durable *d, const char *text)
{
	size_t len = 0;

	for (; len < sizeof d->text - 1 && text[len] != '\0'; len++) {
		d->text[len] = text[len];
	}
	d->text[len] = '\0';
}

void cn_durable_fail(struct cn_durable *d, enum coronet_replica_reason reason, const char *text)
{
	if (!cn_durable_alive(d)) {
		return;
	}
	d->error = reason == CORONET_REASON_SETTINGS    ? CS_ERR_INVALID_PARAM
		   : reason == CORONET_REASON_IN_USE    ? CS_ERR_EXIST
		   : reason == CORONET_REASON_VERSION   ? CS_ERR_VERSION
		   : reason == CORONET_REASON_NO_MEMORY ? CS_ERR_NO_MEMORY
							: CS_ERR_ACCESS;
	d->final_reason = reason;
	if (text != NULL) {
		cn_durable_set_text(d, text);
	}
}

void cn_durable_wake(struct cn_durable *d, cn_ns at)
{
	d->wake_at = cn_ns_min(d->wake_at, at);
}

bool cn_durable_reached(struct cn_durable *d, cn_ns at)
{
	if (d->now < at) {
		cn_durable_wake(d, at);
	}
	return d->now >= at;
}

struct cn_durable_header cn_durable_header(const struct cn_durable *d, enum cn_durable_kind kind)
{
	struct cn_durable_header header = {.magic = CN_DURABLE_MAGIC,
		.kind = (uint8_t)kind,
		.flags = (cn_durable_has_history(d) ? CN_DURABLE_HAS_HISTORY : 0) |
			 (cn_durable_serving(d) ? CN_DURABLE_SERVING : 0) |
			 (cn_durable_offers_datagrams(d) ? CN_DURABLE_HAS_DATAGRAMS : 0) |
			 (d->config.service ? CN_DURABLE_HAS_SERVICE : 0) | CN_DURABLE_REQUIRED,
		.id = d->log.state.replica,
		.incarnation = d->host.incarnation};

	if (cn_durable_established(d)) {
		memcpy(header.group, d->log.state.group, sizeof header.group);
	}
	return header;
}

bool cn_durable_send(struct cn_durable *d, enum cn_durable_kind kind, struct cn_durable_msg *m)
{
	if (!cn_durable_alive(d) || d->group.link == CN_LINK_DETACHED) {
		return false;
	}
	m->header = cn_durable_header(d, kind);
	if (d->election.mode == CN_MODE_DIRECT && cn_durable_route(kind) == CN_ROUTE_ORDER) {
		return cn_direct_submit(d, m);
	}
	if (d->election.mode == CN_MODE_DIRECT && cn_durable_route(kind) == CN_ROUTE_PEER) {
		return cn_direct_unicast(d, m->to, 0, m);
	}
	if (d->host.send(d->host.env, m, cn_durable_wire_head_len(kind), m->data, m->len)) {
		return true;
	}
	cn_durable_wake(d, d->now + SEND_RETRY);
	return false;
}

void cn_durable_submit(struct cn_durable *d, struct cn_durable_io *io, enum cn_store_op op,
	void (*done)(struct cn_durable *d, const struct cn_store_request *request))
{
	cn_assert(!io->open && d->log.phase != CN_LOG_UNLOADED);
	io->request.op = op;
	io->open = true;
	io->done = done;
	if (d->n_open++ == 0 && cn_durable_alive(d)) {
		d->health.busy_since = d->host.clock(d->host.env);
	}
	if (cn_durable_alive(d)) {
		d->host.submit(d->host.env, &io->request);
	}
}

void cn_durable_complete(struct cn_durable *d, struct cn_store_request *request)
{
	struct cn_durable_io *io = CN_CONTAINER_OF(request, struct cn_durable_io, request);

	cn_assert(io->open);
	io->open = false;
	d->n_open--;
	if (!cn_durable_alive(d)) {
		return;
	}
	cn_durable_time_request(d, request);
	d->log.first = request->first;
	d->log.disk_len = request->disk_len;
	/* Requests behind one that has failed would hide its cause. */
	if (request->text[0] != '\0' && d->log.phase != CN_LOG_UNLOADED) {
		cn_durable_set_text(d, request->text);
		if (request->result == CN_STORE_FULL || request->result == CN_STORE_FAILED) {
			d->log.error = request->error;
		}
	}
	if (request->result == CN_STORE_FAILED) {
		cn_durable_disk_failed(d);
	}
	io->done(d, request);
}

void cn_durable_refuse(struct cn_durable *d)
{
	d->n_refused++;
}

void cn_durable_dispatch(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m)
{
	switch (m->header.kind) {
	case CN_DURABLE_WRITES:
		cn_durable_on_writes(d, sender, m);
		break;
	case CN_DURABLE_READ:
		cn_durable_on_read(d, m);
		break;
	case CN_DURABLE_VOTERS:
		cn_durable_on_voters(d, sender, m);
		break;
	case CN_DURABLE_FETCH:
		cn_durable_on_fetch(d, m);
		break;
	case CN_DURABLE_ENTRIES:
		cn_durable_on_entries(d, m);
		break;
	case CN_DURABLE_PULL:
		cn_durable_on_pull(d, m);
		break;
	case CN_DURABLE_CHUNK:
		cn_durable_on_chunk(d, m);
		break;
	case CN_DURABLE_CANCEL:
		cn_durable_on_cancel(d, m);
		break;
	default:
		break;
	}
}

static void on_replica_message(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m)
{
	const enum cn_durable_kind kind = m->header.kind;
	bool new_sender;

	if (!cn_durable_admit(d, sender, &m->header, &new_sender)) {
		return;
	}
	if (cn_durable_is_proposal(kind)) {
		cn_durable_on_propose(d, m, new_sender);
	} else if (kind == CN_DURABLE_ANSWER) {
		cn_durable_on_answer(d, m);
	} else if (d->election.mode != CN_MODE_DIRECT || cn_durable_route(kind) != CN_ROUTE_ORDER) {
		cn_durable_dispatch(d, sender, m);
	}
}

void cn_durable_message(
	struct cn_durable *d, struct coronet_member sender, const void *data, size_t len)
{
	struct cn_durable_msg m;

	if (!cn_durable_alive(d) || d->log.phase != CN_LOG_OPEN) {
		return; /* it calls an election once the directory is open */
	}
	if (!cn_durable_wire_decode(data, len, &m)) {
		d->n_refused++;
	} else if (m.header.kind == CN_DURABLE_REQUEST && m.request.change == CN_DURABLE_UPGRADE) {
		cn_durable_on_upgrade_request(d, &m.request);
	} else if (m.header.kind == CN_DURABLE_REQUEST && m.request.change == CN_DURABLE_SNAPSHOT) {
		cn_durable_on_snapshot_request(d, &m.request);
	} else if (m.header.kind == CN_DURABLE_REQUEST && m.request.change == CN_DURABLE_TRUST) {
		cn_durable_on_trust(d, &m.request);
	} else if (m.header.kind == CN_DURABLE_REQUEST &&
		   m.request.change == CN_DURABLE_HAND_OVER) {
		cn_direct_on_hand_over_request(d, &m.request);
	} else if (m.header.kind == CN_DURABLE_REQUEST) {
		cn_durable_on_request(d, &m);
	} else if (m.header.kind == CN_DURABLE_CHECK) {
		cn_durable_on_check(d, &m);
	} else if (m.header.kind == CN_DURABLE_VERDICTS) {
		cn_durable_on_verdicts(d, &m);
	} else if (m.header.kind == CN_DURABLE_UPGRADE_REPLY) {
		cn_durable_on_trust_reply(d, &m);
	} else if (m.header.kind != CN_DURABLE_DIGEST) {
		on_replica_message(d, sender, &m);
	}
}

cn_ns cn_durable_tick(struct cn_durable *d, cn_ns now)
{
	/*
	 * The order is for speed. Safety does not rest on it, since a disk or an event can come
	 * between any two steps' work: each step checks its own conditions.
	 *
	 * What a commit waits for comes first: the order, the append, and the record. The first
	 * two have a second turn for what the later steps have sent and decided.
	 */
	static void (*const steps[])(struct cn_durable *) = {cn_direct_read_streams,
		cn_direct_sequencer_tick, cn_durable_catch_up_tick, cn_durable_log_tick,
		cn_durable_history_tick, cn_durable_apply_tick, cn_durable_version_range_tick,
		cn_durable_writes_tick, cn_durable_reads_tick, cn_durable_reports_tick,
		cn_durable_group_tick, cn_durable_service_tick, cn_durable_upgrade_tick,
		cn_durable_snapshot_request_tick, cn_direct_fallback_tick, cn_direct_choice_tick,
		cn_direct_hand_over_tick, cn_durable_election_tick, cn_durable_voters_tick,
		cn_durable_donor_tick, cn_durable_receiver_tick, cn_durable_snapshot_tick,
		cn_durable_digest_tick, cn_direct_sequencer_tick, cn_durable_log_tick,
		cn_durable_health_tick, cn_spans_tick, cn_durable_fitness_tick,
		cn_durable_past_tick, cn_direct_transmit};

	cn_assert(!d->ticking);
	d->direct.late = now - cn_ns_min(now, d->wake_at);
	d->now = now;
	d->wake_at = CN_NEVER;
	d->ticking = true;
	if (d->log.phase == CN_LOG_OPEN) {
		for (size_t i = 0; i < CN_ARRAY_LEN(steps) && cn_durable_alive(d) &&
				   d->log.phase == CN_LOG_OPEN;
			i++) {
			steps[i](d);
		}
	} else if (cn_durable_alive(d)) {
		if (d->log.phase == CN_LOG_CREATING) {
			cn_durable_snapshot_tick(d);
		}
		cn_durable_log_tick(d);
	}
	d->ticking = false;
	cn_durable_check_scalars(d);
	return cn_durable_alive(d) ? d->wake_at : now;
}
