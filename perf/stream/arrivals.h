/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The case RATE/RATE of stream.h: hosts 1 and 2 send so many messages a second at Poisson times.
 * The other host times each message from the moment it was due, so a sender that falls behind
 * hides no delay. The hosts share a clock, and a file with the schedule and the times.
 *
 *     schedule=PATH  that file, which is empty at first
 *     seed=N         of the times
 *     burst=N        so many messages are due at each time; the rates stay those of messages
 *     stepped=1      the messages keep their order, but each is due when the one before has
 *                    arrived; a host under callgrind then hardly polls in vain
 *
 * With one of these options the sender also times a receipt for each message, from the same moment:
 *
 *     confirmed=1    the receipt is its own message, which the contender delivers as confirmed
 *     echo=1         the receipt is a message with which the other host answers
 */
#ifndef PERF_ARRIVALS_H
#define PERF_ARRIVALS_H

#include <stdint.h>

/** Maps the file, if the command line names one. */
void arrivals_open(void);

/** On host 1, measures the case and prints its figures. @return the messages of both hosts */
uint64_t arrivals_lead(const char *name, uint32_t ms);

/** On host 2, does its part of a case that host 1 has begun, if there is one. */
void arrivals_follow(void);

/** Takes the other host's message with this number. */
void arrivals_received(uint64_t number);

/** Takes the receipt for this host's message with this number. */
void arrivals_receipt(uint64_t number);

#endif
