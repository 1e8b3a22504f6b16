#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Under watchdog-only sbd no resource runs twice, and no more hosts reboot than on Corosync.

The resource takes a minute to stop. --full has no-quorum-policy stop and suicide: a short outage,
and cuts in steps of 0 to 9 s on three and five nodes. It has crashes with a restart after 0 to
12 s, also with a slow watchdog and with a quorum device, and a clean stop with a restart.
"""

import signal

import harness  # noqa: F401
import faults
import fenced
import rows
import sbd
import voids
import vsrun
from rows import Row
from votes import device

# By then the host that is cut off has rebooted, and its resource runs elsewhere [s].
TAKEOVER = 30

SHORT = ("slow watchdog, 3 nodes: another daemon crashes, and restarts after 2 s [udpu]",)
LONG_COPIES = r"^(stop|slow watchdog), 3 nodes: (.* after [12] s|a plain cut) \[udpu?\]"


def cut(name, n, step, hosts=sbd.Sbd, **more):
    how = f"a cut in steps of {step} s" if step else "a plain cut"
    return Row(f"{name}: {how}", faults.cut_in_steps(n, step, TAKEOVER), n, hosts=hosts,
               shows="rebooted", **more)


def table():
    for hosts in (sbd.Suicide, sbd.Sbd):
        yield Row(f"{hosts.policy}, 3 nodes: the switch passes nothing for 3.3 s",
                  faults.outage((1, 2, 3), 3.3), hosts=hosts, short=hosts is sbd.Suicide)
    for n in (3, 5):
        for step in faults.STEPS:
            yield cut(f"stop, {n} nodes", n, step, short=(n, step) == (3, 7.5))
        for step in (0, 7.5):
            yield cut(f"suicide, {n} nodes", n, step, sbd.Suicide,
                      void=voids.no_ring if step else None)
    # With either daemon, chance decides whether sbd reboots after a restart at 2 or 3 s.
    for case, fault in faults.restarts_under_pacemaker((0, 1, 4, 6, 7, 10, 12)):
        yield Row(f"stop, 3 nodes: {case}", fault, hosts=sbd.Sbd)
    for case, fault in faults.restarts_under_pacemaker((2, 4, 12)):
        yield Row(f"slow watchdog, 3 nodes: {case}", fault, hosts=sbd.Slow,
                  short=case == "another daemon crashes, and restarts after 2 s")
    for case, fault in faults.restarts_under_pacemaker((None, 7, 10, 12)):
        # sbd trusts no device that may take longer than the watchdog.
        yield Row(f"slow watchdog, device: {case}", fault, 2,
                  device("ffsplit", "timeout: 4000\nsync_timeout: 8000\n"), hosts=sbd.Slow)
    # A node that stops is fenced at once. If it is back before its watchdog fires, chance decides
    # on either daemon whether the resource runs twice, so test_daemons.py compares the time away.
    for case, fault in faults.restarts_under_pacemaker((12,), signal.SIGTERM):
        yield Row(f"slow watchdog, 3 nodes: {case}", fault, hosts=sbd.Slow, shows="rebooted")
    yield Row("stop, 4 nodes: a path breaks that the token does not take",
              faults.broken_paths((1, 3)), 4, hosts=sbd.Sbd)


if __name__ == "__main__":
    args = vsrun.arguments(__doc__)
    fenced.need_root()
    rows.run(args, list(rows.variants(table(), SHORT, LONG_COPIES)), at_once=4,
             programs=("pacemakerd", "crm_mon", "sbd", "corosync-qdevice", "corosync-qnetd"))
