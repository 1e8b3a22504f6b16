#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An embedded node in an application that has started DPDK itself. programs/dpdk_host.c checks
after each close that the application's DPDK is as before."""

import contextlib
import os
import pathlib
import re
import socket
import subprocess

import harness  # noqa: F401
import clusterconf
import dpdk_ring
import embedded_nodes
import netns
import vsrun

CPUS = ",".join(map(str, sorted(os.sched_getaffinity(0))))
EAL = ["--no-pci", "--no-telemetry", f"--lcores=(0,1)@({CPUS})"]
OWN_PORTS = ["--vdev=net_af_packet8,iface=own0", "--vdev=net_af_packet9,iface=own1"]
PLAIN = ["--no-huge", "--no-shconf", "-m", "160"]
LEND = ["--vdev=" + netns.CoronetDpdk.device]
# A node that returns is looked for again after a fifth of this.
TOTEM = {"token": 1000}


def expect(text, *patterns):
    for pattern in patterns:
        if not re.search(pattern, text):
            raise vsrun.Failed(f"no {pattern!r} in:\n{text[-3000:]}")


class Hosts:
    """Node 1 is the application, with a veth pair of its own. Node 2 is on the kernel's sockets."""

    def __init__(self, args, cluster):
        self.build, self.cluster = args.build, cluster
        cluster.nodes[1].ip("link", "add", "own0", "up", "type", "veth", "peer", "name", "own1")
        cluster.nodes[1].ip("link", "set", "own1", "up")

    def program(self, name):
        return os.path.join(self.build, "tests", "integration", name)

    def argv(self, nodeid, *words):
        node = self.cluster.nodes[nodeid]
        return [self.program("dpdk_host"), node.conf, str(nodeid), node.kind.engine_dir(node),
                *words]

    def start_echo(self):
        self.cluster.popen(2, self.argv(2, "echo"), stdout=subprocess.DEVNULL)

    def output(self, argv):
        done = self.cluster.run(1, argv, check=False, timeout=600)
        if done.returncode != 0:
            raise vsrun.Failed(f"status {done.returncode}:\n{done.stdout[-3000:]}"
                               f"{done.stderr[-1500:]}")
        return done.stdout

    def run(self, words, eal):
        """Returns what the application has printed, if its own port has lost no packet."""
        text = self.output(self.argv(1, *words, "--", *EAL, *OWN_PORTS, *eal))
        expect(text, r"own port: sent (\d+), received \1\n")
        return text


@contextlib.contextmanager
def hosts(args, cls=netns.CoronetDpdk, dpdk=None, port=None, **cluster):
    embedded_nodes.kind_of(args, True)
    kind = cls.of_build(args.build)
    kind.dpdk.update(dpdk or {})
    kind.port.update(port or {})
    with netns.Cluster({1: kind, 2: netns.Coronet.of_build(args.build)}, totem=TOTEM,
                       **cluster) as c:
        yield Hosts(args, c)


def rounds(args, h, words, eal, owned="port 2 of \"coronet\""):
    """The node opens, carries messages and closes, each time with the same memory left."""
    n = 20 if args.full else 3
    text = h.run([f"rounds={n}", *words], eal)
    heaps = re.findall(r"closed: heap (\d+)", text)
    if text.count("came back") != n or len(set(heaps[1:])) != 1:
        raise vsrun.Failed(f"heaps {heaps}:\n{text[-3000:]}")
    expect(text, f"open: .*{owned}.*pool coronet_frames")
    return text


def counted(text):
    return re.search(r"own port: .*", text)[0]


def probed_by_node(args):
    with hosts(args, dpdk={"telemetry": "yes", "eal_args": "--iova-mode=va"}) as h:
        h.start_echo()
        text = rounds(args, h, [], PLAIN)
        expect(text, "are ignored: dpdk.hugepages, dpdk.telemetry, dpdk.eal_args",
               "dpdk.memory reserves nothing", "shared with the application, .* of normal pages")
        return counted(text)


def lent(huge):
    def part(args):
        if huge:
            dpdk_ring.hugepage_settings()
        module = os.path.join(args.build, "dataplane", "transport", "coronet-dpdk.so")
        with hosts(args, transport=clusterconf.Knet(crypto="openssl")) as h:
            h.start_echo()
            words = ["len=100000", *(["thread"] if huge else [f"module={module}"])]
            text = rounds(args, h, words, [*(["--in-memory"] if huge else PLAIN), *LEND])
            expect(text, "application, .* of " + ("hugepages" if huge else "normal pages"))
            return counted(text)
    return part


def no_lcore(args):
    with hosts(args, port={"device": "net_af_packet0"}) as h:
        h.start_echo()
        return counted(rounds(args, h, ["thread", "len=100000"], PLAIN + LEND))


def bond(args):
    """The node probes the bond and one member, and borrows the other. That one is reset, and must
    come back with its own MAC address."""
    device = "net_bonding0,mode=1,member=net_af_packet0,member=net_null0,mac=02:00:00:00:77:01"
    with hosts(args, port={"device": device}) as h:
        h.start_echo()
        return counted(rounds(args, h, ["reset=net_af_packet0"], PLAIN + LEND,
                              owned='port 4 of "coronet"'))


def own_bond(args):
    """The application has made the bond. Its member comes back as the bond does, also from a
    reset that has not ended."""
    with hosts(args, port={"device": "net_bonding0"}) as h:
        h.start_echo()
        version = subprocess.run(["pkg-config", "--modversion", "libdpdk"], capture_output=True,
                                 text=True, check=True).stdout
        key = "member" if tuple(map(int, version.split(".")[:2])) >= (23, 11) else "slave"
        made = f"--vdev=net_bonding0,mode=1,{key}=net_af_packet0"
        eal = [*PLAIN, *LEND, made]
        faults = h.cluster.nodes[1].dir
        pathlib.Path(faults, "stuck.net_af_packet0").touch()
        preload = h.cluster.nodes[1].kind.preload(h.program("libcard_faults.so"))
        text = h.output(["env", preload, f"CORONET_TEST_CARD_FAULTS={faults}",
                         *h.argv(1, "bond", "reset=net_af_packet0", "stuck", "--", *EAL, *OWN_PORTS,
                                 *eal)])
        expect(text, "requests a reset", "closed: heap")
        return counted(rounds(args, h, ["bond"], eal, 'port 3 of "coronet"'))


def af_xdp(args):
    with hosts(args, netns.CoronetXdp) as h:
        h.start_echo()
        return counted(rounds(args, h, ["len=100000"], PLAIN, owned=r"port 1 of \"\" [^p]*"))


def keeping_buffers(args):
    """A tap keeps buffers in a stopped queue, and a ring hands them back. The node is alone."""
    with hosts(args, port={"device": "net_tap0"}) as h:
        text = h.run(["rounds=3", "close"], [*PLAIN, "--vdev=net_tap0"])
        expect(text, r"(?s)\A(?!.*refused: ).*(closed: heap \d+\n).*\1")
    with hosts(args, port={"device": "net_ring0"}) as h:
        text = h.run(["rounds=3", "messages=0"], [*PLAIN, "--vdev=net_ring0"])
        expect(text, r"(?s)(open: [^\n]*port 2 of \"coronet\".*){3}")
        h.run(["hold"], [*PLAIN, "--vdev=net_ring0"])
    with hosts(args) as h:
        expect(h.run(["hold"], PLAIN + LEND), r"refused: .*4001 buffers .* are still held")


def closed_at_once(args):
    """The second start fails between taking the port and setting its queues up."""
    with hosts(args) as h:
        expect(h.run(["close"], PLAIN + LEND), "A new membership")
    with hosts(args, port={"device": "net_bonding0,mode=1,member=net_af_packet0",
                           "speed": 12345}) as h:
        expect(h.run(["close"], PLAIN + LEND), "refused: .*dpdk.port.speed")


def refusals(args):
    with hosts(args) as h:
        h.start_echo()
        at = r"refused: .*corosync.conf:\d+: device net_af_packet0: port 2 of .*"
        expect(h.run(["owned"], PLAIN + LEND), at + 'is owned by "rival"')
        expect(h.run(["started"], PLAIN + LEND), at + "is started")
        expect(h.run([], [*PLAIN, "--vdev=net_af_packet0,iface=lo"]), at + "other arguments")
    with hosts(args, port={"device": "net_af_packet0,iface=none0"}) as h:
        expect(h.run(["rounds=2"], PLAIN), "refused: .*net_af_packet0: .*cannot probe it")


def little_memory(args):
    """What the error asks for is enough."""
    with hosts(args) as h:
        h.start_echo()
        text = h.run(["free=4"], PLAIN)
        expect(text, r"refused: .*too little free memory: the node needs \d+ MiB")
        need = re.search(r"needs (\d+) MiB", text)[1]
        expect(h.run([f"free={need}"], PLAIN), "came back")
        return f"{need} MiB"


def lacp_memory(args):
    """The bonding driver aborts the process if it finds no memory for a member's LACP."""
    device = "net_bonding0,mode=4" + "".join(f",member=[net_null{k},no-rx=1]" for k in range(4))
    with hosts(args, port={"device": device}) as h:
        need = int(re.search(r"needs (\d+) MiB", h.run(["once", "free=4"], PLAIN))[1])
        for free in range(need, 0, -4):
            text = h.run(["once", f"free={free}"], PLAIN)
            if "refused: " in text:
                break
        if free == need:
            raise vsrun.Failed(f"{need} MiB are not enough:\n{text}")
        expect(text, f"refused: .*net_bonding0: no memory for LACP.* needs {need} MiB")
        return f"{need} MiB"


def ended(args):
    with hosts(args) as h:
        expect(h.output(h.argv(1, "ended", "--", *EAL, *PLAIN)), r"refused: .*rte_eal_cleanup\(\)")


def node_first(args):
    with hosts(args, dpdk={"eal_args": "-n 4 --iova va"}) as h:
        h.start_echo()
        expect(h.output(h.argv(1, "late", "--", *EAL, *PLAIN)), "came back")


def other_copy(name, pattern):
    def part(args):
        with hosts(args) as h:
            if not os.path.exists(h.program(name)):
                raise vsrun.NotRun("DPDK's static libraries are not installed")
            expect(h.output([h.program(name), h.cluster.nodes[1].conf, *EAL, *PLAIN]), pattern)
    return part


def secondary(args):
    dpdk_ring.hugepage_settings()
    with hosts(args) as h:
        pages = os.path.join(h.cluster.dir, "pages")
        os.mkdir(pages)
        if h.cluster.run(1, ["mount", "-t", "hugetlbfs", "none", pages], check=False).returncode:
            raise vsrun.NotRun("mounting hugetlbfs needs root")
        eal = ["--", *EAL, f"--huge-dir={pages}"]
        primary = h.cluster.popen(1, h.argv(1, "bare", "wait", *eal), stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, text=True)
        expect(primary.stdout.readline(), "DPDK runs")
        expect(h.output(h.argv(1, "bare", *eal, "--proc-type=secondary")),
               "refused: .*secondary process")


def example(args):
    """A packet that reaches the example's own port comes out of its group."""
    with hosts(args) as h:
        node, log = h.cluster.nodes[1], h.cluster.nodes[1].log
        with open(log, "w", encoding="utf-8") as out:
            feed = h.cluster.popen(1, [
                os.path.join(args.build, "apps", "examples", "dpdk_feed"), *EAL, *PLAIN,
                OWN_PORTS[0], *LEND, "--", "net_af_packet8", node.conf, node.kind.engine_dir(node)],
                stdout=out, stderr=out)
        h.cluster.start(2)
        h.cluster.wait_log(2, r"Members\[2\]|joined: .*\b1\b")
        h.cluster.wait_log(1, "1 members")
        h.cluster.run(1, ["python3", "-c", f"import socket; socket.socket({socket.AF_PACKET:d}, "
                          f"{socket.SOCK_RAW:d}).sendto(bytes(777), ('own1', 0))"])
        h.cluster.wait_log(1, "node 1 received 777 bytes")
        feed.terminate()
        if feed.wait(30) != 0:
            raise vsrun.Failed(f"status {feed.returncode}: {h.cluster.log_text(1)}")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("a port that the node probes", probed_by_node),
        ("a lent port, a key, long messages, the module loaded first", lent(False)),
        ("a lent port, a key, long messages, hugepages", lent(True)),
        ("a thread that is no lcore", no_lcore),
        ("a bond", bond),
        ("the application's own bond", own_bond),
        ("AF_XDP", af_xdp),
        ("drivers that keep buffers", keeping_buffers),
        ("a port that is closed as it comes back", closed_at_once),
        ("refused ports", refusals),
        ("too little memory", little_memory),
        ("too little memory for LACP", lacp_memory),
        ("DPDK has ended", ended),
        ("the node starts DPDK first", node_first),
        ("another ABI", other_copy(
            "dpdk_copy_other", r"has DPDK 21.11.9 \(ABI 22\).* for DPDK [\d.]+ \(ABI \d\d\)")),
        ("a static DPDK", other_copy("dpdk_copy_static", "linked statically into .*dpdk_copy")),
        ("a static DPDK without symbols", other_copy("dpdk_copy_hidden", "linked statically,")),
        ("a secondary process", secondary),
        ("the example", example)])
