/* SPDX-License-Identifier: BSD-3-Clause */
/* A replica's answers to the administrator's requests of session_list.h. */
#include "ipc-shm/replication/service/server_parts.h"

_Static_assert(sizeof(struct cn_session_page) <= CORONET_REQUEST_MAX, "it fits `scratch`");

void cn_server_take_list_request(struct cn_server *s, const void *data, size_t len)
{
	struct cn_session_list_request request;

	if (len < sizeof request || !s->standing.serves) {
		return;
	}
	memcpy(&request, data, sizeof request);
	if (request.type == CN_SESSION_LIST_REQUEST &&
		s->n_list_requests < CN_SERVER_LIST_REQUESTS) {
		s->list_requests[s->n_list_requests++] =
			(struct cn_server_list_request){request, cn_server_ask_read(s)};
	}
}

static void describe(const struct cn_server *s, const struct cn_service_session *session,
	struct cn_session_row *ret)
{
	const struct cn_service_connection *c = session->local.connection;

	*ret = (struct cn_session_row){.id = session->state.id,
		.n_applied = session->state.n_applied,
		.unread_len = session->unread.len,
		.timeout_ms = session->state.attach.timeout_ms,
		.replica = c != NULL ? s->standing.identity->replica : 0,
		.identity = session->identity};
	memcpy(ret->name, session->state.attach.name, sizeof ret->name);
	if (c != NULL) {
		memcpy(ret->address, c->address, sizeof ret->address);
	}
}

static void answer(struct cn_server *s, const struct cn_session_list_request *request)
{
	struct cn_service_session *doomed =
		request->ends ? cn_sessions_find(s->sessions, request->first) : NULL;
	struct cn_session_page *page = (void *)s->scratch;
	size_t n = 0;

	page->type = CN_SESSION_LIST_PAGE;
	page->revokes = cn_sessions_has_identities(s->sessions);
	page->nonce = request->nonce;
	/* The log of a group without identities takes no revocation. */
	if (doomed != NULL) {
		(void)cn_server_end_session(s, doomed,
			page->revokes ? CORONET_SESSION_REVOKED : CORONET_SESSION_EXPIRED);
	}
	for (size_t i = 0; i < cn_sessions_count(s->sessions) && n < CN_SESSION_PAGE_ROWS; i++) {
		if (cn_sessions_at(s->sessions, i)->state.id >= request->first) {
			describe(s, cn_sessions_at(s->sessions, i), &page->rows[n++]);
		}
	}
	/* Without room, the request is repeated. */
	(void)s->host.send_page(
		s->host.env, page, offsetof(struct cn_session_page, rows) + n * sizeof *page->rows);
}

void cn_server_list_sessions(struct cn_server *s)
{
	uint32_t n_left = 0;

	for (uint32_t i = 0; i < s->n_list_requests && s->standing.serves; i++) {
		if (s->list_requests[i].read <= s->standing.n_reads_done) {
			answer(s, &s->list_requests[i].request);
		} else {
			s->list_requests[n_left++] = s->list_requests[i];
		}
	}
	s->n_list_requests = n_left;
}
