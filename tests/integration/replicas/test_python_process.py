#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Python package in a whole process: signal and exit handlers, fork(), cancelled connects and
gevent. python_programs.py has the programs."""

import harness  # noqa: F401
import lone_service
from checks import expect_equal
from python_programs import run


def replica(g):
    return g.running[1].process.pid


def signal_handlers(g):
    for number in range(20 if g.full else 2):
        run(g, "signal_and_exit", number)
    return run(g, "signal_at_each_line", 1 if g.full else 11)


def waits(g):
    run(g, "close_ends_waits", replica(g))
    run(g, "async_close", replica(g))


def collector(g):
    expect_equal("the thread that closes", run(g, "close_in_collector"), "coronet")


def exit_handler(g):
    """The second run finds the name free."""
    for _ in range(2):
        run(g, "close_at_exit")


def cancelled_connect(g):
    run(g, "cancelled_connect", replica(g))


def forks(g):
    run(g, "inherited")
    for _ in range(10 if g.full else 1):
        run(g, "forks", 100)


def gevent(g):
    run(g, "greenlets", replica(g))


if __name__ == "__main__":
    lone_service.main(__doc__, signal_handlers, waits, collector, exit_handler, cancelled_connect,
                      forks, gevent)
