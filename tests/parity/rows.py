# SPDX-License-Identifier: BSD-3-Clause
"""Plays each row of a table to Corosync and to Coronet, and fails where Coronet is worse.

A play mostly waits. So each runs in a copy of the script, in namespaces of its own, beside others.
Its logs and figures stay in the build's folder parity/, or in that of --keep.

If the reference's play is void, only that one is repeated. Coronet's is compared with the next, so
a void play gives Coronet no second try. voids.py has the causes that figures can show.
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
import signal
import subprocess
import sys
import threading

import harness
import checks
import harms
import host_stalls
import isolate
import pace
import vsrun
from hosts import Hosts

sys.path.append(os.path.join(harness.ROOT, "tests", "compat"))

import release  # noqa: E402

# In the environment of a copy: "Coronet" or the row's reference, a space, and the row's name.
PLAY = "CORONET_PARITY_PLAY"
# Of a copy that has met something Unsafe, and of one whose play is void.
EXIT_UNSAFE, EXIT_VOID = 3, 4
TWICE = "the resource ran on two hosts at once"


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    fault: collections.abc.Callable
    nodes: int = 3
    quorum: str = ""
    hosts: type = Hosts
    totem: dict = dataclasses.field(default_factory=dict)  # more keys, for both daemons
    reference: str = "Corosync"  # or the version of the last release
    not_upgraded: tuple = ()  # nodes that run the reference in Coronet's play too
    late: tuple = ()  # nodes whose application the fault starts
    shows: str = ""  # a harm that both daemons must have, or the fault or its measure is broken
    # Nodes that no working ring can keep, and that are told so. Corosync may drop and tell fewer,
    # by having no working ring at all.
    must_drop: int = 0
    void: collections.abc.Callable = None  # one of voids.py
    early_by: int = 0  # seconds by which a dropped node may return sooner, whatever the share
    # The daemons have their default priority, so that other plays cannot keep them from a CPU.
    realtime: bool = False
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
    old = range(1, row.nodes + 1) if daemon == release.VERSION else row.not_upgraded
    tree = release.beside(args).old if row.reference == release.VERSION else None
    hosts = row.hosts(daemon, args.build, row.nodes, row.quorum, row.totem,
                      dict.fromkeys(old, tree))
    try:
        with _stalls(pathlib.Path(args.keep, "stalls.json"), row):
            if row.realtime:
                hosts.use_default_priority()
            hosts.boot(row.late)
            figures = json.dumps(hosts.play(row.fault))
        pathlib.Path(args.keep, "figures.json").write_text(figures)
        print(figures)
    except (checks.Unsafe, checks.Void):
        raise
    except Exception:
        hosts.check_daemons()  # a tool may have failed for lack of its daemon
        raise
    finally:
        for node in hosts.nodes:
            shutil.copytree(hosts.cluster.nodes[node].dir, f"{args.keep}/node{node}",
                            ignore_dangling_symlinks=True,
                            ignore=lambda _, names: [name for name in names
                                                     if not name.endswith((".log", ".conf"))])
        hosts.cluster.close()


def _launch(args, row, gate, daemon, logs):
    with gate:
        pace.wait_for_cpus()
    env = {name: value for name, value in os.environ.items() if name != isolate.MARK}
    done = subprocess.run([sys.executable, sys.argv[0], "--build", args.build, "--keep", logs,
                           *["--full"] * args.full],
                          env=env | {PLAY: f"{daemon} {row.name}"}, capture_output=True, text=True,
                          check=False)
    stalls = pathlib.Path(logs, "stalls.json")
    return done, json.loads(stalls.read_text()) if stalls.exists() else ([], [])


def _figures(done, daemon):
    said = f"on {daemon}: {done.stdout}{done.stderr[-1500:]}"
    checks.expect_safe(done.returncode != EXIT_UNSAFE, said)
    if done.returncode == EXIT_VOID:
        raise checks.Void(done.stdout.strip())
    checks.expect(done.returncode == 0, said)
    return json.loads(done.stdout)


def _worse(row, coronet, reference):
    allowed = {harm: max(reference.get(harm, 0), row.must_drop)
               for harm in ("dropped", "told no quorum")}
    return harms.worse(coronet, reference | allowed, row.early_by)


def compare(row, coronet, reference):
    """Fails where Coronet's figures are worse; returns both in words. The reference's play is void
    only if that accounts for each harm of which Coronet has more."""
    text = f"Coronet: {harms.describe(coronet)}; {row.reference}: {harms.describe(reference)}"
    worse = _worse(row, coronet, reference)
    if worse and row.void and (found := row.void(reference)):
        cause, usual = found
        if not _worse(row, coronet, reference | usual):
            raise checks.Void(f"{cause}. {text}")
    checks.expect_safe("ran twice" not in worse, f"{TWICE}. {text}")
    checks.expect_safe("two quorums [s]" not in worse, f"two quorums for longer. {text}")
    checks.expect(not worse, f"worse in {', '.join(worse)}. {text}")
    checks.expect(not row.shows or reference.get(row.shows) and coronet.get(row.shows),
                  f"both should have `{row.shows}`. {text}")
    return text


class Plays:
    """The plays of one row. The first pair begins ahead of its turn.

    launch(daemon, folder for its logs): makes a play, and returns its CompletedProcess and its
    stalls. first, further: the executors for the first pair, and for those that are repeated."""

    def __init__(self, row, logs, launch, first, further):
        self.row, self.logs, self.launch, self.further = row, logs, launch, further
        self.begun, self.counts = {}, collections.Counter()
        shutil.rmtree(logs, ignore_errors=True)
        self._begin(first)

    def _begin(self, pool):
        for daemon in (self.row.reference, "Coronet"):
            if daemon not in self.begun:
                self.counts[daemon] += 1
                folder = f"{self.logs}/{daemon}-{self.counts[daemon]}"
                self.begun[daemon] = pool.submit(self.launch, daemon, folder)

    def _compare(self, plays):
        row = self.row
        (ours, our_stalls), (theirs, their_stalls) = (plays[daemon].result()
                                                      for daemon in ("Coronet", row.reference))
        for stalls in (our_stalls, their_stalls):
            checks.met_stalls(*stalls)
        # Coronet's first, so that a failed play of the reference hides nothing Unsafe.
        coronet = _figures(ours, "Coronet")
        checks.expect_safe(not coronet.get("ran twice"),
                           f"{TWICE}. Coronet: {harms.describe(coronet)}")
        # Until Coronet's play has been compared, it is not replaced.
        self.begun["Coronet"] = plays["Coronet"]
        reference = _figures(theirs, row.reference)
        try:
            return compare(row, coronet, reference)
        except checks.Failed:
            self.begun.clear()
            raise

    def judge(self):
        """The part for checks.run_parts()."""
        self._begin(self.further)
        plays, self.begun = self.begun, {}
        try:
            text = self._compare(plays)
        except checks.Failed as error:
            raise checks.Failed(f"{error}\n        logs: {self.logs}") from error
        self.begun.clear()
        return text


def run(args, table, at_once, programs=(), parts=()):
    """Runs the rows that the arguments select, and exits.

    at_once: how many plays at most. programs: what they need. parts: further [(name, function)]."""
    vsrun.need_corosync()
    if missing := [program for program in programs if not shutil.which(program)]:
        print(f"not installed: {', '.join(missing)}")
        sys.exit(checks.EXIT_NOT_RUN)
    if PLAY in os.environ:
        daemon, name = os.environ[PLAY].split(" ", 1)
        (row,) = (row for row in table if row.name == name)
        try:
            _play(args, row, daemon)
        except (checks.Unsafe, checks.Void) as error:
            print(error)
            sys.exit(EXIT_UNSAFE if checks.Unsafe.count else EXIT_VOID)
        sys.exit(0)
    pool, gate = concurrent.futures.ThreadPoolExecutor(at_once), threading.Lock()
    # A repeat does not wait behind the first plays of all later rows.
    further = concurrent.futures.ThreadPoolExecutor(2)
    named = list(parts)
    chosen = [row for row in table
              if (args.only in row.name if args.only else row.long if args.full else row.short)]
    if any(row.reference == release.VERSION for row in chosen):
        release.beside(args)  # a build would disturb the plays
    for row in chosen:
        logs = os.path.join(args.keep or f"{args.build}/parity", re.sub(r"[^\w.]+", "-", row.name))
        launch = functools.partial(_launch, args, row, gate)
        named.append((row.name, Plays(row, logs, launch, pool, further).judge))
    try:
        checks.run_parts(named, args.only)
    except KeyboardInterrupt:
        # The plays end with this PID namespace. An ordinary exit would wait for each of them.
        os._exit(128 + signal.SIGINT)
    finally:
        for executor in (pool, further):
            executor.shutdown(wait=False, cancel_futures=True)
