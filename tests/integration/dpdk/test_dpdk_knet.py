#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The DPDK transport's knet form, in one encrypted ring with a kernel node and a Corosync node.

Under load one of the DPDK node's two cables is pulled and plugged in again, without a change of
membership. The long form pulls both in turn, kills that node, and has every link mode.
"""

import sys

import harness  # noqa: F401
import netns
import vsrun
from dpdk_ring import has_dpdk


def goes_on(run, count=200):
    """Waits until each client has got so many further messages."""
    for c, have in [(c, c.got()) for c in run.running()]:
        vsrun.wait_for(lambda c=c, have=have: c.got() >= have + count, 60,
                       lambda c=c: f"the client of node {c.nodeid} has {c.got()} messages")


def carries(run, link):
    """Waits until a port of node 1 receives the load, which is far more than pings."""
    name = f"dpdk.{link}.rx_packets"
    before = run.figures(1)[name]
    vsrun.wait_for(lambda: run.figures(1)[name] > before + 500, 60, f"port {link} gets no data")


def mixed(mode):
    def part(args):
        bypass = netns.CoronetDpdk.of_build(args.build)
        bypass.second["idle"] = "block"
        bypass.dpdk["memory"] = 96
        kinds = {1: bypass, 2: netns.Coronet.of_build(args.build), 3: netns.Corosync()}
        # Corosync must leave a dead link well within the token timeout, also on a busy machine.
        totem = {"token": 10000,
                 "interface": [{"linknumber": n, "knet_ping_interval": 200,
                                "knet_ping_timeout": 1000} for n in (0, 1)]}
        with vsrun.Run(args.build, 3, totem, seed=args.seed, kind=kinds,
                       extra="coronet {\n\tcrypto_gcm: yes\n}\n",
                       transport=netns.Knet(links=2, crypto="openssl", mode=mode),
                       quick=True) as run:
            run.up()
            ring = run.wait()
            for i in run.nodes:
                run.client(i, "--rate", 100, "--max", 20000)
            goes_on(run)
            for link in (0, 1) if args.full else (0,):
                run.cluster.cable(1, link, False)
                goes_on(run)
                carries(run, 1 - link)
                run.cluster.cable(1, link, True)
                carries(run, link)
            if run.wait() != ring:
                raise vsrun.Failed(f"the ring was {ring}, and is {run.wait()}")
            figures = run.figures(1)
            if not figures["knet.rx_gcm"] or figures["knet.rx_drop_auth"]:
                raise vsrun.Failed(f"node 1 has opened {figures['knet.rx_gcm']} with AES-GCM, and "
                                   f"refused {figures['knet.rx_drop_auth']}")
            if args.full:
                run.kill(1)
                run.wait()
                run.up(1)
                run.client(1, "--rate", 100)
                goes_on(run)
            run.finish()
            text = run.verdict(least=500)
            run.stop()
            return text
    return part


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    modes = ("passive", "active", "rr") if args.full or args.only else ("passive",)
    vsrun.parts(args, [(f"two links, {mode}", mixed(mode)) for mode in modes])


if __name__ == "__main__":
    main()
