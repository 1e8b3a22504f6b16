# SPDX-License-Identifier: BSD-3-Clause
"""Nodes that share their interface with the kernel through AF_XDP, and what their hosts show."""

import json
import os
import re

import harness  # noqa: F401
import netns
import vsrun
from checks import expect
from dpdk_ring import counter

HERE = os.path.dirname(os.path.abspath(__file__))


def xdp(args, device="eth0", own_address=False, **port):
    kind = netns.CoronetXdp.of_build(args.build)
    kind.device, kind.bypass, kind.port = device, own_address, port
    return kind


def pair(args, kind, other=None, **how):
    """Node 1 is of this kind, and node 2 by default on kernel sockets."""
    return vsrun.Run(args.build, 2, quick=False, seed=args.seed,
                     kind={1: kind, 2: other or netns.Coronet.of_build(args.build)}, **how)


def ip(run, node, *commands):
    for command in commands:
        run.cluster.nodes[node].ip(*command.split())


def link(run, name="eth0"):
    return json.loads(run.cluster.run(1, ["ip", "-d", "-j", "link", "show", name]).stdout)[0]


def doctor(run, prefix=()):
    return run.cluster.run(1, [*prefix, f"{run.build}/apps/coronet/coronet", "doctor", "-n", "1",
                               run.cluster.nodes[1].conf], check=False).stdout


def exchange(run, *client):
    """Forms the ring, and checks the order. Returns node 1's figures."""
    run.up()
    for node in run.nodes:
        run.client(node, "--rate", 1000, *client)
    run.clients_have(1000, 60)
    vsrun.wait_for(lambda: counter(run, 1, "dpdk.0.rx_packets") > 500, 60, "node 1 counts little")
    run.finish()
    run.verdict(least=1000)
    return run.figures(1)


def bypasses(run, *client):
    """The ring works, and all but a few of its packets pass the kernel by."""
    figures = exchange(run, *client)
    slow, every = figures["dpdk.0.rx_slow_path"], figures["dpdk.0.rx_packets"]
    expect(slow < every / 4, f"{slow} of {every} packets came through the kernel")
    return figures


def says(run, verdict, text):
    """Both node 1's log and the doctor have this text."""
    run.cluster.wait_log(1, re.escape(text))
    expect(re.search(f"^{verdict} .*{re.escape(text)}", doctor(run), re.M), lambda: doctor(run))
