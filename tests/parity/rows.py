# SPDX-License-Identifier: BSD-3-Clause
"""Plays each row of a table to Corosync and to Coronet, and fails where Coronet is worse.

A play mostly waits. So each runs in a copy of the script, in namespaces of its own, beside others.
Its logs stay in the build's folder parity/, or in that of --keep.
"""

import collections
import concurrent.futures
import dataclasses
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time

import harness  # noqa: F401
import checks
import harms
import isolate
import vsrun
from hosts import DAEMONS, Hosts

# In the environment of a copy: the daemon, a space, and the row's name.
PLAY = "CORONET_PARITY_PLAY"
# Between two starts, which take most of a play's CPU time [s].
STAGGER = 0.7


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    fault: collections.abc.Callable
    nodes: int = 3
    quorum: str = ""
    hosts: type = Hosts
    late: tuple = ()  # nodes whose application the fault starts
    shows: str = ""  # a harm that both daemons must have, or the fault or its measure is broken
    # Nodes that no working ring can keep. Corosync may drop fewer, by having no quorum at all.
    must_drop: int = 0
    short: bool = False  # it also runs without --full


def _play(args, row, daemon):
    shutil.rmtree(args.keep, ignore_errors=True)
    hosts = row.hosts(daemon, args.build, row.nodes, row.quorum)
    try:
        hosts.boot(row.late)
        print(json.dumps(hosts.play(row.fault)))
    finally:
        for node in hosts.nodes:
            shutil.copytree(hosts.cluster.nodes[node].dir, f"{args.keep}/node{node}",
                            ignore_dangling_symlinks=True,
                            ignore=lambda _, names: [name for name in names
                                                     if not name.endswith((".log", ".conf"))])
        hosts.cluster.close()


def _logs(args, row):
    return os.path.join(args.keep or f"{args.build}/parity", re.sub(r"[^\w.]+", "-", row.name))


def _launch(args, row, daemon, gate):
    with gate:
        time.sleep(STAGGER)
    env = {name: value for name, value in os.environ.items() if name != isolate.MARK}
    done = subprocess.run([sys.executable, sys.argv[0], "--build", args.build,
                           "--keep", f"{_logs(args, row)}/{daemon}"],
                          env=env | {PLAY: f"{daemon} {row.name}"}, capture_output=True, text=True,
                          check=False)
    checks.expect(done.returncode == 0, f"on {daemon}: {done.stdout}{done.stderr[-1500:]}")
    return json.loads(done.stdout)


def _judge(args, row, plays):
    concurrent.futures.wait(plays)
    try:
        corosync, coronet = (play.result() for play in plays)
        text = f"Coronet: {harms.describe(coronet)}; Corosync: {harms.describe(corosync)}"
        worse = harms.worse(coronet,
                            corosync | {"dropped": max(corosync["dropped"], row.must_drop)})
        checks.expect(not worse, f"worse in {', '.join(worse)}. {text}")
        checks.expect(not row.shows or corosync.get(row.shows) and coronet.get(row.shows),
                      f"both should have `{row.shows}`. {text}")
    except checks.Failed as error:
        raise checks.Failed(f"{error}\n        logs: {_logs(args, row)}") from error
    return text


def run(args, table, at_once, programs=(), parts=()):
    """Runs the rows that the arguments select, and exits.

    at_once: how many plays. programs: what they need. parts: further [(name, function)]."""
    vsrun.need_corosync()
    if missing := [program for program in programs if not shutil.which(program)]:
        print(f"not installed: {', '.join(missing)}")
        sys.exit(checks.EXIT_NOT_RUN)
    if PLAY in os.environ:
        daemon, name = os.environ[PLAY].split(" ", 1)
        (row,) = (row for row in table if row.name == name)
        _play(args, row, daemon)
        sys.exit(0)
    pool, gate = concurrent.futures.ThreadPoolExecutor(at_once), threading.Lock()
    named = list(parts)
    for row in table:
        if args.only in row.name if args.only else args.full or row.short:
            plays = [pool.submit(_launch, args, row, daemon, gate) for daemon in DAEMONS]
            named.append((row.name, functools.partial(_judge, args, row, plays)))
    try:
        checks.run_parts(named, args.only)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
