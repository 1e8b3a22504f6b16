/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One load loop for systems that carry messages between hosts, so that each does the same work for
 * a message. stream.c has the loop; a stream_*.c file supplies the contender_*() functions.
 */
#ifndef PERF_STREAM_H
#define PERF_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** The longest message, which is CORONET_MESSAGE_MAX [bytes]. */
#define STREAM_SIZE_MAX 1047552u

/** @return the value of the word NAME=VALUE on the command line; NULL: there is none */
const char *stream_option(const char *name);

/** @return the same of a word that must be there; does not return without it */
const char *stream_required(const char *name);

/** @return the same as a number */
uint32_t stream_number(const char *name);

/** Says why, and ends the process with status 1. */
_Noreturn void stream_fail(const char *what, const char *why);

/** Called by contender_poll() with each message of another host. */
void stream_received(const void *data, size_t len);

/** With the option confirmed, called by contender_poll() with each message of this host. */
void stream_confirmed(const void *data);

/** Polls once, and idles as the command line says if there was nothing to do. */
void stream_poll(void);

/** Sends a message of arrivals.h. @return false: backpressure */
bool stream_arrive(uint64_t number);

/** Answers the other host's message of arrivals.h. @return false: backpressure */
bool stream_echo(uint64_t number);

/** Returns when messages can be sent. The first ones may still meet nobody. */
void contender_open(void);

/** Sends from host 1 to all others, or from another host to host 1. @return false: backpressure */
bool contender_send(const void *data, size_t len);

/** Sends and receives without waiting. @return false: there was nothing to do */
bool contender_poll(void);

/** With idle=sleep, waits for work after an empty poll, for some milliseconds at most. */
void contender_sleep(void);

/** Measures one case for so many milliseconds, and prints its line. */
void stream_measure(const char *name, uint32_t ms);

#endif
