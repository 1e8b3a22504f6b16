#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""knet as an administrator meets it: the files of Debian, pcs and Proxmox VE run unchanged, links
are added and removed by reload, and a link that fails shows everywhere."""

import json
import os
import re
import sys

import harness
import knetfiles
import netns
import vsrun
from checks import expect, expect_equal

EXAMPLE = os.path.join(harness.ROOT, "docs", "examples", "knet.conf")
# No busy machine keeps a daemon from answering for so long.
PINGS = {"knet_ping_interval": 50, "knet_ping_timeout": 4000}
PORTS = {0: 5405, 1: 7001}


def coronet(args):
    return os.path.join(args.build, "apps", "coronet", "coronet")


def stat(cluster, nodeid, key):
    """The value of stats.knet.KEY; None if there is no such key."""
    out = cluster.run(nodeid, ["corosync-cmapctl", "-m", "stats", "-g", f"stats.knet.{key}"],
                      env=cluster.nodes[nodeid].kind.load_env(), check=False).stdout
    return int(out.split()[-1]) if " = " in out else None


def unchanged(args, text, nodes, encrypted):
    """The file forms a quorate ring, and no daemon has anything to say about it."""
    kind = knetfiles.Coronet.of_build(args.build)
    with netns.Cluster(dict.fromkeys(nodes, kind), netns.Knet(), text, own=knetfiles.OWN) as c:
        c.start()
        c.wait_ring(nodes)
        for i in nodes:
            vsrun.wait_for(
                lambda i=i: "quorum: yes" in c.run(i, [coronet(args), "status"]).stdout, 60,
                f"node {i} has no quorum")
            if c.nodes[i].conf + ":" in c.log_text(i):
                raise vsrun.Failed(f"node {i} finds fault with the file:\n{c.log_text(i)}")
        if encrypted:
            vsrun.wait_for(lambda: stat(c, 1, "handle.rx_crypt_packets"), 60,
                           "nothing is decrypted")
        checked = c.run(1, [coronet(args), "conf", "check", "-n", "1", EXAMPLE])
        if checked.stderr:
            raise vsrun.Failed(f"{EXAMPLE}: {checked.stderr}")


class Links:
    """The links of a running cluster."""

    def __init__(self, args, run):
        self.args, self.cluster = args, run.cluster

    def configure(self, *links):
        """Writes every node's file with these links."""
        addrs = {n.id: {k: n.addrs[k] for k in links} for n in self.cluster.nodes.values()}
        totem = {**netns.Knet(crypto="openssl").totem(self.cluster.keyfile), "token": 10000,
                 "interface": [{"linknumber": k, "mcastport": PORTS[k], **PINGS} for k in links]}
        for n in self.cluster.nodes.values():
            self.cluster.set_conf(n.id, netns.conf_text(addrs, "knet", totem,
                                                        {"state_dir": n.state_dir}))

    def reload(self, *links):
        """Makes these the links, and waits until all are up at all nodes, and no others exist."""
        self.configure(*links)
        self.cluster.run(1, ["corosync-cfgtool", "-R"], env=self.cluster.nodes[1].kind.load_env())
        for i in self.cluster.nodes:
            self.wait(i, {(n, k): True for n in self.cluster.nodes if n != i for k in links})

    def shown(self, nodeid):
        """{(node, link): its entry in `coronet status --json`} of the links to other nodes."""
        out = self.cluster.run(nodeid, [coronet(self.args), "status", "--json"]).stdout
        return {(e["node"], e["link"]): e for e in json.loads(out)["link"] if not e["local"]}

    def wait(self, nodeid, connected):
        """Waits until a node's status has just these links: {(node, link): whether it is up}."""
        vsrun.wait_for(
            lambda: {k: e.get("connected") for k, e in self.shown(nodeid).items()} == connected, 60,
            lambda: f"node {nodeid} shows {self.shown(nodeid)}, expected {connected}")


def expect_match(what, text, pattern):
    expect(re.search(pattern, str(text)), f"{what}: expected {pattern!r} in\n{text}")


def link_fails(links):
    """Link 1 of node 3 falls silent and returns, as node 1 sees it. No other link goes down."""
    c, program = links.cluster, coronet(links.args)
    all_up = {(n, k): True for n in (2, 3) for k in (0, 1)}
    c.silence(3, 1)
    links.wait(1, {**all_up, (3, 1): False})
    expect_match("diagnose", c.run(1, [program, "diagnose"], check=False).stdout,
                 rf"Link 1 to node 3 is down.* port {PORTS[1]}\.")
    expect_match("status", c.run(1, [program, "status"]).stdout,
                 r"link: 0 to node 3 at \S+: in the ring, in use, round trip \d+ us.*\n"
                 r"link: 1 to node 3 at \S+: down, failures: 1\b")
    expect_equal("stats", stat(c, 1, "node3.link1.connected"), 0)
    c.wait_log(1, r"\[KNET *\] link: host: 3 link: 1 is down")
    c.silence(3, 1, False)
    links.wait(1, all_up)
    c.wait_log(1, r"(?s)host: 3 link: 1 is down.*rx: host: 3 link: 1 is up")
    expect_equal("times that each link was down",
                 {key: entry["failures"] for key, entry in links.shown(1).items()},
                 {**dict.fromkeys(all_up, 0), (3, 1): 1})


def replace_link(args):
    """Under load an IPv6 link replaces the IPv4 one. Node 3 is an embedded node."""
    daemon, embedded = netns.Coronet.of_build(args.build), netns.Coronet.of_build(args.build)
    embedded.daemon = os.path.join(args.build, "tests", "integration", "embedded_node")
    with vsrun.Run(args.build, kind={1: daemon, 2: daemon, 3: embedded}, seed=args.seed,
                   transport=netns.Knet(links=2, second_family=6)) as run:
        links = Links(args, run)
        links.configure(0)
        run.cluster.start()
        ring = run.wait()
        for n in run.nodes:
            run.client(n, "--rate", args.rate)
        run.clients_have(20, 60)
        links.reload(0, 1)
        link_fails(links)
        links.reload(0, 1)
        links.reload(1)
        for n in run.nodes:
            run.cluster.silence(n, 0)
        run.clients_have(run.clients[0].got() + 50, 60)
        expect_equal("the removed link", stat(run.cluster, 1, "node2.link0.connected"), None)
        for line in (rf"Link 1 added: local address fd77:78::1, port {PORTS[1]}\.",
                     r"Link 0 removed\.", r"host: 2 \(passive\) best link: 1"):
            run.cluster.wait_log(1, line)
        if run.wait() != ring:
            raise vsrun.Failed(f"the ring has changed:\n{run.cluster.log_text(1)}")
        run.finish()
        text = run.verdict(least=70)
        # A node also starts without link 0.
        run.cluster.stop(2)
        run.up(2)
        return text


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    vsrun.parts(args, [
        ("Debian's file", lambda a: unchanged(a, knetfiles.read("debian.conf"), [1], False)),
        ("pcs's file", lambda a: unchanged(a, knetfiles.read("pcs.conf"), [1, 2, 3], True)),
        ("Proxmox VE's file", lambda a: unchanged(a, knetfiles.read("proxmox.conf"), [1, 2], True)),
        ("a link is replaced", replace_link)])
    return 0


if __name__ == "__main__":
    sys.exit(main())
