#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the model of the quorum leases (lease.pml) exhaustively with spin, and shows that each
rule is needed, mostly to end a second quorum in time."""

import argparse
import pathlib
import re
import shutil
import sys

from verifier import FOLDER, is_as_expected

ROOT = pathlib.Path(FOLDER).parents[1]

# Each rule, and the faults under which its absence shows.
RULES = {"WAITING": "", "WITHDRAWAL": "", "FRESHNESS": "", "RUNNING_TIME": "PAUSES",
         "SHORTENING": "MIXED", "MEMBERS_ONLY": "MIXED",
         "WAIVER": "", "CROSSING": "", "OLD_MEMBERS": "ALONE",
         "OUTVOTING": "RESTARTS", "CLAIM": "OUTSIDER", "LOST_CLAIM": "OUTSIDER",
         "MERGE_GRACE": "MERGES", "MERGED_RING": "MERGES",
         "DEVICE_VOTE": "DEVICE", "FORCED_QUORUM": "DEVICE"}
# The rules whose absence breaks another assertion than the bound on two quorums.
ASSERTIONS = {"FORCED_QUORUM": "has_device"}

# The model, its settings, and how the assertion begins that must fail; None: it is safe.
# Each rule is removed in turn, and the same faults are safe with it.
SHORT_CASES = [*(("lease", faults, None) for faults in sorted(set(RULES.values()))),
               *(("lease", f"WITHOUT={rule} {faults}", ASSERTIONS.get(rule, "overlap"))
                 for rule, faults in RULES.items())]
CASES = [*SHORT_CASES,
         *(("lease", f"{grantor} RESTARTS SLOW PAUSES MIXED", None)
           for grantor in ("ALONE", "OUTSIDER")),
         ("lease", "MERGES RESTARTS SLOW PAUSES", None)]


def have_the_same_rules():
    """Whether the source's paragraphs, the manual's table and the model name exactly RULES."""
    places = {"dataplane/detector/choice/lease*.c": r"^ \* ([A-Z_]{5,})[.,] ",
              "docs/internals/protocol.md": r"^\| ([A-Z_]+) \| (?:grantor|holder) \|",
              "tests/spin/lease.pml": r"\bRULE\(([A-Z_]+)\)"}
    good = True
    for files, pattern in places.items():
        text = "".join(path.read_text(encoding="utf-8") for path in ROOT.glob(files))
        if odd := set(re.findall(pattern, text, re.M)) ^ set(RULES):
            print(f"FAILED: {files} and this script differ in the rules {sorted(odd)}")
            good = False
    return good


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="(not used)")
    parser.add_argument("--full", action="store_true", help="also all faults at once")
    args = parser.parse_args()
    if shutil.which("spin") is None:
        print("spin is not installed")
        return 77
    cases = CASES if args.full else SHORT_CASES
    return int(sum(not is_as_expected(*case) for case in cases) != 0
               or not have_the_same_rules())


if __name__ == "__main__":
    sys.exit(main())
