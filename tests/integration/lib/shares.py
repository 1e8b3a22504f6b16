# SPDX-License-Identifier: BSD-3-Clause
"""Judges whether a part fails more often than its key `sometimes` in known_failures.txt allows.

After a failure of the listed kind the part is played again, up to PLAYS_MAX plays in all:

- It is within its share as soon as at most that share of its plays have failed.
- It fails too often once so many plays have failed that a part which fails at exactly the listed
  share would get there with a probability below FALSE_ALARM. If too few plays are left for that,
  it is within its share.

So a part that always fails is never within its share. It takes 8 plays to tell that from 10 %,
12 from 25 %, and 19 from 60 %.
"""

import json
import math
import os
import re

# tests/run sets it for a script that has such entries: a JSON list of [regular expression for the
# names of parts, regular expression for the failure, share].
VARIABLE = "CORONET_TEST_SOMETIMES"
PLAYS_MAX = 20
FALSE_ALARM = 0.001


def listed(name, failure):
    """The share of this part's plays that may fail in this way; None if that is not listed."""
    return next((share for names, fails, share in json.loads(os.environ.get(VARIABLE, "[]"))
                 if re.fullmatch(names, name) and re.fullmatch(fails, failure)), None)


def limit(share):
    """The fewest failures in PLAYS_MAX plays that are too many."""
    def at_least(failed):
        return sum(math.comb(PLAYS_MAX, n) * share**n * (1 - share)**(PLAYS_MAX - n)
                   for n in range(failed, PLAYS_MAX + 1))

    return next((n for n in range(PLAYS_MAX) if at_least(n) < FALSE_ALARM), PLAYS_MAX)


def is_within(share, failed, played):
    """True or False once these plays decide it, and None until then."""
    if failed >= limit(share):
        return False
    if failed <= share * played or failed + PLAYS_MAX - played < limit(share):
        return True
    return None
