#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A planted fault fails a row whose reference can be void, or is told late.

No daemon runs here: the plays' figures are given.
"""

import argparse
import collections
import concurrent.futures
import functools
import json
import pathlib
import signal
import subprocess
import tempfile
import time
import types

import harness  # noqa: F401
import checks
import harms
import pace
import rows
import voids
import vsrun
from checks import expect_equal, outcome
from hosts import Hosts

ROW = functools.partial(rows.Row, "a row", None)
DROPPED = {"split": 1, "dropped": 1, "told no quorum": 1}
NO_RING = {"no service": 1}
BOTH = "two quorums [s]"


def expect_verdicts(row, *cases):
    for wanted, coronet, reference in cases:
        expect_equal(f"{coronet} beside {reference}",
                     outcome(functools.partial(rows.compare, row, coronet, reference)), wanted)


def no_ring():
    expect_verdicts(ROW(void=voids.no_ring),
                    ("Void", DROPPED, NO_RING), ("ok", DROPPED, DROPPED | NO_RING),
                    ("Failed", DROPPED, {}), ("Failed", DROPPED | {"dropped": 2}, NO_RING),
                    ("Failed", DROPPED | {"stuck": 1}, NO_RING),
                    ("Unsafe", DROPPED | {BOTH: 2}, NO_RING))
    expect_verdicts(ROW(), ("Failed", DROPPED, NO_RING))


def told_late():
    events = [*harms.parse(1, "0 quorum 1 4 1 2\n7 quorum 1 8 1\n"),
              *harms.parse(2, "0 quorum 1 4 1 2\n11 quorum 1 12 2\n15 quorum 1 16 2\n")]
    late = {harms.TOLD_LATE: harms.told_late(events, 1)}
    expect_equal("the delay", late[harms.TOLD_LATE], 4)
    expect_verdicts(ROW(), ("ok", {BOTH: 19}, {BOTH: 15} | late),
                    ("Unsafe", {BOTH: 21}, {BOTH: 15} | late),
                    ("Unsafe", {BOTH: 19} | late, {BOTH: 15}), ("Unsafe", {BOTH: 3}, late))


def fencing():
    """Two quorums may last longer only by as much as fencing has, and within a bound."""
    def figures(both, took):
        return {BOTH: both, harms.FENCING: took}

    events = [*harms.parse(1, "0 quorum 1 4 1 2\n7 quorum 1 8 1\n10 off\n"),
              *harms.parse(2, "0 quorum 1 4 1 2\n8 quorum 1 8 2\n15 quorum 1 16 2\n")]
    expect_equal("the times", [harms.fencing(events, begin) for begin in (1, 9, 11)], [2, 0, 0])
    quick = figures(1, 1)
    expect_verdicts(ROW(), ("ok", figures(3, 3), quick), ("Unsafe", figures(3, 1), quick),
                    ("Unsafe", figures(6, 6), quick), ("Unsafe", figures(3, 3), {BOTH: 1}),
                    ("Unsafe", figures(3, 3), figures(0, 1)))


def no_echo():
    """Messages may wait longer only by as much as the device has, and by one interval at most."""
    def figures(wait, device):
        return {harms.WAIT: wait, harms.NO_ECHO: device}

    log = "".join(f"Jan 04 {clock} error   Server didn't send echo reply message on time\n"
                  for clock in ("23:59:30", "00:00:06", "00:00:30"))
    begin = time.mktime((2001, 1, 3, 23, 59, 51, 0, 0, -1))
    expect_equal("the delays", [harms.no_echo(log, begin + s) for s in (0, 60)], [15, 0])
    early = figures(9, 9)
    expect_verdicts(ROW(), ("ok", figures(16, 16), early), ("ok", figures(15, 9), figures(16, 16)),
                    ("Failed", figures(16, 9), early), ("Failed", figures(23, 16), early),
                    ("Failed", figures(24, 24), early), ("Failed", figures(16, 16), figures(9, 0)),
                    ("Failed", figures(16, 16) | DROPPED, early))
    expect_verdicts(ROW(), ("Unsafe", DROPPED | {"ran twice": 1}, DROPPED))


def repeats():
    """A play is its figures, or the exit status of its copy."""
    def verdicts(**plays):
        def launch(daemon, _logs):
            play = plays[daemon].pop(0)
            status = play if isinstance(play, int) else 0
            return subprocess.CompletedProcess([], status, json.dumps(play), ""), ([], [])

        with tempfile.TemporaryDirectory() as tmp, concurrent.futures.ThreadPoolExecutor(1) as pool:
            count = len(plays["Corosync"])
            judge = rows.Plays(ROW(), f"{tmp}/row", launch, pool, pool).judge
            return [outcome(judge) for _ in range(count)], plays["Coronet"]

    for theirs, first in ((rows.EXIT_VOID, "Void"), (1, "Failed")):
        expect_equal("Coronet gets no second try when the reference has no figures",
                     verdicts(Coronet=[DROPPED, {}], Corosync=[theirs, {}]),
                     ([first, "Failed"], [{}]))
    expect_equal("both are played again after a comparison",
                 verdicts(Coronet=[DROPPED, {}], Corosync=[{}, {}]), (["Failed", "ok"], []))
    for ours, wanted in ((1, "Failed"), (rows.EXIT_UNSAFE, "Unsafe"), ({"ran twice": 1}, "Unsafe")):
        expect_equal(f"{ours} beside a void play",
                     verdicts(Coronet=[ours], Corosync=[rows.EXIT_VOID]), ([wanted], []))


def crashes():
    """Only a crash in Corosync's own play is void."""
    with tempfile.NamedTemporaryFile() as log:
        for is_corosync, status, wanted in (
                (True, -signal.SIGABRT, "Void"), (True, 1, "ok"),
                (False, -signal.SIGABRT, "Unsafe"), (False, None, "ok")):
            daemon = types.SimpleNamespace(poll=lambda status=status: status)
            hosts = types.SimpleNamespace(running={1}, is_corosync=is_corosync,
                                          newest=collections.defaultdict(lambda d=daemon: d),
                                          output=lambda *_: pathlib.Path(log.name))
            expect_equal(f"the status {status}",
                         outcome(functools.partial(Hosts.check_daemons, hosts)), wanted)


def paced():
    """No play begins while those that run wait for a CPU."""
    counts = [0, 99, 0, 0, 99] + [0] * (pace.SAMPLES + 1)
    pace.wait_for_cpus(lambda: counts.pop(0), 0)
    expect_equal("the samples that are left", counts, [0])
    with subprocess.Popen(["sh", "-c", "while :; do :; done"]) as spinner:
        try:
            vsrun.wait_for(pace.runnable, 60, "a process that spins is not counted")
        finally:
            spinner.kill()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", help="parts whose names contain this text")
    checks.run_parts([(part.__name__, part)
                      for part in (no_ring, told_late, fencing, no_echo, repeats, crashes, paced)],
                     parser.parse_known_args()[0].only)
