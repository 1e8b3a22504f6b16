#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Beside a DPDK port that the kernel cannot send on, a daemon's end is reported between watch
addresses. Nothing else that arrives there changes the ring, nor does the loss of that network,
which the probes show.
The token timeout is longer than any wait, so only a report can end a ring."""

import re
import signal
import sys
import time

import harness  # noqa: F401
import netns
import vsrun
import watch_probes
from checks import NotRun, expect, expect_equal
from dpdk_ring import has_dpdk
from failover_run import ALL, LONG, Run

IPV4, IPV6 = "10.78.0.{}", "fd78::{}"
QUIET_S = 1.0
# Arguments: from, to, how often, and the datagrams in hex.
SEND = """
import socket, sys
out = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
out.bind((sys.argv[1], 0))
for text in sys.argv[4:] * int(sys.argv[3]):
    out.sendto(bytes.fromhex(text), (sys.argv[2], 5405))
"""


def ring(args, **how):
    """Nodes 1 and 2 have DPDK ports, and node 3 kernel sockets."""
    if not has_dpdk(args.build):
        raise NotRun("this build has no transport over DPDK")
    dpdk = netns.CoronetDpdk.of_build(args.build)
    return Run(args, LONG, kind={1: dpdk, 2: dpdk, 3: netns.Coronet.of_build(args.build)}, **how)


def edit(run, change):
    for node in run.cluster.nodes.values():
        with open(node.conf, encoding="utf-8") as f:
            run.cluster.set_conf(node.id, change(f.read()))


def give_addresses(run, form):
    for node in run.cluster.nodes.values():
        node.ip(*"link add link eth0 name host0 up type macvlan".split())
        node.ip("addr", "add", f"{form.format(node.id)}/{64 if form == IPV6 else 24}", "dev",
                "host0", *["nodad"] * (form == IPV6))
    edit(run, lambda text: re.sub(
        r"\tnodeid: (\d)\n", lambda m: f"{m[0]}\t\twatch_addr: {form.format(m[1])}\n", text))


def clear_notice(run, node):
    """What the node's watcher would send."""
    (pid,) = run.watchers(node)
    with open(f"/proc/{pid}/fd/0", "rb") as f:
        return re.search(rb"CNENDED1.{4}(?!\0{8}).{8}", f.read(), re.S)[0]  # no probe


def send(run, form, sender, datagrams, times=1):
    for to in set(ALL) - {sender}:
        run.cluster.run(sender, [sys.executable, "-Sc", SEND, form.format(sender), form.format(to),
                                 str(times), *(d.hex() for d in datagrams)])


def unchanged(run):
    time.sleep(QUIET_S)
    run.expect_no_change(ALL)


def warned_of(run):
    """{node: the addresses of whose datagrams its log warns}"""
    return {i: re.findall(r"from (\S+) to the watch address is ignored", run.cluster.log_text(i))
            for i in ALL}


def killed(run, victim):
    run.kill(victim)
    run.reach([i for i in ALL if i != victim])
    run.cluster.wait_log(3, f"Node {victim} left the ring: its daemon crashed")
    run.cluster.start(victim)
    run.reach(ALL)
    run.mark()


def clear(args):
    with ring(args) as run:
        give_addresses(run, IPV4)
        run.begin(ALL, [2])
        recorded = clear_notice(run, 1)
        killed(run, 1)
        live = clear_notice(run, 1)
        send(run, IPV4, 3, [live])
        run.cluster.wait_log(2, "from 10.78.0.3 .* not its node's watch address")
        send(run, IPV4, 1, [recorded, b"", live[:-1], live + b"\0", bytes(1400), live[::-1]])
        send(run, IPV4, 1, [recorded], times=5000)  # more than a daemon reads in a second
        run.cluster.nodes[2].ip(*"link set host0 down".split())
        unchanged(run)
        run.cluster.nodes[2].ip(*"link set host0 up".split())
        unchanged(run)
        killed(run, 1)
        return run.end()


def keyed(args):
    """A reload brings the watch addresses and the key."""
    with ring(args, transport=netns.Knet()) as run:
        run.begin(ALL, [2])
        without_key = clear_notice(run, 1)
        give_addresses(run, IPV6)
        key = f"{run.cluster.dir}/new.key"
        with open(key, "wb") as f:
            f.write(bytes(range(256)))
        edit(run, lambda text: text.replace("crypto_cipher: none", "crypto_cipher: aes256").replace(
            "crypto_hash: none", f"crypto_hash: sha256\n\tkeyfile: {key}"))
        run.cluster.nodes[1].daemon.send_signal(signal.SIGHUP)
        for node in ALL:
            run.cluster.wait_log(node, "Key change: this node sends with the new key")
        unchanged(run)  # by now the probes that have crossed the key change have arrived
        expect_equal("warnings before the forgery", warned_of(run), {1: [], 2: [], 3: []})
        send(run, IPV6, 1, [without_key, without_key.ljust(80, b"\0")])
        for node in (2, 3):
            run.cluster.wait_log(node, "from fd78::1 .* no notice under this node's key")
        unchanged(run)
        expect_equal("warnings", warned_of(run), {1: [], 2: ["fd78::1"], 3: ["fd78::1"]})
        killed(run, 1)
        killed(run, 2)
        return run.end()


def firewall(args):
    """Node 3's watcher also reaches the ring's ports, so only the other two depend on the watch
    network. Nothing is missed before a reload brings the addresses."""
    with ring(args) as run:
        run.begin(ALL)
        if args.full:
            watch_probes.never_warned(run, ALL)
        give_addresses(run, IPV4)
        run.filter(2, "ip saddr 10.78.0.0/24 drop", interface="host0")
        run.filter(3, "ip saddr 10.78.0.0/24 drop", interface="host0")
        run.cluster.nodes[1].daemon.send_signal(signal.SIGHUP)
        watch_probes.misses(run, {1: [], 2: [1], 3: [1, 2]})
        run.filter(3, "ip saddr 10.78.0.1 drop", interface="host0")
        run.cluster.wait_log(3, watch_probes.RETURNED.format("node 2"))
        watch_probes.misses(run, {1: [], 2: [1], 3: [1]})
        run.expect_no_change(ALL)
        killed(run, 2)
        run.kill(1)
        time.sleep(QUIET_S)
        run.expect_no_change([2, 3])


def refusals(args):
    with ring(args) as run:
        give_addresses(run, IPV4)
        node = run.cluster.nodes[1]
        with open(node.conf, encoding="utf-8") as f:
            text = f.read()
        for address, said in (("localhost", "expected an IPv4"), ("fe80::1", "not link-local"),
                              ("0.0.0.0", "expected an IPv4"), (node.addr, "the ring has that"),
                              ("10.78.0.2", "another node has"), ("fd78::1", "all IPv4"),
                              ("10.78.9.1", "FIX .*on no working interface")):
            run.cluster.set_conf(1, text.replace("10.78.0.1", address))
            done = run.cluster.run(1, [f"{args.build}/apps/coronet/coronet", "doctor", "-n", "1",
                                       node.conf], check=False)
            expect(done.returncode == 2 and re.search(said, done.stdout + done.stderr),
                   f"{address}: {done}")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [("in the clear", clear), ("with a key", keyed), ("a firewall", firewall),
                 ("refusals", refusals)])
