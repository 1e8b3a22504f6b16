# SPDX-License-Identifier: BSD-3-Clause
"""The options of votequorum that rows share: the tie breaker and the quorum device."""

import harness  # noqa: F401
import netns
from hosts import ARBITER

TIE_BREAKER = "auto_tie_breaker: 1"


def device(algorithm, more=""):
    votes = "votes: 1\n" if algorithm == "ffsplit" else ""
    return (f"device {{\nmodel: net\n{votes}{more}net {{\nhost: {netns.PREFIX}.{ARBITER}\n"
            f"algorithm: {algorithm}\ntls: off\n}}\n}}")
