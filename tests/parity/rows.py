# SPDX-License-Identifier: BSD-3-Clause
"""Plays each row of a table to Corosync and to Coronet, and fails where Coronet is worse.

A play mostly waits. So each runs in a copy of the script, in namespaces of its own, beside others.
Its logs stay in the build's folder parity/, or in that of --keep.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time

import harness
import checks
import harms
import host_stalls
import isolate
import vsrun
from hosts import Hosts

sys.path.append(os.path.join(harness.ROOT, "tests", "compat"))

import release  # noqa: E402

# In the environment of a copy: "Coronet" or the row's reference, a space, and the row's name.
PLAY = "CORONET_PARITY_PLAY"
# Between two starts, which take most of a play's CPU time [s].
STAGGER = 0.7
# Of a copy that has met something Unsafe.
EXIT_UNSAFE = 3
TWICE = "the resource ran on two hosts at once"


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    fault: collections.abc.Callable
    nodes: int = 3
    quorum: str = ""
    hosts: type = Hosts
    totem: dict = dataclasses.field(default_factory=dict)  # more keys, for both daemons
    reference: str = "Corosync"  # or the version of a release
    not_upgraded: tuple = ()  # nodes that run the reference in Coronet's play too
    late: tuple = ()  # nodes whose application the fault starts
    shows: str = ""  # a harm that both daemons must have, or the fault or its measure is broken
    # Nodes that no working ring can keep, and that are told so. Corosync may drop and tell fewer,
    # by having no working ring at all.
    must_drop: int = 0
    early_by: int = 0  # seconds by which a dropped node may return sooner, whatever the share
    short: bool = False  # it also runs without --full
    long: bool = True  # it runs with --full; otherwise only if --only selects it


def variants(table, short, long):
    """Yields each row of a table, and its copies on udpu, on udp and beside one Corosync.

    short: the names of the copies that also run without --full. long: a regular expression for
    the further ones that --full runs; all of them would take hours."""
    unknown = set(short)
    for row in table:
        yield row
        if row.reference != "Corosync" or {"patience", "transport"} & row.totem.keys():
            continue
        copies = {name: {"totem": row.totem | {"transport": name}} for name in ("udpu", "udp")}
        if not row.not_upgraded:
            copies["one Corosync"] = {"not_upgraded": (1,)}
            copies["udpu, one Corosync"] = copies["udpu"] | copies["one Corosync"]
        # After an outage a copy's return may take under a second, which the phase of JOINs decides.
        early_by = 0 if "clean stop" in row.name else 1
        for variant, changes in copies.items():
            name = f"{row.name} [{variant}]"
            unknown.discard(name)
            yield dataclasses.replace(row, name=name, short=name in short, early_by=early_by,
                                      long=name in short or bool(re.search(long, name)), **changes)
    checks.expect(not unknown, f"no such rows: {sorted(unknown)}")


@contextlib.contextmanager
def _stalls(path, row):
    """Measures the stalls of a play, injects some if that is asked for, and writes both down."""
    seed = os.environ.get(host_stalls.VARIABLE)
    with contextlib.ExitStack() as stack:
        meter = stack.enter_context(host_stalls.Meter())
        injector = seed and stack.enter_context(host_stalls.Injector(f"{seed} {row.name}"))
        try:
            yield
        finally:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(json.dumps([meter.since(0, checks.STALL_S),
                                        injector.since(0) if injector else []]))


def _play(args, row, daemon):
    shutil.rmtree(args.keep, ignore_errors=True)
    old = range(1, row.nodes + 1) if daemon in release.RELEASES else row.not_upgraded
    tree = release.beside(args, row.reference).old if row.reference in release.RELEASES else None
    hosts = row.hosts(daemon, args.build, row.nodes, row.quorum, row.totem,
                      dict.fromkeys(old, tree))
    try:
        with _stalls(pathlib.Path(args.keep, "stalls.json"), row):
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
    return subprocess.run([sys.executable, sys.argv[0], "--build", args.build,
                           "--keep", f"{_logs(args, row)}/{daemon}", *["--full"] * args.full],
                          env=env | {PLAY: f"{daemon} {row.name}"}, capture_output=True, text=True,
                          check=False)


def _figures(done, daemon):
    said = f"on {daemon}: {done.stdout}{done.stderr[-1500:]}"
    checks.expect_safe(done.returncode != EXIT_UNSAFE, said)
    checks.expect(done.returncode == 0, said)
    return json.loads(done.stdout)


def _judge(args, row, ahead, start):
    """ahead: the plays that were started for the row. A repeat has to start others."""
    plays, ahead[:] = ahead[:] or start(), []
    concurrent.futures.wait(plays)
    for path in pathlib.Path(_logs(args, row)).glob("*/stalls.json"):
        checks.met_stalls(*json.loads(path.read_text()))
    try:
        # Coronet's first, so that a failed play of the reference hides nothing Unsafe.
        coronet = _figures(plays[1].result(), "Coronet")
        text = f"Coronet: {harms.describe(coronet)}"
        # Where the reference has that harm by itself, Coronet is only compared with it.
        is_compared = row.not_upgraded and row.reference != "Corosync"
        checks.expect_safe(is_compared or not coronet.get("ran twice"), f"{TWICE}. {text}")
        reference = _figures(plays[0].result(), row.reference)
        text += f"; {row.reference}: {harms.describe(reference)}"
        worse = harms.worse(coronet, reference | {harm: max(reference[harm], row.must_drop)
                                                  for harm in ("dropped", "told no quorum")},
                            row.early_by)
        checks.expect_safe("ran twice" not in worse, f"{TWICE}. {text}")
        checks.expect_safe("two quorums [s]" not in worse, f"two quorums for longer. {text}")
        checks.expect(not worse, f"worse in {', '.join(worse)}. {text}")
        checks.expect(not row.shows or reference.get(row.shows) and coronet.get(row.shows),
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
        try:
            _play(args, row, daemon)
        except checks.Unsafe as error:
            print(error)
            sys.exit(EXIT_UNSAFE)
        sys.exit(0)
    pool, gate = concurrent.futures.ThreadPoolExecutor(at_once), threading.Lock()
    named = list(parts)
    chosen = [row for row in table
              if (args.only in row.name if args.only else row.long if args.full else row.short)]
    for version in {row.reference for row in chosen} & set(release.RELEASES):
        release.beside(args, version)  # a build would disturb the plays
    for row in chosen:
        def start(row=row):
            return [pool.submit(_launch, args, row, daemon, gate)
                    for daemon in (row.reference, "Coronet")]
        named.append((row.name, functools.partial(_judge, args, row, start(), start)))
    try:
        checks.run_parts(named, args.only)
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
