/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds, checks, starts and stops service engines, and connects them to the daemon: notes from an
 * engine's ordered half to its control half, memory for its tables, answers to its clients.
 */
#ifndef CN_LOADER_H
#define CN_LOADER_H

#include "controlplane/engines/engine.h"
#include "dataplane/sync/backpressure.h"
#include "dataplane/sync/replicas.h"
#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_loader;

/** A message that an engine of the control plane sends. */
struct cn_loader_msg {
	uint16_t service;
	uint16_t function;
	uint32_t len; /**< at most CN_SVC_BODY_MAX */
	const void *body;
	bool safe;
};

/** What the daemon does for engines. */
struct cn_loader_ops {
	/** An engine has noted something: tells the control thread. @role data */
	void (*notes)(void *env);
	/** Engine `idx` wants memory. @return false: could not be passed on now. @role data */
	bool (*want)(void *env, uint32_t idx, size_t bytes);
	/** @role control */
	void (*reply)(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len);
	void (*log)(void *env, int priority, const char *text);
	cn_ns (*now)(void *env);
	void (*stop)(void *env, int status);
	/** The operations of struct cn_host with these names. @role control */
	bool (*send)(void *env, const struct cn_loader_msg *m);
	bool (*sync_send)(void *env, const struct cn_loader_msg *m);
	void (*sync_done)(void *env, uint16_t service);
	int (*wake_on)(void *env, int eventfd);
};

struct cn_loader_conf {
	uint32_t size;                       /**< sizeof this struct */
	const char *dir;                     /**< directory of modules */
	uint32_t node;                       /**< own node id */
	const struct cn_client_api *clients; /**< of either plane */
	struct cn_map *keys;
	struct cn_map *stats;
	const struct cn_manage *manage;
	const char *state_dir; /**< for engines' files */
};

/** One engine that runs. */
struct cn_loader_engine {
	const struct cn_engine *engine;
	void *e;          /**< its own pointer */
	const char *path; /**< of its module */
};

/**
 * Loads every module of the directory and starts the engines, each after those it needs, otherwise
 * in the order of service numbers. Engines that are not configured are left out.
 *
 * @param errbuf [errlen] names module and cause on failure
 * @return 0; -errno; nothing is left loaded on failure
 * @role control, before the loop runs
 */
CN_MUST_CHECK int cn_loader_open(const struct cn_loader_conf *conf, const struct cn_loader_ops *ops,
	void *env, struct cn_loader **ret, char *errbuf, size_t errlen);

/**
 * Loads and unloads every module of a directory without starting its engine.
 *
 * @param errbuf [errlen] as for cn_loader_open()
 * @return 0; -ENODATA: the directory holds no module; another -errno: it cannot be read, or a
 *         module is not a valid engine or needs one that is not there
 * @role control, before the loop runs
 */
CN_MUST_CHECK int cn_loader_check(const char *dir, char *errbuf, size_t errlen);

/** Stops engines, each before those it needs, highest priority first. NULL is fine. @role control,
 * after the loop has ended */
void cn_loader_close(struct cn_loader *l);

/** @return engines; ascending by service number. @role any */
uint32_t cn_loader_count(const struct cn_loader *l);
const struct cn_loader_engine *cn_loader_get(const struct cn_loader *l, uint32_t idx);
/** @return the engine of a service, or NULL. @role any */
const struct cn_loader_engine *cn_loader_find(const struct cn_loader *l, uint16_t service);

/** @return the n-th that is not configured or needs one that is not; NULL: no more. @role any */
const struct cn_engine *cn_loader_idle(const struct cn_loader *l, uint32_t n);

/** An engine of the control plane has handled a message. @role control */
void cn_loader_took(struct cn_loader *l, enum cn_verdict v);
/** @return messages that no engine of the control plane took. @role control */
uint64_t cn_loader_refused(const struct cn_loader *l);

/** @return what the provider of quorum said last. @role control */
const struct cn_quorum *cn_loader_quorum(const struct cn_loader *l);

/** @return its `quorate` whatever a suspension says, as all members have it. @role control */
bool cn_loader_has_votes(const struct cn_loader *l);

/** Sets `suspended`, and tells the engines if that changes `quorate`. @role control */
void cn_loader_suspend_quorum(struct cn_loader *l, bool suspended);

/**
 * Lists the clients, of all nodes, that slow the senders of their groups.
 *
 * @param ret [cap] the first of them, by group, node and pid
 * @return how many there are; may be more than cap
 * @role control
 */
uint32_t cn_loader_slow_readers(
	const struct cn_loader *l, struct cn_slow_reader *ret, uint32_t cap);

/** Lists the replicas of all groups; see struct cn_engine_replicas. @role control */
void cn_loader_replicas(const struct cn_loader *l, cn_known_replica_fn fn, void *env);

/** Hands all notes made so far to the control halves. @role control */
void cn_loader_drain(struct cn_loader *l);

/**
 * @return true if an engine may note whatever one message can cause. Part of
 *   cn_delivery_ops.ready; also passes on what could not be passed on before.
 * @role data
 */
bool cn_loader_has_room(struct cn_loader *l);

/**
 * @return memory for engine idx, which asked for it; NULL: none. It stays the loader's to free.
 * @role control
 */
void *cn_loader_alloc(struct cn_loader *l, uint32_t idx, size_t bytes);

#endif
