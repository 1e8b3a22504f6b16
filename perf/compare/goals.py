# SPDX-License-Identifier: BSD-3-Clause
"""The figures that Coronet is tuned toward. They are shown, never enforced."""

from dataclasses import dataclass

from cpg_load import MEGABYTES, MESSAGES, SIZES
from results import Cell, Results, more_is_better, number
from section import CORONET, COROSYNC, P50, P99
from sections import aeron, bypass, corosync, failover, large, replicas
from tables import Table


@dataclass(frozen=True)
class Goal:
    """A system's figure, divided by the highest of the same figure of `others`, if it has any."""

    label: str
    bound: float  # the least of a rate, the most of anything else
    section: str
    case: str
    figure: str
    system: str = CORONET
    others: tuple[str, ...] = ()

    def reached(self, results: Results) -> tuple[float, list[Cell]] | None:
        """The value, and the cells that it comes from."""
        if self.section not in results:
            return None
        ours, *theirs = (results[self.section].cell(self.case, system, self.figure)
                         for system in (self.system, *self.others))
        best = max(theirs, key=lambda cell: cell.median or 0, default=Cell([1]))
        if ours.median is None or not best.median or any(cell.void for cell in theirs):
            return None
        return ours.median / best.median, [ours, best]


def beside_aeron() -> list[Goal]:
    goals = [Goal(f"{label}, {figure[:3]}: times {title}", 1, "answer", aeron.ROUND_TRIP, figure,
                  system, (other,))
             for label, system, title, other in (
                 ("embedded round trip without offload", "embedded-no-offload", "Aeron's", "aeron"),
                 ("embedded round trip with multicast", "embedded-multicast", "Aeron's", "aeron"),
                 ("round trip through the daemon", "daemon", "Aeron's driver's", "aeron-driver"),
                 ("the same with `idle: yield`", "daemon-yield", "Aeron's", "aeron-driver"))
             for figure in (P50, P99)]
    floods = [aeron.flood(size, receivers) for receivers in aeron.RECEIVERS for size in SIZES]
    return goals + [Goal(f"rate {label}, {case}: times Aeron's best", 1.1, "rates", case, MESSAGES,
                         system, aeron.AERONS)
                    for label, system in (("without offload", "embedded-no-offload"),
                                          ("with IP fragments", "embedded-fragments"),
                                          ("with offload", "embedded")) for case in floods]


def on_xdp() -> list[Goal]:
    wanted = [(f"round trip, {figure[:3]}", 0.7, aeron.ROUND_TRIP, figure) for figure in (P50, P99)]
    wanted += [(f"rate at {size}", 1.5, size, MESSAGES) for size in SIZES]
    return [Goal(f"AF_XDP, {system}, {label}: times Aeron's", bound, "xdp", case, figure, system,
                 (other,))
            for system, other in (("embedded", "aeron"), ("daemon", "aeron-driver"))
            for label, bound, case, figure in wanted]


def of_replicas() -> list[Goal]:
    writes = (("one in flight, p50: share of libraft's", 0.9, replicas.ONE, P50, "libraft"),
              ("one in flight, p99: share of libraft's", 0.9, replicas.ONE, P99, "libraft"),
              ("1,024 in flight: times libraft's rate", 3, replicas.MANY, replicas.RATE, "libraft"),
              ("without a sync, p50: share of libraft's", 0.7, replicas.UNSYNCED, P50, "libraft"),
              ("64 KiB: share of the disk's rate", 0.5, replicas.BULK, replicas.BANDWIDTH, "disk"))
    pauses = {replicas.KILLED: 20, replicas.DAEMON_KILLED: 20, replicas.HANGS: 10,
              replicas.RETURNS: 10, replicas.SNAPSHOT: 10}
    goals = [Goal(title, bound, replicas.WRITES.name, case, figure, system, (other,))
             for label, bound, case, figure, other in writes
             for title, system in ((f"durable writes, {label}", CORONET),
                                   ("the same, embedded", "embedded"))]
    return goals + [Goal(f"longest pause: {case} [ms]", bound, replicas.PAUSES.name, case,
                         replicas.PAUSE) for case, bound in pauses.items()]


LARGE = corosync.ONE_SENDER["64 KB"].name
GOALS = [
    *on_xdp(),
    *beside_aeron(),
    Goal("DPDK, a peer's answer: times the bare device's", 1.5, "dpdk", bypass.ROUND_TRIP, P50,
         others=("bare",)),
    Goal("DPDK: cycles a message", 150, "dpdk", bypass.FLOOD, bypass.CYCLES),
    Goal("RDMA, a token's hop: times `ib_write_lat`", 1.3, "rdma", bypass.HOP, P50,
         others=("perftest",)),
    Goal("64 KB to two: share of raw UDP", 0.4, "throughput", LARGE, MEGABYTES, others=("raw",)),
    Goal("the same on a veth", 0.4, "throughput", LARGE, MEGABYTES, "veth", ("raw-veth",)),
    Goal("own delivery, paced: share of Corosync's", 0.5, "latency", corosync.PACED.name, P50,
         others=(COROSYNC,)),
    Goal("own delivery on 16 nodes: share of Corosync's", 0.33, "nodes", corosync.RINGS[16].name,
         P50, others=(COROSYNC,)),
    Goal("64 KB with AES-GCM: share of the clear rate", 0.8, "default", LARGE, MEGABYTES, "gcm",
         ("clear",)),
    Goal("the same on a veth", 0.8, "default", corosync.LARGE_ON_VETH.name, MEGABYTES, "gcm",
         ("clear",)),
    Goal("`--profile latency`: pause for a silent host [ms]", 120, "failover",
         failover.SILENT_IN_PROFILE, failover.PAUSE),
    Goal("`--profile latency`: false alarms under load", 0, "alarms", failover.UNDER_LOAD,
         failover.CHANGES),
    *of_replicas(),
    *(Goal(f"{large.of(nodes)}: {figure}", bound, large.LARGE.name, large.of(nodes), figure)
      for nodes, bounds in ((64, (3, 0.4, 25)), (128, (15, 1.5, 70)))
      for figure, bound in zip((large.START, large.PAUSE, large.IDLE_CPU), bounds))]


def table(results: Results) -> Table:
    """The goals for which there are figures."""
    lines = [["", "reached", "goal", ""]]
    for goal in GOALS:
        if found := goal.reached(results):
            value, sources = found
            at_least = more_is_better(goal.figure)
            met = value >= goal.bound if at_least else value <= goal.bound
            lines.append([goal.label, number(value) + "†" * any(c.unsteady for c in sources),
                          f"{'≥' if at_least else '≤'} {goal.bound:g}", "met" if met else "missed"])
    return lines
