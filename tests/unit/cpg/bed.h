/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A test bed for cpg engines without daemon, rings or network: hosts whose clients record what they
 * are told, and functions that carry messages and views from engine to engine. For tests only.
 */
#ifndef CN_BED_H
#define CN_BED_H

#include "controlplane/engines/engine.h"
#include "dataplane/cpg/cpg.h"
#include "ipc-shm/proto/request.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Text that grows. */
struct bed_text {
	char *s; /**< NULL: nothing yet */
	size_t len;
	size_t cap;
};

/** A local client, as the server has it. */
struct cn_client {
	struct bed_node *node;
	uint32_t pid;
	void *priv;
	bool gone;   /**< has died, and is not closed yet */
	bool deaf;   /**< is being cut off: event_claim() yields NULL */
	bool held;   /**< the engine holds its messages back */
	bool report; /**< the engine has scheduled a report of its lag */
	void *event; /**< claimed and not committed */
	uint16_t event_type;
	uint32_t event_len;
	uint64_t n_events;
	uint64_t n_read; /**< of those; the offsets in its stream count events */
	uint64_t ring;   /**< position of its last native event */
	uint64_t seq;
	struct bed_text log; /**< a line an event */
	uint32_t n_answers;
	uint32_t answer; /**< last one: enum cn_cs */
	uint32_t reply_len;
	uint8_t reply[CN_REPLY_MAX];
};

/** One node: an engine and its host. */
struct bed_node {
	uint32_t id;
	const struct cn_engine *engine;
	void *e;
	struct cn_host host;
	size_t wanted; /**< bytes that were asked for and not given; 0: none */
	uint32_t n_wants;
	uint32_t n_chunks;
	void *chunks[256];
	bool lose_notes;     /**< note() has no room */
	uint32_t notes_left; /**< if not 0: the last of so many notes has none, nor later ones */
	uint32_t n_notes;
	uint64_t asker; /**< of the last control answer */
	uint32_t answer;
	uint32_t answer_len;
	uint8_t answer_data[CN_REPLY_MAX];
	uint32_t n_logged;
	char logged[400]; /**< the last line */
	cn_ns now;
};

/** A message on its way, in the order. */
struct bed_msg {
	uint32_t from;
	uint32_t len;  /**< bytes of data; group prefix included */
	uint8_t *data; /**< NULL: no message */
	bool safe;
};

/** Starts the engine of node id; it has memory and no view. */
void bed_open(struct bed_node *b, uint32_t id);
void bed_close(struct bed_node *b);
/** Gives the engine the memory it wants, as the daemon does between two deliveries. */
void bed_ready(struct bed_node *b);

/** Attaches a client. */
struct cn_client *bed_attach(struct bed_node *b, uint32_t pid);
/** The client has gone: its last message, then it is forgotten. */
struct bed_msg bed_detach(struct cn_client *c);

/** Takes a message out of the engine's hands; no message if out is NULL. */
struct bed_msg bed_copy(const struct bed_node *b, const struct cn_out *out);

/** A request as it arrives. */
enum cn_take bed_request(
	struct cn_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len);
/** Its turn to be sent has come. */
struct bed_msg bed_outgoing(
	struct cn_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len);

/** Asks for a join; *ret is its message if it is accepted. @return enum cn_cs */
uint32_t bed_join(struct cn_client *c, const char *group, uint32_t flags, struct bed_msg *ret);
uint32_t bed_leave(struct cn_client *c, struct bed_msg *ret);
/** Sends text. @return no message: it was not taken */
struct bed_msg bed_mcast(struct cn_client *c, const char *text);

/** Asks the engine what it has to say of a client with this lag. @return no message: nothing */
struct bed_msg bed_report(struct cn_client *c, enum cn_lag lag);

/** Delivers the message at one node; it stays the caller's. */
enum cn_verdict bed_deliver(struct bed_node *b, const struct bed_msg *m);
/** Delivers the message at all nodes and frees it. */
void bed_deliver_all(struct bed_node *b, uint32_t n, struct bed_msg *m);
void bed_free(struct bed_msg *m);

/** TRANSITIONAL: synchronisation runs. */
void bed_begin(struct bed_node *b);
/** REGULAR: the view at one node. trans: [n_trans] those that came with it. */
void bed_init(struct bed_node *b, uint64_t seq, const uint32_t *members, uint32_t n_members,
	const uint32_t *trans, uint32_t n_trans);
/** Next list of the node, and it is sent; no message: it has sent all. */
struct bed_msg bed_list(struct bed_node *b);
void bed_activate(struct bed_node *b);
void bed_end(struct bed_node *b);

/**
 * One undisturbed synchronisation of n nodes. All of them came along with each other if `together`,
 * otherwise each came alone.
 */
void bed_view(struct bed_node *b, uint32_t n, uint64_t seq, bool together);

/** Compares what a client was told since the last call with lines, each ended by a newline. */
void bed_expect(struct cn_client *c, const char *lines);

/** A name as requests carry it. */
struct cn_ipc_cpg_name bed_name(const char *s);

void bed_print(struct bed_text *t, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
