#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""With the same file and the same fault, clients fare no worse on Coronet than on Corosync.

Corosync drops a silent member after 6.6 s with two nodes, and 1.4 s later for each further one. The
faults of the short form end well before that, or well after.

--full has pauses and outages of one, some and all of 2 to 5 nodes, for 1 to 10 s; partitions, cuts
in steps, failing ports, broken and lossy paths, lost carriers, deaf nodes, saved guests, crashes
with a restart after 0 to 12 s, and crash loops; the time of a return; each option of votequorum;
and a timeout that differs on one node. Many rows also run on udpu, on udp and beside one Corosync.
"""

import functools
import signal

import harness  # noqa: F401
import faults
import harms
import rows
import voids
import vsrun
from checks import expect_equal
from faults import LONG
from guests import Guests
from hosts import ARBITER, Hosts
from rows import Row
from votes import TIE_BREAKER, device

LAST_MAN = "last_man_standing: 1\nwait_for_all: 1"


OPTIONS = [("two_node", 2, "two_node: 1"), ("wait_for_all", 3, "wait_for_all: 1"),
           ("last_man_standing", 4, LAST_MAN), ("auto_tie_breaker", 2, TIE_BREAKER),
           ("auto_tie_breaker", 4, TIE_BREAKER),
           ("last_man_standing and auto_tie_breaker", 4, f"{LAST_MAN}\n{TIE_BREAKER}"),
           ("allow_downscale", 3, "allow_downscale: 1\nexpected_votes_tracking: 1"),
           ("device ffsplit", 2, device("ffsplit")), ("device lms", 3, device("lms"))]

# A node that wakes after it was dropped must merge within half a second, or it gives up its quorum.
# Daemons without their real-time priority can wait longer than that for a CPU.
Woken = functools.partial(Row, shows="dropped", realtime=True)

# The longest come first.
CASES = [
    Row("case: auto_tie_breaker, two nodes are unplugged and return",
        faults.unplugged_in_turn(1, 4), 4, TIE_BREAKER, shows="dropped", short=True),
    Row("case: last_man_standing, two paths break", faults.broken_paths((1, 2), (3, 4)), 4,
        LAST_MAN, must_drop=2, short=True),
    Row("case: a program joins after a crash loop", faults.crash_loop(3), short=True),
    Row("case: with consensus, a port fails for 4.5 s of every 8", faults.outage((2,), 4.5, 6, 3.5),
        totem={"consensus": 4380}, short=True),
    Row("case: one node gets a longer token", faults.new_setting(3, token=30000), short=True),
    Row("case: one node is unplugged for 10 s", faults.outage((3,), 10), short=True),
    Row("case: all pause, and wake a second apart", faults.pause((1, 2, 3), 5, 1), short=True),
    Row("case: one node pauses for a snapshot", faults.pause((2,), 5), short=True),
    Row("case: the switch passes nothing for 3.3 s", faults.outage((1, 2, 3), 3.3), short=True),
    Row("case: one node gets a shorter token", faults.new_setting(3, token=1000)),
    Row("case: the first node gets a longer token", faults.new_setting(1, token=30000)),
    Woken("case: one node pauses until it is dropped", faults.pause((1,), 12)),
    Woken("case: a guest is saved until it is dropped", lambda hosts: hosts.save(3, 12),
          hosts=Guests),
    Woken("case: the first guest is saved until it is dropped", lambda hosts: hosts.save(1, 20), 5,
          hosts=Guests),
    Row("case: a guest is saved for 5 s", lambda hosts: hosts.save(2, 5), hosts=Guests),
    Row("case: one node pauses again and again", faults.pause((2,), 4, 2, times=6)),
    Woken("case: one node is dropped in a pause, again and again",
          faults.pause((2,), 12, 2, times=3)),
    Woken("case: two of five are dropped in a pause", faults.pause((1, 4), 15, 0.5), 5),
    Row("case: one cable fails again and again", faults.outage((2,), 3.3, times=5)),
    Row("case: a port fails for 2.5 s of every 4", faults.outage((2,), 2.5, 15, 1.5)),
    Row("case: one path breaks", faults.broken_paths((1, 2)), must_drop=1),
    Row("case: a path breaks that the token does not take", faults.broken_paths((1, 3)), 4),
    Row("case: such a path is lossy", faults.lossy_path(1, 3, 70), 4),
    Row("case: one node loses its carrier", faults.no_carrier((2,), 4)),
    Row("case: all nodes lose their carrier", faults.no_carrier((1, 2, 3), 4)),
    Row("case: all lose their carrier for long", faults.no_carrier((1, 2, 3), 15)),
    Row("case: one node is deaf", faults.deaf(1), void=voids.no_ring),
    Row("case: two_node, one node is deaf", faults.deaf(1), 2, "two_node: 1"),
    Row("case: last_man_standing, nodes go off in turn", faults.power_failure(5, 4, 3), 5,
        LAST_MAN),
    Row("case: two_node, a lasting partition", faults.partition((1,), 2 * LONG), 2, "two_node: 1",
        shows="two quorums [s]"),
    Row("case: with one node down, a daemon crashes and restarts", faults.crash_beside(3, 2),
        short=True),
    *(Woken(f"case: with a device, node {node} pauses until it is dropped",
            faults.pause((node,), 12), 2, device("ffsplit")) for node in (1, 2)),
    Row("case: a rolling restart", faults.rolling_restart(2, 3)),
    Row("case: on udpu, a reload follows a restart", faults.reload_after_restart(3),
        totem={"transport": "udpu", "config_version": 1}),
    *(Row(f"case: a host goes off, and a daemon {ends}",
          faults.restart_after_power_failure(5, 3, number), 5)
      for ends, number in (("restarts", signal.SIGTERM), ("crashes", signal.SIGKILL))),
    Row("case: two_node replaces the device",
        faults.device_replaced("two_node: 1\nwait_for_all: 0"), 2, device("ffsplit")),
    Row("case: beside a device, a node gets a vote by hand", faults.forced_quorum((2,), "-v", "2"),
        2, device("ffsplit"), totem={"transport": "udpu"}),
    Row("case: beside a device, a half expects fewer votes",
        faults.forced_quorum((3, 4), "-e", "3"), 4, device("ffsplit"), totem={"transport": "udpu"}),
    *(Row(f"case: beside a device, a node wakes, and its partner {state}",
          faults.wakes_beside_newcomer(state), 3, device("lms"), totem={"transport": "udpu"},
          reference="0.9.0") for state in ("has stopped", "is cut off", "has restarted")),
    Row("case: the arbiter is away", faults.outage((ARBITER,), LONG), 2, device("ffsplit")),
]

SHORT = ("case: a rolling restart [udpu]", "case: a rolling restart [udp]",
         "case: a rolling restart [udpu, one Corosync]",
         "case: a host goes off, and a daemon restarts [udpu, one Corosync]",
         "case: one node pauses for a snapshot [udp]",
         "case: the switch passes nothing for 3.3 s [one Corosync]",
         "restart: node 3 of 3, 2 s after a crash [udp]")
LONG_COPIES = (r"^(case|return: (after|majority)|restart: node 3).* \[udpu"
               r"|rolling|goes off|unplugged for|for a snapshot|passes nothing|node 3 of 3, [02] s")


def by_size():
    """Pauses and outages of one, some and all nodes, with a plain majority."""
    for n in (2, 3, 4, 5):
        yield Row(f"size {n}: a crash loop", faults.crash_loop(1), n)
        for count in sorted({1, (n + 1) // 2, n}):
            nodes = range(1, count + 1)
            for seconds in (1, 3, 5, 7, 10):
                yield Row(f"size {n}: pause of {count} for {seconds} s",
                          faults.pause(nodes, seconds, 0.5), n, realtime=seconds >= 7)
                yield Row(f"size {n}: outage of {count} for {seconds} s",
                          faults.outage(nodes, seconds), n)


class AnyGroup(Hosts):
    def group(self):
        return "application"


def by_restart():
    yield Row("restart: on udpu, a group that is not dlm's", faults.restart(3, 2), hosts=AnyGroup,
              totem={"transport": "udpu"})
    for seconds in faults.RESTARTS:
        for node in (1, 3):
            yield Row(f"restart: node {node} of 3, {seconds} s after a crash",
                      faults.restart(node, seconds), short=(node, seconds) == (1, 4))
    for option, n, quorum in OPTIONS:
        for seconds in (None, 2, 5) if "device" in quorum else (0, 5):
            when = "by the units" if seconds is None else f"{seconds} s"
            yield Row(f"restart: {option}, {n} nodes, {when} after a crash",
                      faults.restart(n, seconds), n, quorum)


def by_return():
    """A ring that has kept quorum takes a node back no sooner than on Corosync."""
    yield Row("return: after a clean stop", faults.timed_restart(3), shows="dropped")
    for option, n, quorum in (("majority", 3, ""), *OPTIONS):
        if option != "two_node":  # both sides have quorum, and sbd does not work without a disk
            yield Row(f"return: {option}, {n} nodes, after an outage",
                      faults.timed_return(n), n, quorum, shows="dropped")


def by_step():
    for n in (3, 5):
        for step in faults.STEPS:
            yield Row(f"steps, {n} nodes: cut off in {step} s", faults.cut_in_steps(n, step), n,
                      shows="dropped")


def by_option():
    for option, n, quorum in OPTIONS:
        every, half = range(1, n + 1), range(1, n // 2 + 1)
        for name, fault in {"one pauses": faults.pause((1,), 5),
                            "all pause": faults.pause(every, 5, 1),
                            "a short outage": faults.outage(every, 3.3),
                            "a short partition": faults.partition(half, 4),
                            "a long partition": faults.partition(half, LONG),
                            "a long outage of one": faults.outage((n,), LONG),
                            "a crash loop": faults.crash_loop(1)}.items():
            yield Row(f"option {option}, {n} nodes: {name}", fault, n, quorum)


def planted_harms():
    """The measures find each harm in a small history, and none in a harmless one."""
    def found(*later, killed=()):
        events = [event for node, text in enumerate(later, 1)
                  for event in harms.parse(node, f"0 quorum 1 4 1 2\n{text}\n")]
        return harms.worse(harms.measure(events, 1, 9, set(killed)), {})

    alone, told = "2 quorum 1 8 1", "told no quorum"
    expect_equal("a passing loss", found("2 quorum 0 4 1 2\n5 quorum 1 4 1 2"), [told])
    expect_equal("a restart", found(alone, "2 ended\n3 quorum 0 8 2", killed=[2]), [])
    expect_equal("a kill", found(alone, "2 ended", killed=[2]), [])
    expect_equal("a split", found("2 quorum 0 8 1"), ["split", told])
    expect_equal("a late quorum", found("2 quorum 0 8 1\n3 quorum 1 8 1"),
                 ["split", "dropped", told])
    expect_equal("a split brain", found(alone, "2 quorum 1 8 2"),
                 ["split", "dropped", "two quorums [s]"])
    for end, wanted in (("3 stopped", []), ("3 off", []), ("5 off", ["ran twice"]),
                        ("3 ended", ["ran twice"]), ("3 paused", ["ran twice"])):
        expect_equal(f"a takeover at 4, with `{end}`", found(f"0 started\n{end}", "4 started"),
                     wanted)
    log = "".join(f"Jan  2 03:04:05.678 {priority:7} [TOTEM ] The word crit is no priority.\n"
                  for priority in ("notice", "crit", "error", "emerg"))
    log += "Jan  2 03:04:05.678 crit    [TOTEM ] Split brain: node 1 reports a second quorum\n"
    expect_equal("critical lines, by the time of two quorums",
                 [harms.critical_lines(log, {"two quorums [s]": s}) for s in (0, 1, 2)], [3, 3, 2])
    for harm in ("critical lines", "rebooted", "killed as hung"):
        expect_equal(harm, [harms.worse({harm: n}, {harm: 1}) for n in (1, 2)], [[], [harm]])
    expect_equal("an early return", [harms.worse({harms.AWAY: s}, {harms.AWAY: 4}) for s in (2, 5)],
                 [[harms.AWAY], []])
    for delay in harms.DELAYS:
        expect_equal(delay, [harms.worse({delay: s}, {delay: 8}) for s in (1, 11, 16)],
                     [[], [], [delay]])
    writes = harms.parse(1, "0 wrote\n9 wrote\n13 wrote\n14 wrote\n")
    expect_equal("the longest wait", harms.longest_wait([writes, []], 10), 4)


if __name__ == "__main__":
    rows.run(vsrun.arguments(__doc__),
             list(rows.variants([*CASES, *by_restart(), *by_return(), *by_step(), *by_option(),
                                 *by_size()], SHORT, LONG_COPIES)), at_once=20,
             programs=("corosync-qdevice", "corosync-qnetd"),
             parts=[("planted harms", planted_harms)])
