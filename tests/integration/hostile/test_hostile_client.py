#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Hostile clients at a real daemon: honest ones notice nothing, and nothing is left behind.

Each attack of hostile_client.c runs on a node whose other clients send throughout, judged by
vscheck.py at the end; it goes on until another honest client has made its round trips
(perf/compare/compare reports their latency). An attack on a service of the control plane is made
beside a client that asks each of them without end (honestcalls.py). Afterwards the daemon has the
descriptors and client mappings it had, no more memory, and nothing has appeared in /dev/shm or in
the runtime directory.
"""

import os
import subprocess
import time

import harness  # noqa: F401
import netns
import vsrun
from client_attacks import ATTACKS

# On the control plane, whose honest clients are looked at instead.
CONTROL = ("manage", "manage-half", "cmap", "cmap-scribble", "cmap-talk-nonsense", "quorum",
           "votequorum", "mistakes", "crowd")
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
SETTLE_SECONDS = 30
# A node's death is known to the others after the timeouts of token and consensus, which are two
# seconds here, and their processor's time. A control thread that serves its clients first takes
# minutes.
DEATH_SECONDS = 20
# Round trips that an honest client completes during each attack.
ROUND_TRIPS = 1000
# Nothing is left of an attacker if the figures are the same so many times.
SAME = 3
# Memory that comes with the first use of each path, and what the sanitizer keeps [KiB].
SLACK_KIB = {False: 8 * 1024, True: 600 * 1024}


class Footprint:
    """What a daemon has of its clients, and what lies in its node's shared places."""

    def __init__(self, cluster, nodeid):
        node = cluster.nodes[nodeid]
        pid = node.daemon.pid
        self.fds = len(os.listdir(f"/proc/{pid}/fd"))
        with open(f"/proc/{pid}/maps", encoding="ascii", errors="replace") as f:
            self.maps = sum("memfd:" in line for line in f)
        self.kib = cluster.memory(nodeid) // 1024
        shm = os.listdir(f"/proc/{node.holder.pid}/root/dev/shm")
        self.files = sorted(shm) + sorted(os.listdir(node.run_dir))

    def like(self, other):
        return (self.fds, self.maps, self.files) == (other.fds, other.maps, other.files)

    def __str__(self):
        return f"{self.fds} descriptors, {self.maps} mappings, {self.kib} KiB, files {self.files}"


def start(run, name, seconds, seed, *more):
    """Starts an attack."""
    program = os.path.join(run.build, "tests", "integration", "hostile_client")
    return run.cluster.popen(1, ["nice", "-n", "19", program, name, "--seconds", str(seconds),
                                 "--seed", str(seed), *more],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True)


def ended(proc, name):
    """What an attack says at its end."""
    said = proc.communicate(timeout=600)[0].strip()
    if proc.returncode != 0:
        raise vsrun.Failed(f"{name}: status {proc.returncode}: {said}")
    return said


def attack(run, name, seconds, seed):
    """One attack, which lasts until an honest client has finished; returns what it says."""
    bench = os.path.join(run.build, "apps", "bench", "coronet-bench")
    proc = start(run, name, seconds, seed, "--hold", "0")
    time.sleep(0.2)
    run.cluster.run(1, [bench, "latency", "-m", "1", "-n", str(ROUND_TRIPS)])
    if proc.poll() is not None:
        raise vsrun.Failed(f"the attack has ended first: {ended(proc, name)}")
    return ended(proc, name)


def part(name):
    """The test of one attack."""
    def act(args):
        seconds = 20 if args.full else 1
        with vsrun.Run(args.build, 2, seed=args.seed) as run:
            run.up()
            for node in (1, 2):
                run.client(node, "--rate", 100)
            attack(run, name, 0.3, args.seed)  # first use of every path
            run.check_daemons()
            settled(run, None)
            base = Footprint(run.cluster, 1)
            said = attack(run, name, seconds, args.seed + 1)
            run.check_daemons()
            now = settled(run, base)
            run.finish()
            text = run.verdict(least=100)
            run.stop()
            if now.kib > base.kib + SLACK_KIB[vsrun.sanitized(args.build)]:
                raise vsrun.Failed(f"memory: before {base}; after {now}")
            return (f"{said}; {ROUND_TRIPS} round trips meanwhile; "
                    f"memory {base.kib} KiB before, {now.kib} KiB after; {text}")
    return act


def control_part(name):
    """The test of one attack on a service of the control plane."""
    def act(args):
        # Default timeouts: beside an attack a node may not run for half a second, and quorum would
        # be lost with it.
        with vsrun.Run(args.build, 2, quick=False, seed=args.seed, extra=QUORUM) as run:
            run.up()
            for node in (1, 2):
                run.client(node, "--rate", 100)
            ended(start(run, name, 0.3, args.seed), name)  # first use of every path
            run.check_daemons()
            settled(run, None)
            base = Footprint(run.cluster, 1)
            honest = os.path.join(os.path.dirname(os.path.abspath(__file__)), "honestcalls.py")
            asker = run.cluster.popen(1, [honest, "1"], env=run.kind.load_env(), text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT)
            said = ended(start(run, name, 20 if args.full else 1, args.seed + 1), name)
            answers = asker.communicate("", timeout=120)[0].strip()
            if asker.returncode != 0:
                raise vsrun.Failed(f"an honest client: {answers}")
            now = settled(run, base)
            run.check_daemons()
            run.finish()
            text = run.verdict(least=100)
            run.stop()
            if now.kib > base.kib + SLACK_KIB[vsrun.sanitized(args.build)]:
                raise vsrun.Failed(f"memory: before {base}; after {now}")
            return (f"{said}; {answers}; memory {base.kib} KiB before, {now.kib} KiB after; "
                    f"{text}")
    return act


def death_in_flood(args):
    """A node dies while clients of another one ask for more than can be answered."""
    with vsrun.Run(args.build, 2, seed=args.seed) as run:
        run.up()
        proc = start(run, "cmap-flood", 2 * DEATH_SECONDS, args.seed)
        time.sleep(1)  # so that all rings are full
        began = time.monotonic()
        run.cluster.kill(2)
        run.cluster.wait_ring([1], timeout=DEATH_SECONDS)
        took = time.monotonic() - began
        if proc.poll() is not None:
            raise vsrun.Failed(f"the flood has ended: {ended(proc, 'cmap-flood')}")
        proc.terminate()
        proc.communicate()
        run.check_daemons()
        return f"known after {took:.1f} s"


def settled(run, base):
    """Waits until the daemon has let go of the attacker: as base says, or (None) until its figures
    stand still. Returns the last footprint."""
    until = time.monotonic() + SETTLE_SECONDS
    last, same = Footprint(run.cluster, 1), 0
    while True:
        time.sleep(0.3)
        now = Footprint(run.cluster, 1)
        same = same + 1 if now.like(last) else 0
        if now.like(base) if base else same == SAME:
            return now
        if time.monotonic() > until:
            raise vsrun.Failed(f"something is left behind: before {base or last}; after {now}")
        last = now


def main():
    args = vsrun.arguments(__doc__)
    try:
        vsrun.parts(args, [(name, part(name)) for name in ATTACKS]
                    + [(name, control_part(name)) for name in CONTROL]
                    + [("death in a flood", death_in_flood)])
    except netns.NetnsError as e:
        raise SystemExit(str(e)) from e


if __name__ == "__main__":
    main()
