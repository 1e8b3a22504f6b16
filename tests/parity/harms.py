# SPDX-License-Identifier: BSD-3-Clause
"""What users got during a fault, from the lines of witness.c, and when that is worse."""

import collections
import datetime
import itertools
import re

# The harms, each with the amount by which Coronet may exceed Corosync.
HARMS = {
    "split": 0,  # 1 if any node lost a member that the fault did not kill
    "dropped": 0,  # such members that a quorate ring went on without
    "told no quorum": 0,  # nodes that the fault did not kill, for however short a time
    "critical lines": 0,  # in the daemons' logs
    "fenced": 0,  # nodes
    "rebooted": 0,  # hosts, by sbd
    "ran twice": 0,  # 1 if the resource ran on two hosts at once
    "killed as hung": 0,  # daemons of Pacemaker, by pacemakerd
    "two quorums [s]": 1,  # without a common node; the clients are not told at one instant
    "no service": 0,  # times that no quorate node wrote, during a lasting fault
    "idle rings": 0,  # new rings while nothing happened
    "joined alone": 0,  # programs that saw none of their running peers; dlm cannot merge those
    "stuck": 0,  # nodes that run, and do not work again after the fault
}

# How long a dropped node takes to return, once it can. sbd spares a node that is back before
# its watchdog fires, although that node is being fenced. So here less is worse. Corosync's own
# times differ by a third, with the phase of knet's pings and of its JOINs.
AWAY, AWAY_SHARE = "away [s]", 2 / 3

# The times in which Coronet must not be much later. It may take LATE_FACTOR times as long as
# Corosync, and these seconds more. They cover the link delay after a crash and a hold-down, which
# have no counterpart in Corosync without knet.
WAIT, SETTLED, JOINED = "messages wait [s]", "settled after [s]", "joined after [s]"
DELAYS = {
    WAIT: 4,  # the longest gap between the messages of a node whose daemon ran throughout
    SETTLED: 5,  # from the fault's end to the last change of a ring or a quorum
    JOINED: 1.5,  # from a new daemon's first answer to its ring with all
}
LATE_FACTOR = 1.25

# How much later one side of a split is told of it than the other. Beside a deaf node Corosync forms
# both rings at once, but often tells the hearing node's clients one consensus timeout late. They
# keep their old quorum meanwhile, so that time belongs to Corosync's two quorums, if it has any.
TOLD_LATE = "told late [s]"

# From an outage until the node's quorum device misses an echo of its arbiter. The node delivers
# nothing until then, on either daemon. The device asks at an interval, so that takes one or two of
# them, as the play's boot decides. Coronet's messages may wait longer by as much as its device has
# taken longer, up to one interval [s].
NO_ECHO, ECHO_INTERVAL = "device gives up after [s]", 8

# From the last notice of a ring or a quorum until a host is switched off. If that ends two quorums,
# they last as long as Pacemaker and its agent take, which varies with the host's load and disk.
# Coronet's may last longer by as much as fencing has taken longer, up to this bound [s].
FENCING, FENCING_SPREAD = "fencing takes [s]", 3

# Beside the kinds of witness.c, the resource logs "started" and "stopped". The test notes "paused",
# "resumed", "ended" for a daemon, and "off" for its host.
Event = collections.namedtuple("Event", "time node kind numbers")


def parse(node, text):
    """The events in the whole lines of a witness."""
    return [Event(float(time), node, kind, tuple(map(int, numbers)))
            for time, kind, *numbers in map(str.split, text.split("\n")[:-1])]


def critical_lines(log, figures):
    """How many lines of a daemon's log have the priority `crit`, or a higher one.

    The report of a split brain is no harm if the clients' figures confirm it."""
    confirmed = figures.get("two quorums [s]", 0) > HARMS["two quorums [s]"]
    return sum(not (confirmed and "Split brain:" in text)
               for text in re.findall(r"^\w+ +\d+ [\d:.]+ (?:crit|alert|emerg) (.*)", log, re.M))


def measure(events, begin, end, killed, crashed=frozenset()):
    """The figures of membership, quorum and the resource between two times.

    killed: the nodes whose loss is the fault itself. crashed: those whose daemon starts anew,
    and so without quorum."""
    figures = collections.Counter()
    members, quorate, paused, dropped = {}, set(), set(), set()
    told, active = set(), set()
    lost = collections.defaultdict(set)
    events = sorted(events, key=lambda event: event.time)
    for (time, node, kind, numbers), until in zip(events, [e.time for e in events[1:]] + [end]):
        if kind == "quorum":
            present = set(numbers[2:])
            if time >= begin:
                lost[node] = (lost[node] | members.get(node, set())) - present - killed
                told |= set() if numbers[0] else {node}
            members[node] = present
            quorate = quorate | {node} if numbers[0] else quorate - {node}
            figures["split"] |= bool(lost[node])
            dropped |= lost[node] if numbers[0] else set()
        elif kind == "ended":
            members.pop(node, None)
            lost.pop(node, None)
            quorate.discard(node)
        elif kind in ("paused", "resumed"):
            paused ^= {node}
        elif kind in ("started", "stopped", "off"):
            active = active | {node} if kind == "started" else active - {node}
            figures["ran twice"] |= len(active) > 1
        seconds = max(until - max(time, begin), 0)
        if any(members[a].isdisjoint(members[b])
               for a, b in itertools.combinations(quorate - paused, 2)):
            figures["two quorums [s]"] += seconds
        if set(members) - paused - quorate - killed:
            figures["a node without quorum [s]"] += seconds
    figures["dropped"] = len(dropped)
    figures["told no quorum"] = len(told - killed - crashed)
    return figures


def longest_wait(writes, begin):
    """The longest gap that ends after `begin`. writes: a list of events for each node."""
    return max((after.time - before.time for events in writes
                for before, after in itertools.pairwise(events) if after.time > begin), default=0)


def told_late(events, begin):
    """From the first to the last node's first notice of a ring or a quorum after `begin`."""
    first = {}
    for event in sorted(events, key=lambda event: event.time):
        if event.kind == "quorum" and event.time > begin:
            first.setdefault(event.node, event.time)
    return max(first.values(), default=0) - min(first.values(), default=0)


def fencing(events, begin):
    """From the last notice until the first host is off after `begin`; 0 without either."""
    off = min((e.time for e in events if e.kind == "off" and e.time > begin), default=0)
    return off - max((e.time for e in events if e.kind == "quorum" and begin < e.time < off),
                     default=off)


def no_echo(log, begin):
    """From `begin` to the first echo that a device's log reports as missed since; 0 if none.

    The log has whole seconds of the local time, and no year."""
    start = datetime.datetime.fromtimestamp(int(begin))
    delays = ((datetime.datetime.strptime(clock, "%H:%M:%S") - start).seconds
              for clock in re.findall(r"([\d:]{8}) error +Server didn't send echo reply", log))
    return min((delay for delay in delays if delay < 3600), default=0)


def takeover(events, node, n_nodes):
    """The times from the others' first ring without the node to what then happens, if it does."""
    def first(kind, is_own, test=lambda *_: True):
        return min((event.time for event in events if event.kind == kind
                    and (event.node == node) == is_own and test(*event.numbers)), default=None)

    left = first("quorum", False, lambda quorate, _, *ring: quorate and node not in ring)
    times = {"own ring": first("quorum", True, lambda _, __, *ring: 2 * len(ring) <= n_nodes),
             "reboot": first("off", True), "start elsewhere": first("started", False)}
    return {f"until {name} [s]": time - left for name, time in times.items() if left and time}


def worse(coronet, corosync, early_by=0):
    """The harms of which Coronet has more. A return that is early_by seconds sooner is none."""
    if both := corosync.get("two quorums [s]"):
        if coronet.get(FENCING) and corosync.get(FENCING):
            both += min(max(coronet[FENCING] - corosync[FENCING], 0), FENCING_SPREAD)
        corosync = corosync | {"two quorums [s]": both + corosync.get(TOLD_LATE, 0)}
    if coronet.get(NO_ECHO) and corosync.get(NO_ECHO):
        later = min(max(coronet[NO_ECHO] - corosync[NO_ECHO], 0), ECHO_INTERVAL)
        coronet = coronet | {WAIT: coronet.get(WAIT, 0) - later}
    more = [harm for harm, margin in HARMS.items()
            if coronet.get(harm, 0) > corosync.get(harm, 0) + margin]
    more += [delay for delay, margin in DELAYS.items()
             if coronet.get(delay, 0) > corosync.get(delay, 0) * LATE_FACTOR + margin]
    away = corosync.get(AWAY, 0)
    return more + [AWAY] * (coronet.get(AWAY, 0) < min(away * AWAY_SHARE, away - early_by))


def describe(figures):
    return ", ".join(f"{name} {round(value, 1):g}" for name, value in sorted(figures.items())
                     if round(value, 1)) or "nothing"
