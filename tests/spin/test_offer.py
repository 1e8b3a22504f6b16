#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the model of a hot ring's offers (offer.pml) exhaustively with spin, and shows that
without each of its rules a message is delivered twice, out of order, or SAFE to only some."""

import sys

from verifier import check_cases

TWICE = "delivered&resent"
CASES = [("", None),
         ("WITHOUT=INVITATION", "frame==0"), ("WITHOUT=INVITATION RESEND", TWICE),
         ("WITHOUT=SAME_NUMBER", TWICE), ("WITHOUT=FRAME_FIRST", "numbered"),
         ("WITHOUT=DELIVER_OPEN", TWICE), ("WITHOUT=STAY_APART", TWICE),
         ("SAFE", None), ("SAFE WITHOUT=KEEP", "done&bound"), ("SAFE WITHOUT=KEEP_SENT", TWICE)]

if __name__ == "__main__":
    sys.exit(check_cases("offer", CASES, __doc__))
