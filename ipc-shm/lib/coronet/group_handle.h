/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is behind a coronet_group_t: the two queues of a native cpg client (ipc-shm/proto/native.h).
 * group.c has the public calls, group_table.c the handles, group_poll.c turns the delivery queue
 * into events, group_daemon.c connects the queues to a daemon, and group_layer.h has what replicas
 * need besides. One thread at a time uses a group, so nothing here is locked.
 */
#ifndef CN_GROUP_HANDLE_H
#define CN_GROUP_HANDLE_H

#include "ipc-shm/lib/coronet/group_large.h"
#include "ipc-shm/lib/coronet/group_view.h"
#include "ipc-shm/proto/native.h"
#include "rings/base/list.h"
#include "rings/base/time.h"
#include "rings/ring/spsc_var.h"

#include <coronet/group.h>

/** Makes a function of the library visible; the version script has the last word. */
#define CN_PUBLIC __attribute__((visibility("default")))

/** Handles of a process; a power of two. */
#define CN_GROUP_HANDLES 1024u
/** Room that messages leave in the submit queue, for the request that ends the client [bytes]. */
#define CN_GROUP_RESERVE 8u
/** The type of an event for a message of kind k other than 0 is this + k. */
#define CN_GROUP_EVENT_KIND 0x100u

/** The node at the other end of the queues. An error that these return is final. */
struct cn_group_link_ops {
	/** Runs a node that lives in the caller's thread, before each poll. NULL: it is a daemon.
	 */
	cs_error_t (*progress)(void *env);
	/** Runs such a node between polls. The next poll reports an error. NULL: it is a daemon. */
	void (*flush)(void *env);
	/**
	 * A message has been published. With progress() it is called only if the submit queue's
	 * `armed` word is set.
	 */
	void (*notify)(void *env);
	/** There was no event, or no room. @return CS_OK; CS_ERR_LIBRARY: the node is gone */
	cs_error_t (*idle)(void *env);
	/**
	 * Makes fd() readable when, and not before, there is work behind this delivery cursor.
	 *
	 * @param polls the caller passes fd() to poll() next, and so sees a hang-up itself
	 * @return CS_OK; CS_ERR_TRY_AGAIN, which is not final: there is; CS_ERR_LIBRARY
	 */
	cs_error_t (*arm)(void *env, uint64_t cursor, bool polls);
	int (*fd)(void *env);
	/** Gives the descriptor of an embedded node, which a sleep needs too. NULL: it is a daemon.
	 */
	int (*node_fd)(void *env);
	/** Waits for the answer to CN_ASK_CPG_RECORD, and returns it. NULL: there is no node. */
	cs_error_t (*find_record)(void *env, const struct cn_ipc_cpg_name *group);
	/**
	 * Ends the client and frees env.
	 *
	 * @param forked this is a new child of fork(): only close its copies of the descriptors
	 */
	void (*close)(void *env, bool forked);
};

struct cn_group_link;
struct coronet_node;

/** How a link was made, so that it can be made again. */
struct cn_group_origin {
	cs_error_t (*join)(const struct coronet_node *node, const struct cn_req_cpg_join *request,
		struct cn_group_link *ret);
	const struct coronet_node *node; /**< NULL: the daemon */
	struct cn_req_cpg_join request;
};

/** A client whose native join has been accepted, and that has not read an event. */
struct cn_group_link {
	struct cn_spsc_var_prod submit;
	struct cn_spsc_var_cons deliver;
	struct cn_spsc_var_prod direct; /**< all zero: the node has no direct queue */
	struct coronet_member self;
	const struct cn_group_link_ops *ops;
	void *env;
	struct cn_group_origin origin;
};

struct cn_group;

/** A protocol of the library between the application and the group's stream. */
struct cn_group_layer {
	/** Takes the place of cn_group_poll() in coronet_poll(). */
	cs_error_t (*poll)(
		struct cn_group *g, struct coronet_event *events, size_t limit, size_t *n);
	/** True: it has work, or still points to events. The application must not sleep then. */
	bool (*busy)(struct cn_group *g);
	/** Frees layer_env. */
	void (*close)(struct cn_group *g);
};

/** The configuration, as far as the delivery queue has been read. */
enum cn_group_config { CN_GROUP_NO_CONFIG, CN_GROUP_TRANSITIONAL, CN_GROUP_REGULAR };

/** The member's own progress record. */
struct cn_group_progress {
	uint8_t record[CN_NATIVE_PROGRESS_MAX];
	uint32_t len;        /**< [bytes] 0: there is none */
	bool due;            /**< it has to be sent */
	bool bypasses_order; /**< all nodes of this configuration have CN_FEATURE_PROGRESS */
	bool in_order;       /**< a record was sent as an ordered message, and has not come back */
};

/** Whether a group's descriptor includes its embedded node's; see group_node_watch.c. */
struct cn_node_watch {
	enum cn_node_watch_role { CN_NODE_UNLISTED, CN_NODE_WATCHER, CN_NODE_OTHER } role;
	struct cn_list place;
};

/** A membership. */
struct cn_group {
	struct cn_group_link link;
	cs_error_t error; /**< CS_OK, or what every call returns from now on */

	bool claimed;
	uint8_t claim_kind;
	uint32_t claim_len; /**< [bytes] */

	uint64_t cursor;      /**< next record of the delivery queue */
	uint64_t ring;        /**< of the last view */
	bool watched;         /**< the application has the descriptor */
	bool detached;        /**< the link is closed, and its queues are gone */
	uint32_t muted_steps; /**< of an embedded node, that are still to run without the bell */
	struct cn_group_view view;
	struct cn_group_large large;

	const struct cn_group_layer *layer; /**< or NULL; set before the first poll */
	void *layer_env;
	int layer_fd; /**< see cn_group_watch(); -1: none */
	int epfd;     /**< what coronet_fd() gives; -1: not asked for yet */
	struct cn_node_watch node_watch;

	uint32_t options; /**< enum cn_group_option */
	enum cn_group_config config;
	struct cn_group_progress progress;
	uint32_t direct_max; /**< see cn_group_direct_max() */
	bool hot;            /**< see cn_group_is_hot() */
	struct {
		uint64_t summary;
		cn_ns due_at;
	} report;      /**< see cn_group_report_due() */
	char why[512]; /**< what coronet_replica_explain() hands out */

	struct cn_group *next_inherited; /**< in a child of fork(), which only keeps the memory */
};

/** A place in the table of handles. Both members are atomic. */
struct cn_group_slot {
	coronet_group_t handle; /**< 0: not in use */
	struct cn_group *group; /**< NULL: free */
};

/** Indexed by the low bits of a handle. */
extern struct cn_group_slot cn_group_slots[CN_GROUP_HANDLES] __attribute__((visibility("hidden")));

/** @return what is behind a handle; NULL: there is no such handle. @role any */
static inline struct cn_group *cn_group_get(coronet_group_t handle)
{
	const struct cn_group_slot *s = &cn_group_slots[handle % CN_GROUP_HANDLES];

	/* Pairs with the release in cn_group_open(). */
	return handle != 0 && __atomic_load_n(&s->handle, __ATOMIC_ACQUIRE) == handle
		       ? __atomic_load_n(&s->group, __ATOMIC_RELAXED)
		       : NULL;
}

/**
 * Makes a handle.
 *
 * @param link copied. It is closed by coronet_leave(), or here on failure
 * @return CS_OK; CS_ERR_NO_MEMORY; CS_ERR_NO_RESOURCES: all handles are in use
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_group_open(const struct cn_group_link *link, coronet_group_t *ret);

/**
 * Builds the request of a native join.
 *
 * @return CS_OK; CS_ERR_INVALID_PARAM; CS_ERR_NAME_TOO_LONG
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_group_join_request(const char *name, struct cn_req_cpg_join *ret);

/**
 * coronet_claim() for a message of any kind.
 *
 * @param kind 0: the application's; else one that only layers see
 * @return as coronet_claim()
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_claim(struct cn_group *g, uint8_t kind, size_t len, void **ret);

/** coronet_commit() for a message of any kind. @return as there. @role owner of g */
CN_MUST_CHECK cs_error_t cn_group_commit(
	struct cn_group *g, size_t len, enum coronet_guarantee guarantee);

/**
 * coronet_poll() below the layer. Messages of a kind other than 0 are handed out only if there is
 * a layer. A view, or a message that came in parts, is the last event of its call.
 *
 * @return as coronet_poll()
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_poll(
	struct cn_group *g, struct coronet_event *events, size_t limit, size_t *ret_n);

/** Frees the memory of the events that were handed out. @role owner of g */
void cn_group_release(struct cn_group *g);

/**
 * Makes a request that has no answer.
 *
 * @param type enum cn_req_native
 * @return as coronet_claim()
 * @role owner of g
 */
CN_MUST_CHECK cs_error_t cn_group_request(
	struct cn_group *g, uint16_t type, uint16_t flags, const void *body, size_t len);

/** Sends the progress record that is due, if that is possible now. @role owner of g */
void cn_group_send_progress(struct cn_group *g);

/** Makes g->epfd, unless it exists. @return CS_OK; CS_ERR_NO_RESOURCES. @role owner of g */
CN_MUST_CHECK cs_error_t cn_group_descriptor_open(struct cn_group *g);

/** Closes g->epfd, if it exists. @role owner of g */
void cn_group_descriptor_close(struct cn_group *g);

/** Adds a new link to g->epfd. @return CS_OK; CS_ERR_NO_RESOURCES. @role owner of g */
CN_MUST_CHECK cs_error_t cn_group_watch_link(struct cn_group *g);

/** Takes the link out of g->epfd. @role owner of g */
void cn_group_unwatch_link(struct cn_group *g);

/** Has g->epfd include the embedded node. @return CS_OK; CS_ERR_NO_RESOURCES. @role owner of g */
CN_MUST_CHECK cs_error_t cn_group_watch_node(struct cn_group *g);

/** Leaves the embedded node, if there is one, to another group's descriptor. @role owner of g */
void cn_group_unwatch_node(struct cn_group *g);

/** In a new child of fork(), whose sets are still its parent's. @role any */
void cn_group_forget_node_watchers(void);

#endif
