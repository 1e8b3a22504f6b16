#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""GFS2 keeps its locks and its writers on Coronet wherever it does on Corosync: with the fencing of
dlm_controld, and with Pacemaker's.

--full has pauses, outages, a crash, a power failure, and a mount after a crash loop.
"""

import harness  # noqa: F401
import faults
import fenced
import gfs2
import rows
import vsrun
from rows import Row

ALL = (1, 2, 3)


def table():
    yield Row("dlm: a node mounts after a crash loop", faults.crash_loop(3), hosts=gfs2.Gfs2,
              late=(3,))
    yield Row("dlm: two_node, one pauses", faults.pause((2,), 5), 2, "two_node: 1", gfs2.Gfs2)
    for name, hosts in (("dlm", gfs2.Gfs2), ("dlm under Pacemaker", gfs2.PacemakerOverDlm)):
        for case, fault, shows in (
                ("the switch passes nothing", faults.outage(ALL, 3.3), ""),
                ("all pause, and wake a second apart", faults.pause(ALL, 5, 1), ""),
                ("one pauses", faults.pause((2,), 5), ""),
                ("one is cut off", faults.outage((3,), 2 * faults.LONG), "fenced"),
                ("one loses its power", faults.power_failure(1), "fenced"),
                ("a daemon crashes", faults.crash(3), "fenced")):
            yield Row(f"{name}: {case}", fault, hosts=hosts, shows=shows,
                      short=name == "dlm" and "switch" in case)


if __name__ == "__main__":
    args = vsrun.arguments(__doc__)
    fenced.need_root()
    rows.run(args, list(table()), at_once=2, programs=(*gfs2.PROGRAMS, "pacemakerd"))
