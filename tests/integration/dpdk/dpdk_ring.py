# SPDX-License-Identifier: BSD-3-Clause
"""Rings over DPDK's packet sockets: whether a build has DPDK, its settings, its counters, and a
ring under load."""

import os
import re
import subprocess
import time

import harness  # noqa: F401
import netns
import vsrun

MULTICAST = ("totem {\n\tinterface {\n\t\tlinknumber: 0\n\t\tmcastaddr: %s\n\t\tmcastport: 5405\n"
             "\t}\n}\n")
GROUP = {4: "239.77.1.1", 6: "ff15::7701"}


def has_dpdk(build):
    """True if this build has the transport."""
    daemon = netns.Coronet.of_build(build).daemon
    out = subprocess.run([daemon, "--version"], capture_output=True, text=True, check=True).stdout
    return "transport dpdk: yes" in out


def shows_port(run):
    """`coronet dpdk ports` at a node with a port: it is there, and up."""
    program = os.path.join(run.build, "apps", "coronet", "coronet")
    out = run.cluster.run(2, [program, "dpdk", "ports"]).stdout
    if not re.match(r"port 0: link up, used, MAC ([0-9a-f]{2}:){5}[0-9a-f]{2}, mtu \d+", out):
        raise vsrun.Failed(f"coronet dpdk ports: {out!r}")
    if not re.search(r"frames: .*DPDK's: \(\d+ in the pool \+ \d+ in flight\)",
                     run.cluster.log_text(2)):
        raise vsrun.Failed("the log does not tell what DPDK took")


def counter(run, node, name):
    """A counter of the node's statistics page."""
    program = os.path.join(run.build, "apps", "coronet", "coronet")
    return int(run.cluster.run(node, [program, "stats", name]).stdout.split()[-1])


def ring(transport, family, mixed, idle="yield", mtu=1500, netmtu=None, port=None,
         memory=64, cls=netns.CoronetDpdk):
    """One ring: its load goes on through every fault. port: directives of the ports."""
    def part(args):
        totem = {"ip_version": f"ipv{family}", "idle": idle}
        if netmtu is not None:
            totem["netmtu"] = netmtu
        extra = MULTICAST % GROUP[family] if transport == "udp" else ""
        bypass, plain = (k.of_build(args.build) for k in (cls, netns.Coronet))
        bypass.port.update(port or {})
        bypass.dpdk["memory"] = memory
        kinds = {1: plain if mixed else bypass, 2: bypass, 3: plain if mixed else bypass}
        hold = 5 if args.full else 1.5
        with vsrun.Run(args.build, 3, totem, quick=not args.full, seed=args.seed, kind=kinds,
                       transport=transport, family=family, mtu=mtu, extra=extra) as run:
            run.up()
            shows_port(run)
            for i in run.nodes:
                run.client(i, "--rate", 200)
            time.sleep(hold)
            run.cluster.loss(5)
            time.sleep(hold)
            run.cluster.loss(0)
            run.fault()
            run.cluster.partition([1, 2], [3])
            time.sleep(hold)
            run.fault()
            run.cluster.merge()
            run.wait()
            run.kill(2)
            time.sleep(hold)
            run.cluster.start(2)
            run.client(2, "--rate", 200)
            run.wait()
            run.fault()
            run.cluster.pause(2)
            time.sleep(hold)
            run.cluster.resume(2)
            run.wait()
            time.sleep(1)
            run.finish()
            text = run.verdict(least=1000)
            run.stop()
            return text
    return part


def hugepage_settings():
    with open("/proc/meminfo", encoding="ascii") as f:
        free = next(int(line.split()[1]) for line in f if line.startswith("HugePages_Free"))
    if free < 160:
        raise vsrun.NotRun("fewer than 160 hugepages are free")
    return {"extra": "ipc {\n\thugepages: yes\n}\n"}


def dpdk_on_hugepages(args):
    """Settings for a cluster on DPDK, whose frames and clients' queues are on hugepages."""
    kind = netns.CoronetDpdk.of_build(args.build)
    kind.dpdk["hugepages"] = "yes"
    return {"kind": kind, **hugepage_settings()}
