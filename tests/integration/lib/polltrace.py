# SPDX-License-Identifier: BSD-3-Clause
"""Judges what strace wrote of a poll thread that spins over DPDK. Used by test_dpdk_silence.py and,
in the guest, by tests/vm/test_dpdk.py."""

import re

# Calls that are not made for a packet: wake-ups of the control thread and of a client that has
# emptied its ring, as each does at its start and at its end. A device's look at its link is none of
# this thread's business.
RARE = re.compile(r'write\(\d+, "(\\\d+){8}", 8\)|sendto\(\d+, "\\\d+", 1, MSG_DONTWAIT|futex\(')
# A transmit burst over a packet socket: the packets lie in its ring.
BURST = re.compile(r"sendto\(\d+, NULL, 0, MSG_DONTWAIT, NULL, 0\)")
# strace let go of a thread in the middle of its last call, and does not know all of it.
CUT = re.compile(r"(write|sendto|futex)\(.* <detached \.\.\.>$")


def judge(calls, messages, bursts):
    """What the calls were, as text; ValueError if there are more than the rare ones, and one a
    transmit burst. messages: ordered meanwhile."""
    calls = [c for c in calls if not CUT.match(c)]
    sent = [c for c in calls if BURST.match(c)]
    rare = [c for c in calls if RARE.match(c)]
    others = [c for c in calls if not BURST.match(c) and not RARE.match(c)]
    if others:
        raise ValueError(f"{len(others)} calls of other kinds, as {others[:5]}")
    if len(sent) > bursts:
        raise ValueError(f"{len(sent)} calls for {bursts} transmit bursts")
    if len(rare) * 100 > messages:
        raise ValueError(f"{len(rare)} rare calls in {messages} messages, as {rare[:5]}")
    return f"{len(sent)} calls to send, {len(rare)} others, {bursts} bursts"
