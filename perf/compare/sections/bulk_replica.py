# SPDX-License-Identifier: BSD-3-Clause
"""The work for a byte of a long durable write. Two replicas write to tmpfs, and their daemons are
joined by DPDK's memif, so neither a disk nor the kernel's network hides Coronet's own cost.

All four processes share one CPU under SCHED_BATCH. With an idle CPU they would poll until the
slowest is done, and their CPU time would tell how long they have waited."""

import os
import shutil
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

import hugepages
import isolate
import netns
import systems
from byte_counts import ByteCounts
from callgrind import Counter
from results import Figures
from section import BASELINE, CORONET, DAEMONS, Columns, Run, Section, Skipped, Void
from sections.replicas import mount_tmpfs

PAIR = WRITER, FOLLOWER = 1, 2
SIZES = {"256 KiB": 256 << 10}
IN_FLIGHT = 2 << 20  # [bytes]
CPU, BANDWIDTH, INSTRUCTIONS = "CPU time [ns a byte]", "[MB/s]", "[instructions for a byte]"
ALL = "all processes"
# Each process's host, and whether it is the daemon. The writer is also the sequencer.
PROCESSES = {"the writer": (WRITER, False), "the follower": (FOLLOWER, False),
             "the writer's daemon": (WRITER, True), "the follower's daemon": (FOLLOWER, True)}
# Logs reuse their segments after so many snapshots, as they do for the rest of their lives.
SETTLED = 3
PATIENCE_S = 180  # under valgrind, on a busy host
HUGEPAGES_MIB = 512
# Valgrind counts `rep movsb` once for each byte.
WITHOUT_REP = ["env", "GLIBC_TUNABLES=glibc.cpu.x86_rep_movsb_threshold=0x7fffffff"]


class OnMemif(systems.Replicas):
    """Two replicas beside daemons that sleep as soon as they have no work. `tools` has what each
    of PROCESSES runs under."""

    nodes = PAIR

    def __init__(self, build: str, folder: str, tools: Mapping[str, list[str]],
                 pages: str = "yes") -> None:
        under = {PROCESSES[name]: command for name, command in tools.items()}
        self.socket = socket = Path(isolate.directory(), "memif")

        class Daemon(netns.CoronetDpdk):
            def conf(self, node: netns.Node, text: str) -> str:
                role = "server" if node.id == FOLLOWER else "client"
                self.device = f"net_memif0,role={role},socket={socket},socket-abstract=no"
                self.dpdk = {"hugepages": pages}
                text = text.replace("system {\n", "system {\n\tsched_rr: no\n\tpriority: 0\n")
                return str(super().conf(node, text.replace(
                    "totem {\n", "totem {\n\tidle: block\n\tbusy_poll: 0\n")))

            def argv(self, node: netns.Node) -> list[str]:
                return [*under.get((node.id, True), ()), *super().argv(node)]

        self.daemon = Daemon
        super().__init__(build, folder, replicas=len(PAIR))
        self.tools = {host: under.get((host, False), []) for host in PAIR}

    def prepare(self) -> None:
        self.socket.unlink(missing_ok=True)
        self.cluster.start(FOLLOWER)
        self.cluster.wait_log(FOLLOWER, "frames: ", PATIENCE_S)  # memif's client tries only once
        self.cluster.start(WRITER)
        self.cluster.wait_ring(PAIR, timeout=PATIENCE_S)

    def start(self) -> None:
        self.running = {host: self.spawn(host) for host in PAIR}
        for console in self.running.values():
            console.report()

    def pid_of(self, name: str) -> int:
        host, is_daemon = PROCESSES[name]
        daemon = self.cluster.nodes[host].daemon
        assert daemon is not None
        return int(daemon.pid) if is_daemon else self.pid(host)

    def written(self, size: int, seconds: float, least: int = IN_FLIGHT) -> int:
        """Waits for so long, and for so many bytes. Returns those that were acknowledged since the
        last call. The writes go on."""
        n_bytes, until = 0, time.monotonic() + seconds + PATIENCE_S
        while n_bytes < least:
            time.sleep(seconds)
            report = self.load(WRITER, size, IN_FLIGHT // size)
            if report["failed"] or time.monotonic() > until:
                raise Void(f"writes have failed, or stand still: {report}")
            n_bytes += size * report["writes"]
        return n_bytes

    def settle(self) -> None:
        size, left = max(SIZES.values()), SETTLED
        until = time.monotonic() + PATIENCE_S
        self.load(WRITER, size, IN_FLIGHT // size)
        while left > 0:
            if time.monotonic() > until:
                raise Void("the logs are not trimmed")
            time.sleep(0.05)
            left -= self.running[FOLLOWER].report()["snapshots"]


def cpu_ns(pid: int) -> int:
    """Of all its threads. The clock's id is that of clock_getcpuclockid(3)."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def times(run: Run, group: OnMemif, size: int) -> dict[str, Figures]:
    began = time.monotonic()
    before = {name: cpu_ns(group.pid_of(name)) for name in PROCESSES}
    n_bytes = group.written(size, run.seconds(0.5))
    spent = {name: (cpu_ns(group.pid_of(name)) - before[name]) / n_bytes for name in PROCESSES}
    return {ALL: {CPU: sum(spent.values()),
                  BANDWIDTH: n_bytes / (time.monotonic() - began) / 1e6},
            **{name: {CPU: value} for name, value in spent.items()}}


def copies(run: Run, counts: Mapping[str, ByteCounts], group: OnMemif,
           size: int) -> dict[str, Figures]:
    for of in counts.values():
        of.zero()
    # The writes that are in flight at either end are then a hundredth.
    n_bytes = group.written(size, 0.1, IN_FLIGHT * (5 if run.options.quick else 100))
    return {name: of.per_byte(n_bytes) for name, of in counts.items()}


def instructions(counters: Mapping[str, Counter], group: OnMemif, size: int) -> dict[str, Figures]:
    """An order to callgrind takes long, so each process's bytes are counted by themselves."""
    found = {}
    for name, counter in counters.items():
        counter.tell(group.pid_of(name), "zero")
        group.load(WRITER, size, IN_FLIGHT // size)
        n_bytes = group.written(size, 0.5, 12 * IN_FLIGHT)
        counter.tell(group.pid_of(name), "dump")
        found[name] = {INSTRUCTIONS: counter.instructions() / n_bytes}
    return found


def one_turn(run: Run, system: str, group: Callable[[], OnMemif], sizes: Mapping[str, int],
             measure: Callable[[OnMemif, int], dict[str, Figures]], settles: bool = False) -> None:
    sizes = {title: size for title, size in sizes.items() if run.wants(title, system)}
    if not sizes:
        return
    with run.attempt([f"{title}: {ALL}" for title in sizes], system), group() as started:
        if settles and not run.options.quick:
            started.settle()
        for title, size in sizes.items():
            started.load(WRITER, size, IN_FLIGHT // size)
            started.written(size, 0.2, 5 * IN_FLIGHT)  # the writer becomes the sequencer
            for name, figures in measure(started, size).items():
                run.sheet.add(f"{title}: {name}", system, figures)


def take_turns(run: Run, tmpfs: str) -> None:
    groups = {system: partial(OnMemif, build, tmpfs) for system, build in run.builds().items()}
    for _ in run.turns(9):
        for system, group in groups.items():
            one_turn(run, system, partial(group, {}), SIZES, partial(times, run), settles=True)
    for system, group in groups.items():
        counts = {name: ByteCounts(run) for name in PROCESSES}
        one_turn(run, system, partial(group, {name: of.command for name, of in counts.items()}),
                 SIZES, partial(copies, run, counts))
    if not shutil.which("valgrind") or run.options.quick or run.options.duration:
        run.note("Instructions were not counted: that takes valgrind, and a run of full length.")
        return
    for system, group in groups.items():
        counters = {name: Counter() for name in PROCESSES}
        tools = {name: [*WITHOUT_REP, *of.command] for name, of in counters.items()}
        # Valgrind cannot map DPDK's hugepages.
        one_turn(run, system, partial(group, tools, "no"), SIZES, partial(instructions, counters))


def bulk_replica(run: Run) -> None:
    run.program("dataplane/transport/coronet-dpdk.so")
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    tmpfs = mount_tmpfs()
    n_free = int((hugepages.POOL / "free_hugepages").read_text(encoding="ascii"))
    with hugepages.reserved(max(HUGEPAGES_MIB - n_free * hugepages.PAGE_MIB, 0)) as has_pages:
        if not has_pages:
            raise Skipped(f"{HUGEPAGES_MIB} MiB of hugepages cannot be reserved")
        take_turns(run, tmpfs)


SECTION = Section("bulk-replica", "the work for a byte of long durable writes, on memif and tmpfs",
                  bulk_replica, 150, {system: DAEMONS[system] for system in (BASELINE, CORONET)},
                  columns=Columns.FIGURES)
