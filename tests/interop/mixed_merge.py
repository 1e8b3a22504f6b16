# SPDX-License-Identifier: BSD-3-Clause
"""Partitions and merges of a mixed ring under load, and which losses such a ring may have."""

import collections
import random
import time

import netns
import vscheck
import vsrun
from checks import Void, expect, expect_safe

NODES = (1, 2, 3)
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
NAMES = {"r": "coronetd", "c": "corosync"}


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
    sections = [{s.ring: (s, of_senders(s)) for s in log.sections} for log in logs]
    for i, a_log in enumerate(logs):
        for j, b_log in enumerate(logs):
            if i == j:
                continue
            for ring in sections[i].keys() & sections[j].keys():
                (a, have), (b, seen) = sections[i][ring], sections[j][ring]
                if not moved_on_together(a_log, a, b_log, b):
                    continue
                for sender, seqs in seen.items():
                    missing = {(sender[1], n) for n in seqs.difference(have.get(sender, ()))}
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


def firsts(loss, logs):
    """The first message of the sender's node in the ring, as each of that node's clients has it."""
    return [next((e.key[1:] for e in s.events if e.kind == "M" and e.key[0] == loss.sender), None)
            for log in logs if log.me[0] == loss.sender
            for s in log.sections if s.ring == loss.ring]


def is_first(loss, logs):
    """True if the loss is one message, and no client got an earlier one of its node in the ring."""
    return len(loss.seqs) == 1 and loss.seqs[0] in firsts(loss, logs)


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


def split_by_cause(loss, logs, kind):
    """The loss, or two: in one ring a node can miss a sender's first message and its last ones."""
    first = next((seq for seq in firsts(loss, logs) if seq in loss.seqs), None)
    rest = loss._replace(seqs=[seq for seq in loss.seqs if seq != first])
    if first and rest.seqs and not is_tail(loss, logs) and is_freed_early(rest, logs, kind):
        return [loss._replace(seqs=[first]), rest]
    return [loss]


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
    expect_safe(counted >= n_lost if possible else counted == 0,
                f"node {nodeid} has srp.{counter} {counted}, and its clients show {n_lost} losses")
    if counted:
        run.cluster.wait_log(nodeid, REPORTS[counter])


class Check(vscheck.Check):
    """Keeps apart, in `theirs`, the gaps that a client of one Corosync has in the messages of
    another. On a loaded host they also arise where views differ, and losses() finds none there."""

    def __init__(self, logs, corosyncs, *args):
        super().__init__(logs, *args)
        self.theirs = []
        self.prefixes = tuple(f"{log.name}: {other.me} jumps" for log in logs for other in logs
                              if len({log.me[0], other.me[0]} & corosyncs) == 2)

    def report(self, rule, text):
        if rule == "gap" and text.startswith(self.prefixes):
            self.theirs.append(text)
        else:
            super().report(rule, text)


@vscheck.without_gc()
def logs_of(run, letters):
    """What the clients have written down."""
    return [vscheck.Log(c.path, letters[c.nodeid - 1] == "c") for c in run.clients]


@vscheck.without_gc()
def judge(run, logs, letters, may_be_void=False):
    """Lines of text on what must not be, and one of what was counted. may_be_void: the play is void
    if nothing is wrong but gaps between two Corosyncs."""
    kind = dict(zip(NODES, letters))
    logs = [log for log in logs if log.me is not None]
    found = [one for loss in losses(logs) for one in split_by_cause(loss, logs, kind)]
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
    check = Check(logs, {n for n in NODES if may_be_void and kind[n] == "c"}, run.faults,
                  run.token_ms)
    bad += check.run()
    for n in (n for n in NODES if kind[n] == "r" and not bad):
        n_lost, n_tails = (sum(loss.receiver == n for loss in some) for some in (found, tails))
        check_reports(run, n, "msg_missed", n_lost - n_tails, "c" in letters)
        check_reports(run, n, "frames_missed", n_tails, letters.count("c") > 1)
    if check.theirs and not bad:
        raise Void(f"one Corosync misses messages of the other: {'; '.join(check.theirs[:3])}")
    text = ", ".join(f"{count[a + b]} of {NAMES[a]}'s at {NAMES[b]}"
                     for a in sorted(set(letters)) for b in sorted(set(letters)))
    return bad, f"missing in equal views: {text}"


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
        with vsrun.Run(args.build, 3, seed=args.seed, kind=coronet, transport=transport,
                       quick=True) as run:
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
            bad, text = judge(run, logs, letters, may_be_void=True)
            got = sum(e.kind == "M" for log in logs for e in log.events)
            interrupted = sum(run.figures(n)["srp.msg_interrupted"]
                              for n, letter in zip(NODES, letters) if letter == "r")
            text = f"{whole} merges, {got} messages delivered, {interrupted} interrupted; {text}"
            if bad:
                raise vsrun.Unsafe("\n".join(bad[:20] + [text]))
            expect(interrupted or not args.full,
                   f"no change came between two fragments of a coronetd: {text}")
            run.cluster.stop()
            return text
    return act
