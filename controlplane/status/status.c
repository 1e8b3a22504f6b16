/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Strings, validation and look-ups of struct cn_status. Used by the daemon and by `coronet`. Pure.
 */
#include "controlplane/status/status.h"

#include "controlplane/engines/quorum_device.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/replica_query.h"
#include "controlplane/status/status_page.h"
#include "rings/base/printable.h"
#include "rings/base/time.h"

#include <string.h>

/** The offset of a string that did not fit. */
#define OMITTED UINT32_MAX

void cn_status_init(struct cn_status *s)
{
	/* Unused strings, paths and sections stay untouched, so that their pages take no memory. */
	memset((char *)s + CN_STATUS_FIELDS, 0, CN_STATUS_PATHS - CN_STATUS_FIELDS);
	memset((char *)s + CN_STATUS_PATHS_END, 0, CN_STATUS_SECTIONS - CN_STATUS_PATHS_END);
	memset((char *)s + CN_STATUS_SECTIONS_END, 0, sizeof *s - CN_STATUS_SECTIONS_END);
	s->version = CN_STATUS_VERSION;
	s->size = sizeof *s;
	s->strings[0] = '\0';
	s->strings_len = 1;
	s->n_strings_omitted = 0;
}

struct cn_status_str cn_status_add_str(struct cn_status *s, const char *text)
{
	struct cn_status_str str = {s->strings_len};
	size_t len = strlen(text) + 1;

	if (len > sizeof s->strings - s->strings_len) {
		s->n_strings_omitted++;
		return (struct cn_status_str){OMITTED};
	}
	memcpy(s->strings + str.offset, text, len);
	cn_printable_filter(s->strings + str.offset, len - 1); /* it ends up on terminals */
	s->strings_len += (uint32_t)len;
	return str;
}

const char *cn_status_str(const struct cn_status *s, struct cn_status_str str)
{
	return str.offset < s->strings_len ? s->strings + str.offset : "?";
}

static const char *check_scalars(const struct cn_status *s)
{
#define AT_MOST(field, max)           \
	{                             \
#field, s->field, max \
	}
	const struct {
		const char *name;
		uint32_t value;
		uint32_t max;
	} fields[] = {
		AT_MOST(strings_len, CN_STATUS_STRINGS_CAP),
		AT_MOST(interface_up, 1),
		AT_MOST(state, CN_STATE_N - 1),
		AT_MOST(quorum, CN_STATUS_QUORUM_N - 1),
		AT_MOST(safe_delivery, 1),
		AT_MOST(hot_ring, 1),
		AT_MOST(congestion_limit, CN_WINDOW_LIMIT_N - 1),
		AT_MOST(window_bound, CN_STATUS_BOUND_N - 1),
		AT_MOST(change.joined.n, CN_NODES_MAX),
		AT_MOST(change.left.n, CN_NODES_MAX),
		AT_MOST(members.n, CN_NODES_MAX),
		AT_MOST(sync_waits_for.n, CN_NODES_MAX),
		AT_MOST(n_nodes, CN_NODES_MAX),
		AT_MOST(n_engines, CN_SERVICES_MAX),
		AT_MOST(n_one_way, CN_STATUS_ONE_WAY_CAP),
		AT_MOST(n_recent, CN_STATUS_RECENT_CAP),
		AT_MOST(n_write_errors, CN_STATUS_WRITE_ERRORS_CAP),
		AT_MOST(n_slow_readers, CN_STATUS_SLOW_READERS_CAP),
		AT_MOST(failed.n, CN_NODES_MAX),
		AT_MOST(n_peers, CN_NODES_MAX),
		AT_MOST(device, CN_DEVICE_N - 1),
		AT_MOST(lacking_device.n, CN_NODES_MAX),
		AT_MOST(unwatched.n, CN_NODES_MAX),
		AT_MOST(silent.n, CN_NODES_MAX),
		AT_MOST(crashed.n, CN_NODES_MAX),
		AT_MOST(absent.n, CN_STATUS_ABSENT_CAP),
		AT_MOST(sections.len, CN_STATUS_SECTIONS_CAP),
	};
#undef AT_MOST

	for (size_t i = 0; i < CN_ARRAY_LEN(fields); i++) {
		if (fields[i].value > fields[i].max) {
			return fields[i].name;
		}
	}
	return NULL;
}

static bool is_valid_node(const struct cn_status_node *n)
{
	for (uint32_t i = 0; i < CN_STATUS_LINKS; i++) {
		if (n->link[i].state >= CN_STATUS_LINK_N) {
			return false;
		}
	}
	return n->is_member <= 1;
}

static const char *check_matrix(const struct cn_status *s)
{
	for (uint32_t i = 0; i < s->n_peers; i++) {
		if (s->peer[i].state >= CN_STATUS_PEER_N) {
			return "peer";
		}
	}
	for (uint32_t i = 0; i < s->n_peers * s->n_peers; i++) {
		if (s->path[i].fault >= CN_STATUS_FAULT_N) {
			return "path";
		}
	}
	return NULL;
}

const char *cn_status_check(const struct cn_status *s)
{
	const char *field = check_scalars(s);

	if (field != NULL) {
		return field;
	}
	if (s->strings_len == 0 || s->strings[s->strings_len - 1] != '\0') {
		return "strings";
	}
	for (uint32_t i = 0; i < s->n_nodes; i++) {
		if (!is_valid_node(&s->node[i])) {
			return "node";
		}
		if (s->gcm[i] >= CN_STATUS_GCM_N) {
			return "gcm";
		}
	}
	for (uint32_t i = 0; i < s->n_engines; i++) {
		if (s->engine[i].on_data_plane > 1 || s->engine[i].is_configured > 1) {
			return "engine";
		}
	}
	for (uint32_t i = 0; i < s->n_recent; i++) {
		if (s->recent[i].kind >= CN_STATUS_ERROR_N) {
			return "recent";
		}
	}
	return cn_replica_query_is_valid(&s->replicas) ? check_matrix(s) : "replicas";
}

const struct cn_status_node *cn_status_find_node(const struct cn_status *s, uint32_t id)
{
	for (uint32_t i = 0; i < s->n_nodes; i++) {
		if (s->node[i].id == id) {
			return &s->node[i];
		}
	}
	return NULL;
}

const struct cn_status_knet_link *cn_status_knet_link(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link)
{
	const struct cn_status_knet_link *l = &s->knet[n - s->node][link];

	return l->enabled != 0 ? l : NULL;
}

bool cn_status_has_wrong_key(const struct cn_status *s, uint32_t id)
{
	const struct cn_status_node *n = cn_status_find_node(s, id);

	return n != NULL && s->knet[n - s->node][0].key == CN_STATUS_KEY_WRONG;
}

uint64_t cn_status_seconds_since(const struct cn_status *s, uint64_t at_ns)
{
	return (s->written_ns - CN_MIN(at_ns, s->written_ns)) / CN_SEC(1);
}

const char *cn_status_error_name(enum cn_status_error kind)
{
	static const char *const names[CN_STATUS_ERROR_N] = {
		[CN_STATUS_ERROR_DROPPED] = "dropped",
		[CN_STATUS_ERROR_LATE] = "late",
		[CN_STATUS_ERROR_PAUSED] = "paused",
		[CN_STATUS_ERROR_BROKEN] = "broken",
		[CN_STATUS_ERROR_CLIENTS] = "clients",
		[CN_STATUS_ERROR_MISSED] = "missed",
	};

	return names[kind];
}
