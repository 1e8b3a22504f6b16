# SPDX-License-Identifier: BSD-3-Clause
"""Messages at random times from one or both of two hosts, timed one way, beside Aeron. SAFE
messages are also timed until their sender has them confirmed, beside Aeron's round trip."""

import re
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby

import hugepages
import netns
from faults import VOTES
from results import Figures
from section import (BASELINE, CORONET, HEADLINE_TURNS, P50, P99, Arrivals, Run, Section, Skipped,
                     Void)
from sections.bypass import on_memif, two_cpus
from sections.xdp import HUGEPAGES_MIB, BareDevice
from stream_load import (Aeron, AeronBuild, Contender, Embedded, Memif, Words, embedded_kind,
                         schedule)
from testbed import Pair, Setup, Testbed

ROWS = (Arrivals((10000, 0)), Arrivals((200, 0)), Arrivals((200, 200)), Arrivals((5000, 5000)),
        Arrivals((20000, 20000)), Arrivals((50000, 50000)), Arrivals((8000, 500)),
        Arrivals((5000, 5000), burst=20), Arrivals((5000, 0), safe=True),
        Arrivals((5000, 5000), safe=True), Arrivals((5000, 5000), loss=1))
SAMPLE_S = 1.0
LATE, LATER = "later than 1 ms [%]", "more than without loss [%]"
LOST = "datagrams lost [%]"
RARE = "the rarer sender's p50 [us]"
MULTIPLES = {P50: "p50 [× Aeron's]", P99: "p99 [× Aeron's]",
             RARE: "the rarer sender's p50 [× Aeron's]"}
# The times until a sender has its receipt, by their names in the case that confirmed() names.
RECEIPTS = {P50: "receipt_p50_ns", P99: "receipt_p99_ns"}
AERON = "aeron"
NODES = {"sockets": "sockets", "xdp": "AF_XDP", "memif": "memif"}
RINGS = {"hot": "a hot ring", "ordinary": "an ordinary ring"}
PREFIXES = {BASELINE: "baseline-", CORONET: ""}
# The bare device does not repair a loss, and memif does not pass the bridge.
LOSSLESS = ("bare", "memif", "baseline-memif")
# Above this rate, a short stall of the receiver overflows the bare device's queue, and the lost
# message would void all of that device's rows [1/s].
BARE_RATE_MAX = 20000


def variant(row: Arrivals) -> str:
    return (f", bursts of {row.burst}" * (row.burst > 1) + ", SAFE" * row.safe
            + f", {row.loss:g} % loss" * bool(row.loss))


def title(row: Arrivals) -> str:
    return f"{row.rates[0]:,} / {row.rates[1]:,}{variant(row)}"


def confirmed(row: Arrivals) -> str:
    return f"{title(row)}, confirmed"


def titles(rows: Sequence[Arrivals]) -> list[str]:
    """All cases that these rows fill."""
    return [*map(title, rows), *(confirmed(row) for row in rows if row.safe)]


def contenders(run: Run, bed: Testbed, aeron: AeronBuild | None) -> dict[str, Contender]:
    program, spin = run.program("perf/stream-coronet"), {"idle": "spin"}
    every: dict[str, Contender] = {"bare": BareDevice(bed, run.program("perf/stream-dpdk"))}
    if aeron:
        every[AERON] = Aeron(bed, aeron.client, aeron)
    for system, build in run.builds().items():
        on_xdp = embedded_kind(netns.CoronetXdp, build)
        on_xdp.dpdk["hugepages"] = "yes"
        for name, kind in ("sockets", embedded_kind(netns.Coronet, build)), ("xdp", on_xdp):
            every[PREFIXES[system] + name] = Embedded(bed, program,
                                                      Setup(kind, totem=spin, realtime=False))
        every[PREFIXES[system] + "memif"] = on_memif(run, bed, build)
    return every


def lines(run: Run, contender: Contender, cases: Sequence[str], turn: int) -> list[dict[str, str]]:
    """From one start. All contenders of a turn get the same times."""
    contender = replace(contender, more={**contender.more, **schedule(turn)})
    try:
        with contender.prepared((1, 2)):
            return contender.lines(2, cases, run.seconds(SAMPLE_S))
    finally:
        contender.bed.detach_xdp()


def for_row(contender: Contender, row: Arrivals) -> Contender:
    """Only Coronet knows SAFE; the others send as always. It confirms nothing without quorum."""
    words: Words = {"burst": row.burst}
    if row.safe and isinstance(contender, (Embedded, Memif)) and contender.setup:
        return replace(contender, setup=replace(contender.setup, extra=VOTES),
                       more={**words, "safe": 1, "confirmed": 1})
    return replace(contender, more=words)


def receipts(line: dict[str, str]) -> Figures:
    return {name: int(line[name]) / 1e3 for name in RECEIPTS.values() if name in line}


def times(row: Arrivals, line: dict[str, str]) -> Figures:
    rarer = line.get(f"host{row.rates.index(min(row.rates)) + 1}_p50_ns")
    return {P50: int(line["p50_ns"]) / 1e3, P99: int(line["p99_ns"]) / 1e3,
            **({RARE: int(rarer) / 1e3} if rarer and row.rates[0] != row.rates[1] else {}),
            LATE: 100 * int(line["late"]) / int(line["timed"]), **receipts(line)}


def measure(run: Run, contender: Contender, rows: Sequence[Arrivals], turn: int) -> list[Figures]:
    """Neighbouring rows with the same options share a start. Aeron's round trips get a start of
    their own, since the answers would delay the messages that are timed one way."""
    found = []
    for _, group in groupby(rows, lambda row: (row.burst, row.safe)):
        alike = list(group)
        player = for_row(contender, alike[0])
        cases = [f"{row.rates[0]}/{row.rates[1]}" for row in alike]
        figures = list(map(times, alike, lines(run, player, cases, turn)))
        if alike[0].safe and isinstance(contender, Aeron):
            echoed = lines(run, replace(player, more={**player.more, "echo": 1}), cases, turn)
            figures = [one_way | receipts(line) for one_way, line in zip(figures, echoed)]
        found += figures
    return found


def with_multiples(turn: dict[str, Figures], names: dict[str, str]) -> dict[str, Figures]:
    """A turn's figures, which are by system, and their multiples of Aeron's under these names.
    They are taken within the turn, so that a drift of the machine cancels out."""
    aeron = turn.get(AERON, {})
    return {system: figures | {name: figures[of] / aeron[of] for of, name in names.items()
                               if aeron.get(of) and system != AERON}
            for system, figures in turn.items()}


def record(run: Run, row: Arrivals, turn: dict[str, Figures]) -> None:
    one_way = {system: {name: figures[name] for name in figures if name not in RECEIPTS.values()}
               for system, figures in turn.items()}
    back = {system: {name: figures[of] for name, of in RECEIPTS.items()}
            for system, figures in turn.items() if RECEIPTS[P50] in figures}
    for case, by_system in (title(row), one_way), (confirmed(row), back):
        for system, figures in with_multiples(by_system, MULTIPLES).items():
            run.sheet.add(case, system, figures)


@contextmanager
def losing(percent: float) -> Iterator[Figures]:
    """The bridge drops datagrams. A filter in the hosts would miss those of AF_XDP. Afterwards
    the figures have the share that it has dropped."""
    def nft(*words: str) -> str:
        return subprocess.run(["nft", *words], stdout=subprocess.PIPE, text=True, check=True).stdout

    nft("add table bridge loss; add chain bridge loss forward { type filter hook forward "
        "priority 0; }; add rule bridge loss forward meta l4proto udp counter "
        f"numgen random mod 1000000 < {round(percent * 10000)} counter drop")
    figures: Figures = {}
    try:
        yield figures
        seen, lost = map(int, re.findall(r"packets (\d+)", nft("list table bridge loss")))
        if not seen:
            raise Void("no datagram has passed the bridge's filter")
        figures[LOST] = 100 * lost / seen
    finally:
        nft("delete table bridge loss")


def without_loss(run: Run, aeron: AeronBuild | None, rows: Sequence[Arrivals]) -> None:
    with Pair() as bed:
        every = contenders(run, bed, aeron)
        for turn in run.turns(HEADLINE_TURNS):
            found: dict[Arrivals, dict[str, Figures]] = {row: {} for row in rows}
            for system, contender in every.items():
                if todo := [row for row in rows if run.wants(title(row), system)
                            and (system != "bare" or max(row.rates) <= BARE_RATE_MAX)]:
                    with run.attempt(titles(todo), system):
                        for row, figures in zip(todo, measure(run, contender, todo, turn)):
                            found[row][system] = figures
            for row in rows:
                record(run, row, found[row])


def with_loss(run: Run, aeron: AeronBuild | None, row: Arrivals) -> None:
    """The host's own stalls make messages late too, so each turn also measures without loss."""
    with Testbed(2) as bed:
        every = {system: contender for system, contender in contenders(run, bed, aeron).items()
                 if system not in LOSSLESS and run.wants(title(row), system)}
        for turn in run.turns(HEADLINE_TURNS):
            found = {}
            for system, contender in every.items():
                with run.attempt(titles([row]), system):
                    calm, = measure(run, contender, [row], turn)
                    with losing(row.loss) as lost:
                        lossy, = measure(run, contender, [row], turn)
                    found[system] = {**lossy, LATER: lossy[LATE] - calm[LATE], **lost}
            record(run, row, found)


def arrivals(run: Run) -> None:
    two_cpus()
    rows = list(dict.fromkeys(run.options.rates or ROWS))
    aeron = AeronBuild.of(run)
    with hugepages.reserved(HUGEPAGES_MIB) as has_pages:
        if not has_pages:
            raise Skipped(f"{HUGEPAGES_MIB} MiB of hugepages cannot be reserved")
        without_loss(run, aeron, [row for row in rows if not row.loss])
        for row in rows:
            if row.loss:
                with_loss(run, aeron, row)


def hops(run: Run) -> None:
    program = run.program("tests/sim/sim_hot", run.options.test_build)
    table = subprocess.run([program, "--table"], capture_output=True, text=True, check=True).stdout
    for line in table.splitlines()[1:]:
        nodes, senders, *costs = line.split()
        for system, (n_hops, datagrams) in zip(RINGS, (costs[:2], costs[2:])):
            run.sheet.add(f"{senders} of {nodes} nodes send" + "s" * (senders == "1"), system,
                          {"[hops]": float(n_hops), "[datagrams]": float(datagrams)})


HOPS = Section("hops", "messages at random times, in the simulator", hops, 10, RINGS)
SECTION = Section(
    "arrivals", "messages at random times, one way, beside Aeron", arrivals, 870, {
        "bare": "the bare AF_XDP device", AERON: "Aeron, invoker",
        **{PREFIXES[system] + name: f"{of} on {device}" for name, device in NODES.items()
           for system, of in ((BASELINE, "baseline"), (CORONET, "Coronet"))}},
    controls=tuple(PREFIXES[BASELINE] + name for name in NODES))
