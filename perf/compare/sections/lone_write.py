# SPDX-License-Identifier: BSD-3-Clause
"""One durable write or read at a time, beside libraft. On tmpfs the medium costs nothing, so each
system's own work and wake-ups decide. Counts are sums over all three hosts. They have a sample of
their own, because counting slows every system call."""

import shutil
import subprocess
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import systems
from results import Figures
from section import BASELINE, CORONET, P50, P99, Ratio, Run, Section, Void
from sections.replicas import AGAINST_LIBRAFT, SMALL, installed, mount_tmpfs
from systems import HOSTS, System
from testbed import datagrams_received

LISTEN = "listen"
WRITE, READ, ON_DISK = "a write on tmpfs", "a read", "a write on the disk"
PACKETS, SLEEPS, SWITCHES = "[packets]", "[sleeps]", "[other context switches]"
CALLS, YIELDS = "[system calls but yields]", "[yields]"
TRACEPOINTS = {"raw_syscalls:sys_enter": CALLS, "syscalls:sys_enter_sched_yield": YIELDS}
STATUS_FIELDS = {"voluntary_ctxt_switches": SLEEPS, "nonvoluntary_ctxt_switches": SWITCHES}


def perf_stat(*words: str) -> list[str]:
    return ["perf", "stat", "-x,", "-e", ",".join(TRACEPOINTS), *words]


def can_count_calls() -> bool:
    return bool(shutil.which("perf")) and subprocess.run(
        perf_stat("true"), capture_output=True, check=False).returncode == 0


@contextmanager
def calls_counted(pids: list[int], into: Counter[str]) -> Iterator[None]:
    """perf counts for as long as its command runs, so the echo of `cat` shows that it has begun."""
    with subprocess.Popen(perf_stat("-p", ",".join(map(str, pids)), "cat"), text=True, bufsize=1,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as perf:
        assert perf.stdin and perf.stdout
        perf.stdin.write("\n")
        perf.stdout.readline()
        yield
        said = perf.communicate()[1]
    for fields in (line.split(",") for line in said.splitlines()):
        if fields[0].isdigit():
            into[TRACEPOINTS[fields[2]]] = int(fields[0])
    if CALLS not in into:
        raise Void(f"perf has counted nothing: {said}")
    into[CALLS] -= into[YIELDS]


def totals(system: System, pids: list[int]) -> Counter[str]:
    """The packets of all hosts and the context switches of all threads, since their start."""
    found: Counter[str] = Counter()
    for host in HOSTS:
        net = Path(f"/proc/{system.pid(host)}/net")
        found[PACKETS] += datagrams_received(*((net / name).read_text(encoding="ascii")
                                               for name in ("netstat", "dev")))
    for status in (path for pid in pids for path in Path(f"/proc/{pid}/task").glob("*/status")):
        for line in status.read_text(encoding="utf-8").splitlines():
            name, _, value = line.partition(":")
            if name in STATUS_FIELDS:
                found[STATUS_FIELDS[name]] += int(value)
    return found


def figures(system: System, seconds: float, counts_calls: bool) -> Figures:
    writer = system.leader()
    pids = [pid for host in HOSTS for pid in system.cluster.processes_of(host)]

    def sample() -> dict[str, int]:
        system.load(writer, SMALL, 1)
        time.sleep(seconds)
        report = system.load(writer, SMALL, 0)
        if report["failed"] or not report["writes"]:
            raise Void(f"requests have failed: {report}")
        return report

    sample()  # the writer becomes the sequencer
    before = totals(system, pids)
    timed = sample()
    found: Figures = {P50: timed["p50_us"], P99: timed["p99_us"]}
    found |= {name: (n - before[name]) / timed["writes"]
              for name, n in totals(system, pids).items()}
    if counts_calls:
        calls: Counter[str] = Counter()
        with calls_counted(pids, calls):
            n_writes = sample()["writes"]
        found |= {name: n / n_writes for name, n in calls.items()}
    return found


def lone_write(run: Run) -> None:
    def measure(case: str, name: str) -> Figures:
        with kinds[name](builds.get(name, run.options.build),
                         run.options.dir if case == ON_DISK else tmpfs,
                         **({"reads": 1} if case == READ else {})) as system:
            if case == ON_DISK and not run.options.quick:
                system.settle()
            return figures(system, max(run.seconds(0.6), 0.3), counts_calls)

    tmpfs, builds, counts_calls = mount_tmpfs(), run.builds(), can_count_calls()
    kinds = installed(run) | {LISTEN: systems.Service} | dict.fromkeys(builds, systems.Coronet)
    if not counts_calls:
        run.note("System calls were not counted: that takes perf, and the kernel's tracepoints.")
    for _ in run.turns(5):
        # The load generator of an older release would write instead of reading.
        for case, names in ((WRITE, ("libraft", CORONET, LISTEN, BASELINE, "embedded")),
                            (READ, ("libraft", CORONET, "embedded")),
                            (ON_DISK, ("libraft", CORONET, BASELINE, "embedded"))):
            for name in filter(kinds.__contains__, names):
                run.record(case, name, partial(measure, case, name))


SECTION = Section(
    "lone-write", "one durable write or read at a time, and its work on all hosts", lone_write, 330,
    {"libraft": "libraft", CORONET: "Coronet", LISTEN: "Coronet, `listen`",
     "embedded": "Coronet, embedded", BASELINE: "baseline"},
    (*AGAINST_LIBRAFT, Ratio("`listen` against none", LISTEN, CORONET),
     Ratio("against the baseline", other=BASELINE)), on_request=True)
