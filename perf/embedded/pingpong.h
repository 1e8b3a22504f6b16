/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timing loop that an embedded node and the raw devices share: two processes, spinning on a CPU
 * each, pass a 64-byte message to and fro. A program supplies the two functions at the end.
 */
#ifndef PERF_PINGPONG_H
#define PERF_PINGPONG_H

#include <stdbool.h>
#include <stdint.h>

/** What is sent. */
struct pingpong_message {
	uint64_t seq;
	uint8_t fill[56];
};

/** Says why, and ends the process with status 1. */
_Noreturn void pingpong_give_up(const char *why);

/** Pins the calling thread to the first or the second CPU that it may use. */
void pingpong_pin(bool first);

/** Reads a positive count from the command line. @return it; does not return if it is none */
uint64_t pingpong_count(const char *text);

/** The first side times `rounds` round trips and prints them as JSON; the second answers. */
void pingpong_run(bool first, uint64_t rounds);

/** Sends to the other side. The message may be lost. */
void pingpong_send(const struct pingpong_message *m);

/** Polls once. @return true: ret is a message of the other side */
bool pingpong_receive(struct pingpong_message *ret);

#endif
