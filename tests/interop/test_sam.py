#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The simple availability manager, beside that of Debian's corosync: one program whose parts use
every function, every policy, the keys of a process and quorum, is run with either library on a ring
of its kind; what it prints, its exit status and the keys it leaves must be the same."""

import os
import re
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402

CTL = "corosync-cmapctl"
QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
ALONE = ("uninitialised", "initialised", "registered", "negative-interval", "quit-started",
         "quit-killed", "restart", "restart-not-started", "finalized-started", "large-data",
         "timeout", "timeout-quit", "warn-set-by-child", "callback", "callback-stopped",
         "cmap-no-daemon", "quorum-no-daemon")
KEYS = ("cmap-restart", "cmap-quit", "cmap-failed")


class Side:
    """A ring of two nodes of one kind, and the program with its library."""

    def __init__(self, kind, program):
        self.kind, self.program = kind, program
        self.cluster = netns.Cluster({1: kind, 2: kind}, totem={"token": 1000}, extra=QUORUM)

    def __enter__(self):
        self.cluster.__enter__()
        return self

    def __exit__(self, *exc):
        self.cluster.__exit__(*exc)

    def popen(self, part):
        return self.cluster.popen(1, [self.program, part], stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, env=self.kind.load_env())

    def ended(self, p):
        try:
            out, _ = p.communicate(timeout=60)
        except subprocess.TimeoutExpired as e:
            p.kill()
            raise vsrun.Failed(f"{self.kind.name}: {p.args[-1]} does not end") from e
        return f"{out}status {p.returncode}\n"

    def keys(self):
        """The keys of processes, without what differs from run to run; deleted afterwards."""
        run = self.cluster.run(1, [CTL, "resources.process."], check=False,
                               env=self.kind.load_env())
        self.cluster.run(1, [CTL, "-D", "resources.process."], check=False,
                         env=self.kind.load_env())
        text = re.sub(r"process\.\d+", "process.PID", run.stdout)
        return re.sub(r"(last_updated \(u64\) = )[1-9]\d*", r"\1TIME", text)

    def until(self, p, text):
        """Reads what the program prints, up to a line."""
        out = ""
        while True:
            line = p.stdout.readline()
            out += line
            if line in (text + "\n", ""):
                return out

    def without_daemon(self):
        procs = [(part, self.popen(part)) for part in ALONE]
        return {part: self.ended(p) for part, p in procs}

    def with_keys(self):
        self.cluster.start()
        self.cluster.wait_ring([1, 2])
        return {part: self.ended(self.popen(part)) + self.keys() for part in KEYS}

    def with_quorum(self):
        out = {}
        for part in ("quorum-quit", "quorum-restart"):
            p = self.popen(part)
            seen = self.until(p, "quorate")
            self.cluster.kill(2)
            if part == "quorum-restart":
                seen += self.until(p, "instance 2")
                until = time.monotonic() + 60
                while "waiting for quorum" not in self.cluster.run(
                        1, [CTL, "resources.process."], check=False,
                        env=self.kind.load_env()).stdout:
                    if time.monotonic() > until:
                        raise vsrun.Failed(f"{self.kind.name}: it does not wait for quorum")
                    time.sleep(0.1)
                self.cluster.start(2)
            seen += self.ended(p)
            out[part] = seen + self.keys()
            self.cluster.start(2)
            self.cluster.wait_ring([1, 2])
        # A program that begins without quorum, and gets it.
        self.cluster.kill(2)
        self.cluster.wait_ring([1])
        p = self.popen("quorum-late")
        seen = self.until(p, "instance 1")
        self.cluster.start(2)
        out["quorum-late"] = seen + self.ended(p) + self.keys()
        return out


def observe(kind, program):
    with Side(kind, program) as side:
        return {**side.without_daemon(), **side.with_keys(), **side.with_quorum()}


def same(theirs, ours):
    """Corosync's supervisor dies of SIGPIPE where its child ends after it has waited for quorum: it
    answers twice. Ours ends as it should; what came before must be equal."""
    if "status -13" in theirs:
        return theirs.split("status")[0] == ours.split("status")[0]
    return theirs == ours


def compare(args):
    program = os.path.join(args.build, "tests", "interop", "samcalls")
    theirs = observe(netns.Corosync(), program)
    ours = observe(netns.Coronet.of_build(args.build), program)
    if failed := [case for case in theirs if not same(theirs[case], ours[case])]:
        raise vsrun.Failed("\n".join(f"{case} on corosync:\n{theirs[case]}on coronet:\n{ours[case]}"
                                     for case in failed))
    return f"{len(theirs)} cases"


def main():
    args = vsrun.arguments(__doc__)
    if not os.path.exists("/usr/sbin/corosync") or not os.path.exists("/usr/sbin/" + CTL):
        print("Debian's corosync is not installed")
        return 77
    return vsrun.parts(args, [("every policy, on both daemons", compare)])


if __name__ == "__main__":
    sys.exit(main())
