/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A map of typed values by dotted key, as an engine sees it: the daemon's configuration (`keys`)
 * and statistics (`stats`). It is a table of operations, so that a module calls nothing by name.
 * All of it is role control. Types, masks and bounds are those of libcmap.
 */
#ifndef CN_MAP_H
#define CN_MAP_H

#include "rings/base/bits.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** Length of a key [bytes, without the NUL]; A-Z a-z 0-9 . _ - / and : */
#define CN_MAP_KEY_MIN 3u
#define CN_MAP_KEY_MAX 255u
/** Longest value [bytes]. */
#define CN_MAP_VALUE_MAX 16384u

/** Type of a value. The same numbers as cmap_value_types_t, and on the wire. */
enum cn_map_type {
	CN_MAP_NONE, /**< no value */
	CN_MAP_I8,
	CN_MAP_U8,
	CN_MAP_I16,
	CN_MAP_U16,
	CN_MAP_I32,
	CN_MAP_U32,
	CN_MAP_I64,
	CN_MAP_U64,
	CN_MAP_FLOAT,
	CN_MAP_DOUBLE,
	CN_MAP_STR, /**< len counts the NUL at the end */
	CN_MAP_BIN,
	CN_MAP_TYPE_N
};

/** What happened to a key, and masks of tracking. The same numbers as CMAP_TRACK_*. */
enum cn_map_event { CN_MAP_DELETE = 1, CN_MAP_MODIFY = 2, CN_MAP_ADD = 4 };
/** In a mask: the key is a prefix; empty: every key. */
#define CN_MAP_PREFIX 8u

/** A value. */
struct cn_map_value {
	enum cn_map_type type;
	uint32_t len;     /**< [bytes] */
	const void *data; /**< [len] any alignment */
};

/** A change, as trackers are told. Lives for the call. */
struct cn_map_change {
	enum cn_map_event event;
	const char *key;
	struct cn_map_value now; /**< CN_MAP_NONE: it is gone */
	struct cn_map_value old; /**< CN_MAP_NONE: it was not there */
};

/** Called after a change is in effect. It may read, write, track and untrack. */
typedef void (*cn_map_fn)(void *arg, const struct cn_map_change *c);

/** Whom to tell of what. */
struct cn_map_track {
	const char *key; /**< copied; need not exist */
	uint32_t mask;   /**< of enum cn_map_event, with CN_MAP_PREFIX or without */
	cn_map_fn fn;
	void *arg;
};

/** What a client wants of a key. */
enum cn_map_write_kind {
	CN_MAP_WRITE_SET,    /**< value */
	CN_MAP_WRITE_DELETE, /**< the key is gone */
	CN_MAP_WRITE_ADJUST, /**< add `by` to an integer */
	/** value, if it is `expected` now (CN_MAP_NONE: if there is no such key) */
	CN_MAP_WRITE_SWAP,
	CN_MAP_WRITE_N
};

/** One such change. Lives for the call. */
struct cn_map_write {
	enum cn_map_write_kind kind;
	const char *key;
	struct cn_map_value value;
	struct cn_map_value expected;
	int32_t by;
};

/** Called with the result: 0 or -errno, as from the operations of a map or write() below. */
typedef void (*cn_map_done_fn)(void *arg, int rc);

/**
 * Carries out clients' changes of keys with a prefix, in place of the map, because they take time.
 * Reading and tracking stay with the map, which the owner changes by set() and del().
 */
struct cn_map_owner {
	const char *prefix; /**< owner and prefix live until the engines have ended */
	/**
	 * Takes a change; copied.
	 *
	 * @return 0: fn is called once, later, unless the engines end before; -errno: fn is not
	 *         called
	 */
	int (*write)(void *arg, const struct cn_map_write *w, cn_map_done_fn fn, void *fn_arg);
	/** Nobody waits any longer: fn is not called with this argument. */
	void (*forget)(void *arg, void *fn_arg);
	void *arg;
};

struct cn_map;

/** Operations of a map. @role control */
struct cn_map_ops {
	uint32_t size; /**< sizeof this struct */
	/** @return 0; -ENOENT. *ret is valid until the next operation on the map. */
	int (*get)(struct cn_map *m, const char *key, struct cn_map_value *ret);
	/**
	 * Creates or replaces; the same type and value again is no change. Trackers are told before
	 * it returns.
	 *
	 * @return 0; -EINVAL: a type or length that does not exist; -ENAMETOOLONG: a new key whose
	 *   name is too short, too long or has other characters; -EACCES; -ENOMEM
	 */
	int (*set)(struct cn_map *m, const char *key, const struct cn_map_value *v);
	/** @return 0; -ENOENT, -EACCES */
	int (*del)(struct cn_map *m, const char *key);
	/** Adds to an integer. @return 0; -ENOENT; -EINVAL: no integer; -EACCES */
	int (*adjust)(struct cn_map *m, const char *key, int32_t by);
	/**
	 * The next key in ascending order of bytes.
	 *
	 * @param prefix of the keys looked for; NULL or empty: all
	 * @param after  the previous key, which need not exist any longer; NULL: begin
	 * @param ret    its value, valid as that of get(); may be NULL
	 * @return the key, valid until the next change of the map; NULL: there is none
	 */
	const char *(*next)(
		struct cn_map *m, const char *prefix, const char *after, struct cn_map_value *ret);
	/** @param ret for untrack(). @return 0; -EINVAL, -ENAMETOOLONG, -ENOTSUP, -ENOMEM */
	int (*track)(struct cn_map *m, const struct cn_map_track *t, uint64_t *ret);
	/** @return 0; -ENOENT */
	int (*untrack)(struct cn_map *m, uint64_t id);
	/** May a client write this key? @return 0; -EACCES */
	int (*may_write)(struct cn_map *m, const char *key);
	/** Makes a key, or all keys with a prefix, read-only for clients. @return 0; -ENOMEM */
	int (*protect)(struct cn_map *m, const char *key, bool prefix);
	/** Makes o the owner of its prefix. @return 0; -EEXIST: there is one; -ENOTSUP */
	int (*own)(struct cn_map *m, const struct cn_map_owner *o);
	/** @return the key's owner; NULL: none, clients' changes take effect at once */
	const struct cn_map_owner *(*owner)(struct cn_map *m, const char *key);
	/** May a client give a key a value of len bytes? @return 0; -ENOSPC: the map is full */
	int (*room)(struct cn_map *m, const char *key, uint32_t len);
};

/** What every map begins with. */
struct cn_map {
	const struct cn_map_ops *ops;
};

/** @return bytes of a value of a number type, 0 for others. @role any */
static inline uint32_t cn_map_width(enum cn_map_type type)
{
	static const uint8_t width[CN_MAP_TYPE_N] = {0, 1, 1, 2, 2, 4, 4, 8, 8, 4, 8, 0, 0};

	return (unsigned)type < CN_MAP_TYPE_N ? width[type] : 0;
}

/** @return -ENOENT if there is no such key of this type, else 0 and *ret. @role control */
static inline int cn_map_get_num(
	struct cn_map *m, const char *key, enum cn_map_type type, void *ret)
{
	struct cn_map_value v;

	if (m->ops->get(m, key, &v) != 0 || v.type != type || v.len != cn_map_width(type)) {
		return -ENOENT;
	}
	memcpy(ret, v.data, v.len);
	return 0;
}

/** @return the value, or deflt if there is no such key of this type. @role control */
static inline uint8_t cn_map_u8(struct cn_map *m, const char *key, uint8_t deflt)
{
	uint8_t v = deflt;

	return cn_map_get_num(m, key, CN_MAP_U8, &v) == 0 ? v : deflt;
}

/** @return as cn_map_u8(). @role control */
static inline uint32_t cn_map_u32(struct cn_map *m, const char *key, uint32_t deflt)
{
	uint32_t v = deflt;

	return cn_map_get_num(m, key, CN_MAP_U32, &v) == 0 ? v : deflt;
}

/** @return as cn_map_u8(). @role control */
static inline uint64_t cn_map_u64(struct cn_map *m, const char *key, uint64_t deflt)
{
	uint64_t v = deflt;

	return cn_map_get_num(m, key, CN_MAP_U64, &v) == 0 ? v : deflt;
}

/** @return the text, valid until the next operation; NULL: no such string. @role control */
static inline const char *cn_map_str(struct cn_map *m, const char *key)
{
	struct cn_map_value v;

	return m->ops->get(m, key, &v) == 0 && v.type == CN_MAP_STR ? (const char *)v.data : NULL;
}

/** @return as set(). @role control */
static inline int cn_map_set_num(
	struct cn_map *m, const char *key, enum cn_map_type type, const void *num)
{
	struct cn_map_value value = {type, cn_map_width(type), num};

	return m->ops->set(m, key, &value);
}

/** @return as set(). @role control */
static inline int cn_map_set_u8(struct cn_map *m, const char *key, uint8_t v)
{
	return cn_map_set_num(m, key, CN_MAP_U8, &v);
}

/** @return as set(). @role control */
static inline int cn_map_set_u32(struct cn_map *m, const char *key, uint32_t v)
{
	return cn_map_set_num(m, key, CN_MAP_U32, &v);
}

/** @return as set(). @role control */
static inline int cn_map_set_u64(struct cn_map *m, const char *key, uint64_t v)
{
	return cn_map_set_num(m, key, CN_MAP_U64, &v);
}

/** @return as set(). @role control */
static inline int cn_map_set_str(struct cn_map *m, const char *key, const char *v)
{
	struct cn_map_value value = {CN_MAP_STR, (uint32_t)strlen(v) + 1, v};

	return m->ops->set(m, key, &value);
}

#endif
