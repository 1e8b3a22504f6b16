#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Judges traces of vsclient: do they, taken together, show virtual synchrony?

Called by the integration tests (check()), by hand on a directory of traces, and by test_vscheck.py,
which shows that each rule can fail. It knows nothing of the daemon: only what its clients saw.

A trace is cut into sections, one a ring, named by the totem configuration change that opens it. Two
clients *moved together* from ring R to ring W if both saw R, then W, and neither was told in
between that the other's node had gone. The rules, each named in what check() returns:

  corrupt    every message arrives as it was sent, and was accepted from its sender
  twice      no client gets a message twice
  order      there is one order of all messages that no client contradicts
  gap        while a sender is a member without interruption none of its messages is left out
  same       clients that moved together from R to W saw the same messages and the same changes of
             the group in R, in the same order; a client that left, or died while its daemon lived,
             saw the beginning of what the others saw
  self       a client that ended in order got back all that was accepted from it
  safe       a SAFE message that a client saw in a regular configuration is seen by all who
             survived that configuration
  members    each change of the group follows from the one before; whoever sends is a member; who
             has left hears no more; reasons make sense; all agree on the members of a ring
  end        every client ended in order, lost its daemon, or was killed on purpose

usage: vscheck.py [--fault SECONDS]... [--token MS] TRACE...
Exit status 0: all rules hold. 1: the violations are printed.
"""

import argparse
import collections
import contextlib
import gc
import os
import sys

JOIN, LEAVE, NODEDOWN, NODEUP, PROCDOWN = 1, 2, 3, 4, 5
# Violations that are reported of one rule; there may be thousands with one cause.
SHOWN = 5

Event = collections.namedtuple("Event", "kind t key safe")
Change = collections.namedtuple("Change", "members left joined")
Ring = collections.namedtuple("Ring", "rep seq members")


@contextlib.contextmanager
def without_gc():
    """Pauses Python's cycle collector. A trace becomes millions of tuples without a cycle, and the
    collector would search them again and again while they are made."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


class Section:
    """What one client saw in one ring."""

    def __init__(self, ring, begin_t, joined_here):
        self.ring = ring
        self.begin_t = begin_t
        self.events = []
        self.joined_here = joined_here  # begins with the client's own join, or precedes it
        self.next = None                # the ring behind it; None: the trace ends here
        self.end_t = None               # when that was told

    def left(self, match):
        """Index of the first change whose left list has a matching entry; None: there is none."""
        for i, e in enumerate(self.events):
            if e.kind == "C" and any(match(entry) for entry in e.key.left):
                return i
        return None


class Log:
    """One trace."""

    @without_gc()
    def __init__(self, path, told_on=False):
        """told_on: its daemon is a Corosync, which goes on to tell a process that has left of
        changes of the group: they are no part of what the group agrees on."""
        self.name = os.path.basename(path)
        self.me = None
        self.sent = {}
        self.safe = set()
        self.events = []
        self.bad = []
        self.end = None
        with open(path, encoding="ascii") as f:
            for line in f:
                if line.endswith("\n"):  # the last one of a client that was killed may be cut
                    self._record(line.split())
        self.n_until_left = self._until_left()
        if told_on:
            del self.events[self.n_until_left:]
        self.sections = self._sections()

    def _record(self, w):
        kind, t = w[0], int(w[1])
        if kind == "H":
            self.me = (int(w[2]), int(w[3]))
        elif kind == "S":
            self.sent[int(w[2])] = t
            if w[4] == "1":
                self.safe.add(int(w[2]))
        elif kind == "M":
            key = (int(w[2]), int(w[3]), int(w[4]))
            if w[7] != "1":
                self.bad.append(key)
            self.events.append(Event("M", t, key, w[6] == "1"))
        elif kind == "C":
            parts = [tuple(tuple(int(x) for x in p.split(".")) for p in part.split(",") if p)
                     for part in w[2].split("|")]
            self.events.append(Event("C", t, Change(*parts), False))
        elif kind == "T":
            ring = Ring(int(w[2]), int(w[3]), tuple(int(x) for x in w[4].split(",")))
            self.events.append(Event("T", t, ring, False))
        elif kind == "E":
            self.end = " ".join(w[2:])

    def _until_left(self):
        """How many events there are up to and with the own leave."""
        for n, e in enumerate(self.events):
            if e.kind == "C" and (*self.me, LEAVE) in e.key.left:
                return n + 1
        return len(self.events)

    def _sections(self):
        result, current = [], None
        for e in self.events:
            if e.kind != "T":
                if current is None:
                    current = Section(None, e.t, True)
                if e.kind == "C" and any(j[:2] == self.me for j in e.key.joined):
                    # Nothing of the group comes before the own join, only rings.
                    for section in (*result, current):
                        section.joined_here = True
                current.events.append(e)
            elif current is not None and current.ring is None:
                current.ring = e.key  # the ring in which the join was: told right after it
                result.append(current)
            elif current is None or current.ring != e.key:
                if current is not None:
                    current.next = e.key
                    current.end_t = e.t
                current = Section(e.key, e.t, False)
                result.append(current)
        return result

    def messages(self):
        return [e.key for e in self.events if e.kind == "M"]


class Check:
    """All rules over a set of logs."""

    def __init__(self, logs, faults=(), token_ms=1000, killed=(), stalls=()):
        self.logs = [log for log in logs if log.me is not None]
        self.faults = sorted(int(t * 1e6) for t in faults)
        self.stalls = [(int(begin * 1e6), int(end * 1e6)) for begin, end in stalls]
        self.gap_us = token_ms * 800
        self.killed = set(killed)
        self.found = collections.OrderedDict()
        self.sections = [{s.ring: s for s in log.sections} for log in self.logs]

    def report(self, rule, text):
        self.found.setdefault(rule, []).append(text)

    @without_gc()
    def run(self):
        self.rings()
        for log in self.logs:
            self.end(log)
            self.corrupt(log)
            self.twice(log)
            self.self_delivery(log)
            self.members(log)
        self.order()
        for i in range(len(self.logs)):
            for j in range(len(self.logs)):
                if i < j:
                    self.pair(i, j)
                if i != j:
                    self.safe(i, j)
        return [f"{rule}: {text}" for rule, texts in self.found.items()
                for text in texts[:SHOWN] + ([f"... and {len(texts) - SHOWN} more"]
                                             if len(texts) > SHOWN else [])]

    # --- rules about one log -------------------------------------------------------------------

    def end(self, log):
        if log.end not in ("done", "dead") and log.me[1] not in self.killed:
            self.report("end", f"{log.name}: ended with {log.end}")

    def corrupt(self, log):
        for key in log.bad:
            self.report("corrupt", f"{log.name}: message {key} is damaged")
        senders = {other.me: other for other in self.logs}
        for e in log.events:
            if e.kind != "M":
                continue
            sender = senders.get(e.key[:2])
            # A client that was killed may not have written down its latest.
            if sender is None or (e.key[2] not in sender.sent and sender.end in ("done", "dead")
                                  and e.key[2] <= max(sender.sent, default=0)):
                self.report("corrupt", f"{log.name}: message {e.key} was never sent")
            elif sender.end == "done" and e.key[2] not in sender.sent:
                self.report("corrupt", f"{log.name}: message {e.key} was never accepted")

    def twice(self, log):
        for key, n in collections.Counter(log.messages()).items():
            if n > 1:
                self.report("twice", f"{log.name}: message {key} came {n} times")

    def self_delivery(self, log):
        if log.end != "done":
            return
        back = {key[2] for key in log.messages() if key[:2] == log.me}
        missing = sorted(set(log.sent) - back)
        if missing:
            self.report("self", f"{log.name}: {len(missing)} own messages did not come back, "
                                f"the first is {missing[0]}")

    def members(self, log):
        now, latest = None, {}
        for e in log.events[log.n_until_left:]:
            if e.kind != "T":
                self.report("members", f"{log.name}: {e.key} after its own leave")
        for e in log.events:
            if e.kind == "M":
                sender, seq = e.key[:2], e.key[2]
                if now is None or sender not in now:
                    self.report("members", f"{log.name}: {e.key} comes from a process that is no "
                                           "member")
                if sender in latest and seq > latest[sender] + 1:
                    self.report("gap", f"{log.name}: {sender} jumps from {latest[sender]} to {seq}")
                if sender in latest and seq <= latest[sender]:
                    self.report("order", f"{log.name}: {sender} goes back from {latest[sender]} to "
                                         f"{seq}")
                latest[sender] = seq
            elif e.kind == "C":
                now = self.change(log, now, e.key)
                for entry in e.key.left + e.key.joined:
                    latest.pop(entry[:2], None)
            elif log.me[0] not in e.key.members or e.key.rep not in e.key.members:
                self.report("members", f"{log.name}: ring {e.key} without its own node")

    def change(self, log, now, change):
        members = set(change.members)
        left = {entry[:2] for entry in change.left}
        joined = {entry[:2] for entry in change.joined}
        for entry in change.left:
            if entry[2] not in (LEAVE, NODEDOWN, PROCDOWN):
                self.report("members", f"{log.name}: {entry} left for a reason that is none")
        for entry in change.joined:
            if entry[2] not in (JOIN, NODEUP):
                self.report("members", f"{log.name}: {entry} joined for a reason that is none")
        if list(change.members) != sorted(members):
            self.report("members", f"{log.name}: members are not in order: {change.members}")
        if now is None:
            if log.me not in joined:
                self.report("members", f"{log.name}: the first change is not its own join")
        elif members != (now - left) | joined or not left <= now or joined & now:
            self.report("members", f"{log.name}: {sorted(now)} does not become {sorted(members)} "
                                   f"by {change.left} leaving and {change.joined} joining")
        return members

    # --- rules about all logs together ---------------------------------------------------------

    def rings(self):
        known = {}
        for log in self.logs:
            for e in log.events:
                if e.kind == "T":
                    ident = (e.key.rep, e.key.seq)
                    if known.setdefault(ident, e.key.members) != e.key.members:
                        self.report("members", f"{log.name}: ring {ident} is {e.key.members}, "
                                               f"elsewhere {known[ident]}")

    def order(self):
        """One total order exists if and only if the order "comes next in some log" has no cycle."""
        follows, waits = collections.defaultdict(set), collections.Counter()
        seen = set()
        for log in self.logs:
            messages = list(dict.fromkeys(log.messages()))
            seen.update(messages)
            for a, b in zip(messages, messages[1:]):
                if b not in follows[a]:
                    follows[a].add(b)
                    waits[b] += 1
        ready = [m for m in seen if waits[m] == 0]
        done = 0
        while ready:
            m = ready.pop()
            done += 1
            for n in follows[m]:
                waits[n] -= 1
                if waits[n] == 0:
                    ready.append(n)
        if done != len(seen):
            rest = sorted(m for m in seen if waits[m] > 0)
            self.report("order", f"{len(rest)} messages have no place in one order, such as "
                                 f"{rest[:4]}")

    def pair(self, i, j):
        a_log, b_log = self.logs[i], self.logs[j]
        for ring, a in self.sections[i].items():
            b = self.sections[j].get(ring)
            if b is None:
                continue
            both = self.common(a_log, a, b_log, b)
            if both is None:
                continue
            what, a_events, b_events = both
            for n, (x, y) in enumerate(zip(a_events, b_events)):
                if x != y:
                    self.report("same", f"{a_log.name} and {b_log.name}, ring {ring.rep}.{ring.seq}"
                                        f" ({what}): event {n} of {len(a_events)} and "
                                        f"{len(b_events)} is {x} here, {y} there")
                    break
            else:
                if what != "beginning" and len(a_events) != len(b_events):
                    longer = max(a_events, b_events, key=len)
                    self.report("same", f"{a_log.name} and {b_log.name}, ring {ring.rep}.{ring.seq}"
                                        f" ({what}): {len(a_events)} and {len(b_events)} events; "
                                        f"only one has {longer[min(len(a_events), len(b_events))]}")

    def common(self, a_log, a, b_log, b):
        """The parts of two sections of one ring that must be the same; None: nothing need be."""
        a_events = [e[2] for e in a.events]
        b_events = [e[2] for e in b.events]
        # The later join of the two is where their common time begins.
        if a.joined_here and a_events and a_events[0] in b_events:
            b_events = b_events[b_events.index(a_events[0]):]
        elif b.joined_here and b_events and b_events[0] in a_events:
            a_events = a_events[a_events.index(b_events[0]):]
        elif a.joined_here or b.joined_here:
            return None  # one had left before the other came, or they were apart
        if a.next is not None and a.next == b.next:
            if (a.left(lambda x: x[0] == b_log.me[0] and x[2] == NODEDOWN) is None
                    and b.left(lambda x: x[0] == a_log.me[0] and x[2] == NODEDOWN) is None):
                return "moved together", a_events, b_events
            return None
        # Whose end does the other one see here? Up to there they must agree.
        for x, y, x_log, swap in ((a_events, b_events, a_log, False),
                                  (b_events, a_events, b_log, True)):
            for n, key in enumerate(y):
                if isinstance(key, Change) and any(
                        entry[:2] == x_log.me and entry[2] in (LEAVE, PROCDOWN)
                        for entry in key.left):
                    whole = x_log.end == "done"
                    y_part = y[:n + 1] if whole else y[:min(n, len(x))]
                    what = "left" if whole else "beginning"
                    return (what, y_part, x) if swap else (what, x, y_part)
        return None

    def safe(self, i, j):
        """What i saw as SAFE in a regular configuration j must have, if j survived it."""
        a_log, b_log = self.logs[i], self.logs[j]
        for ring, a in self.sections[i].items():
            b = self.sections[j].get(ring)
            if b is None or (b.next is None and b_log.end != "done"):
                continue
            have = {e.key for e in b.events if e.kind == "M"}
            in_group = not b.joined_here
            for n, e in enumerate(a.events):
                if e.kind == "C":
                    in_group = b_log.me in e.key.members
                elif in_group and e.safe and e.key not in have and self.is_regular(a, n):
                    self.report("safe", f"{a_log.name} saw {e.key} in ring {ring.rep}.{ring.seq}, "
                                        f"{b_log.name} did not")

    def is_regular(self, section, n):
        """True if the n-th event was certainly delivered before the transitional configuration: the
        trace ends in this ring, no fault had happened yet, or the ring stood still behind it for
        nearly a token timeout."""
        if section.next is None:
            return True
        t = section.events[n].t
        begin = section.events[0].t
        # A fault behind the end of the ring has nothing to do with its end.
        first = next((f for f in self.faults if begin <= f <= section.end_t), None)
        if first is not None and t < first:
            return True
        behind = [e.t for e in section.events[n:] if e.kind == "M"]
        # Silence up to the next ring counts if it is the first: a later one may be that of a
        # synchronisation, which follows the transitional configuration. So may one with a stall,
        # since the end of a daemon costs no silence before it.
        if not (self.stood_still([section.begin_t, *(e.t for e in section.events[:n + 1])])
                or any(t <= end and start <= section.end_t for start, end in self.stalls)):
            behind.append(section.end_t)
        return self.stood_still(behind)

    def stood_still(self, times):
        """True if nearly a token timeout lies between two neighbours of these times."""
        return any(y - x > self.gap_us for x, y in zip(times, times[1:]))


@without_gc()
def check(paths, faults=(), token_ms=1000, killed=(), told_on=(), stalls=()):
    """All violations in these traces, as lines of text; none: the rules hold.

    faults: when faults began [s, CLOCK_MONOTONIC]. token_ms: the ring's token timeout. killed: pids
    of clients that were killed on purpose. told_on: paths of clients of a Corosync (Log).
    stalls: (begin, end) of each stall of the host or a daemon, as `faults`."""
    return Check([Log(p, p in told_on) for p in paths], faults, token_ms, killed, stalls).run()


def check_unfinished(paths):
    """The violations in the traces of a run that broke off, of the rules that need no end."""
    return [line for line in check(paths) if line.startswith(("twice", "order", "gap"))]


def summary(paths):
    """One line on what the traces hold."""
    logs = [Log(p) for p in paths]
    delivered = sum(len(log.messages()) for log in logs)
    rings = {s.ring for log in logs for s in log.sections}
    safe = sum(len(log.safe) for log in logs)
    sent = sum(len(log.sent) for log in logs)
    return (f"{len(logs)} clients sent {sent} messages ({safe} safe) and got {delivered}, "
            f"in {len(rings)} rings")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--fault", type=float, action="append", default=[])
    parser.add_argument("--token", type=int, default=1000)
    parser.add_argument("trace", nargs="+")
    args = parser.parse_args()
    found = check(args.trace, args.fault, args.token)
    print("\n".join(found + [summary(args.trace)]))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
