#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""One ring with the real thing: Debian's corosync 3.1.7 and coronetd as members of one ring.

Two corosync and one coronetd, and one corosync and two coronetd, over udpu and udp multicast.
The ring forms whoever starts first; every node sends at the same time and all see one order;
each node in turn is killed and comes back while the others send; corosync's log shows no message
that it did not expect. And two corosync beside one coronetd whose port is driven by DPDK, with full
frames: those that recovery sends again are longer than a packet, and over IPv6 all are.
"""
import os
import re
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration"))

import harness  # noqa: E402,F401
import netns  # noqa: E402
import test_corosync_merge as merge  # noqa: E402
import vsrun  # noqa: E402
from test_dpdk import has_dpdk  # noqa: E402

NODES = (1, 2, 3)
MIXES = {"two corosync, one coronetd": "ccr", "one corosync, two coronetd": "rrc"}

# All that a healthy corosync says in such a run; whatever else there is in its log fails the test.
EXPECTED = re.compile("|".join((
    # its start and its configuration
    r"\[(SERV|WD|QB) *\]", r"Corosync (Cluster Engine|built-in features)", r"Configuring link",
    r"Could not increase RLIMIT_MEMLOCK", r"Initializing transport", r"adding new UDPU member",
    r"network interface \[.*\] is now up",
    r"totemknet initialized", r"Configured link number", r"pmtud: MTU manually set to: 0$",
    r"common: crypto_\w+\.so has been loaded",
    # knet's links, which come and go with the nodes
    r"(rx|link): host: \d link: \d is (up|down)$", r"link: Resetting MTU for link",
    r"host: host: \d (\(passive\) best link|has (no|\d) active links)",
    r"pmtud: (PMTUD link change|Global data MTU changed)",
    # a node that is killed or stalls while knet probes the path to it
    r"pmtud: (possible MTU misconfiguration|This can be caused by this node interface MTU)",
    # who comes and goes
    r"A new membership \(", r"Sync (members|joined|left)\[", r"Q empty, queued:",
    r"Completed service synchronization", r"Failed to receive the leave message",
    r"Token has not been received in", r"A processor failed, forming new configuration",
    # datagrams that the kernel dropped, and hosts that are busy with other things
    r"Retransmit List:", r"main process was not scheduled", r"Process pause detected",
    # a JOIN that comes while it reads its sockets empty ahead of a token: its rule over udp
    r"Discarding JOIN message during flush",
    # a client that ended while corosync had an event for it: EPIPE, ECONNRESET, ENOTCONN
    r"event_send retuned -(32|104|107),")))

# Messages of each node, from 10 bytes to 100 KB; then (sizes, messages of each node) of those above
# corosync's limit for one piece.
SMALLEST, LONGEST = 10, 100000
COUNT = {False: 600, True: 10000}
LARGE = {False: (("1500K", 2), ("5M", 1)), True: (("1500K", 5), ("5M", 3), ("20M", 2))}


def all_send(run, count):
    """Every node sends at once, as fast as its daemon takes it; all must see one order."""
    for n in NODES:
        run.client(n, "--min", SMALLEST, "--max", LONGEST, "--rate", 0, "--safe", 0,
                   "--count", count, "--await", len(NODES))
    run.clients_have(count * len(NODES), 600)
    run.finish()
    run.verdict(least=len(NODES) ** 2 * count)
    run.clients = []


def large(run, size, count):
    """The same with messages that go in parts, each byte of which is looked at."""
    bench = os.path.join(run.build, "apps", "bench", "coronet-bench")
    clients = [run.cluster.popen(n, [bench, "integrity", "-m", "3", "-s", size, "-n", str(count),
                                     "--timeout", "60"],
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
               for n in NODES]
    for node, client in zip(NODES, clients):
        out, _ = client.communicate(timeout=900)
        if client.returncode != 0:
            raise vsrun.Failed(f"{count} messages of {size}: node {node}'s client says\n{out}")


def kill_each(run, letters, seconds):
    """Each node in turn is killed and comes back; all that live send throughout."""
    def client(node):
        run.client(node, "--min", SMALLEST, "--rate", 100, "--safe", 0)

    for n in NODES:
        client(n)
    time.sleep(seconds)
    for n in NODES:
        run.kill(n)
        run.wait([m for m in NODES if m != n])
        time.sleep(seconds)
        run.cluster.start(n)
        run.wait(list(NODES))
        client(n)
        time.sleep(seconds)
    run.finish()
    bad, text = merge.judge(run, merge.logs_of(run, letters), letters)
    if bad:
        raise vsrun.Failed("\n".join(bad[:20] + [text]))
    return text


def check_logs(run, letters):
    """Corosync's logs hold nothing but what its healthy nodes say."""
    for n, letter in zip(NODES, letters):
        if letter != "c":
            continue
        bad = [line for line in run.cluster.log_text(n).splitlines() if not EXPECTED.search(line)]
        if bad:
            raise vsrun.Failed(f"corosync on node {n} says:\n" + "\n".join(bad[:20]))


def part(transport, letters, first):
    """The test of one ring through all of it; `first` starts alone, the others after it."""
    def act(args):
        coronet = netns.Coronet.of_build(args.build)
        with vsrun.Run(args.build, 3, quick=not args.full, seed=args.seed, kind=coronet,
                       transport=transport) as run:
            for n, letter in zip(NODES, letters):
                if letter == "c":
                    run.cluster.nodes[n].kind = netns.Corosync()
            run.up(first)
            run.up()
            ours = letters.index("r") + 1
            vsrun.wait_for(lambda: run.figures(ours)["ring.members"] == len(NODES), 60,
                           "the statistics do not show the ring")
            before = run.figures(ours)
            all_send(run, COUNT[args.full])
            run.kept_rotating(ours, before)
            for size, count in LARGE[args.full]:
                large(run, size, count)
            text = kill_each(run, letters, 5 if args.full else 0.7)
            check_logs(run, letters)
            run.cluster.stop()
            return (f"{COUNT[args.full]} messages of {SMALLEST} B to {LONGEST // 1000} KB and some "
                    f"of {', '.join(size for size, _ in LARGE[args.full])} from each node in one "
                    f"order; each node killed and back; {text}")
    return act


def bypass(args):
    """Two corosync and a coronetd over DPDK, node 1. A corosync is killed under load while frames
    are lost, so that recovery sends full ones again, which are longer than a packet and go as two
    fragments."""
    kinds = {1: netns.CoronetDpdk.of_build(args.build), 2: netns.Corosync(), 3: netns.Corosync()}

    def client(node):
        run.client(node, "--min", 1000, "--max", 20000, "--rate", 200, "--safe", 0)

    with vsrun.Run(args.build, 3, {"netmtu": 1500}, quick=not args.full, seed=args.seed, kind=kinds,
                   transport="udpu") as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        for n in NODES:
            client(n)
        kills = 0
        while kills < 2 or (kills < 12 and not run.figures(1)["dpdk.0.tx_fragmented"]):
            victim = NODES[1 + kills % 2]
            run.cluster.loss(5)
            have = run.clients[0].got()
            vsrun.wait_for(lambda have=have: run.clients[0].got() >= have + 200, 60,
                           "nothing goes through")
            run.kill(victim)
            run.wait([n for n in NODES if n != victim])
            run.cluster.loss(0)
            run.cluster.start(victim)
            run.wait(list(NODES))
            client(victim)
            kills += 1
        cut = run.figures(1)["dpdk.0.tx_fragmented"]
        run.finish()
        bad, text = merge.judge(run, merge.logs_of(run, "rcc"), "rcc")
        if bad:
            raise vsrun.Failed("\n".join(bad[:20] + [text]))
        if not cut:
            raise vsrun.Failed(f"no packet was cut in {kills} recoveries")
        check_logs(run, "rcc")
        run.cluster.stop()
        return f"{cut} packets sent in fragments, {kills} recoveries; {text}"


def fragments(args):
    """Two corosync and a coronetd over DPDK, node 1, by IPv6: each full frame is longer than a
    packet there and goes as two fragments, which the port puts together. Over IPv4 the kernel does
    that for a packet socket."""
    kinds = {1: netns.CoronetDpdk.of_build(args.build), 2: netns.Corosync(), 3: netns.Corosync()}
    with vsrun.Run(args.build, 3, {"netmtu": 1500, "ip_version": "ipv6"}, quick=not args.full,
                   seed=args.seed, kind=kinds, transport="udpu", family=6) as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        cut, joined = (run.figures(1)[f"dpdk.0.{name}"] for name in ("tx_fragmented", "rx_joined"))
        if not cut or not joined:
            raise vsrun.Failed(f"packets sent in fragments: {cut}, put together: {joined}")
        check_logs(run, "rcc")
        run.cluster.stop()
        return f"{cut} packets sent in fragments, {joined} put together"


def af_xdp(args, transport):
    """One corosync and two coronetd that share their interfaces with the kernel."""
    kind = netns.CoronetXdp.of_build(args.build)
    with vsrun.Run(args.build, 3, quick=not args.full, seed=args.seed,
                   kind={1: kind, 2: kind, 3: netns.Corosync()}, transport=transport) as run:
        run.up()
        all_send(run, COUNT[args.full] // 4)
        vsrun.wait_for(lambda: (f := run.figures(1))["dpdk.0.rx_slow_path"]
                       < f["dpdk.0.rx_packets"] / 4, 60, "the packets come through the kernel")
        text = kill_each(run, "rrc", 2) if args.full else ""
        check_logs(run, "rrc")
        run.cluster.stop()
        return text


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    named, turn = [], 0
    for transport in ("udpu", "udp"):
        for name, letters in MIXES.items():
            # In the short form each transport has one of the mixes.
            if not args.full and not args.only and (transport == "udp") == (letters == "ccr"):
                continue
            for first in NODES if args.full else (1 + turn % 3,):
                named.append((f"{transport}, {name} ({letters}), node {first} first",
                              part(transport, letters, first)))
                turn += 1
    if has_dpdk(args.build):
        named.append(("udpu, two corosync, one coronetd over DPDK", bypass))
        named.append(("udpu, IPv6, two corosync, one coronetd over DPDK", fragments))
        named.append(("af_xdp, udpu", lambda a: af_xdp(a, "udpu")))
        named.append(("af_xdp, knet with a key", lambda a: af_xdp(a, netns.Knet(crypto="openssl"))))
    vsrun.parts(args, named)
    return 0


if __name__ == "__main__":
    sys.exit(main())
