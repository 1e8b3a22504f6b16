# SPDX-License-Identifier: BSD-3-Clause
"""Replicas whose state a test can damage, and the check that finds the difference."""

import os

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect

WAITS = "it waits for a majority"


def check(args, cluster, status, *phrases, group="ledger", timeout=60):
    """A check that has met an election, as after a stall, is run again if it has found nothing."""
    def has_met_no_election():
        runs.append(done := cluster.run(1, [os.path.join(args.build, "apps", "coronet", "coronet"),
                                            "replica", "check", f"--timeout={timeout}", group],
                                        check=False))
        return (done.returncode != 2 or WAITS not in done.stdout
                or any(WAITS in phrase for phrase in phrases))

    runs = []
    vsrun.wait_for(has_met_no_election, 120, lambda: f"the replicas keep waiting: {runs[-1]}")
    done = runs[-1]
    expect(done.returncode == status and all(p in done.stdout + done.stderr for p in phrases),
           f"not status {status} and {phrases}: {done}")


def flip(path, offset):
    with open(path, "r+b") as f:
        os.pwrite(f.fileno(), bytes([os.pread(f.fileno(), 1, offset)[0] ^ 1]), offset)


class OwnLedgers(ledger.Ledgers):
    """The directory that the manual moves holds both the replica's files and the program's."""

    def directory(self, node):
        return self.disk(node)

    def launch(self, node, **options):
        os.makedirs(self.disk(node), exist_ok=True)
        return super().launch(node, own=True, dir=super().directory(node), **options)
