# SPDX-License-Identifier: BSD-3-Clause
"""What faults cost a steady sender, on Coronet and on Corosync."""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

import faults
import netns
import shortest_token
import untidy_faults
from cpg_load import BENCH, THREE
from faults import Sender, Subject
from results import Figures
from section import (BASELINE, CORONET, COROSYNC, DAEMONS, HEADLINE_TURNS, Columns, Run, Section,
                     Void)
from testbed import configure_by_init, init_command
from trials import Case, run_trials

PAUSE, CHANGES = "longest pause [ms]", "membership changes"
BRIEF = {"ms": PAUSE, "changes": CHANGES}
LASTING = {"ms": PAUSE, "stalled_s": "stalled [s]", "no_quorum_s": "no quorum [s]",
           "two_sides_s": "quorum on two sides [s]", "changes": CHANGES}
KILLED, SILENT = "a daemon is killed", "a host falls silent"
RING_SIZES = (3, 16, 32)
LATENCY_PROFILE = ("--profile", "latency")
KILLED_BY_DEFAULT = f"{KILLED}, `coronet init`"
SILENT_IN_PROFILE = f"{SILENT}, `coronet init --profile latency`"
# Trials that run side by side send every 50 ms, so a shorter pause than this has missed no turn.
SLOW_SENDER_MS = 100
UNDER_LOAD = "three senders flood, beside a busy loop for each CPU"


def on(nodes: int, fault: str) -> str:
    return f"{fault}, {nodes} nodes"


@contextmanager
def ring_by_init(subject: Subject, *options: str) -> Iterator[tuple[netns.Cluster, Sender]]:
    """Three nodes with the file of `coronet init`, and a sender on the first."""
    with faults.cluster_of(subject, 3) as cluster:
        configure_by_init(cluster, THREE, init_command(subject.build, *options))
        cluster.start()
        sender = Sender(subject, cluster)
        sender.begin(3)
        yield cluster, sender


def lost_by_init(subject: Subject, silent: bool = False, options: tuple[str, ...] = ()) -> Figures:
    with ring_by_init(subject, *options) as (cluster, sender):
        if silent:
            cluster.cable(3, 0, False)
        else:
            cluster.kill(3)
        sender.wait_ring(2)
        time.sleep(faults.SETTLE_S)
        return sender.figures()


def failover(run: Run) -> None:
    """Kills in larger rings are part of the section large."""
    lost, ours = faults.node_lost, (CORONET,)
    sizes = (3, 4) if run.options.quick else RING_SIZES
    run_trials(run, [
        Case(KILLED_BY_DEFAULT, 3, lost_by_init, ours, HEADLINE_TURNS),
        Case("the token's holder is killed", 3, partial(lost, nodes=3, holder=True), ours, 3),
        *(Case(on(n, SILENT), n, partial(lost, nodes=n, silent=True), ours, 3 if n == 3 else 1)
          for n in sizes),
        Case(SILENT_IN_PROFILE, 3, partial(lost_by_init, silent=True, options=LATENCY_PROFILE),
             ours, 5, ours)], BRIEF)
    shortest_token.measure(run, {KILLED_BY_DEFAULT: False, SILENT_IN_PROFILE: True}, BRIEF)


def watched(run: Run) -> float:
    """For how long a lasting fault is watched [s]."""
    seconds = run.options.duration or (6 if run.options.quick else 30)
    run.note(f"Each fault was watched for {seconds:g} s.")
    return seconds


def lasting(run: Run) -> None:
    seconds = watched(run)
    run_trials(run, [Case(name, 3, partial(fault, seconds=seconds)) for name, fault in {
        "one direction of a path is broken": faults.one_way,
        "a new node's firewall is closed": faults.closed_firewall,
        "a node receives no multicast (udp)": faults.lost_multicast,
        "a fourth node is added, and one returns with the old file": faults.old_file,
        "a switch port has an MTU of 1400": faults.small_mtu,
        f"a link flaps: {faults.FLAP_DOWN_S} s down, {faults.FLAP_UP_S} s up": faults.flapping
    }.items()], LASTING)


def untidy(run: Run) -> None:
    seconds = watched(run)
    run_trials(run, [Case(name, nodes, partial(fault, seconds=seconds))
                     for name, (nodes, fault) in untidy_faults.CASES.items()], LASTING)


def recovery(run: Run) -> None:
    """The rest of what takes Corosync seconds. Its trials wait side by side."""
    ours = (CORONET,)
    cases = [Case("the pause when one of two links is cut and restored (knet)", 3,
                  partial(faults.link_lost, mode="passive"), ours, 3),
             Case("the pause when one token is lost", 3, faults.token_lost, (CORONET, COROSYNC), 3)]
    if shutil.which("pacemakerd"):
        cases += [Case("from a kill until Pacemaker moves a resource", 3, faults.pacemaker, ours)]
    else:
        run.note("Pacemaker was not installed.")
    run_trials(run, cases, {"ms": "[ms]"})


def soak(run: Run) -> None:
    minutes = run.minutes(20)
    run.note(f"It ran for {minutes:g} minutes.")
    run_trials(run, [Case("overload, freezes of 1 s and 5 % loss", 3,
                          partial(faults.soak, minutes=minutes))], BRIEF)


def under_load(subject: Subject, minutes: float) -> Figures:
    """Nothing fails, so each membership change follows from a false alarm."""
    flood = [os.path.join(subject.build, BENCH), "throughput", "--size=1024", "--members=3",
             f"--duration={minutes * 60 + 60}"]
    with ring_by_init(subject, *LATENCY_PROFILE) as (cluster, sender):
        load = [cluster.popen(host, flood, stdout=subprocess.DEVNULL) for host in THREE]
        for _ in os.sched_getaffinity(0):
            cluster.popen(1, [sys.executable, "-c", "while True: pass"])
        time.sleep(minutes * 60)
        figures = sender.figures()
        if not figures["changes"] and any(process.poll() is not None for process in load):
            raise Void("the load has ended too soon")
        return figures


def alarms(run: Run) -> None:
    minutes = run.minutes(20)
    run.note(f"It ran for {minutes:g} minutes.")
    run_trials(run, [Case(UNDER_LOAD, 3, partial(under_load, minutes=minutes), (CORONET,),
                          systems=(CORONET,))], BRIEF)


OURS = {system: DAEMONS[system] for system in (BASELINE, CORONET)}
# With Corosync's patience the pauses would be Corosync's, so the tables name the one that ran.
WITH_PATIENCE = {**DAEMONS, CORONET: "Coronet, short patience"}
trial_section = partial(Section, systems=WITH_PATIENCE, columns=Columns.FIGURES)

FAILOVER = trial_section("failover", "a daemon is killed, or a host falls silent", failover, 360,
                         systems={COROSYNC: DAEMONS[COROSYNC], shortest_token.TUNED: "tuned",
                                  **WITH_PATIENCE}, controls=(shortest_token.TOKEN,))
LASTING_FAULTS = trial_section("lasting", "faults that stay", lasting, 40, noise_ms=SLOW_SENDER_MS)
UNTIDY = trial_section("untidy", "partial loss, and one fault after another", untidy, 65,
                       controls=(untidy_faults.STOP_BESIDE_RETURNER,), noise_ms=SLOW_SENDER_MS)
RECOVERY = Section("recovery", "a link or a token is lost; Pacemaker fails over", recovery, 50,
                   WITH_PATIENCE)
SOAK = trial_section("soak", "overload, frozen daemons and loss", soak, 1210, on_request=True)
ALARMS = trial_section("alarms", "false alarms of `--profile latency` under load", alarms, 1205,
                       systems=OURS, on_request=True)

SECTIONS = [FAILOVER, LASTING_FAULTS, UNTIDY, RECOVERY, SOAK, ALARMS]
