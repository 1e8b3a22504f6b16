# SPDX-License-Identifier: BSD-3-Clause
"""The engine's work in instructions, which shows gains that are smaller than the spread of times.
Host 1 runs under callgrind. The other hosts are then much faster, so it hardly polls in vain."""

import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path

import netns
import systems
from callgrind import Counter
from results import Figures
from section import BASELINE, CORONET, DAEMONS, Ratio, Run, Section, Skipped, Void
from sections.bypass import on_memif, two_cpus
from sections.corosync import GCM
from stream_load import ANSWER, Contender, Embedded, Native, embedded_kind, schedule
from testbed import Setup, Testbed, init_command

INSTRUCTIONS = "[instructions]"
LOADS = {"a round trip": ANSWER, "64 B in a flood": "64"}
ARRIVALS = {"from host 1": "4000/0", "from both hosts": "2000/2000"}
PAIR = (1, 2)
SAMPLE_S = 1.0
# A counter, and the messages that it has seen.
Count = tuple[Counter, int]


def in_process(run: Run, nodes: Contender, load: str, empty_max: float = 0.1) -> Count:
    """`empty_max` polls for each message may return no event."""
    counter = Counter("coronet_send", "coronet_poll", "coronet_wait")
    with nodes.prepared(PAIR):
        line, = nodes.lines(2, [load], run.seconds(SAMPLE_S),
                            [*counter.command, "--zero-before=stream_measure"])
    if "idle" not in nodes.more and int(line["empty"]) > int(line["sent"]) * empty_max:
        run.note("Some counts are too high: the CPUs were busy, so host 1 often polled in vain.")
    return counter, int(line["sent"])


def memif(run: Run, load: str, build: str) -> Count:
    with Testbed(2) as bed:
        return in_process(run, on_memif(run, bed, build), load)


def arrivals(run: Run, rates: str, build: str) -> Count:
    """Messages in the order of the section arrivals, each sent when the one before has arrived."""
    with Testbed(2) as bed:
        nodes = replace(on_memif(run, bed, build), more={**schedule(1), "stepped": 1})
        return in_process(run, nodes, rates, empty_max=1)  # one asks for the token


def gcm(run: Run, load: str, build: str) -> Count:
    setup = Setup(embedded_kind(netns.Coronet, build), init=init_command(build), extra=GCM)
    with Testbed(2) as bed:
        nodes = Embedded(bed, run.program("perf/stream-coronet"), setup, more={"idle": "sleep"})
        return in_process(run, nodes, load)


def daemon(run: Run, load: str, build: str) -> Count:
    counter = Counter("cn_core_step")

    class Counted(netns.Coronet):
        def argv(self, node: netns.Node) -> list[str]:
            return [*(counter.command if node.id == 1 else ()), *super().argv(node)]

    with Testbed(2) as bed:
        clients = Native(bed, run.program("perf/stream-coronet"),
                         Setup(Counted.of_build(build), realtime=False))
        with clients.prepared(PAIR):
            process = bed.cluster.nodes[1].daemon
            assert process is not None
            counter.tell(process.pid, "zero")
            line, = clients.lines(2, [load], run.seconds(SAMPLE_S))
            counter.tell(process.pid, "dump")
    return counter, int(line["sent"])


def durable(run: Run, in_flight: int, build: str, listens: bool = False) -> Count:
    """A replica that listens for clients reads the clock behind each call of apply()."""
    counter = Counter("coronet_replica_write", "coronet_replica_poll")
    group = systems.Embedded(build, run.options.dir, no_sync=1)
    group.tools[1] = counter.command
    if listens:
        key = os.path.join(group.base, "key")
        subprocess.run([group.tool, "replica", "keygen", key], check=True, capture_output=True)
        group.options |= {"listen": ":7100", "key": key}
    with group:
        group.measure_at([1], 128, in_flight, run.seconds(SAMPLE_S) / 2)  # as a warm-up
        counter.tell(group.pid(1), "zero")
        group.load(1, 128, in_flight)
        time.sleep(run.seconds(SAMPLE_S))
        writes = group.load(1, 128, 0)["writes"]
        counter.tell(group.pid(1), "dump")
        return counter, writes + group.load(1, 128, 0)["writes"]


def per_message(run: Run, name: str, count: Callable[[], Count]) -> Figures:
    counter, messages = count()
    if not messages:
        raise Void("no message got through")
    if run.options.profiles:
        Path(run.options.profiles, re.sub(r"\W+", "-", name)).write_text(
            f"{counter.profile()}# messages: {messages}\n", encoding="utf-8")
    return {INSTRUCTIONS: counter.instructions() / messages}


def instructions(run: Run) -> None:
    two_cpus()
    if not shutil.which("valgrind"):
        raise Skipped("valgrind is not installed")
    run.program("dataplane/transport/coronet-dpdk.so")
    nodes = {"embedded, memif": memif, "embedded, knet with AES-GCM": gcm, "daemon, udpu": daemon}
    cases = {**{f"{node}: {title}": partial(count, run, load)
                for node, count in nodes.items() for title, load in LOADS.items()},
             **{f"embedded, memif: arrivals {title}": partial(arrivals, run, rates)
                for title, rates in ARRIVALS.items()},
             **{f"a durable write, {n} in flight": partial(durable, run, n) for n in (1, 256)},
             "a durable write, 256 in flight, with `listen`": partial(durable, run, 256,
                                                                      listens=True)}
    for _ in run.turns(1):
        for case, count_of in cases.items():
            for system, build in run.builds().items():
                run.record(case, system, partial(per_message, run, f"{system} {case}",
                                                 partial(count_of, build)))


SECTION = Section("instructions", "a node's work for a message, counted by callgrind", instructions,
                  80, {system: DAEMONS[system] for system in (BASELINE, CORONET)},
                  (Ratio("Coronet is", CORONET, BASELINE),), on_request=True)
