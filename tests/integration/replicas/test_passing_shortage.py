#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Other files fill disks of the size that the manual asks for, and then go. sim_load has more
variants, in virtual time."""

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect
from finite_disks import STATE_MIB, Disks


def shortage(args, restarts):
    with Disks(args) as g:
        g.start()
        g.run_short()
        if restarts:
            g.kill(*g.nodes)
            g.start()
            vsrun.wait_for(g.is_full, 60, "the replicas do not say that their disks are full")
        g.restore_room()
        for node in g.nodes:
            g.running[node].wait("with room", lambda s: s["reason"] != str(ledger.DISK_FULL))
        expect(g.flood(STATE_MIB + 20), "the group does not go on when its room is back")


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("the replicas run on", lambda a: shortage(a, False)),
                       *[("the replicas restart", lambda a: shortage(a, True))] * args.full])


if __name__ == "__main__":
    main()
