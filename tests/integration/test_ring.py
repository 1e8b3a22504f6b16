#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Virtual synchrony of real daemons under faults: clients send messages of 20 B to 20 KB without a
pause while the network loses packets or splits, and daemons are killed, paused, deafened; after
each fault all traces are judged by vscheck.py.

The short form has 3 or 4 nodes, and short token timeouts where a host falls silent; --full has 3, 4
and 5 nodes, the default timeouts, and takes longer over each fault.
"""

import random
import time

import harness  # noqa: F401
import vsrun

FULL_SECONDS = 15
QUICK_SECONDS = 1.6
FULL_NODES = (3, 4, 5)
# A saturated ring: clients offer more than the links carry, so nearly every visit of the token ends
# in the middle of a message. Slow links keep the traces short.
SATURATED_RATE = 1500
SATURATED_LINK = "100mbit"
SATURATED_TOTEM = {"max_messages": 40}
# So that a lost token costs the short form little, whatever its token timeout.
RETRANSMIT = {"token_retransmit": 140}


class Part:
    """A run of one fault: how many nodes, what happens while the clients send. saturated: the
    ring is, and the fault must change it between two fragments of a message."""

    def __init__(self, name, act, nodes=3, saturated=False):
        self.name, self.act, self.nodes, self.saturated = name, act, nodes, saturated

    def with_nodes(self, nodes):
        """The same, named after its number of nodes."""
        return Part(f"{self.name}, {nodes} nodes", self.act, nodes, self.saturated)

    def __call__(self, args):
        seconds = FULL_SECONDS if args.full else QUICK_SECONDS
        totem = {**({} if args.full else RETRANSMIT), **(SATURATED_TOTEM if self.saturated else {})}
        quick = self.act in SILENCING and not args.full
        with vsrun.Run(args.build, self.nodes, totem, quick, args.seed) as run:
            run.rate = SATURATED_RATE if self.saturated else args.rate
            if self.saturated:
                run.cluster.rate(SATURATED_LINK)
            run.up()
            for i in run.nodes:
                run.client(i, "--rate", run.rate)
            run.client(1, "--rate", 20)  # a second process of a node that has one
            run.joined()
            time.sleep(0.5)
            self.act(run, seconds, random.Random(args.seed))
            run.cluster.heal()
            run.wait(timeout=60)
            time.sleep(0.5)
            run.finish(timeout=150)
            text = run.verdict(least=500)
            interrupted = total(run, "srp.msg_interrupted")
            if self.saturated and interrupted == 0:
                raise vsrun.Failed(f"no change came between two fragments: {text}")
            run.stop()
            return f"{text}; {interrupted} interrupted by a change"


def total(run, counter):
    """The sum of a counter over all daemons."""
    return sum(run.figures(node)[counter] for node in run.nodes)


def no_fault(run, seconds, _rng):
    time.sleep(seconds)


def loss(percent):
    """Random loss, through which every client goes on getting messages."""
    def act(run, seconds, _rng):
        run.fault()
        run.cluster.loss(percent)
        time.sleep(seconds)
        halfway = max(c.got() for c in run.clients)
        time.sleep(seconds)
        run.clients_have(halfway + 1, 120)
        if total(run, "srp.mcast_retx") == 0:
            raise vsrun.Failed("no frame had to be sent again")
    return act


def partition(run, seconds, rng):
    """Splits in different ways, heals, several times; sometimes before the ring has settled."""
    for turn in range(4):
        nodes = run.nodes[:]
        rng.shuffle(nodes)
        cut = rng.randrange(1, len(nodes))
        run.fault()
        run.cluster.partition(nodes[:cut], nodes[cut:])
        time.sleep(seconds if turn != 2 else 0.8)
        run.fault()
        run.cluster.merge()
        time.sleep(seconds if turn != 1 else 0.5)


def kill_and_restart(run, seconds, rng):
    """Each node in turn: killed, away long enough for a new ring or not, back with a new client."""
    for turn, node in enumerate(rng.sample(run.nodes, len(run.nodes))):
        run.kill(node)
        time.sleep(0.05 if turn == 1 else seconds)
        run.cluster.start(node)
        run.client(node, "--rate", run.rate)
        time.sleep(seconds)


def kill_all_but_one(run, seconds, rng):
    """All but one at once; they come back together."""
    nodes = rng.sample(run.nodes, len(run.nodes) - 1)
    run.kill(*nodes)
    time.sleep(seconds)
    run.cluster.start(*nodes)
    for node in nodes:
        run.client(node, "--rate", run.rate)
    time.sleep(seconds)


def pause(run, seconds, rng):
    """SIGSTOP for 10 s: the others form a ring, then the sleeper wakes with old ideas."""
    node = rng.choice(run.nodes)
    run.fault()
    run.cluster.pause(node)
    time.sleep(10)
    run.fault()
    run.cluster.resume(node)
    time.sleep(seconds)


def deaf(run, seconds, rng):
    """8 s in which a node hears nobody while all hear it."""
    node = rng.choice(run.nodes)
    run.fault()
    run.cluster.deaf(node)
    time.sleep(8)
    run.fault()
    run.cluster.deaf(node, False)
    time.sleep(seconds)


def leave_and_return(run, seconds, rng):
    """SIGTERM: the node says goodbye; the others form their ring without a timeout."""
    node = rng.choice(run.nodes)
    run.fault()
    run.cluster.stop(node)
    time.sleep(seconds)
    run.cluster.start(node)
    run.client(node, "--rate", run.rate)
    time.sleep(seconds)


def random_walk(run, seconds, rng):
    """Faults drawn from the seed, one on top of the other, each for a random while."""
    def client(node):
        run.cluster.start(node)
        run.client(node, "--rate", run.rate)

    def kill():
        node = rng.choice(run.nodes)
        run.kill(node)
        time.sleep(rng.choice((0, 0.1, 1.0)))
        client(node)

    def leave():
        node = rng.choice(run.nodes)
        run.cluster.stop(node)
        client(node)

    def pause():
        node = rng.choice(run.nodes)
        run.cluster.pause(node)
        time.sleep(rng.choice((0.2, 0.7, 2.0)))
        run.cluster.resume(node)

    def split():
        cut = rng.randrange(1, len(run.nodes))
        nodes = rng.sample(run.nodes, len(run.nodes))
        run.cluster.partition(nodes[:cut], nodes[cut:])

    def one_way():
        run.cluster.cut(*rng.sample(run.nodes, 2))

    acts = [kill, leave, pause, split, split, one_way,
            lambda: run.cluster.deaf(rng.choice(run.nodes)),
            lambda: run.cluster.mute(rng.choice(run.nodes)),
            lambda: run.cluster.loss(rng.choice((1, 10, 30))),
            run.cluster.heal, run.cluster.heal, run.cluster.merge]
    for _ in range(int(seconds * 5)):
        run.fault()
        rng.choice(acts)()
        time.sleep(rng.choice((0.05, 0.3, 0.8, 1.5)))


def header_bytes(args):
    """What a message of 64 B takes in a frame beside its payload, with numbers from the join and
    from a synchronisation."""
    size, count, table_entry, limit = 64, 1000, 2, 16
    with vsrun.Run(args.build, 3, seed=args.seed) as run:
        options = ("--min", size, "--max", size, "--rate", 0, "--count", count, "--await", 3)
        run.up(1, 2)
        for node in (1, 2):
            run.client(node, *options)
        run.joined()
        run.up(3)
        run.client(3, *options)
        run.clients_have(3 * count, 60)
        found = []
        for node in run.nodes:
            sent = run.figures(node)  # a few joins and leaves are counted too
            found.append(round(sent["ipc.message_bytes"] / count) + table_entry - size)
        if max(found) > limit or min(found) <= table_entry:
            raise vsrun.Failed(f"bytes beside the payload, by node: {found}; the limit is {limit}")
        run.finish()
        text = run.verdict(least=9 * count)
        run.stop()
        return f"{text}; {max(found)} B beside each payload"


def one_sender(args, totem):
    """Node 2 alone sends. Returns by how much its counters have grown."""
    # Default timeouts: a round that a busy machine delays must not make the token rotate.
    with vsrun.Run(args.build, 3, totem, quick=False, seed=args.seed) as run:
        run.up()
        # The token rotates while a new ring synchronises, for as long as a control thread waits
        # for a CPU. A delivered join shows that this is over.
        run.client(2, "--count", 0)
        run.joined()
        before = run.fresh_figures(2)
        run.client(2, "--min", 64, "--max", 64, "--rate", 500, "--count", 300)
        run.clients_have(300, 60)
        run.finish()
        grown = {name: value - before.get(name, 0) for name, value in run.fresh_figures(2).items()}
        if totem.get("token_lease") == 0:
            run.kept_rotating(2, before)
        run.stop()
        return grown


def parked_token(args):
    """The token stays with the only sender, unless token_lease is 0."""
    parked, rotating = one_sender(args, {}), one_sender(args, {"token_lease": 0})
    text = (f"{parked['srp.rotations']} rotations and {parked['srp.token_handovers']} hand-overs "
            f"for {parked['srp.mcast_tx']} frames; {rotating['srp.rotations']} rotations without "
            "a lease")
    if (parked["srp.rotations"] + parked["srp.token_handovers"]) * 4 > parked["srp.mcast_tx"]:
        raise vsrun.Failed(text)
    return text


# The faults that only a timeout reveals.
SILENCING = (partition, pause, deaf, random_walk)
PARTS = [
    Part("no fault", no_fault),
    Part("loss of 1 %", loss(1)),
    Part("loss of 5 %", loss(5)),
    Part("loss of 20 %", loss(20)),
    Part("partition and merge", partition, nodes=4, saturated=True),
    Part("SIGKILL and restart", kill_and_restart, saturated=True),
    Part("SIGKILL of all but one", kill_all_but_one),
    Part("SIGTERM and restart", leave_and_return),
    Part("SIGSTOP and SIGCONT", pause, saturated=True),
    Part("one-way deafness", deaf, saturated=True),
    Part("everything at random", random_walk, nodes=4),
]


def main():
    args = vsrun.arguments(__doc__)
    parts = [p.with_nodes(n) for n in FULL_NODES for p in PARTS] if args.full else PARTS
    vsrun.parts(args, [(p.name, p) for p in parts] +
                [("header bytes", header_bytes), ("parked token", parked_token)])


if __name__ == "__main__":
    main()
