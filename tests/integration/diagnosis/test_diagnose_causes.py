#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Status, findings and `coronet doctor` name the true cause of a fault, and claim nothing that the
node has not seen."""

import os
import re
import subprocess

import harness  # noqa: F401
import vsrun
from checks import expect, expect_equal
from clusterconf import Knet
from findings import VOTEQUORUM, coronet, finds, finds_only, over_each_transport, status


def own_links(run, node):
    """{link: whether the node calls it up}"""
    return {e["link"]: e["up"] for e in status(run, node)["link"] if e["local"]}


def doctor(run, node):
    """(exit status, the lines about links)"""
    done = run.cluster.run(node, [os.path.join(run.build, "apps/coronet/coronet"), "doctor", "-n",
                                  str(node), run.cluster.nodes[node].conf], check=False)
    return done.returncode, re.findall(r"^(?:ok|FIX) +link .*", done.stdout, re.M)


def give_key(run, node, key=None):
    """Gives a node a key of its own. Before its start."""
    cluster = run.cluster
    path = os.path.join(cluster.nodes[node].dir, "key")
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as f:
        f.write(key or os.urandom(256))
    cluster.set_conf(node, cluster.conf(cluster.nodes[node]).replace(cluster.keyfile, path))


def keys(args):
    """A stopped node returns with another key; then all keys differ."""
    with vsrun.Run(args.build, 3, transport=Knet(crypto="openssl")) as run:
        run.up()
        run.cluster.stop(3)
        finds(run, 1, "missing", "Node 3 .* was stopped")
        give_key(run, 3)
        run.cluster.start(3)
        finds(run, 1, "key", "Packets from node 3 cannot be authenticated")
        peer = status(run)["matrix"][2]
        expect(peer["state"] != "stopped" and peer["wrong_key"], f"node 3 runs: {peer}")
        run.cluster.stop(2)
        give_key(run, 2)
        run.cluster.start(2)
        for node in run.nodes:
            finds(run, node, "key", r"Packets from nodes \d, \d cannot be authenticated")
            text = finds_only(run, node, "key", "missing")
            expect(not re.search("firewall|stopped|silent", text), f"node {node}: {text}")


def reload(run):
    run.cluster.run(1, [os.path.join(run.build, "apps/corosync-tools/corosync-cfgtool"), "-R"])


def next_key(args):
    """A node restarts with a key that node 1 accepts, but does not use while node 2 lacks it."""
    with vsrun.Run(args.build, 3, transport=Knet(crypto="openssl")) as run:
        run.up()
        for node in (1, 3):
            give_key(run, node, b"next" * 64)
        reload(run)
        finds(run, 1, "key", "waits for node 2")
        run.cluster.stop(3)
        run.cluster.start(3)
        finds(run, 1, "key", "waits for node 2", "Packets from node 3")
        finds(run, 1, "missing", r"not in the ring\.$")


def narrow_port(args):
    """A switch port passes only 1,200 bytes of knet's, until it is mended."""
    with vsrun.Run(args.build, 3, transport=Knet(crypto="openssl"),
                   totem={"knet_pmtud_interval": 1}) as run:
        run.up()
        subprocess.run(["ip", "link", "set", "cnv3", "mtu", "1200"], check=True)
        finds(run, 1, "mtu", r"link 0 to node 3 is only (119|120)\d bytes")
        finds(run, 3, "mtu", "link 0 to nodes 1, 2 is only")
        subprocess.run(["ip", "link", "set", "cnv3", "mtu", "1500"], check=True)
        finds(run, 1, "mtu")


def hazards(args):
    """`coronetd -t`, the log and diagnose warn of two files that Corosync takes without a word."""
    ports = "".join(f"interface {{\nringnumber: {n}\nmcastport: {5405 + 2 * n}\n}}\n"
                    for n in (0, 1))
    two_node, ringnumber = "two_node is set with more than two", "ringnumber has no effect"
    with vsrun.Run(args.build, 3, transport=Knet(links=2), extra=VOTEQUORUM) as run:
        cluster, node = run.cluster, run.cluster.nodes[1]
        text = cluster.conf(node).replace("totem {\n", "totem {\n" + ports)
        cluster.set_conf(1, text.replace("quorum {\n", "quorum {\ntwo_node: 1\n"))
        cluster.start(1)
        run.wait([1])
        tested = cluster.run(1, [f"{run.build}/apps/coronetd/coronetd", "-t", "-c", node.conf])
        for said in (tested.stderr, cluster.log_text(1)):
            expect(two_node in said and ringnumber in said, said)
        finds(run, 1, "config", two_node)
        cluster.set_conf(1, text)
        reload(run)
        finds(run, 1, "config", ringnumber)


def sbd(args):
    """sbd is enabled beside a running daemon. The short patience is named while sbd has no disk."""
    hazard = "patience is short, and sbd has no disk"
    with vsrun.Run(args.build, 2, {"patience": "short"},
                   own=("/etc/systemd", "/etc/default")) as run:
        cluster, units = run.cluster, "/etc/systemd/system/pacemaker.service.requires"
        run.up(1)
        finds(run, 1, "config")
        cluster.run(1, ["install", "-D", "/dev/null", f"{units}/sbd.service"])
        finds(run, 1, "config", hazard)
        expect(hazard not in cluster.log_text(1), "the log has warned without sbd")
        cluster.stop(1)
        run.up(1)
        cluster.wait_log(1, hazard)
        cluster.run(1, ["sh", "-c", "echo SBD_DEVICE=/dev/sdb >/etc/default/sbd"])
        finds(run, 1, "config")
        cluster.run(1, ["rm", "/etc/default/sbd"])
        cluster.set_conf(1, cluster.conf(cluster.nodes[1]).replace(": short", ": corosync"))
        reload(run)
        finds(run, 1, "config")


def other_transport(args):
    """Nodes that get each other's packets and cannot read them blame no firewall."""
    with vsrun.Run(args.build, 3, transport=Knet()) as run:
        cluster = run.cluster
        cluster.set_conf(3, cluster.conf(cluster.nodes[3]).replace("port: knet", "port: udpu"))
        cluster.start()
        run.wait([1, 2])
        finds(run, 1, "key", "Packets from node 3 .* transport")
        finds(run, 3, "missing", *["compare its transport"] * 2)
        for node in (1, 3):
            text = finds_only(run, node, "key", "missing", "dropped")
            expect("firewall" not in text, f"node {node}: {text}")


def interface(args, transport):
    """A node whose cable is pulled, whose interface is down or whose address is gone blames itself,
    and so does the doctor."""
    with vsrun.Run(args.build, 3, transport=transport, quick=True) as run:
        node = run.cluster.nodes[3]
        run.up()
        expect_equal("doctor", doctor(run, 3)[1], [f"ok   link 0: {node.addr} is on eth0"])
        for fault, said in ((lambda: run.cluster.cable(3, 0, False), "has no carrier"),
                            (lambda: node.ip("link", "set", "eth0", "down"), "which is down"),
                            (lambda: node.ip("addr", "flush", "dev", "eth0"), "on no interface")):
            fault()
            vsrun.wait_for(lambda s=said: s in doctor(run, 3)[1][0], 60, f"no {said!r}")
            expect_equal("status of doctor", doctor(run, 3)[0], 2)
            finds(run, 3, "interface", "interface of this node is down")
            expect_equal("own links", own_links(run, 3), {0: False})
            text = finds_only(run, 3, "interface", "missing", "dropped", "forming")
            # A peer that has stalled is rightly reported, with a word about its host.
            expect(not re.search("firewall|(?<!stalled )its host(?! for load)", text), text)


def second_link(args):
    """With one of two cables pulled, that node calls its own link down, and no other does."""
    with vsrun.Run(args.build, 3, transport=Knet(links=2)) as run:
        run.up()
        run.cluster.cable(3, 1, False)
        finds(run, 3, "link", "^Link 1 of this node at .* is down")
        finds(run, 1, "link", "^Link 1 to node 3 is down")
        expect_equal("links of node 3", own_links(run, 3), {0: True, 1: False})
        expect_equal("links of node 1", own_links(run, 1), {0: True, 1: True})
        run.cluster.cable(3, 1, True)
        finds(run, 3, "link")


def votes(args, transport):
    """Of five nodes one may fail without danger; after the second, the next costs quorum."""
    with vsrun.Run(args.build, 5, transport=transport, extra=VOTEQUORUM) as run:
        run.up()
        for node, at_risk in ((5, []), (4, ["next failure can cost quorum: 3 of 5 votes"])):
            run.cluster.stop(node)
            vsrun.wait_for(lambda n=node: status(run)["votes"] == n - 1, 60, "the votes stay")
            finds(run, 1, "redundancy", *at_risk)
        expect_equal("cluster name", status(run)["cluster_name"], "netns")
        expect("\ncluster: netns\n" in coronet(run, "status"), "the cluster has no name")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__),
                [("keys", keys), ("other transport", other_transport), ("second link", second_link),
                 ("next key", next_key), ("narrow port", narrow_port), ("hazards", hazards),
                 ("sbd", sbd), *over_each_transport(interface, votes)])
