# SPDX-License-Identifier: BSD-3-Clause
"""What a comparison measures: its cases, the rows that each yields, and the clusters they need."""

from dataclasses import dataclass

SECTIONS = ("latency", "no-rr", "load", "nodes", "throughput", "footprint")

# 1 MB is 10^6 bytes: the round length below cpg's limit for a message in one piece, 1,047,552.
SIZES = {"64 B": 64, "1 KB": 1024, "8 KB": 8192, "64 KB": 65536, "1 MB": 1000000}
RATES = (1000, 3000, 10000, 30000, 100000, 300000, 1000000)  # offered [msg/s]
NODE_COUNTS = (3, 5, 8, 16)
PAUSE_US = 1000

# The figures of a case, each with its unit. A row is named "CASE: FIGURE", or "CASE" for VALUE.
Units = dict[str, str]
VALUE = ""
DATAGRAMS = "datagrams"
CPU = "daemon CPU"
PERCENTILES = {"p50": "p50", "p99": "p99", "p99.9": "p99_9"}  # with their keys in the reports


@dataclass(frozen=True)
class InFlight:
    """One 64 B message at a time from node 1, timed until its delivery there, or its answer's."""

    name: str
    answer: bool = False
    safe: bool = False
    paced: bool = False
    datagrams: bool = False
    receivers: int = 2

    def units(self) -> Units:
        return dict.fromkeys(PERCENTILES, "us") | ({DATAGRAMS: "/msg"} if self.datagrams else {})


@dataclass(frozen=True)
class OpenLoop:
    """64 B messages at a fixed rate, each timed from its intended send to its own delivery."""

    rate: int

    @property
    def name(self) -> str:
        return f"64 B at {self.rate:,} msg/s"

    def units(self) -> Units:
        return {"p50": "us", "p99": "us"}


@dataclass(frozen=True)
class Flood:
    """Messages as fast as the daemons take them."""

    name: str
    size: int
    senders: int
    receivers: int

    def units(self) -> Units:
        return {VALUE: "msg/s" if self.size == 64 else "MB/s", CPU: "ns/msg"}


@dataclass(frozen=True)
class IdleCpu:
    """CPU time of the daemons without clients."""

    name: str

    def units(self) -> Units:
        return {VALUE: "% of a core"}


@dataclass(frozen=True)
class Memory:
    """Mean resident memory of the daemons, after the flood `after` if there is one."""

    name: str
    after: Flood | None = None

    def units(self) -> Units:
        return {VALUE: "MB"}


Case = InFlight | OpenLoop | Flood | IdleCpu | Memory

OWN = InFlight("64 B one in flight, own delivery", datagrams=True)
PACED = InFlight("64 B paced, own delivery", paced=True, datagrams=True)
SAFE = InFlight("64 B SAFE, own delivery", safe=True)
ANSWER = InFlight("64 B one in flight, answer of a peer", answer=True)
OWN_NO_RR = InFlight("sched_rr: no, own delivery")
ANSWER_NO_RR = InFlight("sched_rr: no, answer of a peer", answer=True)
IDLE_CPU = IdleCpu("three idle daemons")
IDLE_MEMORY = Memory("resident memory of a daemon, idle")


def alone(size: str) -> Flood:
    return Flood(f"{size}, one sender, alone", SIZES[size], 1, 0)


def one_sender(size: str) -> Flood:
    return Flood(f"{size}, one sender, 2 receivers", SIZES[size], 1, 2)


def three_senders(size: str) -> Flood:
    return Flood(f"{size}, three senders, sum", SIZES[size], 3, 0)


LOADED_MEMORY = Memory("resident memory of a daemon, after load", three_senders("1 MB"))


def ring_of(nodes: int, receivers: int) -> InFlight:
    return InFlight(f"{nodes} nodes, {receivers} receivers, own delivery", receivers=receivers)


def row_name(case: Case, figure: str = VALUE) -> str:
    return f"{case.name}: {figure}" if figure else case.name


@dataclass
class Stage:
    """Cases that share one start of the daemons, each with its section."""

    nodes: int
    sched_rr: bool  # False: `sched_rr: no`, whatever the command line says
    cases: list[tuple[str, Case]]


def stages(sections: list[str], text: str = "", among: list[Case] | None = None) -> list[Stage]:
    """The cases of these sections that have a row whose name contains `text`; with
    `among`, only those."""
    first: list[tuple[str, Case]] = [("footprint", IDLE_CPU), ("footprint", IDLE_MEMORY)]
    first += [("latency", case) for case in (OWN, PACED, SAFE, ANSWER)]
    first += [("nodes", ring_of(3, 2))]
    first += [("load", OpenLoop(rate)) for rate in RATES]
    first += [("throughput", flood(size)) for size in SIZES
              for flood in (alone, one_sender, three_senders)]
    first += [("footprint", LOADED_MEMORY)]
    found = [Stage(3, True, first),
             Stage(3, False, [("no-rr", OWN_NO_RR), ("no-rr", ANSWER_NO_RR)])]
    found += [Stage(n, True, [("nodes", ring_of(n, r)) for r in (2, n - 1)])
              for n in NODE_COUNTS if n != 3]
    for stage in found:
        stage.cases = [(section, case) for section, case in stage.cases if section in sections
                       and (among is None or case in among)
                       and any(text in row_name(case, figure) for figure in case.units())]
    return [stage for stage in found if stage.cases]
