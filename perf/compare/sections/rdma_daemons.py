# SPDX-License-Identifier: BSD-3-Clause
"""Messages and a kill on three daemons over soft RoCE, in the guest of the tests. The clients are
those that the daemons on kernel UDP have."""

import json
import signal
import time
from collections.abc import Callable
from functools import partial

import guest
from checks import Failed
from cpg_load import BENCH, SIZES, Flood, Report, checked_report, flood_rate, percentiles
from durable_book import Program, kill_all
from guest_ring import NODES, PATIENCE
from rdma_streams import CLEAR, GCM, Ring
from results import Figures
from section import CORONET, HEADLINE_S, HEADLINE_TURNS, NO_FAULT, Run, Section, Void
from sections.bypass import soft_roce
from sections.corosync import ANSWER, ONE_SENDER
from sections.failover import KILLED, PAUSE

SHORT, LONG = ONE_SENDER["64 B"], Flood("64 KB, one sender, AES-GCM", SIZES["64 KB"])
SENDER = "perf/steady-sender"
# The sender is not asked for so long after a kill, since each question starts a process [s].
WATCH_S = 1.5


def group(ring: Ring, bench: str, commands: list[list[str]]) -> Report:
    """Runs a command on each node. Checks every member's report, and returns the first."""
    members = [ring.g.popen([bench, *words, "--json", f"--members={len(NODES)}"],
                            env=ring.env(node)) for node, words in zip(NODES, commands)]
    reports = [checked_report(f"node {node}", member.wait(PATIENCE), member.text, member.text)
               for node, member in zip(NODES, members)]
    return reports[0]


def duration(run: Run) -> str:
    """A quick run's sample would end within the warm-up."""
    return f"--duration={run.options.duration or HEADLINE_S}"


def answer(run: Run, ring: Ring) -> Figures:
    sender = ["pingpong", duration(run), "--warmup=10"]
    return percentiles(group(ring, run.program(BENCH), [sender, ["echo"], ["receive"]]))


def flood(run: Run, ring: Ring, case: Flood) -> Figures:
    sender = ["throughput", f"--size={case.size}", duration(run)]
    return flood_rate(case, group(ring, run.program(BENCH), [sender, ["receive"], ["receive"]]))


def pause(run: Run, ring: Ring, kill: bool) -> Figures:
    """Of a steady sender on the first node. The last one is killed, and started again."""
    def delivering(members: int) -> Report:
        line = sender.ask("", f'{{.*"members": {members}, "delivering": 1}}', repeat=True)[0]
        state: Report = json.loads(line)
        return state

    victim = NODES[-1]
    sender = Program(ring, NODES[0], [run.program(SENDER), "1", "64"])
    delivering(len(NODES))
    sender.ask("r", "}")
    if kill:
        ring.daemons[victim].signal(signal.SIGKILL)
    time.sleep(WATCH_S)
    longest_ns = delivering(len(NODES) - kill)["longest_ns"]
    kill_all([sender])
    if kill:
        ring.daemons[victim].wait(PATIENCE)
        ring.start(victim)
        ring.form()
    return {PAUSE: longest_ns / 1e6}


def take_turns(run: Run, ring: Ring, cases: dict[str, Callable[[Run, Ring], Figures]]) -> None:
    """A ring takes long to start in the guest, so it stands through all turns."""
    if not any(run.wants(case, CORONET) for case in cases):
        return
    with run.attempt(cases, CORONET):
        try:
            ring.up()
            for _ in run.turns(HEADLINE_TURNS):
                for case, figures in cases.items():
                    run.record(case, CORONET, partial(figures, run, ring))
        except (Failed, guest.GuestError) as reason:
            raise Void(str(reason)) from reason
        finally:
            ring.stop()


def measure(run: Run) -> None:
    build = run.options.build
    run.program(SENDER)
    with soft_roce(len(NODES)) as host:
        take_turns(run, Ring(host, build, "messages", CLEAR),
                   {ANSWER.name: answer, SHORT.name: partial(flood, case=SHORT)})
        take_turns(run, Ring(host, build, "long", GCM), {LONG.name: partial(flood, case=LONG)})
        take_turns(run, Ring(host, build, "kills", CLEAR),
                   {NO_FAULT: partial(pause, kill=False), KILLED: partial(pause, kill=True)})


SECTION = Section("rdma-daemons", "messages and a kill among daemons on soft RoCE in QEMU", measure,
                  400, {CORONET: "Coronet"}, controls=(NO_FAULT,), noise_ms=0, needs_guest=True)
