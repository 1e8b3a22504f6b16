#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three nodes go from the last release to today's version one by one, and back, under load.

Every node sends messages throughout, and vscheck.py judges their order. Shared keys are written
while each node is replaced, and no acknowledged write may be lost.
"""

import concurrent.futures
import copy
import itertools
import os
import shutil
import subprocess
import sys
import threading
import time

import release
import shared_keys
import surface

import failover_run
import hot_ring
import isolate
import many_nodes
import netns
import vsrun
import watch_probes
from checks import expect
from clusterconf import DEFAULT_PATIENCE

# Messages that each client must get from each node in every mix of versions.
MESSAGES = 30
# This node's daemon gets SIGKILL, so each version also takes over from a crash of the other.
KILLED = 2
GCM = "coronet {\n\tcrypto_gcm: yes\n}\n"
# Keys of the totem section besides aes256 and sha256, and further sections.
CIPHERS = {"clear": ({"crypto_cipher": "none", "crypto_hash": "none"}, ""),
           "sha512": ({"crypto_cipher": "none", "crypto_hash": "sha512"}, ""),
           "aes128, sha1": ({"crypto_cipher": "aes128", "crypto_hash": "sha1"}, ""),
           "aes256, sha256": ({}, ""), "AES-GCM": ({}, GCM)}
# Options of vsclient for the two groups of a shared ring.
GROUPS = {"long": ("--rate", 20, "--min", 300_000, "--max", 400_000),
          "short": ("--random", "--rate", 60, "--max", 500)}
FIREWALL = "nft 'table inet closed { chain c { type filter hook input priority 0; drop; }; }'"
TUNNEL = """ip addr flush dev eth0; ip addr add 10.79.0.{me}/24 dev eth0
ip link add vx0 up type vxlan id 7 remote 10.79.0.{peer} dev eth0 dstport 4789
ip addr add {address}/24 dev vx0"""


def write_until(stop, writer, prefix):
    """Sets new keys until `stop` is set; returns those that were acknowledged."""
    written = {}
    while not (stop.is_set() and written):
        key = f"{prefix}.{len(written)}"
        writer.call("set", key, key)
        written[key] = shared_keys.fact(shared_keys.STRING, key.encode() + b"\0")
        time.sleep(0.02)
    writer.close()
    return written


def replace(run, nodeid, tree):
    """Ends a node's daemon and starts that of `tree` on the same state."""
    node = run.cluster.nodes[nodeid]
    if nodeid == KILLED:
        run.kill(nodeid)
    else:
        run.fault()
        if run.cluster.stop(nodeid) != {nodeid: 0}:
            raise vsrun.Failed(f"node {nodeid} fails to stop:\n{run.cluster.log_text(nodeid)}")
    run.wait()
    shutil.rmtree(os.path.join(node.dir, "engines"))  # links to the other version's engines
    node.kind = tree.kind(cls=type(node.kind))
    run.up(nodeid)
    if not os.path.samefile(f"/proc/{node.daemon.pid}/exe", tree.daemon):
        raise vsrun.Failed(f"node {nodeid} does not run {tree.daemon}")


def replace_while_writing(run, step, nodeid, tree):
    """replace(), while the other nodes write keys; returns these keys."""
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        jobs = [pool.submit(write_until, stop, shared_keys.Writer(run.cluster, other),
                            f"shared.step{step}.node{other}")
                for other in run.nodes if other != nodeid]
        try:
            replace(run, nodeid, tree)
        finally:
            stop.set()
    return {key: value for job in jobs for key, value in job.result().items()}


def wait_for_traffic(run):
    """Waits until every client has got more messages from every node."""
    def got(client):
        senders = [line.split()[2] for line in client.lines()
                   if line.startswith("M ") and line.endswith("\n")]
        return [senders.count(str(node)) for node in run.nodes]

    for client, before in [(c, got(c)) for c in run.running() if c.daemon.poll() is None]:
        vsrun.wait_for(
            lambda c=client, b=before: all(n >= m + MESSAGES for n, m in zip(got(c), b)),
            release.PATIENCE, f"the client of node {client.nodeid} does not hear all nodes")


def check_features(run):
    """A ring of both versions must not fall back to what a ring with Corosync does."""
    for nodeid in run.nodes:
        vsrun.wait_for(
            lambda n=nodeid: run.cluster.run(n, ["corosync-cmapctl", "-g", "runtime.coronet.safe"],
                                             check=False).stdout.endswith("= 1\n"),
            release.PATIENCE, f"node {nodeid} has no safe delivery")


def rolling(args):
    steps = [(n, args.new) for n in (1, 2, 3)] + [(n, args.old) for n in (1, 2, 3)]
    with vsrun.Run(args.build, 3, seed=args.seed, kind=args.old.kind(),
                   transport=netns.Knet(2, "openssl"), extra=release.VOTEQUORUM + GCM) as run:
        run.program = args.old.compile(release.VSCLIENT, ["libcpg"])
        run.up()
        for nodeid in run.nodes:
            run.client(nodeid, "--rate", args.rate)
        run.joined()
        written, total = {}, 0
        for step, (nodeid, tree) in enumerate(steps):
            written.update(replace_while_writing(run, step, nodeid, tree))
            run.client(nodeid, "--rate", args.rate)
            run.joined()
            check_features(run)
            total += shared_keys.contend(run.cluster, run.nodes, f"step{step}.", 15)
            written["shared.sum"] = shared_keys.fact(shared_keys.UINT32,
                                                     total.to_bytes(4, sys.byteorder))
            wait_for_traffic(run)
            release.require(surface.compare(written, shared_keys.agreed(run.cluster, *run.nodes)))
        run.finish()
        verdict = run.verdict(least=len(steps) * MESSAGES)
        run.stop()
    return f"{len(steps)} replacements, {len(written)} keys; {verdict}"


def verdict_on(run, group):
    """Judges the traces of one group's clients."""
    own = copy.copy(run)
    own.clients = [client for client in run.clients if group in client.proc.args]
    return f"{group}: {own.verdict(least=MESSAGES)}"


def shared_ring(args, is_hot):
    """Each node floods one group and sends short messages to another."""
    def start_clients(*nodes):
        for nodeid, (group, load) in itertools.product(nodes, GROUPS.items()):
            run.client(nodeid, "--group", group, *load)
        run.joined()

    with vsrun.Run(args.build, 3 if args.full else 2, hot_ring.POLLS if is_hot else None,
                   seed=args.seed, kind=args.old.kind()) as run:
        run.up()
        start_clients(*run.nodes)
        for tree, nodeid in itertools.product((args.new, args.old), run.nodes):
            replace(run, nodeid, tree)
            start_clients(nodeid)
            wait_for_traffic(run)
            hot_ring.becomes(run, is_hot)
            hot_ring.grows(run, "srp.mcast_interleaved", 3)
        run.finish()
        return "; ".join(verdict_on(run, group) for group in GROUPS)


def af_xdp(args, is_tunnel):
    """Behind closed firewalls, or on tunnels that hand a batch of datagrams over whole."""
    netns.CoronetXdp.of_build(args.build)  # NotRun without root
    kind = args.old.kind(cls=netns.CoronetXdp)
    kind.device = "vx0" if is_tunnel else "eth0"
    load = ("--rate", args.rate, "--max", 12000)
    with vsrun.Run(args.build, 2, seed=args.seed, kind=kind) as run:
        for i, node in run.cluster.nodes.items():
            run.cluster.run(i, ["sh", "-ec", TUNNEL.format(me=i, peer=3 - i, address=node.addr)
                                if is_tunnel else FIREWALL])
        run.program = args.old.compile(release.VSCLIENT, ["libcpg"])
        run.up()
        run.client(2, *load)
        for tree in (args.new, args.old):
            for nodeid in run.nodes:
                replace(run, nodeid, tree)
                run.client(nodeid, *load)
                run.joined()
                wait_for_traffic(run)
        run.finish()
        return run.verdict(least=4 * MESSAGES)


def long_messages(args, cls, keys, extra):
    """Messages of up to 200 KB pass among today's node, the release's and Corosync. Then Corosync
    leaves, since beside it a joining node may miss one, and the other two swap their versions."""
    cls.of_build(args.build)  # NotRun without root
    load = ("--rate", 20, "--max", 200_000)
    kinds = {1: args.new.kind(cls=cls), 2: args.old.kind(cls=cls), 3: netns.Corosync()}
    with vsrun.Run(args.build, 3, {"token": 10000, **keys}, seed=args.seed, kind=kinds, extra=extra,
                   transport=netns.Knet(crypto="openssl"), quick=True) as run:
        run.up()
        for nodeid in run.nodes:
            run.client(nodeid, *load)
        run.joined()
        wait_for_traffic(run)
        figures = run.figures(1)
        expect(bool(figures["knet.rx_gcm"]) == bool(extra) and not figures["knet.rx_drop_auth"],
               {name: n for name, n in figures.items() if name.startswith("knet.rx")})
        run.fault()
        run.cluster.stop(run.nodes.pop())
        run.wait()
        for nodeid, tree in ((2, args.new), (1, args.old)):
            replace(run, nodeid, tree)
            run.client(nodeid, *load)
            run.joined()
            wait_for_traffic(run)
        run.finish()
        return run.verdict(least=3 * MESSAGES)


def safe_flood(args):
    """Today's node packs SAFE messages together, and the release's delivers each as SAFE."""
    count = 20_000
    bench = [os.path.join(args.build, "apps", "bench", "coronet-bench"), "--members=2"]
    with vsrun.Run(args.build, 2, seed=args.seed, kind=args.new.kind()) as run:
        run.cluster.nodes[2].kind = args.old.kind()
        run.up()
        check_features(run)
        receiver = run.cluster.popen(2, [*bench, "receive"], stdout=subprocess.DEVNULL)
        run.cluster.run(1, [*bench, "integrity", "--safe", "--size=64", f"--count={count}"])
        if receiver.wait(release.PATIENCE) != 0:
            raise vsrun.Unsafe("the release's node has lost or damaged messages")
        vsrun.wait_for(lambda: run.figures(2)["srp.safe_delivered"] >= count, release.PATIENCE,
                       "the release's node has not delivered them as SAFE")
        return f"{count} messages in {run.figures(2)['srp.mcast_rx']} frames"


def mixed_patience(args):
    """The release takes `auto` for the short patience, and patient nodes must go along."""
    kinds = {1: args.old.kind(), 2: args.new.kind(), 3: args.new.kind()}
    with vsrun.Run(args.build, 3, DEFAULT_PATIENCE | {"token": 2000}, kind=kinds,
                   extra=release.VOTEQUORUM) as run:
        run.up()
        run.cluster.silence(3, 0)
        run.wait([1, 2])
        run.wait([3])
        for i in (1, 2):
            run.cluster.wait_log(i, "Node 3 left the ring: no heartbeat within 2000 ms")
        run.cluster.silence(3, 0, False)
        run.wait()


def large(args):
    """The representative is of the release, and of today's version while that one is down."""
    kinds = {i: (args.old if i % 16 == 1 else args.new).kind()
             for i in range(1, many_nodes.FEWEST + 1)}
    with many_nodes.started(args.build, len(kinds), kinds) as run:
        run.program = args.old.compile(release.VSCLIENT, ["libcpg"])
        many_nodes.restart(run, 1)
        return many_nodes.keep_one_ring(run, 5)


def probes(args):
    """Node 1 runs the release. Its watcher is today's, as when an embedded node starts with the
    old library."""
    new = netns.Coronet.of_build(args.build)
    old = args.old.kind()
    home = os.path.join(isolate.directory(), "old-daemon")
    os.makedirs(home, exist_ok=True)
    old.daemon = shutil.copy(old.daemon, home)
    shutil.copy(f"{args.build}/apps/coronetd/coronet-watch", home)
    with failover_run.Run(args, failover_run.LONG, kind={1: old, 2: new, 3: new},
                          transport=netns.Knet(crypto="openssl")) as run:
        for node in (1, 2):
            run.filter(node, f"{watch_probes.FROM_WATCHER} counter")
        run.begin(run.nodes)
        watch_probes.never_warned(run, run.nodes)
        counts = [watch_probes.counted(run, node) for node in (1, 2)]
        expect(all(counts), f"nodes 1 and 2 got {counts} probes")
        run.kill(1)
        run.reach([2, 3])


def main():
    args = release.arguments(__doc__)
    vsrun.need_corosync()
    long_form = [("a large cluster", large), ("AF_XDP, VXLAN", lambda a: af_xdp(a, True)),
                 *((f"{cls.name}, {name}", lambda a, c=cls, k=keys: long_messages(a, c, *k))
                   for cls in (netns.Coronet, netns.CoronetDpdk, netns.CoronetXdp)
                   for name, keys in CIPHERS.items())]
    release.parts(args, [("upgrade and back", rolling), ("a SAFE flood", safe_flood),
                         ("a shared ring, ordinary", lambda a: shared_ring(a, False)),
                         ("a shared ring, hot", lambda a: shared_ring(a, True)),
                         ("probes", probes), ("AF_XDP", lambda a: af_xdp(a, False)),
                         ("mixed patience", mixed_patience), *long_form * args.full])


if __name__ == "__main__":
    main()
