# SPDX-License-Identifier: BSD-3-Clause
"""What a run of ./quickstart may take, and what it must print."""

import os
import re

ROOT = os.path.abspath(f"{__file__}/../../../..")
# Timeouts for a run that hangs [s].
RUN_SECONDS = 180


def compares(text, label):
    """Whether the output has one table, with this transport beside kernel UDP."""
    figures = r" +2( +(0\.)?[1-9][\d,.]*){5} +[\d,.]+\n"
    return text.count("[MB/s]") == 1 and re.search(
        rf"\[MB/s\]\n +kernel UDP{figures}(.+\n)* +{label}{figures}", text)
