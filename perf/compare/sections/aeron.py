# SPDX-License-Identifier: BSD-3-Clause
"""Coronet beside Aeron, under the load loop of perf/stream. All run at normal priority."""

from dataclasses import replace
from functools import partial

from cpg_load import SIZES
from section import Columns, Run, Section
from stream_load import (AERON_FRAGMENTED, ANSWER, Aeron, AeronBuild, Contender, Embedded, Native,
                         Socket, one_turn)
from testbed import VETH, Setup, Testbed

ROUND_TRIP = "round trip"
NO_OFFLOAD = {"udp_offload": "no"}
FRAGMENTS = {**NO_OFFLOAD, "netmtu": "65000"}
AERONS = ("aeron", "aeron-fragments", "aeron-multicast", "aeron-driver")


def flood(size: str) -> str:
    """The section xdp has the rates to one receiver."""
    return f"{size} to two"


def coronets(run: Run, bed: Testbed) -> dict[str, Contender]:
    program, setup = run.program("perf/stream-coronet"), Setup(run.coronet(), realtime=False)
    return {
        "embedded": Embedded(bed, program, setup),
        "embedded-no-offload": Embedded(bed, program, replace(setup, totem=NO_OFFLOAD)),
        "embedded-fragments": Embedded(bed, program, replace(setup, totem=FRAGMENTS)),
        "embedded-multicast": Embedded(bed, program, replace(setup, transport="udp")),
        "embedded-veth": Embedded(bed, program, replace(setup, link=VETH)),
        "daemon": Native(bed, program, setup),
        "daemon-yield": Native(bed, program, replace(setup, totem={"idle": "yield"}), "yield")}


def answer(run: Run) -> None:
    with Testbed(2) as bed:
        every = coronets(run, bed)
        every["socket"] = Socket(bed, run.program("perf/stream-socket"))
        if build := AeronBuild.of(run):
            aeron = partial(Aeron, bed, build.client, build)
            every |= {"aeron": aeron(), "aeron-multicast": aeron(multicast=True),
                      "aeron-driver": aeron(invoker=False)}
        contenders = {name: every[name] for name in ANSWERS.systems if name in every}
        for _ in run.turns():
            one_turn(run, contenders, 2, {ROUND_TRIP: ANSWER}, 0.4)


def rates(run: Run) -> None:
    with Testbed(3) as bed:
        every = coronets(run, bed)
        if build := AeronBuild.of(run):
            aeron = partial(Aeron, bed, build.client, build)
            every |= {"aeron": aeron(), "aeron-fragments": aeron(AERON_FRAGMENTED),
                      "aeron-multicast": aeron(AERON_FRAGMENTED, multicast=True),
                      "aeron-driver": aeron(AERON_FRAGMENTED, invoker=False)}
        contenders = {name: every[name] for name in RATES.systems if name in every}
        for _ in run.turns():
            one_turn(run, contenders, 3,
                     {flood(name): str(size) for name, size in SIZES.items()}, 0.3)


ANSWERS = Section(
    "answer", "a peer's answer beside Aeron's, embedded and through the daemon", answer, 40, {
        "socket": "a bare socket",
        "aeron": "Aeron, invoker",
        "aeron-multicast": "Aeron, invoker, multicast",
        "embedded": "Coronet, embedded",
        "embedded-no-offload": "Coronet, embedded, `udp_offload: no`",
        "embedded-multicast": "Coronet, embedded, multicast",
        "aeron-driver": "Aeron, driver process",
        "daemon": "Coronet, daemon",
        "daemon-yield": "Coronet, daemon, `idle: yield`"}, columns=Columns.CASES)
RATES = Section(
    "rates", "one sender's rate beside Aeron's, on both links and without offload", rates, 75, {
        "aeron": "Aeron, invoker",
        "aeron-fragments": "Aeron, invoker, IP fragments",
        "aeron-multicast": "Aeron, invoker, IP fragments, multicast",
        "embedded": "Coronet, embedded",
        "embedded-no-offload": "Coronet, embedded, `udp_offload: no`",
        "embedded-fragments": "Coronet, embedded, `udp_offload: no`, IP fragments",
        "embedded-multicast": "Coronet, embedded, multicast",
        "embedded-veth": "Coronet, embedded, veth",
        "aeron-driver": "Aeron, driver process, IP fragments",
        "daemon": "Coronet, daemon"}, columns=Columns.CASES)
