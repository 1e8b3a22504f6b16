#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the models of durable replicas (durable.pml, founding.pml, direct.pml) exhaustively with
spin, and shows that without each of their rules a write is lost or repeated, or a read is stale."""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile

FOLDER = os.path.dirname(os.path.abspath(__file__))

# Bounds beside the model's defaults. FIRST_SET=3 begins with two replicas, which the third joins.
GROWS = "FIRST_SET=3 CHANGES=1 WRITES=0 LOG_MAX=4"
SHRINKS = "CHANGES=2 WRITES=0 LOST_DISKS=0 LOG_MAX=4"
# A created group of one grows, and then a disk falls back.
CREATED = "RISING_EPOCHS FIRST_SET=1 CHANGES=1 LOST_DISKS=0 ELECTIONS=2 LOG_MAX=4"
DIRECT_GROWS = "DIRECT FIRST_SET=1 CHANGES=2 WRITES=1"
DIRECT_READS = "DIRECT READS=1 WRITES=1"
SHORT = ("", "FOUNDING", "DIRECT", DIRECT_READS)
LONG = ("ELECTIONS=2 CHANGES=2 LOG_MAX=4", "ELECTIONS=2 " + GROWS,
        "RISING_EPOCHS CHANGES=1 WRITES=0", CREATED + " REBOOTS=1", CREATED + " BACKUPS=1",
        DIRECT_GROWS,
        GROWS, "LOG_MAX=4 WRITES=2", "CHANGES=1 WRITES=0 LOG_MAX=4", SHRINKS,
        "RISING_EPOCHS LOST_DISKS=0 BACKUPS=1", DIRECT_READS + " CHANGES=1")

# Each rule, and bounds within which its absence shows.
RULES = {
    "STRICT_PROMISE": "",
    "SYNC_BEFORE_ANSWERING": "",
    "LEAVING_OLD_EPOCH": "",
    "LATEST_EPOCH": "RISING_EPOCHS LOST_DISKS=0 LOG_MAX=4 WRITES=2",
    "REGULAR_CONFIGURATION": "",
    "MAJORITY": "",
    "FIRST_ENTRY": "RISING_EPOCHS ELECTIONS=4 LOST_DISKS=0 WRITES=0",
    "SYNC_BEFORE_PUBLISHING": "",
    "EQUAL_LOG": "",
    "KEEPING_EQUAL_ENTRIES": "",
    "MARK": "",
    "REPAIR_BEFORE_UNMARKING": "",
    "MAJORITY_DURING_CHANGE": GROWS,
    "FLAG_ON_NEW_SET": "RISING_EPOCHS CHANGES=1 WRITES=0",
    "LATEST_SET": SHRINKS,
    "SINGLE_CHANGE": "CHANGES=1 WRITES=0 LOST_DISKS=0",
    "COMMITTED_CHANGE": SHRINKS,
    "COMMITTED_FIRST_ENTRY": "RISING_EPOCHS FIRST_SET=3 " + SHRINKS,
    "SYNCED_SETS": CREATED + " REBOOTS=1",
    "KNOWN_COMMIT": CREATED + " BACKUPS=1",
    "ALL_FOUNDERS": "FOUNDING",
    "EMPTY_FOUNDERS": "FOUNDING",
    "KNOWN_VOTERS": "FOUNDING",
    "END_AT_PROMISE": "DIRECT",
    "NEXT_SUBMISSION": "DIRECT",
    "NEXT_MESSAGE": "DIRECT",
    "EPOCH_OF_MESSAGE": "DIRECT",
    "SET_OF_POSITION": DIRECT_GROWS,
    "COMMIT_UP_TO_HEAD": DIRECT_GROWS,
    "READ_AT_HEAD": DIRECT_READS,
    "READ_ECHO": DIRECT_READS,
}
# One rule for each of SHORT, to show that a fault can be found within those bounds.
SHORT_RULES = ("SYNC_BEFORE_ANSWERING", "ALL_FOUNDERS", "END_AT_PROMISE", "READ_ECHO")


def search(settings, optimize):
    """Explores every state, or up to the first error. Returns the error or None, and the count."""
    name = next((m for m in ("founding", "direct") if m.upper() in settings.split()), "durable")
    model = os.path.join(FOLDER, name + ".pml")
    with tempfile.TemporaryDirectory() as folder:
        def run(*command):
            return subprocess.run(command, cwd=folder, check=True, text=True,
                                  stdout=subprocess.PIPE).stdout

        run("spin", *("-D" + s for s in settings.split()), "-a", model)
        run("gcc", optimize, "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=8000", "-o", "pan", "pan.c")
        out = run("./pan", "-n", "-w22")
    error = re.search(r"^pan:1: (.*)", out, re.M)
    if error is None and re.search("not completed|too small|out of memory", out):
        sys.exit(f"{settings}: the search is incomplete:\n{out}")
    return error and error[1], re.search(r"(\S+) states, stored", out)[1]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="(not used)")
    parser.add_argument("--full", action="store_true", help="every rule, and wider bounds")
    parser.add_argument("--only", choices=list(RULES), action="append", help="only this rule")
    args = parser.parse_args()
    if shutil.which("spin") is None:
        print("spin is not installed")
        return 77
    failed = False
    for bounds in () if args.only else SHORT + LONG * args.full:
        error, states = search(bounds, "-O1")
        print(f"all rules, {bounds or 'default bounds'}: {error or 'safe'}; {states} states",
              flush=True)
        failed |= error is not None
    for rule in args.only or (RULES if args.full else SHORT_RULES):
        error, states = search(f"WITHOUT_{rule} {RULES[rule]}", "-O0")
        lost = error is not None and re.match(r"assertion violated \(+acknowledged", error)
        print(f"without {rule}: {'unsafe' if lost else f'FAILED: {error}'}; {states} states",
              flush=True)
        failed |= not lost
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
