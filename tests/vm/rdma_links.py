# SPDX-License-Identifier: BSD-3-Clause
"""Two RDMA links, on two fabrics of soft RoCE, under encrypted messages and durable writes.

The long form cuts each link at one node and at all, with each cipher and with embedded nodes, and
reads the metrics and the locked memory. It also adds the second link to a running cluster."""

import json
import os
import re
import signal
import time

import durable_book
from guest_ring import NODES, PATIENCE, deliveries
import leftovers
from rdma_ring import add_fabric, address, ended_well, receives_no_requests
import rdma_streams
import vmtest
import vsrun

# The link, and the nodes whose cables are pulled.
CUTS = ((0, (2,)), (1, NODES), (1, (3,)), (0, NODES))
SHORT_CUTS = CUTS[:2]
# An interface's MTU must exceed the port's by so much [bytes].
ROCE_HEADERS = 104
WITHOUT_LOCKING = ("prlimit", "--memlock=65536", "setpriv", "--bounding-set=-all")


class Ring(rdma_streams.Ring):
    """Its token timeout outlasts the stalls of a busy host, since the ring must not change."""

    token_ms = 10000
    n_links = 2

    def conf(self, i):
        text = super().conf(i).replace("totem {\n", f"totem {{\n\ttoken: {self.token_ms}\n")
        for n in NODES * (self.n_links - 1):
            text = text.replace(f"{address(n)}\n",
                                f"{address(n)}\n\t\tring1_addr: {address(n, 1)}\n")
        return text

    def configure(self, n_links):
        self.n_links = n_links
        for i in NODES:
            with open(os.path.join(self.dir, f"n{i}", "conf"), "w", encoding="utf-8") as f:
                f.write(self.conf(i))

    def says(self, i, *command):
        return self.g.run([self.coronet, *command], env=self.env(i), check=False).text

    def cables(self, link, nodes, state):
        self.g.run(["sh", "-ec", "; ".join(f"ip link set b{10 * link + i - 1} {state}"
                                           for i in nodes)])

    def wait_links(self, link=None, cut=()):
        """Waits until only the paths of `link` to and from the nodes `cut` are down, and data
        takes the first link that works."""
        def is_down(i, peer, number):
            return number == link and (i in cut or peer in cut)

        def is_logged(i):
            changes = re.findall(r"host: (\d) link: (\d) is (up|down)", self.daemons[i].text)
            last = {(int(peer), int(number)): state for peer, number, state in changes}
            return all((state == "down") == is_down(i, *path) for path, state in last.items())

        def is_settled(i):
            # One tool after another would stall the daemons, and so keep their links down.
            deadline = time.monotonic() + 5
            while not is_logged(i) and time.monotonic() < deadline:
                time.sleep(0.1)
            rows = json.loads(self.says(i, "status", "--json"))["link"]
            return {(row["node"], row["link"]): (row["up"], row.get("in_use"))
                    for row in rows if not row["local"]} == {
                (peer, number): (not is_down(i, peer, number), number == is_down(i, peer, 0))
                for peer in NODES if peer != i for number in (0, 1)}

        for i in NODES:
            vsrun.wait_for(lambda i=i: is_settled(i), PATIENCE,
                           lambda i=i: f"link {link} is cut at {cut}:\n{self.story(i)}")

    def messages_arrive(self):
        """Waits until each client has got more than can have been under way."""
        enough = {path: deliveries(path) + 30 for path in self.paths}
        vsrun.wait_for(lambda: all(deliveries(path) >= n for path, n in enough.items()), PATIENCE,
                       lambda: f"no messages arrive:\n{self.story(1)}")

    def wait_shown(self, argv, *patterns):
        """Waits until a program on node 1 prints all of these. One look is not enough, because a
        stall of the guest takes the working link down for a moment too."""
        def is_shown():
            texts.append(self.g.run(argv, env=self.env(1), check=False).text)
            return all(re.search(pattern, texts[-1]) for pattern in patterns)

        texts = []
        vsrun.wait_for(is_shown, 60, lambda: f"not all of {patterns} are in:\n{texts[-1]}")


class Embedded(Ring):
    """Applications with embedded nodes take the place of the daemons."""

    def argv(self, i):
        return [os.path.join(self.build, "tests", "integration", "embedded_node"),
                *super().argv(i)[1:]]


def tools_show(r, link, node):
    """The tools of node 1 name the link to a node that is cut off there."""
    r.wait_shown([r.coronet, "diagnose"], f"Link {link} to node {node} is down: .*rdma status")
    r.wait_shown([r.coronet, "rdma", "status"],
                 f"(?s)of rxe0: up.*link 1:.* up, RoCE, GID ::ffff:{address(1, 1)}.*"
                 f"link: {link} to node {node} at {address(node, link)}: down")
    r.wait_shown([os.path.join(r.build, "apps", "corosync-tools", "corosync-cfgtool"), "-s"],
                 rf"LINK ID {link} \n(\t.*\n)*?\t.* {node}:\tdisconnected")


def metrics_show(r, link, node):
    """So do its metrics, which also have the link that serves instead, and both ports' counters."""
    def sample(family, number, value):
        return (rf'coronet_link_{family}{{.*peer="{node}".*link="{number}",'
                rf'address="{address(node, number)}"}} {value}')

    server = r.g.popen([r.coronet, "serve"], env=r.env(1), nice=r.g.nice)
    r.wait_shown(["busybox", "wget", "-qO-", "http://127.0.0.1:9405/metrics"],
                 sample("up", link, 0), sample("active", link, 0),
                 sample("failures_total", link, "[1-9]"), sample("up", 1 - link, 1),
                 sample("active", 1 - link, 1), sample("rtt_seconds", 1 - link, r"\d"),
                 r"\ncoronet_rdma_rx_rc_total\S* [1-9]",
                 r"\ncoronet_rdma_link1_rx_rc_total\S* [1-9]")
    server.signal(signal.SIGTERM)
    server.wait(60)


def cuts(g, build, cipher, full, kind=Ring):
    """Cables are pulled amid writes. Messages and writes go on meanwhile, in the same ring."""
    def write(i):
        r.expect(rdma_streams.write(writers[i - 1], 4, size=20000)[1] == 0, "writes have failed")

    def cut_each(wait_served=lambda: None):
        for i in NODES:
            r.client(i, "--max", "3000", "--rate", "3")
        for link, nodes in CUTS if full else SHORT_CUTS:
            r.wait_links()
            writers[nodes[0] - 1].ask("load 20000 2 10", "writes=")
            r.cables(link, nodes, "down")
            write(nodes[0])
            r.messages_arrive()
            wait_served()
            r.wait_links(link, nodes)
            if len(nodes) == 1:
                tools_show(r, link, nodes[0])
                if full:
                    metrics_show(r, link, nodes[0])
            r.cables(link, nodes, "up")
        r.wait_links()

    add_fabric(g, 1)
    r = kind(g, build, f"links-{kind.__name__}-{cipher}", cipher)
    r.up()
    writers = [r.writer(i) for i in NODES]
    write(1)
    ring = r.sequence()
    served = (durable_book.check_service(r, build, cut_each, requests=8, pause_ms=400) if full
              else cut_each())
    r.expect(r.sequence() == ring, "the ring has changed")
    r.expect(r.stat(2, "link1.rx_rc"), "link 1 has carried nothing")
    text = r.verdict()
    r.end(writers)
    ended_well(r)
    return f"{text}; {served}" if full else text


def added(g, build):
    """A running cluster gets its second link as the manual says. Then the first fabric fails: a
    crash is reported over the second, and the node starts with that alone."""
    add_fabric(g, 1)
    r = Ring(g, build, "links-added", rdma_streams.CBC)
    r.configure(1)
    r.up()
    r.configure(2)
    r.daemons[1].signal(signal.SIGHUP)
    vsrun.wait_for(lambda: "link 1 of node 1 needs a restart" in r.daemons[1].text, 60,
                   lambda: f"the reload is not refused:\n{r.story(1)}")
    for i in NODES:
        r.daemons[i].signal(signal.SIGTERM)
        r.daemons[i].wait(60)
        r.start(i)
        r.form()
    r.wait_links()
    found = r.says(1, "doctor", "-n", "1", f"/run/share/{r.model}/n1/conf")
    r.expect("port 1 of rxe10 has" in found and not re.search("FIX +RDMA", found), found)
    r.cables(0, NODES, "down")
    r.wait_links(0, NODES)
    timeouts = r.timeouts(1)
    r.daemons[3].signal(signal.SIGKILL)
    r.wait(2, (1, 2))
    r.expect(r.timeouts(1) == timeouts, "the crash was not reported over link 1")
    address_of_3 = [f"{address(3)}/24", "dev", "e2"]
    g.run(["ip", "addr", "del", *address_of_3])
    r.start(3)
    r.wait(3, NODES)
    g.run(["ip", "addr", "add", *address_of_3])
    g.run(["ip", "route", "flush", "table", "102"])
    g.run(["vmctl", "node", "2", "up"])  # with its routes
    r.cables(0, NODES, "up")
    try:
        r.wait_links()
    except vsrun.Failed as failure:
        if receives_no_requests(g, "rxe2", "rxe0"):
            raise vmtest.checks.Void("the driver of rxe2 sends connection requests, but receives "
                                     "neither requests nor answers") from failure
        raise
    r.stop()
    ended_well(r)


def added_in_own_guest(like, build):
    """A device that receives no requests any more would fail every later play in its guest."""
    g = vmtest.boot_or_skip(memory=like.memory, nice=like.nice)
    with g, leftovers.cleared_on_failure(g):
        add_fabric(g, 0)
        added(g, build)


def locked(g, build):
    """A daemon locks a little less memory than `coronet doctor` asks for."""
    def set_mtu(mtu):
        for device in ("e0", "e10"):
            g.run(["ip", "link", "set", device, "mtu", mtu])

    def measure(mtu, n_links):
        set_mtu(mtu + ROCE_HEADERS)
        r.configure(n_links)
        found = g.run([*WITHOUT_LOCKING, r.coronet, "doctor", "-n", "1",
                       f"/run/share/{r.model}/n1/conf"], env=r.env(1), check=False).text
        asked = re.search(r"RDMA: .* needs about (\d+) MiB", found)
        r.start(1)
        r.wait_stat(1, "mtu", mtu)
        pinned = g.run(["sh", "-c", "grep -h VmPin /proc/[0-9]*/status"], check=False).text
        r.stop()
        mib = max(map(int, re.findall(r"(\d+) kB", pinned))) / 1024
        text = f"MTU {mtu}, links {n_links}: {mib:.0f} MiB"
        if not asked or not mib <= int(asked[1]) <= 1.5 * mib:
            raise vsrun.Failed(f"{text}, but doctor says:\n{found}")
        return text

    add_fabric(g, 1)
    r = Ring(g, build, "links-locked", rdma_streams.GCM)
    try:
        return "; ".join(measure(mtu, n_links) for mtu in (2048, 4096) for n_links in (1, 2))
    finally:
        set_mtu(1500)


def parts(g, args):
    """For vmtest.parts()."""
    ciphers = [rdma_streams.GCM, *[rdma_streams.CBC, rdma_streams.CLEAR] * args.full]
    return ([(f"two links, {cipher}", lambda c=cipher: cuts(g, args.build, c, args.full))
             for cipher in ciphers]
            + [("two links, embedded",
                lambda: cuts(g, args.build, rdma_streams.GCM, True, Embedded)),
               ("two links, locked memory", lambda: locked(g, args.build)),
               ("two links, added", lambda: added_in_own_guest(g, args.build))] * args.full)
