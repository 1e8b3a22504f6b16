# SPDX-License-Identifier: BSD-3-Clause
"""The rate that a flood keeps on paths that congestion control could take for congested."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial

import flood_load
import impairments
from results import Figures
from section import Columns, Run, Section
from sections.sharing import CHANGES, FIXED, SAMPLE_S, SYSTEMS, TURNS, setups
from shaping import DEEP_HOSTS, SHALLOW_PORTS, Place, Shape, shaped
from testbed import Link, Setup, Testbed, memberships

SLOW_HOSTS = Shape(Place.HOSTS, 100, 8192)
DEEP_PORTS = Shape(Place.PORTS, 100, 1536)
# A burst of loss lasts so long, and a flood then has so long to recover [s].
BURST_S, RECOVERY_S = 2, 2


@dataclass(frozen=True)
class Path:
    """A ring, its clients and its impairments. Stalls and outages hit the last host."""

    shape: Shape | None = None
    round_trip_ms: int = 0
    loss: float = 0  # [%]
    burst: float = 0  # loss before the sample [%]
    stall_ms: tuple[int, int] | None = None  # so long in so long
    outage_ms: tuple[int, int] | None = None
    beside_tcp: bool = False  # from host 1 to host 2
    short_rate: int = 0  # messages of host 1 [1/s]
    n_hosts: int = 3
    senders: tuple[int, ...] = (1,)
    transport: str = "knet"


FAR = Path(SLOW_HOSTS, 20)
PATHS = {
    "a clear path": Path(),
    "1 % loss": Path(loss=1),
    **{f"round trips of {ms} ms": Path(round_trip_ms=ms) for ms in (2, 20)},
    "a receiver stalls for 20 ms in 200": Path(stall_ms=(20, 200)),
    "beside TCP, deep": Path(DEEP_HOSTS, beside_tcp=True),
    "beside TCP, shallow": Path(SHALLOW_PORTS, beside_tcp=True),
    "beside TCP, 1.5 MB in the switch": Path(DEEP_PORTS, beside_tcp=True),
    "2 ms, shallow": Path(SHALLOW_PORTS, 2),
    "20 ms, shallow": Path(SHALLOW_PORTS, 20),
    "2 ms, an outage of 20 ms in 500": Path(SLOW_HOSTS, 2, outage_ms=(20, 500)),
    "20 ms, an outage of 50 ms in 2,000": replace(FAR, outage_ms=(50, 2000)),
    "20 ms, after 30 % loss": replace(FAR, burst=30),
    "6 ms, 25 short messages a second": Path(SLOW_HOSTS, 6, short_rate=25),
    "20 ms, six hosts, two floods": replace(FAR, n_hosts=6, senders=(1, 2)),
    "20 ms, five hosts on udp, 4 short messages a second":
        replace(FAR, n_hosts=5, short_rate=4, transport="udp")}


@contextmanager
def impaired(run: Run, bed: Testbed, path: Path) -> Iterator[None]:
    cluster = bed.cluster
    with ExitStack() as stack:
        if path.shape:
            stack.enter_context(shaped(cluster, path.shape))
        if path.round_trip_ms:
            stack.enter_context(impairments.delayed(cluster, run.program("perf/delay-line"),
                                                    path.round_trip_ms))
        if path.loss:
            stack.enter_context(bed.linked(Link(loss=path.loss)))
        if path.stall_ms:
            stack.enter_context(impairments.stalling(cluster, path.n_hosts, *path.stall_ms))
        if path.outage_ms:
            stack.enter_context(impairments.outages(cluster, path.n_hosts, *path.outage_ms))
        if path.beside_tcp:
            stack.enter_context(impairments.tcp_flow(cluster, 1, 2))
        if path.short_rate:
            stack.enter_context(flood_load.member(cluster, run.program(flood_load.PROGRAM), 1,
                                                  f"tick {path.short_rate}")).ask("start")
        yield


def measure(run: Run, bed: Testbed, setup: Setup, path: Path) -> Figures:
    """Each sample gets fresh daemons, so that none inherits a window or a backlog."""
    def warm_up() -> None:
        time.sleep(flood_load.WARM_UP_S)
        if path.burst:
            with bed.linked(Link(loss=path.burst)):
                time.sleep(BURST_S)
            time.sleep(RECOVERY_S)

    with bed.ring(setup, list(bed.cluster.nodes)), impaired(run, bed, path):
        before = memberships(bed.cluster)
        with flood_load.flooding(bed.cluster, run.program(flood_load.PROGRAM), path.senders,
                                 warm_up) as figures:
            time.sleep(run.seconds(2 * SAMPLE_S if path.round_trip_ms else SAMPLE_S))
        return {**figures, CHANGES: memberships(bed.cluster) - before}


def rates(run: Run) -> None:
    """At normal priority, or the daemons would keep the impairments' programs from the CPUs."""
    for _ in run.turns(TURNS):
        for case, path in PATHS.items():
            with Testbed(path.n_hosts) as bed:
                for system, setup in setups(run, path.transport, realtime=False).items():
                    run.record(case, system, partial(measure, run, bed, setup, path))


SECTION = Section("sharing-rates", "a flood with loss, delay, outages or a TCP flow", rates, 600,
                  SYSTEMS, columns=Columns.FIGURES, controls=(FIXED,), on_request=True)
