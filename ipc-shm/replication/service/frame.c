/* SPDX-License-Identifier: BSD-3-Clause */
/* The lengths of frames, and the reasons for ending a connection. */
#include "ipc-shm/replication/service/frame.h"

#define VERDICT(error, text)                  \
	{                                     \
		error, text, sizeof(text) - 1 \
	}
#define EXACTLY(type)                      \
	{                                  \
		sizeof(type), sizeof(type) \
	}
/** A later version may append to HELLO and WELCOME, and have longer texts [bytes]. */
#define GREETING_MAX 1024u

const struct cn_service_verdict *cn_service_verdict_of(uint32_t code)
{
	static const struct cn_service_verdict verdicts[CN_GOODBYE_N] = {
		[0] = VERDICT(CS_ERR_TRY_AGAIN, "the replica has hung up for an unknown reason"),
		[CN_GOODBYE_CLOSED] = VERDICT(CS_ERR_NOT_EXIST, "the session is closed"),
		[CN_GOODBYE_EXPIRED] = VERDICT(CS_ERR_NOT_EXIST,
			"the session has expired; poll more often, or raise session_timeout_ms"),
		[CN_GOODBYE_OVERFLOW] = VERDICT(CS_ERR_NOT_EXIST,
			"the session has ended, because too many of its replies were unread"),
		[CN_GOODBYE_ENDED] = VERDICT(CS_ERR_NOT_EXIST,
			"there is no such session: it has expired or ended, or never began"),
		[CN_GOODBYE_TAKEN] =
			VERDICT(CS_ERR_EXIST, "another client has resumed the session"),
		[CN_GOODBYE_EXISTS] = VERDICT(
			CS_ERR_EXIST, "a session has this name; resume it, or choose another"),
		[CN_GOODBYE_MALFORMED] =
			VERDICT(CS_ERR_MESSAGE_ERROR, "a frame is malformed, too long or out of "
						      "place, or the follower knows no versions"),
		[CN_GOODBYE_VERSION] = VERDICT(CS_ERR_VERSION,
			"the two sides speak different protocols, versions or byte orders"),
		[CN_GOODBYE_READ_ONLY] = VERDICT(
			CS_ERR_ACCESS, "this key only reads; set read_only, or use the other key"),
		[CN_GOODBYE_TRIMMED] =
			VERDICT(CS_ERR_NO_SECTIONS, "the writes to follow are trimmed"),
		[CN_GOODBYE_OTHER_HISTORY] = VERDICT(CS_ERR_FAILED_OPERATION,
			"the group has another or a shorter history than the client has seen"),
		[CN_GOODBYE_NOT_READY] = VERDICT(CS_ERR_TRY_AGAIN,
			"the replica is not ready; `coronet groups` on its node says why"),
		[CN_GOODBYE_NOT_BEGUN] = VERDICT(CS_ERR_TRY_AGAIN,
			"sessions begin only when all voters run, with `listen` or `service`"),
		[CN_GOODBYE_FULL] = VERDICT(CS_ERR_TRY_AGAIN,
			"the limit of connections, followers or sessions is reached"),
		[CN_GOODBYE_STALE] = VERDICT(
			CS_ERR_TRY_AGAIN, "the session has changed while the client connected"),
		[CN_GOODBYE_SILENT] =
			VERDICT(CS_ERR_TRY_AGAIN, "the client was silent for too long"),
		[CN_GOODBYE_NOT_READING] =
			VERDICT(CS_ERR_TRY_AGAIN, "the client has read nothing for too long"),
		[CN_GOODBYE_NO_SNAPSHOT] =
			VERDICT(CS_ERR_TRY_AGAIN, "the replica's snapshot is busy, has failed, or "
						  "has outlasted its `retention`"),
		[CN_GOODBYE_OTHER_GROUP] = VERDICT(CS_ERR_FAILED_OPERATION,
			"the replica belongs to another group, or to another history of it"),
		[CN_GOODBYE_REVOKED] = VERDICT(CS_ERR_NOT_EXIST,
			"the session is revoked, by an administrator or by the access file"),
		[CN_GOODBYE_UNLISTED] = VERDICT(CS_ERR_ACCESS,
			"the certificate's common name is not in the replica's access file"),
		[CN_GOODBYE_READER] =
			VERDICT(CS_ERR_ACCESS, "this name only reads; set read_only, or give it "
					       "`write` in the access file"),
		[CN_GOODBYE_OTHER_IDENTITY] = VERDICT(CS_ERR_ACCESS,
			"the session belongs to another identity; only that one can resume it"),
		[CN_GOODBYE_NO_IDENTITY] = VERDICT(CS_ERR_ACCESS,
			"the certificate needs exactly one common name, of 1 to 64 bytes without "
			"control characters"),
		[CN_GOODBYE_SERVER_CERTIFICATE] =
			VERDICT(CS_ERR_ACCESS, "the certificate would pass as the replica's, or is "
					       "a CA; it needs just clientAuth and CA:FALSE"),
		[CN_GOODBYE_IDENTITIES_NOT_BEGUN] = VERDICT(CS_ERR_TRY_AGAIN,
			"sessions with certificates begin only when all voters run"),
		[CN_GOODBYE_BEHIND] = VERDICT(CS_ERR_NO_SECTIONS,
			"the subscriber is too far behind; query the state, and subscribe to the "
			"results behind the answer's index"),
		[CN_GOODBYE_OTHER_RESULTS] = VERDICT(CS_ERR_FAILED_OPERATION,
			"the replica has not published the subscriber's last result: the group has "
			"another history, or its program has changed without a version"),
		[CN_GOODBYE_NO_RESULTS] =
			VERDICT(CS_ERR_VERSION, "the replica lacks `publishes`, or is too old"),
	};

	return &verdicts[code < CN_GOODBYE_N ? code : 0];
}

enum cn_service_scan cn_service_scan(const struct cn_buffer *input)
{
	static const struct {
		uint32_t min, max;
	} lens[CN_SERVICE_KINDS_END] = {
		[CN_SERVICE_HELLO] = {sizeof(struct cn_service_hello), GREETING_MAX},
		[CN_SERVICE_ATTACH] = EXACTLY(struct cn_service_attach),
		[CN_SERVICE_REQUEST] = {0, CORONET_REQUEST_MAX},
		[CN_SERVICE_QUERY] = {0, CORONET_REQUEST_MAX},
		[CN_SERVICE_SUBSCRIBE] = EXACTLY(uint64_t),
		[CN_SERVICE_WELCOME] = {sizeof(struct cn_service_welcome), GREETING_MAX},
		[CN_SERVICE_REPLY] = {0, CORONET_REQUEST_MAX},
		[CN_SERVICE_ANSWER] = {0, CORONET_REQUEST_MAX},
		[CN_SERVICE_ENTRY] = {sizeof(struct cn_entry), CN_ENTRY_SIZE_MAX},
		[CN_SERVICE_SNAPSHOT] = EXACTLY(struct cn_snapshot_info),
		[CN_SERVICE_CHUNK] = {0, CORONET_CHUNK_MAX},
		[CN_SERVICE_GOODBYE] = {0, GREETING_MAX},
		[CN_SERVICE_RESULT] = {0, CORONET_REQUEST_MAX},
	};
	const struct cn_service_frame *f = cn_service_front(input);

	if (input->len < sizeof *f) {
		return CN_SCAN_INCOMPLETE;
	}
	if (f->kind >= CN_SERVICE_KINDS_END || f->len < lens[f->kind].min ||
		f->len > lens[f->kind].max) {
		return CN_SCAN_MALFORMED;
	}
	return input->len < cn_service_frame_size(f) ? CN_SCAN_INCOMPLETE : CN_SCAN_WHOLE;
}
