#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Debian's Pacemaker fences no more nodes on Coronet than on Corosync, and keeps its resource.

--full has pauses, outages and a crash, also with two_node, auto_tie_breaker and the device;
crashes with a restart after 0 to 12 s, also beside Corosync; and a start on a node that is held
down.
"""

import functools

import harness  # noqa: F401
import faults
import fenced
import rows
import vsrun
from votes import TIE_BREAKER, device

Row = functools.partial(rows.Row, hosts=fenced.Pacemaker)

SHORT = ("Pacemaker, 3 nodes: another daemon crashes, and restarts after 1 s [udp]",
         "Pacemaker, Corosync on 1: node 3 crashes for 1 s [udpu]")
LONG_COPIES = r"3 nodes: (.* after [012] s|one is cut off) \[udpu?\]"


class Weighted(fenced.Pacemaker):
    heavy = 2


def table():
    # The last crash earns a hold-down of 48 s. pacemakerd waits about 25 s for a daemon.
    yield Row("Pacemaker starts on a node that is held down", faults.crash_loop(3, 7, 0), late=(3,),
              totem={"patience": "short"})
    for name, n, quorum in (("3 nodes", 3, ""), ("two_node", 2, "two_node: 1"),
                            ("auto_tie_breaker", 4, TIE_BREAKER), ("device", 2, device("ffsplit"))):
        every = range(1, n + 1)
        for case, fault, shows in (
                ("all pause, and wake a second apart", faults.pause(every, 5, 1), ""),
                ("one pauses", faults.pause((1,), 5), ""),
                ("the switch passes nothing", faults.outage(every, 3.3), ""),
                ("one is cut off", faults.outage((n,), 2 * faults.LONG), "fenced"),
                ("a daemon crashes", faults.crash(n), "fenced")):
            yield Row(f"Pacemaker, {name}: {case}", fault, n, quorum, shows=shows,
                      short=n == 3 and case == "one pauses")
    for case, fault in faults.restarts_under_pacemaker():
        yield Row(f"Pacemaker, 3 nodes: {case}", fault,
                  short=case == "the DC's daemon crashes, and restarts after 2 s")
    for case, fault in faults.restarts_under_pacemaker((None, 2, 5, 12)):
        yield Row(f"Pacemaker, device: {case}", fault, 2, device("ffsplit"),
                  short=case == "another daemon crashes, and restarts by the units")
    for name, n, quorum, totem in (
            ("two_node", 2, "two_node: 1", {}), ("token 1000", 3, "", {"token": 1000}),
            ("quorum alone", 2, "two_node: 1\nwait_for_all: 0", {})):
        for case, fault in faults.restarts_under_pacemaker((1,)):
            yield Row(f"Pacemaker, {name}: {case}", fault, n, quorum, totem=totem)
    yield Row("Pacemaker, the node with most votes crashes for 1 s",
              faults.restart_of_newcomer(2, 1), 2, hosts=Weighted, late=(2,))
    for old in ((1, 2), (1,)):
        for seconds in (1, 2, 4):
            yield Row(f"Pacemaker, Corosync on {' and '.join(map(str, old))}: node 3 crashes for "
                      f"{seconds} s", faults.restart_of_newcomer(3, seconds), not_upgraded=old,
                      late=(3,))


if __name__ == "__main__":
    args = vsrun.arguments(__doc__)
    fenced.need_root()
    rows.run(args, list(rows.variants(table(), SHORT, LONG_COPIES)), at_once=8,
             programs=("pacemakerd", "crm_mon", "corosync-qdevice", "corosync-qnetd"))
