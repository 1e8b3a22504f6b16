#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A `coronet replica` command that fails has no effect, or says which it may have."""

import itertools
import os
import shutil
import subprocess

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect
from differing import OwnLedgers, check, flip
from replica_tool import replica, sample


def fails(g, verb, *argv):
    """Returns the message of a command that must fail."""
    done = g.coronet(1, "replica", verb, "--timeout=1", "ledger", *argv)
    expect(done.returncode == 2, str(done))
    return done.stderr


def trust(args):
    """Replica 3 differs, and is first stopped and then hung."""
    with OwnLedgers(args, rate=200) as g:
        g.start()
        g.working(writes=250)
        g.kill(3)
        flip(os.path.join(g.disk(3), "own"), 800)
        g.start(3)
        g.whole()
        check(args, g.cluster, 1, "3: DIFFERS")
        g.waits(3, ledger.DIFFERS)
        g.kill(3)
        said = [fails(g, "trust", "3")]
        g.start(3)
        g.waits(3, ledger.DIFFERS)
        g.freeze(3)
        vsrun.wait_for(lambda: "unresponsive" in g.coronet(1, "groups").stdout, 60, "3 reports")
        said.append(fails(g, "trust", "3"))
        g.freeze(3, on=False)
        g.fresh_replicas()
        g.waits(3, ledger.DIFFERS)
        expect(all("nothing is changed" in text for text in said), str(said))
        g.admin(1, "trust", "--timeout=60", "ledger", "3")
        g.whole()


def hung_replicas(args):
    """They find the requests when they wake up."""
    with ledger.Ledgers(args, rate=100) as g:
        g.start()
        g.whole()
        g.freeze(*g.nodes)
        for argv in ("remove", "3"), ("add", "4"), ("snapshot",), ("upgrade",):
            expect("may still take effect" in (said := fails(g, *argv)), f"{argv}: {said}")


def failing_disk(args):
    """Each sync of a command fails in turn."""
    def describe(path):
        return subprocess.run([tool, "replica", "verify", path], capture_output=True, text=True,
                              check=False).stdout

    tool = f"{args.build}/apps/coronet/coronet"
    for argv in ("recover", "--yes"), ("convert",), ("create", "ledger"):
        n_changed = 0
        for call in "fsync", "fdatasync":
            for count in itertools.count(1):
                path = sample()
                if argv[0] == "create":
                    shutil.rmtree(path)
                before = describe(path)
                done = subprocess.run(
                    ["strace", "-o/dev/null", f"-einject={call}:error=EIO:when={count}+",
                     tool, "replica", *argv, path], capture_output=True, text=True, check=False,
                    env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"})
                if done.returncode == 0:
                    break
                expect(done.returncode == 2, str(done))
                n_changed += (is_changed := describe(path) != before)
                expect(not is_changed or " may " in done.stderr, f"a silent effect: {done}")
        expect(n_changed > 0, f"no failure of {argv} came late enough to have an effect")
        replica(args, "verify", path)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [(part.__name__, part) for part in (trust, hung_replicas, failing_disk)])
