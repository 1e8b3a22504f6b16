#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the model of SAFE messages in a hot ring (safe.pml) exhaustively with spin, and shows that
without each of its rules a message is confirmed that a member lacks, or lacks one before it."""

import sys

from verifier import check_cases

RULES = ("HOLDER_HAS_ALL", "NO_GAP", "OWN_ARU", "OFFER_IS_NO_ACK", "OPEN_IS_LATE")
CASES = [("N=3", None), ("N=2 FRAMES=3", None),
         *((f"WITHOUT={rule}", "all_have") for rule in RULES)]

if __name__ == "__main__":
    sys.exit(check_cases("safe", CASES, __doc__))
