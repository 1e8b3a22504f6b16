#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Hot rings of real nodes on sockets, judged by vscheck.py: messages at random times, loss, a
stall, faults while an offer is open, and the settings that make a ring ordinary. The counters show
in each part that holders have accepted offers.

--full takes more offers in each step, and adds heavy loss, a long stall, the other modes of knet,
and `coronet init` for udpu and udp. dpdk/test_hot_bypass.py has DPDK and AF_XDP.
"""

import functools
import signal

import harness  # noqa: F401
import dpdk_ring
import hot_ring
import netns
import vsrun
from checks import expect, expect_equal, expect_safe
from hot_ring import POLLS, becomes, end, grows, makes_no_offers, send, takes_offers

OFFERER, HOLDER, THIRD = 1, 2, 3
# Drops Totem's type MCAST. Rounds and heartbeats pass, so the holder keeps its lease.
NO_FRAMES = ("table inet frames { chain input { type filter hook input priority 0; "
             "udp dport 5405 @th,88,8 1 drop; }; }")
# The token must stay where a play has put it, although a busy host delays a round.
LONG_LEASE = {"token": 1500, "token_coefficient": 0, "token_retransmit": 700, "token_lease": 1000}


def random_times(args, senders):
    """Messages of 0 to 1,500 bytes, and long ones. The idle ring goes on with its rounds. The lease
    is the default one, so a busy host also makes it lapse."""
    with vsrun.Run(args.build, 3, {"idle": "yield"}, seed=args.seed) as run:
        run.up()
        options = ("--empty", 10, "--await", 4)
        for node in run.nodes:
            run.client(node, *hot_ring.ORDERS, *options, "--rate", 200,
                       *("--count", 0) * (node > senders))
        run.client(1, *hot_ring.LONG, *options)
        takes_offers(run, count=1000 if args.full else 100)
        run.clients_have(600, 60)
        run.finish()
        lengths = {int(line.split()[5]) for line in run.clients[2].lines() if line[0] == "M"}
        expect(0 in lengths and lengths & set(range(1281, 1501)) and max(lengths) > 1500,
               f"the lengths are {sorted(lengths)}")
        grows(run, "srp.park_rounds", 500)
        return end(run)


def heavy_loss(args):
    with vsrun.Run(args.build, 3, POLLS, seed=args.seed) as run:
        run.up()
        send(run, *run.nodes)
        for percent in (1, 10, 20):
            hot_ring.through_loss(run, percent, 30)
        return end(run)


def long_stall(args):
    """Each member in turn stalls until the others have left it out, and returns."""
    with vsrun.Run(args.build, 3, {**POLLS, **vsrun.SHORT}, seed=args.seed) as run:
        run.up()
        send(run, *run.nodes)
        for node in run.nodes:
            others = [other for other in run.nodes if other != node]
            run.fault()
            run.cluster.pause(node)
            run.wait(others)
            takes_offers(run, others)
            run.fault()
            run.cluster.resume(node)
            run.wait()
            takes_offers(run)
        return end(run)


class OpenOffer:
    """A ring whose clients send only when they are told to."""

    def __init__(self, run, safe):
        self.run, self.clients, self.deaf, self.safe = run, {}, (), safe
        run.up()
        becomes(run, True)
        for node in run.nodes:
            self.join(node)

    def join(self, node):
        client = self.run.client(node, "--max", 64, "--safe", 100 * self.safe, "--rate", 0,
                                 "--count", 0)
        self.clients[node] = client
        vsrun.wait_for(lambda: any(line[0] == "C" for line in client.lines()), 60,
                       f"the client of node {node} does not join")

    def figure(self, node, name):
        return self.run.figures(node)[f"srp.{name}"]

    def send_one(self, node, counter):
        before = self.figure(node, counter)
        self.clients[node].proc.send_signal(signal.SIGUSR1)
        vsrun.wait_for(lambda: self.figure(node, counter) > before, 30,
                       f"srp.{counter} of node {node} stays {before}")

    def invite(self):
        """The offerer has sent the last message but one, and the holder the last."""
        for node in (THIRD, OFFERER, THIRD, OFFERER, HOLDER):
            self.send_one(node, "msg_tx")

    def accept(self, *deaf):
        """The holder accepts an offer, and these nodes do not get the frame. So it stays open."""
        self.invite()
        self.deaf = deaf
        for node in deaf:
            self.run.cluster.run(node, ["nft", NO_FRAMES])
        accepted = self.figure(HOLDER, "offers_accepted")
        self.run.fault()
        self.send_one(OFFERER, "offers")
        vsrun.wait_for(lambda: self.figure(HOLDER, "offers_accepted") > accepted, 30,
                       "the holder does not accept the offer")

    def let_frames_pass(self):
        for node in self.deaf:
            self.run.cluster.run(node, ["nft", "delete table inet frames"])
        self.deaf = ()

    def kill(self, node):
        self.run.kill(node)
        self.let_frames_pass()
        self.run.wait()
        self.run.up(node)
        self.join(node)

    def cut_off(self, node):
        others = [other for other in self.run.nodes if other != node]
        self.run.fault()
        self.run.cluster.partition(others, [node])
        self.let_frames_pass()
        self.run.wait(others)
        self.run.wait([node])
        self.run.fault()
        self.run.cluster.merge()
        self.run.wait()


def holder_killed(play):
    play.accept(OFFERER, THIRD)
    play.kill(HOLDER)


def holder_killed_unaware(play):
    play.invite()
    play.run.fault()
    play.run.cluster.pause(HOLDER)
    play.send_one(OFFERER, "offers")
    play.kill(HOLDER)


def offerer_killed(play):
    play.accept(OFFERER)
    play.kill(OFFERER)


def holder_cut_off(play):
    play.accept(OFFERER, THIRD)
    play.cut_off(HOLDER)


def offerer_cut_off(play):
    play.accept(OFFERER)
    play.cut_off(OFFERER)


def client_killed(play):
    """The message of another client of that node waits behind the offered one."""
    victim = play.clients[OFFERER]
    play.join(OFFERER)
    survivor, play.clients[OFFERER] = play.clients[OFFERER], victim
    play.accept(OFFERER)
    vsrun.wait_for(lambda: sum(line[0] == "S" for line in victim.lines()) == 3, 30,
                   "the client does not write down its offered message")
    survivor.proc.send_signal(signal.SIGUSR1)
    play.run.kill_client(victim)
    play.let_frames_pass()
    play.clients[OFFERER] = survivor


def open_offer(args, fault, safe=False):
    """The third node's client gets the offered message once, and the ring takes offers again."""
    with vsrun.Run(args.build, 3, {**POLLS, **LONG_LEASE}, seed=args.seed) as run:
        play = OpenOffer(run, safe)
        offerer = play.clients[OFFERER]
        fault(play)
        send(run, OFFERER, HOLDER)
        takes_offers(run)
        text = end(run)
        offered = ["M", str(OFFERER), str(offerer.proc.pid), "3"]
        records = map(str.split, play.clients[THIRD].lines())
        copies = sum([words[0], *words[2:5]] == offered for words in records)
        expect_safe(copies == 1, f"the third node has got the offered message {copies} times")
        return text


def settings(args):
    """One node with such a setting makes the ring ordinary for as long as it is a member."""
    with vsrun.Run(args.build, 3, POLLS, seed=args.seed) as run:
        conf = run.cluster.conf(run.cluster.nodes[3])
        run.up(1, 2)
        send(run, 1, 2)
        for setting in ("idle: block", "idle: yield\n\thot_ring: no",
                        "idle: yield\n\tfailure_detection: classic"):
            takes_offers(run, (1, 2))
            run.cluster.set_conf(3, conf.replace("idle: yield", setting))
            run.fault()
            run.up(3)
            makes_no_offers(run)
            expect_equal(f"the status of stopping with {setting!r}", run.cluster.stop(3), {3: 0})
            run.wait()
        run.cluster.set_conf(3, conf)
        run.up(3)
        takes_offers(run)
        return end(run)


def embedded(args):
    """Node 1 says that it polls but sleeps, node 2 does poll, and node 3 is a daemon."""
    kinds = {node: netns.Coronet.of_build(args.build) for node in (1, 2, 3)}
    hot_ring.embedded(args, kinds[1], polls=False)
    hot_ring.embedded(args, kinds[2])
    return hot_ring.transport(args, kind=kinds)


def main():
    args = vsrun.arguments(__doc__)
    part = functools.partial

    def knet(mode):
        return f"knet with a key and two links, {mode}", part(
            hot_ring.transport, links=2, transport=netns.Knet(2, "openssl", mode))

    def init(transport):
        return f"coronet init, {transport}", part(hot_ring.from_init,
                                                  argv=["--transport", transport,
                                                        "--no-encryption"])

    faults = (holder_killed, holder_killed_unaware, offerer_killed, holder_cut_off, offerer_cut_off,
              client_killed)
    parts = [*((f"{n} senders", part(random_times, senders=n)) for n in (2, 3)),
             *((f"an open offer, {fault.__name__.replace('_', ' ')}", part(open_offer, fault=fault))
               for fault in faults),
             *((f"an open SAFE offer, {fault.__name__.replace('_', ' ')}",
                part(open_offer, fault=fault, safe=True))
               for fault in (faults if args.full else (holder_cut_off,))),
             ("settings", settings), ("udpu", hot_ring.transport),
             ("multicast", part(hot_ring.transport, transport="udp",
                                extra=dpdk_ring.MULTICAST % dpdk_ring.GROUP[4])),
             knet("passive"), ("embedded", embedded), init("knet")]
    if args.full:
        parts += [("heavy loss", heavy_loss), ("a long stall", long_stall), knet("active"),
                  knet("rr"), init("udpu"), init("udp")]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
