# SPDX-License-Identifier: BSD-3-Clause
"""What a run of ./quickstart may take, and what it must print."""

import os
import re

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Timeouts for a run that hangs [s].
RUN_SECONDS = 180


def compares(text, label):
    """Whether the output has the table of this transport beside kernel UDP."""
    return re.search(rf"{label} +kernel UDP +ratio\n(.*( +[1-9][\d,.]*){{2}} +[\d.]+\n){{5}}"
                     r" *64 KiB, encrypted .*( +[\d,.]+){3}\n", text)
