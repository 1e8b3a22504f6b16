#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""cpg_zcb_mcast_joined() is a barrier, as on Corosync, and does not wait for the daemon. Each list
of messages is sent beside a daemon that runs, and beside one that is stopped and then finds them
all at once. --full has more random lists."""

import contextlib
import os
import random
import subprocess
import sys

import harness
import checks
import vsrun
from checks import expect, expect_equal, expect_safe

PROGRAM = os.path.join(harness.LIB, "zero_copy_order.py")
# The handle of another process, and one that has no zero-copy buffer.
OTHER, PLAIN = 0, 3
LONG, SHORT = 200000, 16


@contextlib.contextmanager
def sender(args):
    """Yields a function that sends a list, checks its order, and returns how many were accepted."""
    def ask(line):
        print(line, file=program.stdin, flush=True)
        return [int(word) for word in program.stdout.readline().split()]

    def play(messages, is_stopped):
        if is_stopped:
            run.cluster.pause(1)
        n_sent, = ask(" ".join(",".join(map(str, message)) for message in messages))
        if is_stopped:
            run.cluster.resume(1)
        check_order(messages[:n_sent], ask(""))
        return n_sent

    checks.subject_is_a_pause("it stops the daemon itself")
    with vsrun.Run(args.build, 1, seed=args.seed) as run:
        run.up()
        run.wait()
        program = run.cluster.popen(1, [sys.executable, PROGRAM], text=True,
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        expect_equal("the program's greeting", program.stdout.readline(), "ready\n")
        yield play
        program.communicate(timeout=60)


def check_order(messages, order):
    expect_safe(sorted(order) == list(range(len(messages))), f"delivered: {order}")
    place = {number: i for i, number in enumerate(order)}
    for later, (handle, call, _) in enumerate(messages):
        for earlier, (earlier_handle, earlier_call, _) in enumerate(messages[:later]):
            is_ordered = (earlier_handle == handle or earlier_call == "zcb"
                          or (call == "zcb" and OTHER not in (earlier_handle, handle)))
            if is_ordered and place[later] < place[earlier]:
                expect_safe(False, f"message {later} has passed {earlier} in {messages[:40]}")


def play_both_ways(play, messages):
    """While the daemon is stopped, long messages fill a handle's backlog."""
    n_sent = play(messages, True)
    if n_sent != len(messages):
        handle, call, _ = messages[n_sent]
        unsent = sum(length for each, _, length in messages[:n_sent] if each == handle)
        expect(call == "zcb" and unsent > 250000, f"message {n_sent} of {messages} was refused")
    expect_equal("the accepted messages", play(messages, False), len(messages))


def long_then_short(args):
    with sender(args) as play:
        for _ in range(5):
            for first, second in (1, 2), (2, 1), (1, PLAIN), (1, OTHER), (OTHER, 1):
                play_both_ways(play, [(first, "zcb", LONG), (second, "mcast", SHORT)])
            play_both_ways(play, [(PLAIN, "mcast", LONG)] * 3 + [(1, "zcb", SHORT)])


def random_lists(args):
    def message():
        handle = rng.randrange(4)
        return (handle, "mcast" if handle == PLAIN else rng.choice(("zcb", "mcast")),
                rng.choice((SHORT, SHORT, 2000, 50000)))

    rng = random.Random(args.seed)
    with sender(args) as play:
        for _ in range(500 if args.full else 30):
            play_both_ways(play, [message() for _ in range(rng.randrange(2, 40))])


def a_backlog_is_limited(args):
    """Other clients wait for it, so the library refuses a message, and takes it later."""
    with sender(args) as play:
        for _ in range(3):
            n_sent = play([(OTHER, "zcb", SHORT), (1, "zcb", SHORT)] * 1000, True)
            expect(200 <= n_sent <= 1000, f"{n_sent} messages were accepted")
        n_sent = play([(1, "zcb", 8192)] * 200, True)
        expect(32 <= n_sent <= 65, f"{n_sent} messages of 8 KiB were accepted")


def a_burst(args):
    with sender(args) as play:
        expect_equal("the accepted messages", play([(1, "zcb", SHORT)] * 2000, False), 2000)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(part.__name__.replace("_", " "), part) for part in (
        long_then_short, random_lists, a_backlog_is_limited, a_burst)])
