/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Draws the matrix, and builds its JSON. A row is a receiver, a column a sender.
 */
#include "apps/coronet/status/matrix_output.h"

#include "controlplane/status/matrix_query.h"

#include <string.h>

/** Columns of one character come in blocks of so many, each headed by the id of its first. */
#define BLOCK 10u
/** Characters of a round trip and its mark. */
#define CELL 6

_Static_assert(CN_FOLD_MATRIX_NODES <= CN_MATRIX_OUTPUT_WIDE, "a folded matrix has wide rows");

static const char *const states[CN_STATUS_PEER_N] = {
	[CN_STATUS_PEER_UNKNOWN] = "unknown",
	[CN_STATUS_PEER_HEARD] = "heard",
	[CN_STATUS_PEER_SILENT] = "silent",
	[CN_STATUS_PEER_STOPPED] = "stopped",
	[CN_STATUS_PEER_DIED] = "died",
	[CN_STATUS_PEER_CLASSIC] = "classic",
};

static char mark_of(const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	const struct cn_status_path *p = cn_status_path(s, receiver, sender);

	if (receiver == sender) {
		return '.';
	}
	if ((p->flags & CN_STATUS_PATH_HEARD) != 0) {
		if (p->fault == CN_STATUS_FAULT_LOSS) {
			return '~';
		}
		return p->mtu != 0 ? '<' : '+';
	}
	if ((p->flags & CN_STATUS_PATH_UNICAST) != 0) {
		return 'u';
	}
	return p->fault != CN_STATUS_FAULT_NONE ? 'X' : '-';
}

/** A round trip as text. */
struct rtt_text {
	char text[sizeof ">4294967295<"];
};

/** @param mark follows the number, unless it is '+' */
static struct rtt_text rtt_text(
	const struct cn_status *s, uint32_t receiver, uint32_t sender, char mark)
{
	struct rtt_text t;
	bool capped;
	uint32_t rtt_us = cn_status_rtt_us(s, receiver, sender, &capped);

	(void)snprintf(
		t.text, sizeof t.text, "%s%u%.*s", capped ? ">" : "", rtt_us, mark != '+', &mark);
	return t;
}

static void print_wide_row(const struct cn_status *s, const struct cn_fold_peers *shown,
	uint32_t receiver, int width, FILE *out)
{
	for (const uint32_t *i = shown->idx; i < shown->idx + shown->n; i++) {
		char mark = mark_of(s, receiver, *i);

		if (strchr("+<~", mark) != NULL && cn_status_path(s, receiver, *i)->rtt_us != 0) {
			(void)fprintf(out, " %*s", width, rtt_text(s, receiver, *i, mark).text);
		} else {
			(void)fprintf(out, " %*c", width, mark);
		}
	}
}

static void print_narrow_row(const struct cn_status *s, uint32_t receiver, FILE *out)
{
	uint32_t least = UINT32_MAX;
	uint32_t most = 0;
	uint32_t nearest = 0;
	uint32_t farthest = 0;

	for (uint32_t i = 0; i < s->n_peers; i++) {
		const struct cn_status_path *p = cn_status_path(s, receiver, i);

		(void)fprintf(out, "%s%c", i % BLOCK == 0 ? " " : "", mark_of(s, receiver, i));
		if (p->rtt_us != 0 && (p->flags & CN_STATUS_PATH_UNICAST) != 0) {
			nearest = p->rtt_us < least ? i : nearest;
			least = CN_MIN(least, p->rtt_us);
			farthest = p->rtt_us > most ? i : farthest;
			most = CN_MAX(most, p->rtt_us);
		}
	}
	if (most != 0) {
		(void)fprintf(out, "  %s-%s (%u)", rtt_text(s, receiver, nearest, '+').text,
			rtt_text(s, receiver, farthest, '+').text, s->peer[farthest].id);
	}
}

static void print_header(
	const struct cn_status *s, const struct cn_fold_peers *shown, int id_width, FILE *out)
{
	bool wide = shown->n <= CN_MATRIX_OUTPUT_WIDE;

	(void)fprintf(out,
		"matrix: whom each row hears, with %s; + heard, X broken, - not heard, u no "
		"multicast, < small MTU, ~ lossy\n",
		wide ? "the round trip in us" : "its range of round trips in us (slowest node)");
	(void)fprintf(out, "matrix: %*s", id_width, "");
	for (uint32_t i = 0; i < shown->n; i += wide ? 1 : BLOCK) {
		int width = i + BLOCK < shown->n ? -(int)BLOCK : 0;

		(void)fprintf(out, " %*u", wide ? CN_MAX(id_width, CELL) : width,
			s->peer[shown->idx[i]].id);
	}
	(void)fputc('\n', out);
}

static void print_paths(const struct cn_status *s, FILE *out)
{
	struct cn_fold_paths sum = cn_fold_paths(s);

	(void)fprintf(out, "paths: %u sound, %u faulty, %u unknown", sum.n_sound, sum.n_faulty,
		sum.n_unknown);
	if (sum.rtt_max_us != 0) {
		(void)fprintf(out, "; round trip %u-%u us", sum.rtt_min_us, sum.rtt_max_us);
	}
	(void)fputs("; the matrix has the worst\n", out);
}

void cn_matrix_output_print(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	struct cn_fold_peers shown = cn_fold_peers(s, detail);
	int id_width;

	if (shown.n == 0) {
		return;
	}
	if (cn_fold_applies(s, detail)) {
		print_paths(s, out);
	}
	id_width = snprintf(NULL, 0, "%u", s->peer[s->n_peers - 1].id);
	print_header(s, &shown, id_width, out);
	for (const uint32_t *i = shown.idx; i < shown.idx + shown.n; i++) {
		(void)fprintf(out, "matrix: %*u", id_width, s->peer[*i].id);
		if (s->peer[*i].state != CN_STATUS_PEER_HEARD) {
			(void)fprintf(out, " (%s)", states[s->peer[*i].state]);
		} else if (shown.n <= CN_MATRIX_OUTPUT_WIDE) {
			print_wide_row(s, &shown, *i, CN_MAX(id_width, CELL), out);
		} else {
			print_narrow_row(s, *i, out);
		}
		(void)fputc('\n', out);
	}
}

static json_t *row_json(
	const struct cn_status *s, const struct cn_fold_peers *shown, uint32_t receiver)
{
	json_t *row = json_array();

	for (uint32_t column = 0; column < shown->n; column++) {
		uint32_t i = shown->idx[column];
		const struct cn_status_path *p = cn_status_path(s, receiver, i);
		bool capped;
		json_t *entry;

		if (i == receiver) {
			continue;
		}
		entry = json_pack("{s:I, s:b, s:b, s:b, s:b}", "node", (json_int_t)s->peer[i].id,
			"heard", (p->flags & CN_STATUS_PATH_HEARD) != 0, "unicast",
			(p->flags & CN_STATUS_PATH_UNICAST) != 0, "broken",
			cn_status_is_broken(s, receiver, i), "lossy",
			p->fault == CN_STATUS_FAULT_LOSS);
		json_object_set_new(entry, "rtt_us",
			cn_json_nonzero(cn_status_rtt_us(s, receiver, i, &capped)));
		json_object_set_new(entry, "rtt_capped", json_boolean(capped));
		json_object_set_new(entry, "mtu", cn_json_nonzero(p->mtu));
		json_array_append_new(row, entry);
	}
	return row;
}

static json_t *differences_json(const struct cn_status *s, const struct cn_status_peer *peer)
{
	json_t *array = json_array();

	for (uint32_t i = 0; i < CN_STATUS_GROUPS; i++) {
		if ((peer->differs >> i & 1) != 0) {
			json_array_append_new(array, cn_json_string(cn_status_str(s, s->group[i])));
		}
	}
	return array;
}

json_t *cn_matrix_output_json(const struct cn_status *s, enum cn_detail detail)
{
	struct cn_fold_peers shown = cn_fold_peers(s, detail);
	json_t *array = json_array();

	for (uint32_t i = 0, row = 0; i < s->n_peers; i++) {
		const struct cn_status_peer *peer = &s->peer[i];
		bool is_shown = row < shown.n && shown.idx[row] == i;
		json_t *entry = json_object();

		row += is_shown;
		cn_json_set_number(entry, "node", peer->id);
		cn_json_set_string(entry, "state", states[peer->state]);
		json_object_set_new(
			entry, "wrong_key", json_boolean(cn_status_has_wrong_key(s, peer->id)));
		cn_json_set_number(entry, "config_version", peer->config_version);
		json_object_set_new(entry, "differs", differences_json(s, peer));
		cn_json_set_number(entry, "paused_ms", peer->paused_ms);
		cn_json_set_number(
			entry, "stalled_percent", cn_status_stalled_percent(s, peer->id));
		cn_json_set_number(entry, "held_seconds", peer->held_s);
		json_object_set_new(entry, "from",
			is_shown && peer->state == CN_STATUS_PEER_HEARD ? row_json(s, &shown, i)
									: json_array());
		json_array_append_new(array, entry);
	}
	return array;
}

json_t *cn_matrix_output_paths_json(const struct cn_status *s, enum cn_detail detail)
{
	struct cn_fold_paths sum = cn_fold_paths(s);
	json_t *paths = json_object();

	cn_json_set_number(paths, "sound", sum.n_sound);
	cn_json_set_number(paths, "faulty", sum.n_faulty);
	cn_json_set_number(paths, "unknown", sum.n_unknown);
	json_object_set_new(paths, "rtt_min_us", cn_json_nonzero(sum.rtt_min_us));
	json_object_set_new(paths, "rtt_max_us", cn_json_nonzero(sum.rtt_max_us));
	if (cn_fold_applies(s, detail)) {
		struct cn_fold_peers shown = cn_fold_peers(s, detail);
		json_t *ids = json_array();

		for (uint32_t i = 0; i < shown.n; i++) {
			json_array_append_new(ids, json_integer(s->peer[shown.idx[i]].id));
		}
		json_object_set_new(paths, "shown", ids);
	}
	return paths;
}
