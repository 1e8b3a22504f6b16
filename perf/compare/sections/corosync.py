# SPDX-License-Identifier: BSD-3-Clause
"""Coronet beside Corosync, with the same client of libcpg."""

from contextlib import ExitStack
from dataclasses import replace
from functools import partial

from cpg_load import (BENCH, SIZES, THREE, Case, Daemons, Flood, Floor, InFlight, OpenLoop,
                      RawUdp, on_three, one_turn)
from section import BASELINE, CORONET, DAEMONS, HEADLINE_S, Ratio, Run, Section
from testbed import VETH, WIRE, Link, Setup, Testbed, init_command

OWN = InFlight("own delivery", datagrams=True)
PACED = InFlight("own delivery, paced", paced=True, datagrams=True)
SAFE = InFlight("own delivery, SAFE", safe=True)
ANSWER = InFlight("a peer's answer", answer=True)
OFFERED = [OpenLoop(rate) for rate in (1000, 10000, 30000, 100000, 300000)]
RINGS = {nodes: InFlight(f"{nodes} nodes") for nodes in (8, 16)}
ONE_SENDER = {name: Flood(f"{name}, one sender", size) for name, size in SIZES.items()}
LARGE_ON_VETH = Flood("64 KB, one sender, veth", SIZES["64 KB"])
THREE_SENDERS = Flood("1 KB, three senders", SIZES["1 KB"], senders=3, receivers=0)
GCM = "coronet {\n\tcrypto_gcm: yes\n}\n"
# How long the daemons of the polling floor busy-poll before they sleep, as Coronet's do [us].
FLOOR_POLL_US = 100


def udpu(run: Run) -> dict[str, Setup]:
    return {system: Setup(kind) for system, kind in run.daemons().items()}


def default(run: Run) -> None:
    init = init_command(run.options.build)
    setups = {system: Setup(kind, init=init) for system, kind in run.daemons().items()}
    ciphers = {CORONET: setups[CORONET], "gcm": replace(setups[CORONET], extra=GCM)}
    on_veth = {system: replace(setup, link=VETH) for system, setup in ciphers.items()}
    floods = [ONE_SENDER["64 B"], ONE_SENDER["64 KB"]]
    cases: list[Case] = [ANSWER, *floods]
    with Testbed(3) as bed:
        for turn in run.headline_turns([case.name for case in cases], setups):
            one_turn(turn, on_three(run, bed, setups), cases, HEADLINE_S)
            # The cipher's share of an answer is below the spread.
            one_turn(turn, on_three(run, bed, {"gcm": ciphers["gcm"]}), floods, HEADLINE_S)
            one_turn(turn, on_three(run, bed, on_veth), [LARGE_ON_VETH], 0.5)


def latency(run: Run) -> None:
    with Testbed(3) as bed:
        contenders = on_three(run, bed, udpu(run))
        contenders["floor"] = Floor(bed, run.program("perf/floor"), THREE, FLOOR_POLL_US)
        for _ in run.turns():
            one_turn(run, contenders, [OWN, PACED, SAFE, ANSWER], 0.4)


def load(run: Run) -> None:
    with Testbed(3) as bed:
        for _ in run.turns():
            one_turn(run, on_three(run, bed, udpu(run)), OFFERED, 0.4)


def nodes(run: Run) -> None:
    """Large rings of Corosync take long to form, so each system's stands through all turns."""
    for count, case in RINGS.items():
        setups = {name: setup for name, setup in udpu(run).items() if run.wants(case.name, name)}
        with Testbed(count * len(setups)) as bed, run.attempt([case.name], CORONET), \
                ExitStack() as stack:
            rings = {}
            for i, (system, setup) in enumerate(setups.items()):
                ring = Daemons(bed, run.program(BENCH), range(i * count + 1, (i + 1) * count + 1),
                               setup)
                with run.attempt([case.name], system):
                    stack.enter_context(ring.running())
                    rings[system] = ring
            for _ in run.turns():
                for system, ring in rings.items():
                    run.record(case.name, system, partial(ring.measure, case, run.seconds(0.6)))


def throughput(run: Run) -> None:
    setups = udpu(run)
    setups["veth"] = replace(setups[CORONET], link=VETH)
    cases = [replace(case, cpu=case.size != SIZES["1 KB"]) for case in ONE_SENDER.values()]
    with Testbed(3) as bed:
        contenders = on_three(run, bed, setups)
        for system, link in (("raw", WIRE), ("raw-veth", VETH)):
            contenders[system] = RawUdp(bed, run.program("perf/raw-udp"), THREE, link)
        for _ in run.turns():
            one_turn(run, contenders, [*cases, THREE_SENDERS], 0.5)


def apis(run: Run) -> None:
    case = Flood("64 B, the sender is the only member", SIZES["64 B"], receivers=0)
    with Testbed(3) as bed:
        ways = {api: Daemons(bed, run.program(BENCH), THREE, Setup(run.coronet()), api)
                for api in APIS.systems}
        with ways["cpg"].running():
            for _ in run.turns():
                for api, way in ways.items():
                    run.record(case.name, api, partial(way.measure, case, run.seconds(0.5)))


def network(run: Run) -> None:
    """At normal priority: real-time daemons that retransmit starve their clients on few CPUs."""
    setups = {system: replace(setup, realtime=False) for system, setup in udpu(run).items()}
    plain = replace(setups[CORONET], totem={"accelerated_window": 0})
    links = {"1 % of the packets are lost": (Link(loss=1), setups),
             "links of 200 Mbit/s": (Link(rate="200mbit"), {**setups, "unaccelerated": plain})}
    with Testbed(3) as bed:
        for _ in run.turns(3):
            for name, (link, some) in links.items():
                linked = {system: replace(setup, link=link) for system, setup in some.items()}
                one_turn(run, on_three(run, bed, linked), [replace(THREE_SENDERS, name=name)], 0.8)


RATIOS = (Ratio(), Ratio("against the baseline", other=BASELINE))

DEFAULT = Section(
    "default", "as `coronet init` configures a ring: knet, encrypted; with AES-GCM",
    default, 220, {**DAEMONS, "gcm": "Coronet, AES-GCM"}, RATIOS)
LATENCY = Section("latency", "one message in flight", latency, 35,
                  {**DAEMONS, "floor": "floor"}, RATIOS)
# Near saturation a latency grows with the length of the sample, so it has no ratio to Corosync's.
LOAD = Section("load", "latency against offered load", load, 35, DAEMONS, RATIOS[1:])
NODES = Section("nodes", "own delivery on larger rings", nodes, 40, DAEMONS, RATIOS)
THROUGHPUT = Section(
    "throughput", "one and three senders, on both links", throughput, 55,
    {**DAEMONS, "raw": "raw UDP", "veth": "Coronet, veth", "raw-veth": "raw UDP, veth"}, RATIOS)
APIS = Section("apis", "libcoronet's groups beside libcpg", apis, 7,
               {"cpg": "libcpg", "native": "libcoronet"},
               (Ratio("libcoronet is", "native", "cpg"),), on_request=True)
NETWORK = Section("network", "packet loss, and slow links", network, 35,
                  {**DAEMONS, "unaccelerated": "Coronet, `accelerated_window: 0`"},
                  RATIOS)
