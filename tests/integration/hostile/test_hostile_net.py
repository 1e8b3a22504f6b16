#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Lies on the wire, from a listed address: random and mutated packets without number, and packets
of the current ring that are well formed and wrong. Daemons neither crash nor grow, and messages
flow again within one membership change, as fast as before. Packets that fail a check change nothing
at all.

Nodes 1 and 2 form the ring; node 3 is in the configuration and does not run: the liar has its
address, and theirs when it likes.
"""

import collections
import contextlib
import itertools
import os
import random
import signal
import time

import harness  # noqa: F401
import liar
import vsrun

FOREVER = (1 << 64) - 1
# Who is said to have left is let go, and comes back by a second change.
TAKES_AWAY = ("a leave in the name of a member",)
# Has node 2 wait in COMMIT for a token that never comes back.
COMMITS = "a JOIN and a commit token, then silence"
# No new ring forms in less time [s].
RING_FORMS = 0.001
# How a Totem message begins, in either byte order.
MAGICS = (b"\x70\xc0", b"\xc0\x70")
# Settings under which tokens are on the wire, and count their visits.
ROTATING = {"token_lease": 0}


def lies(t):
    """{name: [packet]} for a ring whose latest token is t. Each is sent to both nodes."""
    ring = (t.rep, t.ring_seq)
    ahead, seq = t.token_seq + 5000, t.seq
    fields = {"nodeid": t.nodeid, "rep": t.rep, "ring_seq": t.ring_seq}

    def tok(**kw):
        return [liar.token(**{**fields, "seq": seq, "token_seq": ahead, **kw})]

    return {
        "a token beyond the window": tok(seq=seq + 16384 + 100),
        "a token with seq 0": tok(seq=0),
        "a token with seq 2^31 ahead": tok(seq=(seq + (1 << 31)) & 0xFFFFFFFF),
        "a token that requests -1 messages": tok(n=-1),
        "a token that requests -100 messages": tok(n=-100),
        "a token with 31 requests": tok(rtr=range(seq, seq + 31)),
        "a token with 4000 requests": tok(rtr=range(seq, seq + 4000)),
        "a token with 3000 bytes behind it": [tok()[0] + b"\1" * 3000],
        "a token that requests what never was": tok(rtr=[seq + 900, seq + (1 << 30), 0]),
        "a token ahead of the messages": tok(seq=seq + 100),
        "a token whose aru is ahead": tok(aru=seq + 5000),
        "a token in recovery": tok(flag=1),
        "an old token": tok(token_seq=max(t.token_seq - 3, 0)),
        "a message beyond the token": [liar.mcast(1, *ring, seq + 50, liar.packet())],
        "a message beyond the token, of no member": [liar.mcast(3, *ring, seq + 51, liar.packet())],
        "a message far beyond the window": [liar.mcast(1, *ring, seq + 20000, liar.packet())],
        "an old message in other words": [liar.mcast(1, *ring, max(seq - 2, 1), liar.packet())],
        "a recovered message out of recovery": [
            liar.mcast(1, *ring, seq + 1, liar.mcast(1, *ring, 5, liar.packet()), enc=1),
            tok(seq=seq + 1)[0]],
        "a message of no member": [liar.mcast(3, *ring, seq + 1, liar.packet()),
                                   tok(seq=seq + 1)[0]],
        "a message of nonsense": [liar.mcast(2, *ring, seq + 1, b"\xff" * 900),
                                  tok(seq=seq + 1)[0]],
        "a nodeinfo about another node": [
            liar.mcast(1, *ring, seq + 1, liar.nodeinfo(2, 250, 1000, 1)), tok(seq=seq + 1)[0]],
        "a message of another ring": [liar.mcast(3, 3, t.ring_seq + 4, 9, liar.packet())],
        "a MERGE of nobody": [liar.merge(77, 77, 4)],
        "a MERGE of the third node": [liar.merge(3, 3, t.ring_seq)],
        "a JOIN of nobody": [liar.join(77, [1, 2, 77], [], t.ring_seq)],
        "a JOIN of the third node": [liar.join(3, [1, 2, 3], [], t.ring_seq)],
        "a JOIN that lists a member as failed": [liar.join(3, [1, 2, 3], [2], t.ring_seq)],
        "a JOIN that lists everybody as failed": [liar.join(3, [1, 2, 3], [1, 2], t.ring_seq)],
        "a JOIN with 384 strangers": [liar.join(3, list(range(1000, 1384)), [], t.ring_seq)],
        "a JOIN with counts that wrap": [
            liar.join(3, [1], [], t.ring_seq, claimed=(0x80000000, 0x80000001))],
        "a JOIN with 400 names": [liar.join(3, list(range(1, 401)), [], t.ring_seq)],
        "a leave in the name of a member": [liar.join(2, [1], [2], t.ring_seq, leave=True)],
        "a leave without a name": [liar.join(2, [1], [], t.ring_seq, leave=True)],
        "a commit token, then silence": [liar.commit(1, [1, 2, 3], t.ring_seq + 4)],
        COMMITS: [
            liar.join(3, [1, 2, 3], [], t.ring_seq), liar.commit(1, [1, 2, 3], t.ring_seq + 4)],
        "a commit token with its index behind its end": [
            liar.join(3, [1, 2, 3], [], t.ring_seq),
            liar.commit(1, [1, 2, 3], t.ring_seq + 4, index=100000000)],
        "a commit token that claims more than it has": [
            liar.join(3, [1, 2, 3], [], t.ring_seq),
            liar.commit(1, [1, 2, 3], t.ring_seq + 4, claimed=380)],
        "a commit token with 50000 bytes behind it": [
            liar.join(3, [1, 2, 3], [], t.ring_seq),
            liar.commit(1, [1, 2, 3], t.ring_seq + 4) + b"\1" * 50000],
        "a hold cancel of nobody": [liar.hold_cancel(77, *ring)] * 50,
        # The last one: the ring's number cannot be counted on from there.
        "a JOIN with the last ring number there is": [liar.join(3, [1, 2, 3], [], FOREVER)],
    }


def park_lies(t):
    """The same for a ring whose token is parked, in the name of both members."""
    ring = (t.rep, t.ring_seq)

    def both(seq=t.seq, ahead=0, **kw):
        return [liar.park(i, *ring, seq, t.token_seq + ahead, target=3 - i, **kw) for i in (1, 2)]

    return {
        "a PARK packet of no member": [liar.park(3, *ring, t.seq, t.token_seq + 5000, liar.WANT)],
        "an old hand-over": both(ahead=-3, flags=liar.HANDOVER),
        "a hand-over of a second token": both(ahead=5000, flags=liar.HANDOVER),
        "a PARK packet ahead of the messages": both(seq=t.seq + 5000, flags=liar.ASK),
        "an acknowledgement of what never was": both(
            flags=liar.ACK, aru=t.seq + 5000, stable=t.seq + 5000, echo=1 << 31,
            missing=[t.seq + 900, t.seq + (1 << 30), 0]),
        "a wish for rotation": both(flags=liar.ROTATE | liar.WANT),
        "a parked frame ahead of the holder": [
            liar.mcast(1, *ring, t.seq + 500, liar.packet(), enc=liar.PARKED_ASK)],
        "a token beside the parked one": [liar.token(1, *ring, t.seq + 100, t.token_seq + 5000)],
    }


class Trace:
    """A client's records so far. Waits ask often, so each line is read only once."""

    def __init__(self, client):
        self.path, self.read, self.by_kind = client.path, 0, collections.defaultdict(list)

    def records(self, kind):
        """[fields] of each whole line of a kind."""
        if os.path.exists(self.path):
            with open(self.path, "rb") as f:
                f.seek(self.read)
                new = f.read()
            new = new[:new.rfind(b"\n") + 1]
            self.read += len(new)
            for fields in map(str.split, new.decode().splitlines()):
                self.by_kind[fields[0]].append(fields)
        return self.by_kind[kind]


class Stage:
    """The two daemons, a client on each, the liar on both cables."""

    def __init__(self, run):
        self.run = run
        self.run.cluster.start(1, 2)
        self.run.wait([1, 2])
        self.clients = [run.client(i, "--rate", 200) for i in (1, 2)]
        self.traces = [Trace(client) for client in self.clients]
        self.wires = {i: liar.Wire(i) for i in (1, 2)}
        self.begin = 0  # what came before does not count
        self.told_twice = 0  # packets whose copies may have met two rings
        vsrun.wait_for(self.settled, 60, "no message has come at all")
        for i, wire in self.wires.items():
            while i not in wire.mac:
                wire.listen(10)

    def records(self, kind):
        """What each client has written down of a kind: [[fields]]"""
        return [trace.records(kind) for trace in self.traces]

    def flows(self, least=20):
        """True once each client has got so many messages from each since the last mark()."""
        for messages in self.records("M"):
            senders = collections.Counter(w[2] for w in itertools.takewhile(
                lambda w: int(w[1]) > self.begin, reversed(messages)))
            if min(senders["1"], senders["2"]) < least:
                return False
        return True

    def settled(self):
        """True once messages flow and both clients are in the same ring of both daemons."""
        last = [r[-1][2:] for r in self.records("T") if r]
        return len(last) == 2 and last[0] == last[1] and last[0][2] == "1,2" and self.flows()

    def rings(self):
        """How many rings each client has seen; the most of both."""
        return max(map(len, self.records("T")))

    def mark(self):
        self.begin = time.monotonic_ns() // 1000

    def send(self, data, source):
        """Puts a packet in front of both nodes: at once, unless the machine is busy."""
        times = []
        for wire in self.wires.values():
            times.append(time.monotonic())
            wire.send(data, source)
        self.told_twice += times[-1] - times[0] > RING_FORMS

    def token(self):
        """The ring's token, as fresh as possible."""
        wire = self.wires[1]
        wire.latest = None
        wire.sock.setblocking(False)
        try:
            while wire.sock.recv(70000):
                pass  # what has queued up is old
        except BlockingIOError:
            pass
        wire.sock.settimeout(0.02)
        until = time.monotonic() + 60
        while wire.latest is None:
            wire.listen(20)
            if time.monotonic() > until:
                raise vsrun.Failed("no token is seen on the wire")
        return wire.latest

    @contextlib.contextmanager
    def silent(self):
        """The clients send nothing meanwhile, so a token's numbers are not outdated at once."""
        for client in self.clients:
            client.proc.send_signal(signal.SIGSTOP)
        try:
            self.token()
            yield
        finally:
            for client in self.clients:
                client.proc.send_signal(signal.SIGCONT)

    def close(self):
        for wire in self.wires.values():
            wire.close()


def full_visits(run):
    """Frames that node 1 sends at a visit of the token when a client gives it all it takes. How
    fast that is depends on who else wants the processors; this does not."""
    bench = os.path.join(run.build, "apps", "bench", "coronet-bench")
    before = run.figures(1)
    run.cluster.run(1, [bench, "throughput", "-s", "1300", "-d", "0.5"])
    after = run.figures(1)
    frames, visits = (after[k] - before[k] for k in ("srp.mcast_tx", "srp.rotations"))
    return frames / max(visits, 1)


def check_visits(run, before, what):
    """Failed if the ring stays slow: a fifth, because a client may be slow, too."""
    after = []
    while not after or after[-1] * 5 < before:
        if len(after) == 20:
            raise vsrun.Failed(f"after {what} {max(after):.1f} frames go out at a visit, and "
                               f"{before:.1f} before")
        after.append(full_visits(run))
    return f"{before:.1f} frames a visit before, {after[-1]:.1f} after"


def check_parks(run):
    """Failed if the token is not parked and handed over any more."""
    before = run.figures(1)["srp.token_handovers"]
    vsrun.wait_for(lambda: run.figures(1)["srp.token_handovers"] > before + 10, 60,
                   "the token only rotates")
    return "the token is still parked"


def count_of_nobody(args):
    """A token that counts frames which nobody has sent does not slow the ring from then on."""
    with vsrun.Run(args.build, 3, {**ROTATING, **({} if args.full else vsrun.SHORT)},
                   seed=args.seed) as run:
        stage = Stage(run)
        before = full_visits(run)
        for _ in range(50):
            with stage.silent():
                t = stage.token()
                stage.send(liar.token(t.nodeid, t.rep, t.ring_seq, t.seq, t.token_seq + 5000,
                                      fcc=1000000), 3)
                is_taken = stage.token().token_seq - t.token_seq > 4000
            if is_taken:
                text = check_visits(run, before, "a token that lies")
                if stage.token().ring_seq == t.ring_seq:
                    stage.close()
                    run.stop()
                    return text
            # It came too late for a node: the ring has gone on, or forms anew.
            stage.mark()
            vsrun.wait_for(stage.settled, 60, "after a late token nothing flows any more")
        raise vsrun.Failed("no ring has taken the token and stayed")


def membership_lies(t):
    """Those of lies() that ask for another ring."""
    return {name: packets for name, packets in lies(t).items()
            if any(word in name for word in ("JOIN", "MERGE", "commit", "leave", "another ring"))}


def sentences(args, parked=False, classic=False):
    """Every lie once, with the address of the third node; the long form of a member, too.

    The failure detector soon keeps the third node out, as its attempts fail. Only with `classic`
    does every lie reach the membership protocol."""
    names = []
    told = park_lies if parked else membership_lies if classic else lies
    # Short timeouts, but no node misses the token because others keep it from the processors: that
    # would be a membership change more.
    totem = {**({} if args.full else {"token": 1500}), **({} if parked else ROTATING),
             "failure_detection": "classic" if classic else "heartbeat"}
    with vsrun.Run(args.build, 3, totem, quick=not args.full,
                   seed=args.seed, extra="quorum {\n\tprovider: corosync_votequorum\n}\n") as run:
        stage = Stage(run)
        limit = 30

        def excused():
            """Membership changes so far that no lie has to answer for: two for a node that was kept
            from the processors for long, which is given up and comes back; one for a lie that came
            to the second node so late that it was another."""
            return 2 * sum(run.figures(i)["core.pauses"] for i in (1, 2)) + stage.told_twice

        def turned(since, before):
            """True once the lie has done what it does: a message that is missing ends the ring
            after 50 rotations. The rounds of a parked token count as well."""
            return stage.rings() > before or all(
                run.figures(i)["srp.orf_token_rx"] > since[i] + 100 for i in (1, 2))
        visits = 0 if parked else full_visits(run)
        for source in (3, 2) if args.full else (3,):
            for name in told(stage.token()):
                before, were = stage.rings(), excused()
                lost = run.figures(2)["memb.commit_token_lost"] if name == COMMITS else 0
                for data in told(stage.token())[name]:
                    stage.send(data, source)
                since = {i: run.figures(i)["srp.orf_token_rx"] for i in (1, 2)}
                vsrun.wait_for(lambda s=since, b=before: turned(s, b), limit,
                               f"after {name} (from node {source}) no token goes round")
                stage.mark()
                vsrun.wait_for(stage.settled, limit, f"after {name} (from node {source}) nothing "
                                                     "flows any more")
                run.check_daemons()
                most = before + (2 if name in TAKES_AWAY else 1) - were
                # A pause is counted a moment after what it does.
                vsrun.wait_for(lambda most=most: stage.rings() <= most + excused(), 5,
                               lambda name=name, source=source, before=before:
                               f"{name} (from node {source}) costs {stage.rings() - before} "
                               "membership changes\n" + "\n".join(
                                   line for i in (1, 2) for line in
                                   [f"node {i}:", *run.cluster.log_text(i).splitlines()[-8:]]))
                # What comes from its own address, node 2's kernel drops.
                if classic and name == COMMITS and source != 2 and \
                        run.figures(2)["memb.commit_token_lost"] == lost:
                    raise vsrun.Failed(f"{name} (from node {source}): node 2 was never in COMMIT")
                names.append(name)
        text = check_parks(run) if parked else check_visits(run, visits, "all lies")
        text = f"{len(names)} lies ({stage.told_twice} told twice), {stage.rings()} rings; {text}"
        stage.close()
        run.stop()
        return text


def broken(rng, t):
    """A packet that fails a check, whatever the state of the ring is: 14 kinds."""
    ring, members = (t.rep, t.ring_seq), [1, 2, 3]
    whole = rng.choice((liar.token(1, *ring, t.seq, t.token_seq + 1), liar.merge(3, *ring),
                        liar.join(3, members, [], t.ring_seq), liar.hold_cancel(3, *ring),
                        liar.commit(1, members, t.ring_seq + 4),
                        liar.park(1, *ring, t.seq, t.token_seq + 1, missing=[t.seq])))
    body = whole[13:]
    kind = rng.randrange(14)
    if kind == 0:
        return rng.randbytes(rng.randrange(13))
    if kind == 1:
        return whole[:rng.randrange(13, len(whole))]
    if kind == 2:
        return liar.header(whole[3], 3, magic=rng.choice((0, 0xC071, 0x4070, 0xFFFF))) + body
    if kind == 3:
        return liar.header(whole[3], 3, version=rng.choice((0, 1, 2, 4, 255))) + body
    if kind == 4:
        return liar.header(rng.randrange(6, 256), 3) + body
    if kind == 5:  # a message frame that ends within its header
        whole = liar.mcast(1, *ring, t.seq + 1, b"")
        return whole[:rng.randrange(13, len(whole))]
    if kind == 6:
        return liar.token(1, *ring, t.seq, t.token_seq + 1, n=rng.choice((-1, -100, 31, 1 << 30)))
    if kind == 7:  # fewer requests than it says
        return liar.token(1, *ring, t.seq, t.token_seq + 1, n=rng.randrange(2, 31), rtr=[t.seq])
    if kind == 8:  # longer than any token is
        return liar.token(1, *ring, t.seq, t.token_seq + 1) + rng.randbytes(1500)
    if kind == 9:
        return liar.join(3, members, [], t.ring_seq, claimed=(rng.randrange(4, 385), 0))
    if kind == 10:
        return liar.join(3, members, [], t.ring_seq, claimed=(0x80000000, 0x80000003))
    if kind == 11:
        return liar.join(3, list(range(1, 386)), [], t.ring_seq)[:1472]
    if kind == 12:
        return liar.park(1, *ring, t.seq, t.token_seq + 1, n=rng.choice((1, 31, 1 << 31)))
    return rng.choice((liar.merge(0, *ring), liar.token(0, *ring, t.seq, t.token_seq + 1)))


DROPS = ("srp.rx_drop_short", "srp.rx_drop_long", "srp.rx_drop_magic", "srp.rx_drop_version",
         "srp.rx_drop_type", "srp.rx_drop_count", "srp.rx_drop_field")


def drops(run, node):
    """{cause: packets that the node has dropped for it}"""
    count = run.figures(node)
    # A commit token is not looked at further by a ring that stands.
    count["srp.rx_drop_short"] += count["srp.rx_drop_state"]
    return {name: count[name] for name in DROPS}


def failing(args):
    """Packets that fail a check, among real traffic: each is counted, the ring stays, and what the
    clients see is as if there had been none."""
    count = 200000 if args.full else 20000
    rng = random.Random(args.seed)
    # Default timeouts: a node that is kept from running for half a second costs no ring.
    with vsrun.Run(args.build, 3, quick=False, seed=args.seed) as run:
        stage = Stage(run)
        rings = stage.rings()
        before = {n: drops(run, n) for n in (1, 2)}
        for sent in range(count // 2):
            if sent % 100 == 0:
                token = stage.token()
            data = broken(rng, token)
            for n, wire in stage.wires.items():
                wire.send(data, rng.choice((3, 3 - n)))
        run.check_daemons()
        stage.mark()
        vsrun.wait_for(stage.flows, 60, "nothing flows any more")
        more = []

        def counted():
            more[:] = [{k: v - before[n][k] for k, v in drops(run, n).items()} for n in (1, 2)]
            return sum(sum(d.values()) for d in more)

        # The daemons publish their counters five times a second.
        vsrun.wait_for(lambda: counted() >= count * 0.98 and all(all(d.values()) for d in more), 10,
                       lambda: f"of {count} packets {counted()} are counted as dropped: {more}")
        total = counted()
        stage.close()
        if stage.rings() != rings:
            raise vsrun.Failed(f"{stage.rings() - rings} membership changes")
        run.finish()
        text = run.verdict(least=200)
        run.stop()
        return f"{total} of {count} counted; {text}"


def mutant(rng, corpus):
    """A packet of the ring with a few bytes changed, or cut, or lengthened; or noise."""
    if rng.random() < 0.1:
        return rng.randbytes(rng.randrange(0, 1472))
    data = bytearray(rng.choice(corpus))
    for _ in range(rng.choice((1, 1, 2, 3, 8))):
        at = rng.randrange(len(data))
        data[at] = rng.choice((0, 1, 0x7F, 0x80, 0xFF, data[at] ^ (1 << rng.randrange(8)),
                               rng.randrange(256)))
    if rng.random() < 0.2:
        del data[rng.randrange(len(data)):]
    elif rng.random() < 0.1:
        data += rng.randbytes(rng.randrange(1, 200))
    return bytes(data[:1472])


def flood(args):
    """Random and mutated packets as fast as they go. Those without Totem's magic number show how
    many arrive: the ring itself sends none. The socket of a daemon that stalls overflows, so the
    flood goes on until enough have arrived."""
    count = 1000000 if args.full else 100000
    rng = random.Random(args.seed)
    with vsrun.Run(args.build, 3, quick=not args.full, seed=args.seed) as run:
        stage = Stage(run)
        started = time.monotonic()
        memory = None
        marked = 0

        def arrived():
            return sum(figures[f"{plane}.rx_drop_magic"] for figures in map(run.figures, (1, 2))
                       for plane in ("srp", "memb")) / marked

        for sent in range(3 * count):
            if sent >= count and sent % 10000 == 0 and sent * arrived() >= 0.9 * count:
                break
            if sent % 2000 == 0:
                corpus = corpus_of(stage)
            node = 1 + sent % 2  # its kernel would drop what comes from its own address
            packet = mutant(rng, corpus)
            marked += len(packet) >= len(liar.header(0, 0)) and packet[:2] not in MAGICS
            stage.wires[node].send(packet, rng.choice((3, 3 - node)))
            if sent == count // 4:
                memory = {i: run.cluster.memory(i) for i in (1, 2)}
                log = sum(os.path.getsize(run.cluster.nodes[i].log) for i in (1, 2))
            if sent % 10000 == 0:
                run.check_daemons()
        else:
            raise vsrun.Failed(f"only {arrived():.0%} of the packets have reached a daemon")
        rate = sent / (time.monotonic() - started)
        run.check_daemons()
        stage.mark()
        vsrun.wait_for(stage.flows, 30, "after the flood nothing flows any more")
        grown = max(run.cluster.memory(i) - memory[i] for i in (1, 2))
        logged = sum(os.path.getsize(run.cluster.nodes[i].log) for i in (1, 2)) - log
        stage.close()
        # The frames of both windows, as they are used. AddressSanitizer keeps what is freed.
        if grown > 16 << 20 and not run.kind.load_env():
            raise vsrun.Failed(f"a daemon has grown by {grown >> 10} KiB in three quarters of it")
        if logged > sent // 2:
            raise vsrun.Failed(f"{logged} bytes of log for {sent - count // 4} packets")
        text = (f"{sent} packets, {rate:.0f}/s, {arrived():.1%} arrived; "
                f"grown by {grown >> 10} KiB, {stage.rings()} rings")
        run.stop()  # LeakSanitizer looks at a daemon's end
        return text


def corpus_of(stage):
    """Packets of the ring as it is now: what is on the wire, and all the lies."""
    for wire in stage.wires.values():
        wire.listen(60)
    real = [data for wire in stage.wires.values() for q in wire.kinds.values() for data in q]
    last = stage.wires[1].latest or stage.wires[2].latest
    made = [data for packets in {**lies(last), **park_lies(last)}.values() for data in packets
            if len(data) < 1472] if last else []
    return real + made


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("packets that fail a check", failing), ("lies", sentences),
                       ("lies about membership, classic", lambda a: sentences(a, classic=True)),
                       ("lies about a parked token", lambda a: sentences(a, parked=True)),
                       ("a count of nobody", count_of_nobody),
                       ("random and mutated packets", flood)])


if __name__ == "__main__":
    main()
