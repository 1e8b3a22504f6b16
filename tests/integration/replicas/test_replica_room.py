#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Disks of the size that the manual asks for, under a client that sends as fast as it can.
It writes gigabytes; sim_load has the short form."""

import harness  # noqa: F401
import manual_steps
import vsrun
from checks import expect
from finite_disks import ROOM_MIB, STATE_MIB, Disks


def unpaced_client(args):
    with Disks(args) as g:
        g.start()
        expect(g.flood(2 * ROOM_MIB), "the writes stand still")
        g.kill(3)
        expect(g.flood(ROOM_MIB), "the writes stand still beside an absent replica")
        g.start(3)
        g.running[3].wait_ready(3)


def other_files_fill_the_disks(args):
    """They leave some room for the log, but none for a snapshot, and then go."""
    with Disks(args) as g:
        g.start()
        expect(g.flood(STATE_MIB // 4), "the writes stand still")
        g.admin(1, "snapshot", "--timeout=60", "ledger")
        g.leave_free(STATE_MIB // 2)
        expect(not g.flood(ROOM_MIB), "the disks do not fill")
        g.restore_room()
        expect(g.flood(STATE_MIB), "the group does not go on when its room is back")


def smaller_for_good(args):
    """The other files stay, and the manual's steps free the group."""
    with Disks(args) as g:
        g.start()
        expect(g.flood(STATE_MIB // 4), "the writes stand still")
        g.admin(1, "snapshot", "--timeout=60", "ledger")
        g.leave_free(STATE_MIB // 2)
        expect(not g.flood(ROOM_MIB), "the disks do not fill")
        manual_steps.follow(g, "Freeing disks that are full", manual_steps.REFERENCE)
        expect(g.flood(4), "the freed group stands still")


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("an unpaced client", unpaced_client),
                       ("other files fill the disks", other_files_fill_the_disks),
                       ("the disks are smaller for good", smaller_for_good)])


if __name__ == "__main__":
    main()
