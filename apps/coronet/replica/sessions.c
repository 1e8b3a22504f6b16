/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica sessions` and `end-session`. The command joins the group as a plain member, and
 * asks the replicas as ipc-shm/replication/service/session_list.h describes.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/replica.h"
#include "apps/coronet/status/json.h"
#include "ipc-shm/lib/coronet/group_layer.h"
#include "ipc-shm/replication/service/identity.h"
#include "ipc-shm/replication/service/session_list.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define REPEAT_NS CN_MS(500)
/** Behind the first page, the other replicas have so long to tell of their connections. */
#define GATHER_NS CN_SEC(1)

struct listing {
	const struct cn_replica_args *args;
	coronet_group_t group;
	struct cn_session_list_request request;
	uint32_t n_expected; /**< pages: one of each other member, or of those that have answered */
	bool has_view;
	uint32_t n_pages;
	cn_ns until;
	struct cn_session_page page; /**< the first, with the connections of all */
	size_t n_rows;
};

static cs_error_t send_request(const struct listing *l)
{
	struct cn_group *group = cn_group_get(l->group);
	void *buf;
	const cs_error_t err = cn_group_claim(group, CN_SESSION_LIST_KIND, sizeof l->request, &buf);

	if (err != CS_OK) {
		return err == CS_ERR_TRY_AGAIN ? CS_OK : err; /* it is repeated anyway */
	}
	memcpy(buf, &l->request, sizeof l->request);
	return cn_group_commit(group, sizeof l->request, CORONET_AGREED);
}

static void take_page(struct listing *l, const struct cn_session_page *page, size_t n_rows)
{
	if (l->n_pages++ == 0) {
		memcpy(&l->page, page,
			(size_t)((const char *)&page->rows[n_rows] - (const char *)page));
		l->n_rows = n_rows;
		l->until = cn_clock_now() + GATHER_NS;
	}
	for (const struct cn_session_row *row = page->rows; row < page->rows + n_rows; row++) {
		for (size_t i = 0; row->replica != 0 && i < l->n_rows; i++) {
			l->page.rows[i] = l->page.rows[i].id == row->id ? *row : l->page.rows[i];
		}
	}
}

static void handle(struct listing *l, const struct coronet_event *e)
{
	const size_t head_len = offsetof(struct cn_session_page, rows);
	const struct cn_session_page *page = e->data;

	if (e->type == CORONET_VIEW && !l->has_view) {
		l->has_view = true;
		l->n_expected = e->view->n_members - 1;
	} else if (e->type == CN_GROUP_EVENT_KIND + CN_SESSION_LIST_KIND && e->len >= head_len &&
		   e->len <= sizeof *page && page->type == CN_SESSION_LIST_PAGE &&
		   page->nonce == l->request.nonce) {
		take_page(l, page, (e->len - head_len) / sizeof *page->rows);
	}
}

/** Gets the page of sessions from the id `first` on. @return false, after a message */
static bool fetch(struct listing *l, uint64_t first, bool ends)
{
	const char *name = l->args->target;
	cs_error_t err = CS_OK;
	cn_ns send_at = 0;

	l->request = (struct cn_session_list_request){
		CN_SESSION_LIST_REQUEST, ends, l->request.nonce + 1, first};
	l->n_pages = 0;
	l->until = cn_clock_now() + l->args->timeout_ns;
	while (err == CS_OK && l->n_pages < l->n_expected && cn_clock_now() < l->until) {
		struct coronet_event events[CN_REPLICA_CMD_EVENTS];
		size_t n = 0;

		if (l->n_pages == 0 && cn_clock_now() >= send_at) {
			send_at = cn_clock_now() + REPEAT_NS;
			err = send_request(l);
		}
		err = err != CS_OK ? err : cn_replica_cmd_poll(l->group, events, &n);
		for (size_t i = 0; i < n; i++) {
			handle(l, &events[i]);
		}
	}
	if (err != CS_OK) {
		(void)cn_replica_cmd_fail("%s: the daemon is gone (%s)", name, cs_strerror(err));
	} else if (l->n_pages == 0) {
		(void)cn_replica_cmd_fail(
			l->n_expected == 0 ? "%s: this group has no members; see coronet groups"
					   : "%s: no replica answers; they lack a majority or "
					     "`service`; see coronet groups",
			name);
	}
	l->n_expected = l->n_pages;
	return err == CS_OK && l->n_pages != 0;
}

/* Output. Clients choose their names, so a terminal gets them only quoted. */

static const char *quoted(const char *name, char ret[CN_IDENTITY_QUOTED_MAX])
{
	size_t len = CN_SESSION_IDENTITY_MAX;

	while (len != 0 && name[len - 1] == '\0') {
		len--;
	}
	return len != 0 ? cn_identity_quote(name, len, ret) : "-";
}

_Static_assert(CORONET_SESSION_NAME_MAX == CN_SESSION_IDENTITY_MAX, "quoted() takes both");

static void print_row(const struct cn_session_row *row)
{
	char identity[CN_IDENTITY_QUOTED_MAX];
	char name[CN_IDENTITY_QUOTED_MAX];
	char replica[12] = "-";

	if (row->replica != 0) {
		(void)snprintf(replica, sizeof replica, "%" PRIu32, row->replica);
	}
	(void)printf("%10" PRIu64 "  %-18s %-18s %7s  %-22.*s %10" PRIu64 " %9" PRIu64 "\n",
		row->id, quoted(row->identity.name, identity), quoted(row->name, name), replica,
		(int)sizeof row->address, row->replica != 0 ? row->address : "-", row->n_applied,
		row->unread_len);
}

/** @param text [cap], cap being at most CN_SESSION_IDENTITY_MAX */
static json_t *text_or_null(const char *text, size_t cap)
{
	char terminated[CN_SESSION_IDENTITY_MAX + 1] = "";

	memcpy(terminated, text, cap);
	return terminated[0] != '\0' ? cn_json_string(terminated) : json_null();
}

static json_t *row_json(const struct cn_session_row *row)
{
	json_t *entry = json_object();

	cn_json_set_number(entry, "session", row->id);
	json_object_set_new(
		entry, "identity", text_or_null(row->identity.name, CN_SESSION_IDENTITY_MAX));
	json_object_set_new(entry, "name", text_or_null(row->name, sizeof row->name));
	json_object_set_new(entry, "replica", cn_json_nonzero(row->replica));
	json_object_set_new(entry, "address", text_or_null(row->address, sizeof row->address));
	cn_json_set_number(entry, "requests", row->n_applied);
	cn_json_set_number(entry, "unread_bytes", row->unread_len);
	cn_json_set_number(entry, "timeout_ms", row->timeout_ms);
	return entry;
}

/* The verbs. */

/** @param rows gets the sessions; NULL: they are printed */
static bool list_pages(struct listing *l, json_t *rows)
{
	for (uint64_t first = 0; fetch(l, first, false);
		first = l->page.rows[l->n_rows - 1].id + 1) {
		if (first == 0 && rows == NULL) {
			(void)printf("%10s  %-18s %-18s %7s  %-22s %10s %9s\n", "SESSION",
				"IDENTITY", "NAME", "REPLICA", "ADDRESS", "REQUESTS", "UNREAD");
		}
		for (size_t i = 0; i < l->n_rows; i++) {
			if (rows != NULL) {
				json_array_append_new(rows, row_json(&l->page.rows[i]));
			} else {
				print_row(&l->page.rows[i]);
			}
		}
		if (l->n_rows < CN_SESSION_PAGE_ROWS) {
			return true;
		}
	}
	return false;
}

static int list(struct listing *l)
{
	json_t *document;

	if (!l->args->json) {
		return list_pages(l, NULL) ? CN_CMD_OK : CN_CMD_FAILED;
	}
	cn_json_init();
	document = json_pack("{s:[]}", "sessions");
	if (!list_pages(l, json_object_get(document, "sessions"))) {
		json_decref(document);
		return CN_CMD_FAILED;
	}
	cn_json_print(document, stdout);
	return CN_CMD_OK;
}

static bool exists(const struct listing *l)
{
	return l->n_rows != 0 && l->page.rows[0].id == l->args->session;
}

static int end(struct listing *l)
{
	const cn_ns deadline = cn_clock_now() + l->args->timeout_ns;
	const uint64_t id = l->args->session;
	bool is_answered = fetch(l, id, false);

	if (!is_answered || !exists(l)) {
		return is_answered ? cn_replica_cmd_fail("%s: there is no session %" PRIu64
							 "; see coronet replica sessions",
					     l->args->target, id)
				   : CN_CMD_FAILED;
	}
	do {
		is_answered = fetch(l, id, true);
	} while (is_answered && exists(l) && cn_clock_now() < deadline);
	if (!is_answered || exists(l)) {
		return cn_replica_cmd_fail(
			"%s: the session's end is not committed yet, and may still "
			"take effect; run the command again",
			l->args->target);
	}
	(void)printf("Session %" PRIu64 " of %s has ended%s.\n", id, l->args->target,
		l->page.revokes ? "" : ", as if it had expired");
	return CN_CMD_OK;
}

static int as_member(const struct cn_replica_args *args, int (*verb)(struct listing *l))
{
	struct listing l = {.args = args,
		.request.nonce = cn_clock_now() ^ (uint64_t)getpid() << 32,
		.n_expected = UINT32_MAX};
	int status;

	if (!cn_replica_cmd_join(args->target, &l.group)) {
		return CN_CMD_FAILED;
	}
	/* This member gets all writes too, and must not slow them if it is stopped. */
	status = cn_group_options(cn_group_get(l.group), CN_GROUP_NO_BACKPRESSURE) == CS_OK
			 ? verb(&l)
			 : cn_replica_cmd_fail("%s: the daemon is gone", args->target);
	(void)coronet_leave(l.group); /* the end of the process leaves too */
	return status;
}

int cn_replica_cmd_sessions(const struct cn_replica_args *args)
{
	return as_member(args, list);
}

int cn_replica_cmd_end_session(const struct cn_replica_args *args)
{
	return as_member(args, end);
}
