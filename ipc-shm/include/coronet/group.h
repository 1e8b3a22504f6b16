/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Groups whose members all see the same messages and membership changes in the same order. Include
 * <coronet/coronet.h> and link with -lcoronet. A group is the one that libcpg knows by that name.
 *
 *	coronet_join("orders", &group);
 *	if (coronet_claim(group, sizeof(struct order), &buf) == CS_OK) {
 *		fill_in(buf);
 *		coronet_commit(group, sizeof(struct order), CORONET_SAFE);
 *	}
 *	while (coronet_poll(group, events, 64, &n) == CS_OK) {
 *		for (size_t i = 0; i < n; i++)
 *			apply(&events[i]);
 *		if (n == 0)
 *			coronet_wait(group, -1);
 *	}
 *
 * Only one thread at a time may use a handle; different handles are independent. While messages
 * flow, sending and polling take no lock, allocate nothing and make no system call.
 *
 * Besides what is listed, a call can return CS_ERR_INVALID_PARAM for a NULL pointer;
 * CS_ERR_BAD_HANDLE after coronet_leave(), or in a child of fork(), which must join for itself;
 * CS_ERR_LIBRARY if the daemon is gone or has disconnected this member for reading too slowly. The
 * member is then out of the group, and coronet_leave() frees its handle.
 */
#ifndef CORONET_GROUP_H_DEFINED
#define CORONET_GROUP_H_DEFINED

#include <corosync/corotypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CORONET_NAME_MAX    128u     /**< longest name of a group [bytes] */
#define CORONET_MESSAGE_MAX 1047552u /**< longest message that can be sent [bytes] */

/** A process's membership of one group. 0 is never a valid handle. */
typedef uint64_t coronet_group_t;

/** When a message is delivered. Both kinds share one order. */
enum coronet_guarantee {
	CORONET_AGREED = 2, /**< once all earlier messages have been */
	CORONET_SAFE = 3    /**< once, in addition, every node of the ring has received it */
};

/** A member: a process on a node. */
struct coronet_member {
	uint32_t node;
	uint32_t pid;
};

/**
 * An event's place in the total order: the same at every member that gets the event, and greater
 * than that of every event before it. There are gaps. Compare with coronet_position_compare().
 */
struct coronet_position {
	uint64_t ring; /**< number of the ring; both sides of a partition may use the same */
	uint64_t seq;  /**< within the ring */
};

/**
 * The group from this place in the order on. Lists ascend by node, then pid. A member in both
 * `left` and `joined` was cut off from this one meanwhile, and may have seen other messages.
 */
struct coronet_view {
	const struct coronet_member *members; /**< [n_members] */
	const struct coronet_member *joined;  /**< [n_joined] since this member's previous view */
	const struct coronet_member *left;    /**< [n_left] likewise */
	uint32_t n_members;
	uint32_t n_joined;
	uint32_t n_left;
	/** The ring's nodes (not the group's members) have quorum. Needs a quorum.provider. */
	bool quorate;
	/** SAFE is in effect. With a Corosync node in the ring it is delivered as AGREED. */
	bool safe;
	/**
	 * SAFE messages are confirmed: the view is quorate and safe, and the nodes outside the ring
	 * cannot have quorum by themselves. They can with `two_node`, a quorum device, a tie
	 * breaker or `last_man_standing`, if enough of them are missing.
	 */
	bool confirms;
};

enum coronet_event_type {
	CORONET_MESSAGE = 1,
	/** The members, the ring or its quorum have changed. A member's first event is a view. */
	CORONET_VIEW = 2
};

/** What coronet_poll() hands out. Skip events of a type that you do not know. */
struct coronet_event {
	uint32_t type; /**< enum coronet_event_type */
	/**
	 * The message was delivered SAFE in a regular configuration whose view `confirms`, so every
	 * later quorum has a node that received it, and all before it with the same position.ring.
	 * Only these may be acknowledged to the outside. Apply the others all the same: their fate
	 * is open, and another member may even see them confirmed. An administrator who gives other
	 * nodes quorum by hand overrides this promise.
	 */
	bool confirmed;
	bool own;                     /**< this member sent the message */
	struct coronet_member sender; /**< of a message */
	struct coronet_position position;
	const void *data;                /**< [len] the message, aligned to 8; NULL for a view */
	size_t len;                      /**< a libcpg member can exceed CORONET_MESSAGE_MAX */
	const struct coronet_view *view; /**< NULL for a message */
};

/**
 * Joins a group through the local daemon. Messages can be sent at once. The first event is the
 * view in which this member joins.
 *
 * @param name  1 to CORONET_NAME_MAX bytes and a NUL
 * @param group set on success; to be given to coronet_leave()
 * @return CS_OK; CS_ERR_NAME_TOO_LONG; CS_ERR_EXIST: this process is a member already;
 *   CS_ERR_TRY_AGAIN: the daemon is starting, or this process is still leaving the group;
 *   CS_ERR_LIBRARY: no daemon answers; CS_ERR_NOT_SUPPORTED: it is too old; CS_ERR_NO_MEMORY;
 *   CS_ERR_NO_RESOURCES: the process has 1,024 handles, or the node has too many members
 */
cs_error_t coronet_join(const char *name, coronet_group_t *group);

/**
 * Leaves the group and frees the handle, with its events, claim and descriptor. Messages that are
 * committed are still sent.
 *
 * @return CS_OK
 */
cs_error_t coronet_leave(coronet_group_t group);

/**
 * Tells how this member appears in views and as a sender.
 *
 * @return CS_OK
 */
cs_error_t coronet_self(coronet_group_t group, struct coronet_member *self);

/**
 * Reserves room in the send queue for one message, to be written in place. Never waits.
 *
 * @param len [bytes] 0 to CORONET_MESSAGE_MAX
 * @param buf set to [len] bytes, aligned to 8, yours until coronet_commit() or coronet_abort()
 * @return CS_OK; CS_ERR_TRY_AGAIN: backpressure, the queue is full: poll, then try again;
 *   CS_ERR_TOO_BIG; CS_ERR_BAD_OPERATION: the previous claim is still open
 */
cs_error_t coronet_claim(coronet_group_t group, size_t len, void **buf);

/**
 * Sends the claimed message. It will be delivered, to this member too, unless this node dies or
 * disconnects the member. After an error the claim is as it was.
 *
 * @param len [bytes] at most what was claimed
 * @return CS_OK; CS_ERR_BAD_OPERATION: no claim is open; CS_ERR_TOO_BIG: more than was claimed;
 *   CS_ERR_INVALID_PARAM: no such guarantee
 */
cs_error_t coronet_commit(coronet_group_t group, size_t len, enum coronet_guarantee guarantee);

/**
 * Gives the claim up; nothing is sent.
 *
 * @return CS_OK; CS_ERR_BAD_OPERATION: no claim is open
 */
cs_error_t coronet_abort(coronet_group_t group);

/**
 * Claims, copies and commits.
 *
 * @return as coronet_claim() and coronet_commit(); after an error nothing is sent
 */
cs_error_t coronet_send(
	coronet_group_t group, const void *data, size_t len, enum coronet_guarantee guarantee);

/**
 * Hands out the next events, in order. Never waits. All that they point to is valid until the next
 * coronet_poll(), coronet_wait() or coronet_leave() of this handle; sending does not disturb it.
 * Keep polling: a member that falls far behind slows the group's senders, and is disconnected if
 * it stops.
 *
 * @param events [limit]
 * @param limit  at least 1
 * @param n      set to the number of events; 0 if none waits, and after an error. More may wait
 *               even if it is below the limit
 * @return CS_OK; CS_ERR_NO_MEMORY: for a view or a libcpg member's large message, which stays next
 */
cs_error_t coronet_poll(
	coronet_group_t group, struct coronet_event *events, size_t limit, size_t *n);

/**
 * Sleeps until it is worth polling. A sender under backpressure can wait here too, since its own
 * messages come back as events.
 *
 * @param timeout_ms negative: no limit
 * @return CS_OK: poll, which may still find nothing; CS_ERR_TIMEOUT; CS_ERR_INTERRUPT: by a signal
 */
cs_error_t coronet_wait(coronet_group_t group, int timeout_ms);

/**
 * Gives a descriptor for poll(2) or epoll. Sleep on it only after coronet_poll() has set n to 0:
 * it then becomes readable when it is worth polling again. From this call on, such an empty poll
 * makes system calls, so do not ask for the descriptor if you busy-poll.
 *
 * @param fd set; it stays the handle's: do not read or close it
 * @return CS_OK; CS_ERR_NO_RESOURCES: the process has no descriptor left
 */
cs_error_t coronet_fd(coronet_group_t group, int *fd);

/** @return negative, 0 or positive as a is before, at or after b */
static inline int coronet_position_compare(struct coronet_position a, struct coronet_position b)
{
	if (a.ring != b.ring) {
		return a.ring < b.ring ? -1 : 1;
	}
	return a.seq < b.seq ? -1 : a.seq > b.seq;
}

#ifdef __cplusplus
}
#endif

#endif
