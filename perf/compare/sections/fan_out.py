# SPDX-License-Identifier: BSD-3-Clause
"""What it costs a replica to send the same data to many clients: as results, and as replies."""

import os
import subprocess
import time
from functools import partial
from pathlib import Path

from console import Console
from results import Figures
from section import CORONET, Columns, Run, Section, Void
from sections.service import all_descriptors
from systems import ANSWER_S, CLIENT, Service

# The clients are at the first host, and the second writes, so many times a second.
SERVER, WRITER, WRITES = 1, 2, 200
# Each count of subscribers gets so many results a second in all.
DELIVERIES = 200_000
# The writes a second that apply() replies to everybody for, and the most that are open.
REPLIED, WINDOW = 1000, 16


def cpu_ns(pid: int) -> int:
    """Of the thread that polls, with its time in the kernel."""
    return int(Path(f"/proc/{pid}/schedstat").read_text(encoding="ascii").split()[0])


def listeners(run: Run, system: Service, count: int, kind: str) -> Console:
    address = f"{system.cluster.nodes[SERVER].addr}:{Service.PORT}"
    console = Console("the listeners", system.cluster.popen(
        CLIENT, [os.path.join(run.options.build, "perf", "listeners"), address, system.key,
                 str(count), kind], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE),
        ANSWER_S)
    console.report()
    return console


def busy_share(run: Run, system: Service, clients: Console | None) -> tuple[float, float]:
    """The server's CPU time [ns] and the deliveries, each in a second."""
    time.sleep(run.seconds(0.5))
    if clients:
        clients.report()
    before, began = cpu_ns(system.pid(SERVER)), time.monotonic()
    time.sleep(run.seconds(2))
    spent, seconds = cpu_ns(system.pid(SERVER)) - before, time.monotonic() - began
    return spent / seconds, (clients.report()["delivered"] if clients else 0) / seconds


def delivery(run: Run, kind: str, count: int) -> Figures:
    """What the clients add to the CPU time of the same writes. A write has a result for each of its
    bytes."""
    load = (f"load {DELIVERIES // WRITES // count} {WINDOW} {WRITES}" if kind == "results" else
            f"load 8 {WINDOW} {REPLIED}")
    with Service(run.options.build, run.options.dir, fan_out=kind) as system:
        system.running[WRITER].ask(load)
        alone, _ = busy_share(run, system, None)
        system.load(WRITER, 8, 0)
        clients = listeners(run, system, count, kind)
        system.running[WRITER].ask(load)
        spent, delivered = busy_share(run, system, clients)
        if not delivered:
            raise Void("nothing is delivered")
        return {"CPU time [ns a delivery]": (spent - alone) / delivered,
                "[deliveries/s]": delivered}


def fan_out(run: Run) -> None:
    cases = [("results", count) for count in (1, 100, 1000)] + [("replies", 100), ("replies", 1000)]
    with all_descriptors():
        for _ in run.turns(3):
            for kind, count in cases:
                run.record(f"{kind}, to {count:,}", CORONET, partial(delivery, run, kind, count))


FAN_OUT = Section("fan-out", "the CPU time of a result or a reply that goes to many clients",
                  fan_out, 130, {CORONET: "Coronet"}, columns=Columns.FIGURES, on_request=True)
