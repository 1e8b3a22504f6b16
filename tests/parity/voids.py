# SPDX-License-Identifier: BSD-3-Clause
"""Plays of the reference that are no measure for Coronet, as their own figures show.

Each function gets the figures of such a play. It returns None, or the cause in words and the
figures that the cause has kept low, as they are in a usual play. A row names one as its `void`.
"""


def no_ring(figures):
    """On udpu the JOINs of a deaf node can keep the other Corosyncs from completing any ring. In a
    cut in steps each can form a ring of one, and the policy suicide then reboots them all."""
    if figures.get("no service") and not figures.get("dropped"):
        return ("Corosync has formed no working ring",
                {"split": 1, "dropped": 1, "told no quorum": 1})
    return None
