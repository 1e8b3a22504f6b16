#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the model of a hot ring's offers (offer.pml) exhaustively with spin, and shows that
without each of its rules a message is delivered twice, or out of order."""

import argparse
import shutil
import sys

from verifier import is_as_expected

TWICE = "delivered&resent"
# The settings, and how the assertion begins that must fail; None: it is safe.
CASES = [("", None),
         ("WITHOUT=INVITATION", "frame==0"), ("WITHOUT=INVITATION RESEND", TWICE),
         ("WITHOUT=SAME_NUMBER", TWICE), ("WITHOUT=FRAME_FIRST", "numbered"),
         ("WITHOUT=DELIVER_OPEN", TWICE), ("WITHOUT=STAY_APART", TWICE)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", help="(not used)")
    parser.add_argument("--full", action="store_true", help="(the same)")
    parser.parse_args()
    if shutil.which("spin") is None:
        print("spin is not installed")
        return 77
    return int(sum(not is_as_expected("offer", *case) for case in CASES) != 0)


if __name__ == "__main__":
    sys.exit(main())
