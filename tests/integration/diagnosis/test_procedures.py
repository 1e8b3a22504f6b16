#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The procedures of docs/operations.md for nodes and links, as written, on a cluster that counts
votes. None costs quorum, and afterwards `coronet diagnose` finds nothing."""

import os
import re

import harness  # noqa: F401
import netns
import vsrun
from checks import expect_equal
from clusterconf import Knet
from findings import VOTEQUORUM, finds, finds_only, over_each_transport, status

CFGTOOL = "apps/corosync-tools/corosync-cfgtool"


def write_files(run, transport, nodes, links, **totem):
    """links: {link number: the interface that it uses}."""
    cluster = run.cluster
    addrs = {i: {link: cluster.nodes[i].addrs[eth] for link, eth in links.items()} for i in nodes}
    name = "knet" if isinstance(transport, Knet) else transport
    keys = transport.totem(cluster.keyfile) if name == "knet" else {}
    for i in nodes:
        cluster.set_conf(i, netns.conf_text(addrs, name, {"token": 3000, **keys, **totem},
                                            {"state_dir": cluster.nodes[i].state_dir}, VOTEQUORUM))


def reload(run):
    run.cluster.run(1, ["corosync-cfgtool", "-R"], env=run.kind.load_env())


def settles(run, nodes, links):
    """Waits until these nodes are the whole cluster, with all their votes and these links up."""
    def state(node):
        s = status(run, node)
        return s["votes"], s["expected_votes"], {(e["link"], e["up"]) for e in s["link"]}

    wanted = (len(nodes), len(nodes), {(link, True) for link in links})
    for i in nodes:
        vsrun.wait_for(lambda i=i: state(i) == wanted, 60,
                       lambda i=i: f"node {i} has {state(i)}, not {wanted}")
        finds_only(run, i, "dropped")


def links(args):
    """Link 0 goes, other numbers come, and daemons start and crash without a link 0."""
    transport, nodes = Knet(links=2, crypto="openssl"), (1, 2, 3)
    with vsrun.Run(args.build, 3, transport=transport) as run:
        write_files(run, transport, nodes, {0: 0, 1: 1})
        run.up()
        settles(run, nodes, (0, 1))
        ring = status(run)["ring"]
        for step in ({1: 1}, {1: 1, 7: 0}, {7: 0}, {3: 1, 7: 0}):
            write_files(run, transport, nodes, step)
            reload(run)
            settles(run, nodes, step)
            listed = run.cluster.run(1, [os.path.join(args.build, CFGTOOL), "-s"],
                                     env=run.kind.load_env()).stdout
            expect_equal("the links that corosync-cfgtool lists",
                         set(map(int, re.findall(r"^LINK ID (\d)", listed, re.M))), set(step))
        write_files(run, transport, nodes, step,
                    interface=[{"linknumber": 7, "knet_link_priority": 9}])
        reload(run)
        vsrun.wait_for(lambda: {e["link"] for e in status(run)["link"] if e.get("in_use")} == {7},
                       60, "the preferred link is not used")
        expect_equal("the ring", status(run)["ring"], ring)
        run.cluster.kill(3)
        finds(run, 1, "missing", "Node 3 .* crashed or was killed")
        run.up(3)
        settles(run, nodes, step)


def nodes(args, transport):
    """A node is added, but starts before the others have reloaded; another is removed."""
    with vsrun.Run(args.build, 4, transport=transport) as run:
        write_files(run, transport, (1, 2, 3), {0: 0})
        run.up(1, 2, 3)
        write_files(run, transport, run.nodes, {0: 0})
        run.cluster.start(4)
        finds(run, 1, "dropped", "from addresses that are not configured")
        run.cluster.wait_log(1, "packets were dropped: .*not configured")
        for name, value in run.figures(1).items():
            if name.endswith(".rx_drop_source") and name.startswith(("transport", "knet")):
                expect_equal(f"{name} has grown", value > 0, True)
        finds(run, 4, "excluded", "reload them")
        reload(run)
        settles(run, run.nodes, [0])
        run.cluster.stop(2)
        write_files(run, transport, (1, 3, 4), {0: 0})
        reload(run)
        settles(run, (1, 3, 4), [0])


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("links", links), *over_each_transport(nodes)])
