# SPDX-License-Identifier: BSD-3-Clause
"""Short messages at random times beside another group's long ones, where the CPU is the limit: two
embedded nodes in a hot ring, and Aeron with a second stream."""

from dataclasses import replace

import hugepages
from flood_load import FLOOD
from results import Figures
from section import BASELINE, P50, P99, Run, Section, Skipped
from sections import arrivals
from sections.bypass import two_cpus
from sections.sharing import FIXED
from sections.xdp import HUGEPAGES_MIB
from stream_load import AeronBuild, Contender, Embedded, Words
from testbed import Pair

SHORT = "2000/0"
# The options of perf/stream/background.h.
LOADS: dict[str, Words] = {
    "a flood": {"background_size": 65536, "background_rate": 0},
    "20 of 1 MB a second": {"background_size": 1000000, "background_rate": 20}}
ROWS: dict[str, Words] = {
    f"{load}, {whose} host": {**words, "background": host}
    for load, words in LOADS.items() for whose, host in (("other", 2), ("own", 1))}
MULTIPLES = {**arrivals.MULTIPLES, FLOOD: "the flood [× Aeron's]"}


def contenders(run: Run, bed: Pair) -> dict[str, Contender]:
    every = arrivals.contenders(run, bed, AeronBuild.of(run))
    del every["bare"]
    if not run.options.baseline:
        return every
    on_xdp = every[arrivals.PREFIXES[BASELINE] + "xdp"]
    assert isinstance(on_xdp, Embedded)
    setup = replace(on_xdp.setup, totem={**on_xdp.setup.totem, "max_messages": 4})
    return {**every, FIXED: replace(on_xdp, setup=setup)}


def measure(run: Run, contender: Contender, words: Words, turn: int) -> Figures:
    line, = arrivals.lines(run, replace(contender, more=words), [SHORT], turn)
    return {P50: int(line["p50_ns"]) / 1e3, P99: int(line["p99_ns"]) / 1e3,
            "longest [us]": int(line["max_ns"]) / 1e3,
            **({} if words["background_rate"] else {FLOOD: float(line["background_mb_s"])})}


def beside_long_messages(run: Run) -> None:
    two_cpus()
    with hugepages.reserved(HUGEPAGES_MIB) as has_pages, Pair() as bed:
        if not has_pages:
            raise Skipped(f"{HUGEPAGES_MIB} MiB of hugepages cannot be reserved")
        every = contenders(run, bed)
        for turn in run.turns():
            for case, words in ROWS.items():
                found = {}
                for system, contender in every.items():
                    if run.wants(case, system):
                        with run.attempt([case], system):
                            found[system] = measure(run, contender, words, turn)
                for system, figures in arrivals.with_multiples(found, MULTIPLES).items():
                    run.sheet.add(case, system, figures)


SECTION = Section(
    "sharing-hot", "short messages beside long ones, one way, beside Aeron", beside_long_messages,
    300, {**{system: title for system, title in arrivals.SECTION.systems.items()
             if system != "bare"}, FIXED: "baseline on AF_XDP, `max_messages: 4`"},
    controls=(*arrivals.SECTION.controls, FIXED))
