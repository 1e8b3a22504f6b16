#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The JSON keys, metrics and cmap keys of the last release are all still there, with their types.

A cluster of each version goes through the same faults, because many keys appear only then. What
the release shows in each state is what today's version must show in it.
"""

import json
import subprocess
import sys

import release
import surface

import netns
import vsrun

# What a busy machine may add or change in any state. Their keys are compared over all states
# together, and one state or another provokes each kind of element.
INCIDENTAL = (".recent[]", ".unheard[]", ".findings[]", ".last_change.")
# Values that are null until they are measured. The healthy state waits for them.
MEASURED = (".rtt_us", ".rtt_min_us", ".rtt_max_us", ".congestion_window")
# Values that may be null in any state, like the MTU of a path that is not narrow.
MOMENTARY = (*MEASURED, ".mtu", ".slow_node", ".last_change.node")
SHORT_PACKET = ("import socket, sys; "
                "socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', (sys.argv[1], 5405))")
SCRAPE = ("import http.client; c = http.client.HTTPConnection('127.0.0.1', 9405); "
          "c.request('GET', '/metrics'); print(c.getresponse().read().decode())")
ALL_OPTIONS = """
quorum {
    provider: corosync_votequorum
    expected_votes_tracking: 1
    wait_for_all: 1
}
resources {
    system {
        memory_used {
            max: 100
        }
        load_15min {
            max: 10000
        }
    }
}
"""


class Observer:
    """Collects the facts of one version."""

    def __init__(self, tree, source):
        self.tree, self.source = tree, source
        self.facts = {}
        self.documents = {"status": [], "diagnose": []}

    def coronet(self, cluster, *args):
        """Output of a command on node 1."""
        return cluster.run(1, [self.tree.program("coronet"), *args], check=False).stdout

    def state(self, cluster, name, reached, findings=(), **values):
        """Waits until reached(status) holds, the status has these values and `diagnose` has these
        kinds of findings. Then records the keys of both."""
        seen = {}

        def there():
            for command in self.documents:
                seen[command] = json.loads(self.coronet(cluster, command, "--json") or "{}")
            kinds = {finding.get("kind") for finding in seen["diagnose"].get("findings", [])}
            return (seen["diagnose"] and values.items() <= seen["status"].items() and
                    kinds >= set(findings) and reached(seen["status"]))

        vsrun.wait_for(there, release.PATIENCE,
                       lambda: f"{self.tree.name} does not show the state '{name}' ({values}, "
                               f"findings {list(findings)}), but {json.dumps(seen)}")
        for command, document in seen.items():
            self.documents[command].append(document)
            keys = {path: kind for path, kind in surface.json_types(document).items()
                    if not path.startswith(INCIDENTAL)}
            self.facts.update(surface.labelled(f"{name}: {command} --json", keys))

    def names(self, cluster, name):
        """Records the metrics and the keys of both maps."""
        found = {"stats": surface.counters(self.coronet(cluster, "stats")),
                 "metric": surface.metrics(self.coronet(cluster, "stats", "--prometheus"))}
        for which in ("icmap", "stats"):
            listed = cluster.run(1, ["corosync-cmapctl", "-m", which]).stdout
            found[f"cmap ({which})"] = {key: kind for key, kind in surface.cmap_keys(listed).items()
                                        if not key.startswith("stats.schedmiss.")}
        for label, facts in found.items():
            if not facts:
                raise vsrun.Failed(f"{self.tree.name} shows nothing for {label}")
            self.facts.update(surface.labelled(f"{name}: {label}", facts))

    def all_facts(self):
        """The facts of each state, and the JSON keys of all states together."""
        facts = dict(self.facts)
        for command, documents in self.documents.items():
            facts.update(surface.labelled(f"{command} --json", surface.json_types(*documents)))
        return facts


def settled(status):
    """True once a ring has finished its synchronisation, and the status has no transient key.
    Only the window tells: safe_delivery keeps the value of the previous ring until then."""
    return (status.get("state") == "OPERATIONAL" and status.get("window") != "being agreed on" and
            "synchronisation" not in status)


def measured(status):
    """True once a settled ring has measured all its paths, and published its window."""
    return settled(status) and not any(path.endswith(MEASURED) and "null" in kind
                                       for path, kind in surface.json_types(status).items())


def faults(seen):
    """Three nodes that count votes: healthy, then with one fault after the other."""
    kinds = dict.fromkeys((1, 2, 3), seen.tree.kind())
    with netns.Cluster(kinds, totem=vsrun.SHORT, extra=ALL_OPTIONS) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        c.popen(1, [seen.tree.program("coronet-bench"), "receive", "-m", "2", "-g", "watched",
                    "--timeout", "600"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        vsrun.wait_for(lambda: "watched node 1 pid " in seen.coronet(c, "groups"), release.PATIENCE,
                       f"{seen.tree.name} does not list the group")
        seen.state(c, "healthy", measured, members=3, quorum="yes", interface="up", safe_delivery=1)
        vsrun.wait_for(lambda: c.run(1, ["corosync-cmapctl", "resources.system."]).stdout
                       .count(".last_updated ") == 2, release.PATIENCE, "no resource is measured")
        seen.names(c, "healthy")
        c.run(2, [sys.executable, "-c", SHORT_PACKET, c.nodes[1].addr])
        seen.state(c, "dropped packet", settled, ["dropped"], members=3)
        c.kill(3)
        seen.state(c, "missing node", settled, ["missing"], members=2, quorum="yes")
        c.kill(2)
        # Only the last node is sure to time out by itself, and not to get another's join first.
        seen.state(c, "no quorum", settled, ["quorum", "broken"], members=1, quorum="no")
        seen.names(c, "no quorum")
        c.nodes[1].ip("link", "set", "eth0", "down")
        seen.state(c, "interface down", settled, ["interface"], interface="down")


def one_way_link(seen):
    """Node 1 does not hear node 3. No quorum provider, so one engine is not configured."""
    with netns.Cluster(dict.fromkeys((1, 2, 3), seen.tree.kind()), totem=vsrun.SHORT) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        seen.state(c, "no provider", settled, members=3, quorum="yes, nobody counts votes")
        seen.names(c, "no provider")
        c.cut(3, 1)
        seen.state(c, "one-way link", lambda status: settled(status) and status.get("unheard"),
                   ["link"])


def stuck_synchronisation(seen):
    """An engine on node 2 never finishes its synchronisation."""
    stuck = seen.tree.compile_engine(release.test_program(seen.source, "stuck"))
    with netns.Cluster({1: seen.tree.kind(), 2: seen.tree.kind(stuck)}) as c:
        # Until a synchronisation ends, the status has the features of the last one that did. So
        # node 1 first finishes that of a ring of its own, which node 2 could otherwise interrupt.
        c.start(1)
        seen.state(c, "alone", settled, members=1)
        c.start(2)
        seen.state(c, "stuck", lambda status: "synchronisation" in status, ["synchronisation"],
                   members=2, safe_delivery=1)


def beside_corosync(seen):
    """A ring with a Corosync node has no safe delivery."""
    with netns.Cluster({1: seen.tree.kind(), 2: netns.Corosync()}) as c:
        c.start()
        c.wait_ring([1, 2])
        seen.state(c, "mixed", settled, members=2, safe_delivery=0)


def knet_links(seen):
    """knet has keys and metrics for each link, and `coronet serve` a page of metrics."""
    with netns.Cluster(dict.fromkeys((1, 2), seen.tree.kind()), netns.Knet(2, "openssl"),
                       extra=release.VOTEQUORUM) as c:
        c.start()
        c.wait_ring([1, 2])
        seen.state(c, "knet", lambda status: measured(status) and all(
            link["local"] or link.get("connected") and link.get("mtu") for link in status["link"]),
            members=2)
        seen.names(c, "knet")
        c.popen(1, [seen.tree.program("coronet"), "serve"], stderr=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL)

        def scraped():
            return surface.metrics(c.run(1, [sys.executable, "-c", SCRAPE], check=False).stdout)

        vsrun.wait_for(lambda: any("link" in name for name in scraped()), release.PATIENCE,
                       f"{seen.tree.name} serves no metrics of links")
        seen.facts.update(surface.labelled("knet: served", scraped()))


def dpdk_port(seen):
    """The DPDK transport has metrics of its own."""
    if "transport dpdk: no" in seen.tree.run("coronetd", "--version").stdout:
        raise vsrun.NotRun(f"{seen.tree.name} is built without DPDK")
    with netns.Cluster({1: seen.tree.kind(cls=netns.CoronetDpdk)}, totem={"idle": "block"}) as c:
        c.start()
        seen.state(c, "dpdk", settled, members=1)
        seen.names(c, "dpdk")


def compared(*scenarios):
    """A part that takes both versions through the scenarios."""
    def part(args):
        old, new = Observer(args.old, args.source), Observer(args.new, args.source)
        for scenario in scenarios:
            scenario(old)
            scenario(new)
        was = old.all_facts()
        release.require(surface.compare(was, surface.null_aside(was, new.all_facts(), MOMENTARY)))
        return f"{len(was)} names and types"
    return part


def main():
    args = release.arguments(__doc__)
    vsrun.need_corosync()
    release.parts(args, [("udp", compared(faults, one_way_link, stuck_synchronisation,
                                          beside_corosync)),
                         ("knet", compared(knet_links)), ("dpdk", compared(dpdk_port))])


if __name__ == "__main__":
    main()
