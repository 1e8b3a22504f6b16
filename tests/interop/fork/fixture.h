/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the scenarios of forkcalls share: one handle of each library, numbered messages, and a tally
 * that all processes of a scenario see. A failed check ends its process, and so the scenario.
 */
#ifndef CN_FORK_FIXTURE_H
#define CN_FORK_FIXTURE_H

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>
#include <stdbool.h>
#include <sys/types.h>

/** Messages that one scenario may send. */
#define MESSAGES_MAX 200000u
/** A message that travels in four fragments [bytes]. */
#define LARGE 3500000u

#define CHECK(cond)      check_equal(!!(cond), 1, #cond, __FILE__, __LINE__)
#define CHECK_EQ(is, to) check_equal((long)(is), (long)(to), #is, __FILE__, __LINE__)
#define CHECK_OK(call)   CHECK_EQ(call, CS_OK)

/** Counters in shared memory; atomic. */
struct tally {
	unsigned sent; /**< the number of the next message */
	unsigned delivered;
	unsigned out_of_order;
	unsigned members; /**< in the last configuration change */
	unsigned quorum_events;
	unsigned votequorum_events;
	unsigned shutdown_events;
	unsigned char copies[MESSAGES_MAX]; /**< how often each message was delivered */
};

/** The handles, opened and joined before a scenario starts. */
struct fixture {
	cmap_handle_t cmap;
	cpg_handle_t cpg;
	quorum_handle_t quorum;
	votequorum_handle_t votequorum;
	corosync_cfg_handle_t cfg;
	struct cpg_name group;
	struct tally *tally;
	void (*on_deliver)(void); /**< called from the deliver callback, or NULL */
	unsigned scale;           /**< 1: the short form */
};

struct scenario {
	const char *name;
	void (*run)(void);
};

extern struct fixture fx;
/** Each list ends with an entry without a name. */
extern const struct scenario sequential_scenarios[];
extern const struct scenario concurrent_scenarios[];
extern const struct scenario sam_scenarios[];

void check_equal(long is, long wanted, const char *what, const char *file, int line);
/** Reports that the scenario has passed, and ends the process. */
__attribute__((noreturn)) void pass(void);

/** Runs a function in a child. */
pid_t spawn(void (*fn)(void));
/** Waits for a child, which must exit with 0. */
void reap(pid_t pid);
void in_child(void (*fn)(void));

/** Writes the next numbered message, of at least 4 bytes. */
void fill_message(void *buffer, size_t len);
void send_message(size_t len);
/** Dispatches until every message so far was delivered, which must be exactly once. */
void receive_all(void);
/** Whether a descriptor becomes readable within the timeout [ms]. */
bool readable(int fd, int timeout);
/** Sets a key of this process to a new value, and reads it back. */
void check_own_key(void);
/** Makes requests of every library, and checks each answer. */
void check_requests(void);
/** check_requests(), and a message that is sent and received. */
void use_all(void);

#endif
