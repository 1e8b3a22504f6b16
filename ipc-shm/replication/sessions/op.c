/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the operations of entries, and turns entries into what apply() gets. */
#include "ipc-shm/replication/sessions/op.h"

const struct cn_service_op *cn_service_op_of(const struct cn_entry *entry)
{
	const struct cn_service_op *op = cn_entry_data(entry);

	if (entry->kind != CN_ENTRY_SERVICE || entry->len < sizeof *op || op->kind < CN_OP_BEGIN ||
		op->kind > CN_OP_CLOCK) {
		return NULL;
	}
	if (op->kind == CN_OP_ATTACH) {
		const size_t len = entry->len - sizeof *op;

		return len == sizeof(struct cn_service_attach) ||
				       len == sizeof(struct cn_service_claim)
			       ? op
			       : NULL;
	}
	if (op->kind == CN_OP_END &&
		(op->cause < CORONET_SESSION_CLOSED || op->cause > CORONET_SESSION_REVOKED)) {
		return NULL;
	}
	return op->kind == CN_OP_REQUEST || entry->len == sizeof *op ? op : NULL;
}

bool cn_service_continues(const struct cn_entry *entry)
{
	const struct cn_upgrade *upgrade = cn_entry_data(entry);
	const struct cn_service_op *op = cn_service_op_of(entry);

	return entry->kind == CN_ENTRY_UPGRADE ? upgrade->begins == 0
					       : op != NULL && op->kind != CN_OP_BEGIN;
}

const struct cn_service_identity *cn_service_identity_of(const struct cn_entry *entry)
{
	static const struct cn_service_identity nobody;
	const struct cn_service_op *op = cn_entry_data(entry);
	const struct cn_service_claim *claim = (const void *)(op + 1);

	return entry->len == sizeof *op + sizeof *claim ? &claim->identity : &nobody;
}

bool cn_service_write_of(const struct cn_entry *entry, struct coronet_write *ret)
{
	const struct cn_service_op *op = cn_service_op_of(entry);

	*ret = (struct coronet_write){.data = cn_entry_data(entry),
		.len = entry->len,
		.sender = {entry->node, entry->pid},
		.index = entry->index,
		.time_ns = entry->time_ns};
	if (op == NULL) {
		return entry->kind == CN_ENTRY_WRITE;
	}
	ret->data = op + 1;
	ret->len -= sizeof *op;
	switch (op->kind) {
	case CN_OP_REQUEST:
		ret->kind = CORONET_WRITE_REQUEST;
		ret->session = op->session;
		ret->request = op->number;
		return true;
	case CN_OP_END:
		ret->kind = CORONET_WRITE_SESSION_END;
		ret->session = op->session;
		ret->cause = op->cause;
		return true;
	case CN_OP_TIMER:
		ret->kind = CORONET_WRITE_TIMER;
		ret->tag = op->timer.tag;
		return true;
	default:
		return false;
	}
}
