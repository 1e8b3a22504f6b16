# SPDX-License-Identifier: BSD-3-Clause
"""Faults of knet's links under load, played to the kernel's sockets and to AF_XDP."""

import json
import subprocess

import netns
import vsrun

WAIT_S = 60
# No timeout can end the ring within a wait, however slow the machine is.
TOTEM = {"token": 600000, "token_retransmit": 200}
TIMERS = {"knet_ping_interval": 100, "knet_ping_timeout": 400}


class Run(vsrun.Run):
    """Three nodes, each with a client that sends."""

    def __init__(self, args, knet):
        totem = {**TOTEM, "interface": [{"linknumber": n, **TIMERS} for n in range(knet.links)]}
        super().__init__(args.build, 3, totem, quick=False, seed=args.seed, transport=knet)
        self.rings = []

    def begin(self):
        self.cluster.start()
        for i, ring in self.wait().items():
            # The line may follow the event, and would then count as that of a later ring.
            self.cluster.wait_log(i, rf"\({ring['rep']:x}\.{ring['seq']:x}\) was formed")
        for i in self.nodes:
            self.client(i, "--rate", 500, "--max", 4000)
        self.joined()
        self.go_on()
        self.rings = self.rings_formed()

    def rings_formed(self):
        return [self.cluster.log_text(i).count("was formed") for i in self.nodes]

    def go_on(self):
        """Waits until each client has got many more messages."""
        self.clients_have(max(c.got() for c in self.clients) + 150, WAIT_S)

    def total(self, name):
        return sum(self.figures(i)[name] for i in self.nodes)

    def lowest_mtu(self):
        """Of the paths between the nodes [bytes]; 0 until each has been searched."""
        command = [f"{self.build}/apps/coronet/coronet", "status", "--json"]
        return min(link.get("mtu", 0) for i in self.nodes
                   for link in json.loads(self.cluster.run(i, command).stdout)["link"]
                   if not link["local"])

    def end(self):
        self.finish()
        if self.rings_formed() != self.rings:
            raise vsrun.Failed(f"the nodes had {self.rings} rings, now {self.rings_formed()}")
        text = self.verdict()
        self.stop()
        return text


def one_link_fails(args, knet):
    """The links take turns, so one must be in use again when the other fails: by silence, by a
    pulled cable, and by an interface that is shut down."""
    with Run(args, knet) as run:
        run.begin()
        run.cluster.silence(2, 0)
        run.go_on()
        run.cluster.silence(2, 0, False)
        run.go_on()
        run.cluster.cable(2, 1, False)
        run.go_on()
        run.cluster.cable(2, 1, True)
        run.go_on()
        run.cluster.nodes[2].ip("link", "set", "eth0", "down")
        run.go_on()
        if knet.mode != "active" and run.total("knet.link_switches") == 0:
            raise vsrun.Failed("no node has changed its link")
        return run.end()


def address_comes_late(args):
    """A node starts without the address of its second link, which then is all that it has."""
    with Run(args, netns.Knet(2)) as run:
        node = run.cluster.nodes[2]
        node.ip("addr", "del", f"{node.addrs[1]}/24", "dev", "eth1")
        run.begin()
        node.ip("addr", "add", f"{node.addrs[1]}/24", "dev", "eth1")
        run.cluster.cable(2, 0, False)
        run.go_on()
        return run.end()


def path_narrows(args):
    """The switch port of a node drops long packets, and no interface of a node shows it."""
    with Run(args, netns.Knet(crypto="openssl")) as run:
        run.begin()
        # Long frames are fragmented before the first search too, which must not count.
        vsrun.wait_for(lambda: run.lowest_mtu() > 1000, WAIT_S, "a path has not been searched")
        before = run.total("knet.rx_reassembled")
        subprocess.run(["ip", "link", "set", "cnv2", "mtu", "1000"], check=True)
        # The counters are published periodically, so they can lag behind the messages.
        vsrun.wait_for(lambda: run.total("knet.rx_reassembled") > before, WAIT_S,
                       "the frames that were under way have not come in fragments")
        run.go_on()
        return run.end()
