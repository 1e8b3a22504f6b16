# SPDX-License-Identifier: BSD-3-Clause
"""Native members (group_member.c) in a cluster, and the rules for what they write down."""

import collections
import os
import subprocess

import vsrun

GROUP = "native"
VOTEQUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"

View = collections.namedtuple("View", "position quorate safe confirms members joined left")
# view: the last one before it.
Message = collections.namedtuple("Message", "position sender confirmed length text view")


class Member:
    """A group_member on a node."""

    def __init__(self, run, nodeid, group=GROUP):
        self.nodeid = nodeid
        self.name = None
        self.events = []
        self.view = None
        path = os.path.join(run.cluster.dir, f"member-{nodeid}-{len(os.listdir(run.cluster.dir))}")
        program = os.path.join(run.build, "tests", "integration", "group_member")
        with open(path, "w", encoding="ascii") as out:
            self.proc = run.cluster.popen(nodeid, [program, group], stdin=subprocess.PIPE,
                                          stdout=out)
        self.path, self.offset = path, 0

    def read(self):
        """Takes in the complete lines that are new."""
        with open(self.path, "rb") as f:
            f.seek(self.offset)
            text = f.read().rpartition(b"\n")[0]
        self.offset += len(text) + bool(text)
        for w in (line.split(" ") for line in text.decode().splitlines()):
            if w[0] == "S":
                self.name = w[1]
            elif w[0] == "V":
                lists = [tuple(x.split(",")) if x != "-" else () for x in w[6:]]
                self.view = View((int(w[1]), int(w[2])), *(x == "1" for x in w[3:6]), *lists)
                self.events.append(self.view)
            else:
                self.events.append(Message((int(w[1]), int(w[2])), w[3], w[4] == "1", int(w[5]),
                                           w[6], self.view))

    def messages(self):
        return [e for e in self.events if isinstance(e, Message)]

    def reach(self, n_members, quorate, safe=True, n_messages=100):
        """Waits for such a view, and so many messages in it."""
        def there():
            self.read()
            return (self.view and len(self.view.members) == n_members and
                    (self.view.quorate, self.view.safe) == (quorate, safe) and
                    self.view not in self.events[-n_messages:])
        vsrun.wait_for(there, 60, lambda: f"node {self.nodeid}: no view of {n_members} members "
                       f"with quorate={quorate}, safe={safe}; the last is {self.view}")

    def end(self):
        self.proc.stdin.close()
        status = self.proc.wait(60)
        self.read()
        return status


def need(holds, member, event, rule):
    if not holds:
        raise vsrun.Unsafe(f"node {member.nodeid}: {rule}: {event}")


def check_stream(m):
    """One member's events."""
    members, last, serials = None, (0, 0), {}
    for e in m.events:
        need(e.position > last, m, e, "positions do not grow")
        last = e.position
        if isinstance(e, View):
            if members is None:
                need((e.joined, e.left) == ((m.name,), ()), m, e, "not its own join")
            else:
                need(set(e.left) <= members and set(e.members) ==
                     members - set(e.left) | set(e.joined), m, e, "changes do not add up")
            members = set(e.members)
            serials = {k: v for k, v in serials.items() if k not in e.left}
        elif e.text[:1] in ("A", "S"):
            serial = int(e.text[1:])
            need(serial > serials.get(e.sender, -1), m, e, "out of its sender's order")
            serials[e.sender] = serial
    own = [int(e.text[1:]) for e in m.messages() if e.sender == m.name]
    need(own == list(range(len(own))), m, "", "own messages are missing")


def check_confirmed(m):
    """In a view that confirms, every SAFE message is confirmed, up to a transitional
    configuration, which only a new ring follows. No other message is."""
    unconfirmed = None
    for e in m.events:
        if isinstance(e, View):
            need(unconfirmed is None or e.position[0] > unconfirmed.position[0] or not e.confirms,
                 m, unconfirmed, "not confirmed in a regular configuration")
            need(not e.confirms or e.quorate and e.safe, m, e, "confirms without quorum or SAFE")
            unconfirmed = None
        elif not e.view.confirms or e.text[:1] == "A":
            need(not e.confirmed, m, e, "wrongly confirmed")
        elif e.confirmed:
            need(unconfirmed is None, m, unconfirmed, "a gap among the confirmed")
        elif e.text[:1] == "S":
            unconfirmed = e


def check_pair(a, b):
    """What two members have in common."""
    places = {(e.sender, e.text): e.position for e in b.messages()}
    views = {(e.position, e.members): e for e in b.events if isinstance(e, View)}
    for e in a.events:
        if isinstance(e, View):
            other = views.get((e.position, e.members), e)
            need(other[:5] == e[:5], a, e, f"node {b.nodeid} has {other}")
            continue
        place = places.get((e.sender, e.text))
        need(place in (None, e.position), a, e, f"node {b.nodeid} has it at {place}")
        if e.confirmed and b.name in e.view.members and e.position < b.events[-1].position:
            need(place is not None, a, e, f"confirmed, and node {b.nodeid} never got it")
            need((e.view.position, e.view.members) in views, a, e.view, f"not at {b.nodeid}")


def verdict(members):
    """Ends the members and checks their events. Returns a summary."""
    for m in members:
        m.end()
    for m in members:
        check_stream(m)
        check_confirmed(m)
        for other in members:
            if other is not m:
                check_pair(m, other)
    got = [e for m in members for e in m.messages()]
    late = [e for e in got if e.text[:1] == "S" and e.view.confirms and not e.confirmed]
    return (f"{len(got)} deliveries, {sum(e.confirmed for e in got)} confirmed, {len(late)} SAFE "
            "ones in transitional configurations")
