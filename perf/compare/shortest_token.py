# SPDX-License-Identifier: BSD-3-Clause
"""Corosync's pause after a fault, with the shortest token timeout that works on this machine.

Which timeout works depends on the machine's stalls, so each run searches it. A timeout works if
no trial has a membership change other than the fault's."""

import time
from collections.abc import Mapping
from functools import partial
from pathlib import Path

import faults
import netns
from cpg_load import THREE
from faults import Sender, Subject
from results import Figures, Sheet
from section import COROSYNC, Run, Void, say
from testbed import configure_by_init, init_command, memberships
from trials import Case, Trial

TUNED, TOKEN = "corosync-tuned", "token [ms]"
# Corosync refuses a token, token_retransmit, hold or join below this [ms].
MINIMUM_MS = 30
# An idle ring holds its token for MINIMUM_MS, so a timeout of that length always expires.
TOKENS_MS = (35, 40, 50, 70, 100, 150, 200, 300)
# consensus keeps its default of 1.2 times token, which is the minimum in corosync.conf(5).
TOTEM = {"token_coefficient": 0, "token_retransmit": MINIMUM_MS, "hold": MINIMUM_MS,
         "join": MINIMUM_MS}
# Corosync would derive these from the token timeout, and knet then declares sound links down.
PINGS = {"knet_ping_interval": 200, "knet_ping_timeout": 1000}
TURNS = 5
# Before each fault the ring is watched for so long when idle, and again with the sender [s].
WATCH_S = 3
RING_WAIT_S = 15
FALSE_CHANGE = "a false membership change"


def tune(cluster: netns.Cluster, token_ms: int) -> None:
    def lines(settings: Mapping[str, int]) -> str:
        return "".join(f"\t{key}: {value}\n" for key, value in settings.items())

    more = (lines({"token": token_ms, **TOTEM})
            + f"\tinterface {{\n{lines({'linknumber': 0, **PINGS})}\t}}\n")
    for host in THREE:
        text = Path(cluster.nodes[host].conf).read_text(encoding="utf-8")
        cluster.set_conf(host, text.replace("totem {\n", "totem {\n" + more, 1))


def lost(subject: Subject, token_ms: int, silent: bool, watch_s: float) -> Figures:
    """Host 3 fails in a ring with the file of `coronet init`. Raises Void for a false change."""
    def watch(seconds: float, expected: int) -> None:
        time.sleep(seconds)
        if memberships(cluster) != expected:
            raise Void(FALSE_CHANGE)

    with faults.cluster_of(subject, 3) as cluster:
        configure_by_init(cluster, THREE, init_command(subject.build))
        tune(cluster, token_ms)
        cluster.start()
        cluster.wait_ring(THREE, timeout=RING_WAIT_S)
        time.sleep(faults.SETTLE_S)
        formed = memberships(cluster)
        watch(watch_s, formed)
        sender = Sender(subject, cluster)
        sender.begin(3)
        watch(watch_s, formed)
        sender.restart()
        if silent:
            cluster.cable(3, 0, False)
        else:
            cluster.kill(3)
        sender.wait_ring(2)
        watch(faults.SETTLE_S, formed + 1)
        return {**sender.figures(), "token": token_ms}


def trials(run: Run, cases: Mapping[str, bool], titles: Mapping[str, str], token_ms: int) -> Sheet:
    """All turns with one timeout, or those up to the first void one."""
    subject = Subject(run.daemons()[COROSYNC], run.options.build, alone=True)
    found = Run(run.options, Sheet())
    for _ in run.turns(TURNS):
        for name, silent in cases.items():
            case = Case(name, 3, partial(lost, token_ms=token_ms, silent=silent,
                                         watch_s=run.seconds(WATCH_S)))
            Trial(case, TUNED, subject).record(found, {**titles, "token": TOKEN})
            if found.sheet.void:
                return found.sheet
    return found.sheet


def measure(run: Run, cases: Mapping[str, bool], titles: Mapping[str, str]) -> None:
    """`cases` says by each name whether the host falls silent, or its daemon is killed."""
    cases = {name: silent for name, silent in cases.items() if run.wants(name, TUNED)}
    if not cases or COROSYNC not in run.daemons():
        return
    failed: list[str] = []
    for token_ms in TOKENS_MS:
        say(f"  {TUNED}: trying token: {token_ms}")
        sheet = trials(run, cases, titles, token_ms)
        if not sheet.void:
            for name in cases:
                run.sheet.samples.setdefault(name, {}).update(sheet.samples[name])
            settings = {"token": token_ms, **TOTEM, **PINGS}
            run.note("Tuned: "
                     + ", ".join(f"`{key}: {value}`" for key, value in settings.items()) + "."
                     + f" Timeouts of {', '.join(failed)} ms failed." * bool(failed))
            return
        failed.append(str(token_ms))
    for name in cases:
        run.sheet.add_void(name, TUNED, f"no token timeout up to {TOKENS_MS[-1]} ms has worked")
