#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A card's own counters reach `coronet dpdk stats`, its JSON, and both sources of metrics."""

import json
import re

import harness  # noqa: F401
import netns
import served
import vsrun
from checks import expect, expect_equal
from dpdk_ring import has_dpdk


def coronet(run, node, *args):
    return run.cluster.run(node, [served.program(run.build), *args]).stdout


def received(run, port):
    """{device: packets that it has received} from the JSON."""
    devices = json.loads(coronet(run, 1, "dpdk", "stats", "--json", str(port)))["devices"]
    return {d["device"]: d["xstats"]["rx_good_packets"] for d in devices}


def two_ports(args):
    if not has_dpdk(args.build):
        raise vsrun.NotRun("this build has no DPDK")
    kind = netns.CoronetDpdk.of_build(args.build)
    kind.second["idle"] = "block"
    kind.dpdk["memory"] = 96
    both = netns.Knet(links=2, mode="active")
    with vsrun.Run(args.build, 2, {"idle": "block"}, transport=both,
                   kind={1: kind, 2: netns.Coronet.of_build(args.build)}) as run:
        run.up()
        with served.Server(args.build, run.cluster.nodes[1].run_dir) as server:
            for port in (0, 1):
                device = f"net_af_packet{port}"
                least = run.figures(1)[f"dpdk.{port}.rx_packets"] + 1
                vsrun.wait_for(lambda p=port, d=device, n=least: received(run, p).get(d, 0) >= n,
                               60, f"the counters of port {port} do not grow")
                text = coronet(run, 1, "dpdk", "stats", str(port))
                expect(int(re.search(r"^xstats\.rx_good_packets +(\d+)$", text, re.M)[1]) >= least
                       and re.search(r"^rx_packets +\d+$", text, re.M), text)
                series = (f'coronet_dpdk_xstats_total{{port="{port}",device="{device}",'
                          'name="rx_good_packets"}')
                server.wait_metrics({series: lambda value, n=least: value >= n})
                expect(series in coronet(run, 1, "stats", "--prometheus", "dpdk."), series)
        shown = json.loads(coronet(run, 1, "dpdk", "stats", "--json"))
        expect_equal("port, link and omitted counters",
                     (shown["port"], shown["counters"]["link_up"],
                      shown["devices"][0]["xstats_omitted"]), (0, 1, 0))
        expect("xstats" not in coronet(run, 1, "stats", "--prometheus", "srp.") +
               coronet(run, 2, "stats", "--prometheus"), "xstats where none were asked for")
        run.stop()


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("two ports", two_ports)])
