#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""DPDK through AF_XDP on an interface that the host goes on using: each form of the ring, the
host's own traffic, cards with several queues, a start after a kill, and what is refused."""

import contextlib
import json
import os
import re
import signal
import subprocess
import sys

import harness  # noqa: F401
import dpdk_ring
import failover_run
import init_folder
import isolate
import netns
import vsrun
from checks import expect
from dpdk_ring import counter
from xdp_hosts import HERE, bypasses, doctor, exchange, ip, link, pair, says, xdp

KEYED = netns.Knet(crypto="openssl")
# Of DPDK 22.11's driver, those that a configuration may give beside Coronet's XDP program.
DRIVER_ARGUMENTS = "start_queue=0,queue_count=1,shared_umem=1,busy_budget=0,force_copy=1,iface=eth0"
ECHO_SERVER = """
import socket
server = socket.create_server(("", 7000))
print("listening", flush=True)
peer = server.accept()[0]
while data := peer.recv(65536):
    peer.sendall(data)
"""
# Has 1 MB echoed for each line of its input, all over one connection.
ECHO_CLIENT = """
import socket, sys
peer = socket.create_connection((sys.argv[1], 7000))
for line in sys.stdin:
    for _ in range(50):
        peer.sendall(bytes(20000))
        assert len(peer.recv(20000, socket.MSG_WAITALL)) == 20000
    print("echoed", flush=True)
"""
# More datagrams to the ring's port than the port has buffers for.
FLOOD = """
import socket, sys
out = socket.socket(type=socket.SOCK_DGRAM)
for _ in range(5000):
    out.sendto(bytes(100), (sys.argv[1], 5405))
"""
FIREWALL = '__attribute__((section("xdp"))) int firewall() { return 2; }'
# Redirects (helper 51) every packet to the first socket of an XSKMAP (type 17).
TAKES_ALL = """
struct { int (*type)[17], (*max_entries)[1], *key, *value; } xsks_map
    __attribute__((section(".maps")));
__attribute__((section("xdp"))) int all(void *ctx)
{ return ((long (*)(void *, long, long))51)(&xsks_map, 0, 0); }
"""


def form(transport, family, device="eth0"):
    def part(args):
        extra = dpdk_ring.MULTICAST % dpdk_ring.GROUP[family] if transport == "udp" else ""
        with pair(args, xdp(args, device), totem={"ip_version": f"ipv{family}"},
                  transport=transport, family=family, extra=extra) as run:
            figures = bypasses(run)
            expect(figures["dpdk.0.sleeps"] > 0, "the poll thread never sleeps on its sockets")
            expect(figures["dpdk.0.arp_answered"] == 0, "the port answers in the kernel's place")
            vsrun.wait_for(lambda: counter(run, 1, "dpdk.0.tx_bypass") > 100, 60,
                           "little has left through AF_XDP")
            expect(link(run)["promiscuity"] == 0, "the interface is promiscuous")
            if transport == "udp":
                groups = run.cluster.run(1, ["ip", "maddr"]).stdout
                expect(dpdk_ring.GROUP[family] in groups, f"the kernel reports only {groups}")
            run.stop()
            expect("xdp" not in link(run), "the XDP program outlasts the daemon")
    return part


@contextlib.contextmanager
def tcp_connection(run, address):
    """Yields a check that one connection from node 2 to node 1 still carries data."""
    server = run.cluster.popen(1, [sys.executable, "-Sc", ECHO_SERVER], stdout=subprocess.PIPE)
    vsrun.read_until(server, "listening")
    client = run.cluster.popen(2, [sys.executable, "-Sc", ECHO_CLIENT, address],
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def lives(when):
        for node in run.nodes:
            ip(run, node, "neigh flush all")  # so that ARP has to work too
        client.stdin.write(b"\n")
        expect("echoed" in vsrun.read_until(client, "echoed"), f"the host is cut off {when}")
    lives("from the start")
    yield lives
    lives("at the end")


def host_stays(args):
    """Only a report can end the ring here, so the kill also shows that the watcher works."""
    with pair(args, xdp(args), totem=failover_run.LONG) as run, \
            tcp_connection(run, run.cluster.nodes[1].addr) as lives:
        ip(run, 1, "link set eth0 promisc on")
        run.up()
        lives("beside the daemon")
        expect(re.search(r"^ok .*AF_XDP on eth0", doctor(run), re.M), doctor(run))
        run.cluster.pause(1)
        run.cluster.run(2, [sys.executable, "-Sc", FLOOD, run.cluster.nodes[1].addr])
        lives("by a stopped daemon with full queues")
        run.cluster.resume(1)
        vsrun.wait_for(lambda: counter(run, 1, "dpdk.0.dev_rx_missed") > 3000, 60,
                       "the packets that found no space are not counted")
        run.kill(1)
        run.wait([2])
        lives("after a kill")
        bypasses(run)
        lives("after a restart")
        run.stop()
        expect("PROMISC" in link(run)["flags"], "the host's promiscuous mode is gone")


def container(args):
    """Without CAP_SYS_ADMIN a daemon could not recognise the program of a killed one."""
    with pair(args, xdp(args)) as run:
        for _ in range(2):
            run.cluster.kill(1)
            run.cluster.start(1, prefix=["setpriv", "--bounding-set=-sys_admin"])
            run.up()
        bypasses(run)


def no_net_admin(args):
    """A port that cannot read the IPsec policies would send in the clear despite them."""
    kind = xdp(args)
    kind.dpdk["fallback"] = "udp"
    with pair(args, kind) as run:
        run.cluster.start(1, prefix=["setpriv", "--bounding-set=-net_admin"])
        run.up()
        expect(re.search("CAP_NET_ADMIN.*falling back", run.cluster.log_text(1)),
               run.cluster.log_text(1))


def forbidden(args):
    """Root lacks a capability, as in a container. The doctor names it, and promises no AF_XDP."""
    with pair(args, xdp(args)) as run:
        for lacks, cause in (("-bpf,-sys_admin", "CAP_BPF"), ("-net_raw", "CAP_NET_RAW"),
                             ("-perfmon,-sys_admin", "CAP_PERFMON"),
                             ("-net_admin", "IPsec policies .* CAP_NET_ADMIN")):
            said = doctor(run, ["setpriv", f"--bounding-set={lacks}"])
            expect(re.search(f"^FIX .*{cause}", said, re.M), said)
            expect("AF_XDP on eth0" not in said or lacks == "-net_admin", said)
        run.cluster.start(1, prefix=["setpriv", "--bounding-set=-bpf,-sys_admin"])
        run.cluster.wait_log(1, "through the kernel.*CAP_BPF")


def own_address(args):
    """The ring has addresses and a VLAN that the kernels do not know, on the hosts' interfaces."""
    kind = xdp(args, "net_af_xdp0,iface=eth0", own_address=True, vlan=12)
    with pair(args, kind, kind) as run:
        for node in run.nodes:
            ip(run, node, "link add link eth0 name host0 up type macvlan",
               f"addr add 10.78.0.{node}/24 dev host0")
        with tcp_connection(run, "10.78.0.1"):
            expect(bypasses(run)["dpdk.0.rx_slow_path"] > 0, "ARP has not come by the slow path")


def compiled(source):
    """The path of an XDP program."""
    path = os.path.join(isolate.directory(), "program.o")
    subprocess.run(["clang", "-target", "bpf", "-O2", "-g", "-xc", "-c", "-o", path, "-"],
                   input=source, text=True, check=True)
    return path


def own_program(args):
    kind = xdp(args, own_address=True)
    kind.device = f"net_af_xdp0,iface=eth0,xdp_prog={compiled(TAKES_ALL)}"
    # DPDK's driver frees neither its UMEM nor the program when its port is closed.
    kind.leaking += ["xsk_umem__create", "libbpf.so"]
    with pair(args, kind) as run:
        expect(exchange(run)["dpdk.0.rx_slow_path"] == 0, "there is a slow path")
        run.stop()


def host_route(args):
    """The address has no network of its own, and the peer is on the link all the same."""
    with pair(args, xdp(args)) as run:
        ip(run, 1, "addr flush dev eth0", "addr add 10.77.0.1/32 dev eth0",
           "route add 10.77.0.0/24 dev eth0")
        bypasses(run)


def absent_node(args):
    """A host without a daemon answers ARP, but the ring's frames are not sent there."""
    with vsrun.Run(args.build, 3, quick=False, kind=xdp(args)) as run:
        run.up(1, 2)
        run.client(1, "--rate", 2000)
        vsrun.wait_for(lambda: counter(run, 1, "srp.mcast_tx") > 2000, 60, "node 1 sends little")
        shown = json.loads(run.cluster.run(3, "ip -s -j link show eth0".split()).stdout)
        packets = shown[0]["stats64"]["rx"]["packets"]
        expect(packets < 1000, f"host 3 has received {packets} packets")


def fragments(args):
    with pair(args, xdp(args), totem={"netmtu": 4000}, mtu=1400) as run:
        figures = exchange(run)
        expect(figures["dpdk.0.rx_joined"] > 0 and figures["dpdk.0.mtu"] == 1400, str(figures))


def jumbo_frames(args):
    if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 6):
        raise vsrun.NotRun("AF_XDP takes jumbo frames since Linux 6.6")
    kind = xdp(args, mtu=9000)
    kind.dpdk["memory"] = 128
    with pair(args, kind, totem={"netmtu": 8900, "udp_offload": "no"}, mtu=9000) as run:
        figures = bypasses(run, "--min", 8000, "--max", 8000)
        expect(figures["dpdk.0.dev_rx_missed"] == figures["dpdk.0.tx_slow_path"] == 0
               and figures["dpdk.0.tx_fragmented"] == 0, str(figures))


@contextlib.contextmanager
def multiqueue_pair(args, kind, n_queues, **how):
    """Node 1's card is a tap with several queues, over which multiqueue.py spreads the packets."""
    kind.device = "tap0"
    with pair(args, kind, **how) as run:
        ip(run, 1, "addr flush dev eth0", "link set eth0 arp off")
        vsrun.read_until(run.cluster.popen(
            1, [sys.executable, f"{HERE}/multiqueue.py", "eth0", "tap0", str(n_queues)],
            stdout=subprocess.PIPE), "ready")
        ip(run, 1, f"addr add {run.cluster.nodes[1].addr}/24 dev tap0")
        run.cluster.run(2, ["ethtool", "-K", "eth0", "tx", "off"])
        yield run


def many_queues(args):
    def slow_and_all():
        figures = run.figures(1)
        return figures["dpdk.0.rx_slow_path"], figures["dpdk.0.rx_packets"]

    with multiqueue_pair(args, xdp(args), 64) as run:
        run.up()
        run.client(2, "--rate", 500, "--max", 1000)
        vsrun.wait_for(lambda: counter(run, 1, "dpdk.0.queues") == 64, 60, "a queue has no socket")
        slow, every = slow_and_all()
        vsrun.wait_for(lambda: slow_and_all()[1] > every + 1000, 60, "node 1 counts little")
        expect(slow_and_all()[0] < slow + 100, f"{slow, every}, and then {slow_and_all()}")
        exchange(run)
        run.stop()


def little_locked_memory(args):
    """The queues for whose sockets the limit has no space go through the kernel."""
    with multiqueue_pair(args, xdp(args), 64) as run:
        run.cluster.start(1, prefix=["prlimit", f"--memlock={8 << 20}",
                                     "setpriv", "--bounding-set=-ipc_lock"])
        figures = exchange(run)
        run.cluster.wait_log(1, "gets no AF_XDP socket .* a higher `ulimit -l`")
        expect(figures["dpdk.0.queues"] <= 1, str(figures))
        run.stop()


def router(args):
    """The gateway is the kernel's."""
    kind = xdp(args)
    with pair(args, kind, kind, behind=[2]) as run:
        for node in run.cluster.nodes.values():
            gateway, node.gateway = node.gateway, None
            run.cluster.set_conf(node.id, kind.conf(node, run.cluster.conf(node)))
            if node.id == 1:
                run.cluster.start(1)
                says(run, "FIX", "add a route, or set dpdk.port.gateway")
            ip(run, node.id, f"route add default via {gateway}")
        bypasses(run)


def two_links(args):
    """A pulled cable and an interface that goes down cost no membership change."""
    kind = xdp(args)
    kind.dpdk["memory"] = 128
    with pair(args, kind, kind, transport=netns.Knet(2, "openssl")) as run:
        run.up()
        ring = run.wait()
        for switch in (lambda up: run.cluster.cable(1, 0, up),
                       lambda up: ip(run, 1, f"link set eth0 {'up' if up else 'down'}")):
            for up in (False, True):
                switch(up)
                vsrun.wait_for(lambda up=up: counter(run, 1, "dpdk.0.link_up") == up, 60,
                               f"link_up is not {up}")
        exchange(run)
        expect(run.wait() == ring, "the ring has changed")
        ip(run, 1, "link del eth1")
        run.cluster.wait_log(1, "device eth1: the port waits, because this host has no such")
        run.stop()


def embedded(args):
    """The node is closed and opened again in one process, and then killed."""
    with multiqueue_pair(args, failover_run.embedded(args, netns.CoronetXdp), 2,
                         totem=failover_run.LONG) as run:
        run.up()
        run.cluster.wait_log(1, "view of right")
        run.cluster.nodes[1].daemon.send_signal(signal.SIGUSR2)
        run.cluster.wait_log(1, r"(?s)(ready to provide service.*){2}|cannot open the node")
        bypasses(run)
        run.kill(1)
        run.wait([2])


def refused(run, remedy, by_doctor=True, conf=None):
    """A daemon on node 1 ends with this remedy, and leaves the interface as it was."""
    node, before = run.cluster.nodes[1], link(run).get("xdp")
    argv = [conf if conf and word == node.conf else word for word in node.kind.argv(node)]
    done = run.cluster.run(1, argv, check=False, env={"CORONET_RUNTIME_DIR": f"{node.dir}/second"})
    expect(done.returncode > 0 and remedy in done.stderr, f"not {remedy!r}: {done}")
    expect(link(run).get("xdp") == before, "the XDP program has changed")
    if by_doctor:
        expect(re.search(f"^FIX .*{re.escape(remedy)}", doctor(run), re.M), doctor(run))


def refusals(args):
    kind = xdp(args)
    with pair(args, kind) as run:
        node = run.cluster.nodes[1]

        def use(device, **port):
            kind.device, kind.port = device, port
            run.cluster.set_conf(1, kind.conf(node, run.cluster.conf(node)))
        use("eth7")
        refused(run, "`ip link` lists them")
        use("lo")
        refused(run, "write `device: eth0`")
        use("eth0", vlan=7)
        refused(run, "remove dpdk.port.vlan")
        use("net_af_packet0,iface=nosuch")
        expect(re.search("^FIX .*no network interface nosuch", doctor(run), re.M), doctor(run))
        use("eth0")
        run.up()
        with open(f"{node.dir}/second.conf", "w", encoding="utf-8") as f:
            f.write(kind.conf(node, run.cluster.conf(node)).replace(node.state_dir, node.dir))
        refused(run, "UDP port cannot be bound", by_doctor=False, conf=f.name)
        exchange(run)


def obstacles(args):
    """The port names each obstacle, and takes the next step when the host has removed it. None is
    a case for the fallback, which would be for good."""
    kind = xdp(args)
    kind.dpdk["fallback"] = "udp"
    with pair(args, kind, totem=failover_run.LONG) as run:
        ip(run, 1, "addr flush dev eth0", "link set eth0 down",
           f"link set eth0 xdp object {compiled(FIREWALL)} section xdp")
        run.cluster.start()
        says(run, "FIX", "ip link set eth0 up")
        ip(run, 1, "link set eth0 up")
        says(run, "FIX", "does not have the node's address")
        ip(run, 1, f"addr add {run.cluster.nodes[1].addr}/24 dev eth0")
        says(run, "FIX", 'another XDP program, "firewall"')
        run.wait()
        ip(run, 1, "link set eth0 xdp off")
        run.cluster.wait_log(1, "the ring bypasses the kernel now")
        bypasses(run)
        run.kill(1)
        run.wait([2])


def init(args):
    init_folder.ring(args, ["--transport", "dpdk", "--device", "eth0", "10.77.0.1", "10.77.0.2"],
                     ["form: knet", "device: eth0"], xdp(args))


PARTS = [("the host keeps its traffic", host_stays),
         ("multicast, IPv4, DPDK's form", form("udp", 4, f"net_af_xdp0,{DRIVER_ARGUMENTS}")),
         ("multicast, IPv6", form("udp", 6)),
         ("knet with a key, IPv6", form(KEYED, 6)),
         ("zero-copy is asked for", form("udpu", 4, "net_af_xdp0,iface=eth0,force_copy=0")),
         ("an own address in a VLAN", own_address),
         ("a program of the user's", own_program),
         ("a host route", host_route),
         ("an absent node", absent_node),
         ("fragments", fragments),
         ("jumbo frames", jumbo_frames),
         ("64 queues", many_queues),
         ("a container", container),
         ("no CAP_NET_ADMIN", no_net_admin),
         ("BPF is forbidden", forbidden),
         ("obstacles", obstacles),
         ("a router", router),
         ("two links", two_links),
         ("embedded", embedded),
         ("refusals", refusals),
         ("coronet init", init)]
FULL_PARTS = [("64 queues, little locked memory", little_locked_memory)]

if __name__ == "__main__":
    ARGS = vsrun.arguments(__doc__)
    vsrun.parts(ARGS, PARTS + FULL_PARTS * bool(ARGS.full or ARGS.only))
