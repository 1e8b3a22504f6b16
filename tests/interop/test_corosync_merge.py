#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Partitions and merges under load: rings of three coronetd, and mixed with Debian's corosync.

A node that comes in by a merge has no beginning of the messages that the others' senders are in the
middle of. What must hold, judged from what the clients wrote down:

  - in a ring of coronetd alone nothing is missing in equal views;
  - beside corosync, a node that joins misses at most one message of each other node at each merge:
    the first. A coronetd counts and logs each such loss;
  - beside two corosyncs, a node may miss the last messages of a node that is cut off, if one
    corosync has retransmitted a token to the other. A coronetd counts and logs that too;
  - outside these losses all of vscheck.py's rules hold.

What corosync misses of corosync's senders has no bound. It is counted and printed.
"""
import collections
import os
import random
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration"))

import netns  # noqa: E402
import vscheck  # noqa: E402
import vsrun  # noqa: E402
from checks import expect  # noqa: E402

NODES = (1, 2, 3)
RINGS = {"three coronetd": "rrr", "two coronetd, one corosync": "rrc",
         "one coronetd, two corosync": "rcc"}
# Arguments of the two clients of each node. Among coronetd: long messages as fast as they are
# taken, so that there is always a backlog and nearly every packet ends in the middle of one; and
# short ones among them. Beside corosync less: its members starve on two cores under all of that.
CLIENTS = {True: (("--min", 2000, "--max", 60000, "--rate", 0, "--safe", 0),
                  ("--min", 24, "--max", 400, "--rate", 500, "--safe", 0)),
           False: (("--min", 24, "--max", 60000, "--rate", 80, "--safe", 0),
                   ("--min", 24, "--max", 400, "--rate", 2000, "--safe", 0))}
# There it is the links that make the backlog.
MIXED_LINK = "50mbit"
MERGES = {False: 3, True: 20}

# Counters of losses, and their lines in the log.
REPORTS = {"msg_missed": r"This node missed \d+ messages",
           "frames_missed": r"This node missed \d+ frames"}

Loss = collections.namedtuple("Loss", "sender receiver ring seqs")


def moved_on_together(a_log, a, b_log, b):
    """True if two sections of one ring must hold the same messages: both clients were there from
    its beginning to its end. Who lost its daemon may lack what came last."""
    if a.joined_here or b.joined_here or a.next != b.next:
        return False
    if a.next is None and "dead" in (a_log.end, b_log.end):
        return False
    apart = (a.left(lambda x: x[0] == b_log.me[0] and x[2] == vscheck.NODEDOWN),
             b.left(lambda x: x[0] == a_log.me[0] and x[2] == vscheck.NODEDOWN))
    return apart == (None, None)


def of_senders(section):
    """{sender: set of its messages' numbers} of what a section holds."""
    result = collections.defaultdict(set)
    for e in section.events:
        if e.kind == "M":
            result[e.key[:2]].add(e.key[2])
    return result


def losses(logs):
    """What clients miss that another one saw in the same ring, though both were there all along:
    a Loss for each sending node, receiving node and ring; seqs are pairs of process and number."""
    found = collections.defaultdict(set)
    sections = [{s.ring: s for s in log.sections} for log in logs]
    for i, a_log in enumerate(logs):
        for j, b_log in enumerate(logs):
            if i == j:
                continue
            for ring in sections[i].keys() & sections[j].keys():
                a, b = sections[i][ring], sections[j][ring]
                if not moved_on_together(a_log, a, b_log, b):
                    continue
                have = of_senders(a)
                for sender, seqs in of_senders(b).items():
                    missing = {(sender[1], n) for n in seqs - have[sender]}
                    if missing:
                        found[sender[0], a_log.me[0], ring] |= missing
    return [Loss(*key, sorted(seqs)) for key, seqs in found.items()]


def restore(loss, logs):
    """Puts what a node has missed into its clients' logs, at the place where others have it."""
    keys = {(loss.sender, *seq) for seq in loss.seqs}
    sections = [(log, s) for log in logs for s in log.sections if s.ring == loss.ring]
    for log, mine in (pair for pair in sections if pair[0].me[0] == loss.receiver):
        begin = 1 + next(i for i, e in enumerate(log.events) if e.key == loss.ring)
        n_before = len(mine.events)
        for theirs in (s for other, s in sections if moved_on_together(log, mine, other, s)):
            have = {e.key for e in mine.events}
            merged, rest = [], collections.deque(mine.events)
            for e in theirs.events:
                if e.key in keys and e.key not in have:
                    merged.append(e._replace(t=merged[-1].t if merged else mine.begin_t))
                elif e.key in have:
                    while rest and (not merged or merged[-1].key != e.key):
                        merged.append(rest.popleft())
            mine.events = merged + list(rest)
        if len(mine.events) != n_before:
            log.events[begin:begin + n_before] = mine.events
            log.n_until_left += len(mine.events) - n_before


def has_merged(log, node, ring):
    """True if a client begins a ring with no message of a node since their nodes came together."""
    merged = False
    for e in log.events:
        if e.kind == "T" and e.key == ring:
            return merged
        if e.kind == "C" and any(x[0] == node and x[2] == vscheck.NODEUP for x in e.key.joined):
            merged = True
        elif e.kind == "M" and e.key[0] == node:
            merged = False
    return False


def is_first(loss, logs):
    """True if the loss is one message, and no client got an earlier one of its node in the ring."""
    firsts = (next((e.key[1:] for e in s.events if e.kind == "M" and e.key[0] == loss.sender), None)
              for log in logs if log.me[0] == loss.sender
              for s in log.sections if s.ring == loss.ring)
    return len(loss.seqs) == 1 and loss.seqs[0] in firsts


def is_tail(loss, logs):
    """True if the sender's node is cut off at the end of the ring, and the receiver has got nothing
    of the same processes after what it misses."""
    first = {pid: n for pid, n in reversed(loss.seqs)}
    sections = [s for log in logs if log.me[0] == loss.receiver
                for s in log.sections if s.ring == loss.ring]
    return all(s.left(lambda x: x[0] == loss.sender and x[2] == vscheck.NODEDOWN) is not None
               and all(max(of_senders(s)[loss.sender, pid], default=0) < n
                       for pid, n in first.items()) for s in sections)


def is_freed_early(loss, logs, kind):
    """True for a loss that a token explains which one Corosync has retransmitted to another."""
    return sum(kind[n] == "c" for n in loss.ring.members) > 1 and is_tail(loss, logs)


def is_allowed(loss, logs, kind):
    """True for a loss that Corosync's way with fragments or with tokens explains."""
    if kind[loss.sender] == kind[loss.receiver] == "c" or is_freed_early(loss, logs, kind):
        return True
    return (any(kind[n] == "c" for n in loss.ring.members) and is_first(loss, logs)
            and any(has_merged(log, loss.sender, loss.ring)
                    for log in logs if log.me[0] == loss.receiver))


def check_reports(run, nodeid, counter, n_lost, possible):
    """A coronetd counts and logs at least what its clients are seen to have missed."""
    counted = run.figures(nodeid).get(f"srp.{counter}", 0)
    expect(counted >= n_lost if possible else counted == 0,
           f"node {nodeid} has srp.{counter} {counted}, and its clients show {n_lost} losses")
    if counted:
        run.cluster.wait_log(nodeid, REPORTS[counter])


def logs_of(run, letters):
    """What the clients have written down."""
    return [vscheck.Log(c.path, letters[c.nodeid - 1] == "c") for c in run.clients]


def judge(run, logs, letters):
    """Lines of text on what must not be, and one of what was counted."""
    kind = dict(zip(NODES, letters))
    logs = [log for log in logs if log.me is not None]
    found = losses(logs)
    bad, count = [], collections.Counter()
    for loss in found:
        way = kind[loss.sender] + kind[loss.receiver]
        count[way] += len(loss.seqs)
        if not is_allowed(loss, logs, kind):
            bad.append(f"node {loss.receiver}, {NAMES[way[1]]}, misses {len(loss.seqs)} messages "
                       f"of node {loss.sender}, {NAMES[way[0]]}, in ring "
                       f"{loss.ring.rep}.{loss.ring.seq}: {loss.seqs[:8]}")
    tails = [loss for loss in found if is_freed_early(loss, logs, kind)]
    for loss in found:
        restore(loss, logs)
    bad += vscheck.Check(logs, run.faults, run.token_ms).run()
    for n in (n for n in NODES if kind[n] == "r" and not bad):
        n_lost, n_tails = (sum(loss.receiver == n for loss in some) for some in (found, tails))
        check_reports(run, n, "msg_missed", n_lost - n_tails, "c" in letters)
        check_reports(run, n, "frames_missed", n_tails, letters.count("c") > 1)
    text = ", ".join(f"{count[a + b]} of {NAMES[a]}'s at {NAMES[b]}"
                     for a in sorted(set(letters)) for b in sorted(set(letters)))
    return bad, f"missing in equal views: {text}"


NAMES = {"r": "coronetd", "c": "corosync"}


def splits_of(letters, transport):
    """The ways to split a ring: each node from the others, and all apart.

    Not all apart where two corosyncs use multicast. They may then form a ring without the third
    node, and one's next JOIN may reach the other in RECOVERY while it handles the token: it aborts
    in orf_token_rtr() (docs/reference/corosync.md)."""
    splits = [[[n], [m for m in NODES if m != n]] for n in NODES]
    if transport == "udp" and letters.count("c") > 1:
        return splits
    return splits + [[[n] for n in NODES]]


def disturb(run, splits, merges, rng):
    """Splits the ring in these ways and heals it; now and then before it has settled. Returns how
    often one ring of all came of it."""
    whole = 0
    for turn in range(merges):
        split = splits[turn % len(splits)]
        run.fault()
        run.cluster.partition(*split)
        for part in split:
            run.wait(part)
        time.sleep(rng.uniform(0.2, 0.8))
        run.fault()
        run.cluster.merge()
        if turn % 5 == 4:
            time.sleep(rng.uniform(0.1, 0.6))
        else:
            run.wait(list(NODES))
            whole += 1
            time.sleep(rng.uniform(0.3, 1.0))
    run.wait(list(NODES))
    return whole


def part(letters, transport):
    """The test of one ring of these kinds of daemons."""
    def act(args):
        coronet = netns.Coronet.of_build(args.build)
        with vsrun.Run(args.build, 3, seed=args.seed, kind=coronet, transport=transport) as run:
            for n, letter in zip(NODES, letters):
                if letter == "c":
                    run.cluster.nodes[n].kind = netns.Corosync()
            if "c" in letters:
                run.cluster.rate(MIXED_LINK)
            run.up()
            for n in NODES:
                for client in CLIENTS[letters == "rrr"]:
                    run.client(n, *client)
            time.sleep(0.5)
            whole = disturb(run, splits_of(letters, transport), MERGES[args.full],
                            random.Random(args.seed))
            time.sleep(1)
            run.finish()
            logs = logs_of(run, letters)
            bad, text = judge(run, logs, letters)
            got = sum(e.kind == "M" for log in logs for e in log.events)
            interrupted = sum(run.figures(n)["srp.msg_interrupted"]
                              for n, letter in zip(NODES, letters) if letter == "r")
            text = f"{whole} merges, {got} messages delivered, {interrupted} interrupted; {text}"
            if args.full and interrupted == 0:
                bad.append("no change came between two fragments of a coronetd")
            if bad:
                raise vsrun.Failed("\n".join(bad[:20] + [text]))
            run.cluster.stop()
            return text
    return act


def repeated_token(letters):
    """Node 2's last frames reach only node 3, a corosync, which also gets that token twice. Then
    node 2 is cut off, so that only node 3 can retransmit the frames."""
    def act(args):
        with vsrun.Run(args.build, 3, {"token": 2000}, seed=args.seed, transport="udpu") as run:
            for n, letter in zip(NODES, letters):
                if letter == "c":
                    run.cluster.nodes[n].kind = netns.Corosync()
            run.up()
            for n in NODES:
                run.client(n, "--min", 24, "--max", 400, "--rate", 200, "--safe", 0)
            # A client is compared with others only in the rings after the one that it has joined.
            run.joined()
            run.clients_have(50, 60)
            run.fault()
            run.cluster.partition([1], [2, 3])
            run.wait([1])
            run.cluster.merge()
            run.wait(list(NODES))
            run.clients_have(max(c.got() for c in run.clients) + 200, 60)
            run.fault()
            run.cluster.pause(2)  # the token stops there, and messages queue up
            run.cluster.cut(2, 1)
            run.cluster.cut(1, 2)
            run.cluster.resume(2)
            time.sleep(run.token_ms / 1000 / 3)  # longer than the token's retransmit timeout
            run.cluster.partition([2], [1, 3])
            run.wait([1, 3])
            run.cluster.merge()
            run.wait(list(NODES))
            run.finish()
            bad, text = judge(run, logs_of(run, letters), letters)
            if bad:
                raise vsrun.Failed("\n".join(bad[:20] + [text]))
            return f"{text}; frames missed: {run.figures(1)['srp.frames_missed']}"
    return act


def led_by_corosync(args):
    """Two halves, each of a corosync as the representative and a coronetd that alone has clients.
    They send so often that neither half is ever at rest, and yet the halves find each other."""
    coronet = netns.Coronet.of_build(args.build)
    with vsrun.Run(args.build, 4, seed=args.seed, kind=coronet, transport="udpu") as run:
        for n in (1, 3):
            run.cluster.nodes[n].kind = netns.Corosync()
        run.up()
        for n in (2, 4):
            run.client(n, "--min", 24, "--max", 400, "--rate", 500, "--safe", 0)
        for _ in range(MERGES[args.full]):
            run.cluster.partition([1, 2], [3, 4])
            run.wait([1, 2])
            run.wait([3, 4])
            time.sleep(0.3)
            run.cluster.merge()
            # Not at the corosyncs: their probes' messages would be heard by the other half.
            run.cluster.wait_ring([1, 2, 3, 4], nodeids=[2, 4], timeout=20)
        run.finish()
        run.cluster.stop()
        return f"{MERGES[args.full]} merges"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    knet = netns.Knet(crypto="openssl")
    short = {"rrr": "udpu", "rrc": knet, "rcc": "udpu"}
    runs = [(name, letters, transport) for transport in ("udpu", knet, "udp")
            for name, letters in RINGS.items()
            if args.full or transport == short[letters]]
    vsrun.parts(args, [(f"{name}, {transport}", part(letters, transport))
                       for name, letters, transport in runs]
                + [("a coronetd repeats a token, udpu", repeated_token("rrc")),
                   *([("a corosync repeats a token, udpu", repeated_token("rcc"))] * args.full),
                   ("halves led by corosync, udpu", led_by_corosync)])
    return 0


if __name__ == "__main__":
    sys.exit(main())
