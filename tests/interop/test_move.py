#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A running cluster moves from Corosync to Coronet, node by node, and back, while its clients send.

Three nodes run Debian's corosync. One after the other is stopped in order and started as coronetd,
with the same corosync.conf and the same state directory; when all three are, the same way back.
What must hold:

  - after each step there is one ring of three, with SAFE delivery only if all are coronetd;
  - at the clients of the nodes that a step does not touch nothing is lost: neither the connection,
    nor the membership, nor the quorum, nor a message, and no timeout is waited for;
  - all traces together have one order, and no message is damaged, repeated or missing.

The same with Pacemaker and a resource on top, on the file that pcs writes: knet, aes256 and sha256.
After each step all nodes are online for all nodes, and the resource runs once.

Over multicast a corosync discards a leave that waits when the token comes. If the logs show that
both other nodes did, they rightly wait for their timeouts: such steps are counted and excused.
"""

import collections
import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import knetfiles  # noqa: E402
import machines  # noqa: E402
import mixed_merge as merge  # noqa: E402
import netns  # noqa: E402
import pacemaker_cluster  # noqa: E402
import quorum_section  # noqa: E402
import vscheck  # noqa: E402
import vsrun  # noqa: E402

NODES = (1, 2, 3)
# Arguments of the clients of each node: messages of many packets, and short ones among them.
CLIENTS = (("--max", 60000, "--rate", 80), ("--max", 400, "--rate", 200))
# Times over and back; how long the ring is left alone after each change [s].
ROUNDS = {False: 1, True: 5}
PAUSE = {False: 0.7, True: 4}

# A node's daemon was replaced between two times [us]; others: clients of the other nodes;
# discarded: its leave was, by all of them; logs: what they logged meanwhile.
Step = collections.namedtuple("Step", "node kind begin end others discarded timeouts logs")


class Move:
    """A cluster on its way, and what it has been through."""

    def __init__(self, run, pause):
        self.run, self.pause = run, pause
        self.steps = []
        self.watches = []

    def join(self, nodeid):
        """Starts the clients of a node whose daemon has come, and waits until they take part."""
        new = [self.run.client(nodeid, *args) for args in CLIENTS]
        path = os.path.join(self.run.cluster.dir, f"quorum-{len(self.watches)}-node{nodeid}")
        with open(path, "w", encoding="ascii") as out:
            self.run.cluster.popen(nodeid, [sys.executable, quorum_section.CALLS, "watch"],
                                   self.run.cluster.nodes[nodeid].kind.load_env(), stdout=out)
        self.watches.append(path)
        for c in new:
            vsrun.wait_for(c.got, 60, f"a client of node {nodeid} gets nothing")
        vsrun.wait_for(lambda: not any(lost_quorum(path)), 60,
                       lambda: " ".join(lost_quorum(path)))

    def stop(self, nodeid):
        """Ends the daemon of a node in order."""
        ended = self.run.cluster.stop(nodeid)
        if ended != {nodeid: 0}:
            raise vsrun.Failed(f"the old daemon ended with {ended[nodeid]}")

    def start(self, nodeid):
        """Starts it again."""
        self.run.cluster.start(nodeid)

    def there_and_back(self, kinds):
        """Every node becomes each of these kinds in turn. Returns a line on what was seen."""
        for n in NODES:
            self.join(n)
        for kind in kinds:
            for n in NODES:
                try:
                    self.replace(n, kind)
                except (vsrun.Failed, netns.NetnsError) as e:
                    raise vsrun.Failed(f"node {n} becomes {kind.name}: {e}") from e
        self.run.finish()
        return self.judge()

    def replace(self, nodeid, kind):
        """Ends the daemon of a node in order and starts one of this kind on the same files."""
        cluster, begin = self.run.cluster, time.monotonic()
        others = [c for c in self.run.running() if c.nodeid != nodeid]
        logged = {n: len(cluster.log_text(n)) for n in NODES if n != nodeid}
        timeouts = sum(map(self.run.timeouts, logged))
        self.stop(nodeid)
        self.run.wait([n for n in NODES if n != nodeid])
        time.sleep(self.pause)
        cluster.nodes[nodeid].kind = kind
        self.start(nodeid)
        self.run.wait(list(NODES))
        self.join(nodeid)
        time.sleep(self.pause)
        running = self.run.running()
        if len(others) != len(CLIENTS) * (len(NODES) - 1) or not set(others) <= set(running):
            raise vsrun.Failed("a client of another node has lost its connection")
        if len(running) != len(CLIENTS) * len(NODES):
            raise vsrun.Failed("a client did not notice that its daemon had ended")
        logs = {n: cluster.log_text(n)[since:] for n, since in logged.items()}
        discarded = all("Discarding LEAVE message during flush" in log for log in logs.values())
        self.steps.append(Step(nodeid, kind.name, begin * 1e6, time.monotonic() * 1e6, others,
                               discarded, sum(map(self.run.timeouts, logged)) - timeouts, logs))
        self.check_safe()

    def check_safe(self):
        """Failed unless each coronetd says whether SAFE is in effect: only among its like."""
        cluster = self.run.cluster
        ours = [n for n in NODES if isinstance(cluster.nodes[n].kind, netns.Coronet)]
        wanted = f"runtime.coronet.safe (u8) = {int(len(ours) == len(NODES))}"
        for n in ours:
            said = cluster.run(n, ["corosync-cmapctl", "-g", "runtime.coronet.safe"],
                               env=cluster.nodes[n].kind.load_env()).stdout.strip()
            if said != wanted:
                raise vsrun.Failed(f"node {n} says '{said}', not '{wanted}'")

    def judge(self):
        """Failed with what must not be; else a line on what was seen."""
        logs = {c.path: vscheck.Log(c.path) for c in self.run.clients}
        check = vscheck.Check(logs.values(), self.run.faults, self.run.token_ms)
        bad = rules_beside_corosync(check)
        # Nobody comes with clients that had been elsewhere: no allowance is needed.
        bad += [f"node {x.receiver} misses messages of node {x.sender} in ring {x.ring}: "
                f"{x.seqs[:8]}" for x in merge.losses(list(logs.values()))]
        if bad:
            raise vsrun.Unsafe("\n".join(bad[:20]))
        bad = [text for path in self.watches for text in lost_quorum(path)]
        longest = 0
        for number, step in enumerate(self.steps, 1):
            stop = 0
            for c in step.others:
                events = [e for e in logs[c.path].events if step.begin <= e.t < step.end]
                bad += [f"{logs[c.path].name}: {text}" for text in lost_members(events, step.node)]
                times = [step.begin, *(e.t for e in events if e.kind == "M"), step.end]
                stop = max(stop, *(b - a for a, b in zip(times, times[1:])))
            if step.discarded:
                continue
            longest = max(longest, stop)
            if step.timeouts:
                bad.append(f"step {number}, node {step.node} becomes {step.kind}: messages stopped "
                           f"for {stop / 1e6:.2f} s, {step.timeouts} timeouts were waited for"
                           + "".join(f"\n--- node {n}\n{log}" for n, log in step.logs.items()))
        got = sum(e.kind == "M" for log in logs.values() for e in log.events)
        text = (f"{len(self.steps)} daemons replaced, {got} messages delivered; the longest time "
                f"without one at the other nodes: {longest / 1e6:.2f} s; "
                f"{sum(step.discarded for step in self.steps)} leaves discarded by both corosyncs")
        if bad:
            raise vsrun.Failed("\n".join(bad[:20] + [text]))
        return text


class PacemakerMove(Move):
    """The same for nodes that run Pacemaker, which stops before its daemon and starts after it."""

    def __init__(self, run):
        super().__init__(run, pause=0)
        self.pacemaker = pacemaker_cluster.Pacemaker([run.kind], existing=run.cluster)
        pacemaker_cluster.first_start(self.pacemaker)

    def stop(self, nodeid):
        self.pacemaker.shut_down(nodeid)

    def start(self, nodeid):
        self.pacemaker.begin(nodeid)


def rules_beside_corosync(check):
    """Lines of text on what must not be even beside a corosync."""
    for log in check.logs:
        check.end(log)
        check.corrupt(log)
        check.twice(log)
        check.self_delivery(log)
    check.order()
    return [f"{rule}: {text}" for rule, texts in check.found.items() for text in texts[:5]]


def lost_members(events, replaced):
    """Lines of text on rings and groups without a node other than the one that was replaced."""
    stay = set(NODES) - {replaced}
    for e in events:
        if e.kind == "T" and not stay <= set(e.key.members):
            yield f"a ring of {e.key.members} while node {replaced} was replaced"
        if e.kind == "C" and any(entry[0] in stay for entry in e.key.left):
            yield f"{e.key.left} left the group while node {replaced} was replaced"


def lost_quorum(path):
    """Lines of text on a node that once had quorum and was without later."""
    with open(path, encoding="ascii") as f:
        lines = f.read().splitlines()
    first = next((i for i, line in enumerate(lines) if line.startswith("1 ")), None)
    if first is None:
        yield f"{os.path.basename(path)}: never"
    elif not all(line.startswith("1 ") for line in lines[first:]):
        yield f"{os.path.basename(path)}: lost: {lines}"


def part(transport):
    """The test over one transport."""
    def act(args):
        corosync, coronet = netns.Corosync(), netns.Coronet.of_build(args.build)
        # Long timeouts: what costs one is an outage, and a busy machine is none.
        with vsrun.Run(args.build, len(NODES), {"token": 8000}, quick=False, seed=args.seed,
                       kind=corosync, transport=transport, extra=quorum_section.quorum()) as run:
            run.up()
            move = Move(run, PAUSE[args.full])
            text = move.there_and_back((coronet, corosync) * ROUNDS[args.full])
            run.stop()
            return text
    return act


def with_pacemaker(args):
    """Pacemaker's cluster on the file of pcs, as it is."""
    try:
        machines.check_user()
    except netns.NetnsError as e:
        raise vsrun.NotRun(str(e)) from e
    if not os.path.exists(machines.PACEMAKERD):
        raise vsrun.NotRun("pacemaker is not installed")
    corosync, coronet = netns.Corosync(), knetfiles.Coronet.of_build(args.build)
    with vsrun.Run(args.build, len(NODES), quick=False, seed=args.seed, kind=corosync,
                   transport=netns.Knet(), conf=knetfiles.read("pcs.conf"),
                   own={*knetfiles.OWN, *machines.DISK}) as run:
        return PacemakerMove(run).there_and_back((coronet, corosync))


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    named = [("there and back, udpu", part("udpu"))]
    if args.full or args.only:
        named += [(f"there and back, {transport}", part(transport))
                  for transport in ("udp", netns.Knet(2, "openssl"))]
        named.append(("Pacemaker on the file of pcs", with_pacemaker))
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())
