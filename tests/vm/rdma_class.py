# SPDX-License-Identifier: BSD-3-Clause
"""The host's default_roce_tos on soft RoCE, as the bridges see it in the packets.

Two links with different defaults carry no packet of another class, also after a failover. The long
form has one link and a class for the token alone."""

import re

from guest_ring import NODES, PATIENCE, deliveries
from rdma_ring import Ring, add_fabric, ended_well
from vmtest import Failed
import rdma_links
import rdma_streams
import vsrun

# By link: DSCP 26 and 34, each capable of ECN.
DEFAULTS = (106, 138)
CONTROL_DSCP = 48
CONFIGFS = "/sys/kernel/config"
# RoCE v2 but for queue pair 1, where the kernel may still end an earlier part's connections.
ROCE = "udp dport 4791 @th,104,24 != 1"


class WithControlClass(Ring):
    """Only the token's class is configured."""

    def conf(self, i):
        return super().conf(i).replace("rdma {\n", f"rdma {{\n\tcontrol_dscp: {CONTROL_DSCP}\n")


def set_defaults(g, defaults):
    """Sets each link's ports as cma_roce_tos does, which leaves no folder behind."""
    steps = [f"mountpoint -q {CONFIGFS} || mount -t configfs none {CONFIGFS}",
             f"cd {CONFIGFS}/rdma_cm"]
    devices = {f"rxe{10 * link + i - 1}": tos for link, tos in enumerate(defaults) for i in NODES}
    steps.append("mkdir " + " ".join(devices))
    steps += [f"echo {tos} > {name}/ports/1/default_roce_tos" for name, tos in devices.items()]
    steps.append("rmdir " + " ".join(devices))
    g.run(["sh", "-ec", "; ".join(steps)])


def count_classes(g, r, defaults, wanted, fault=lambda: None):
    """Runs a ring with a client. `wanted` is {name: rule of nft}: each rule must match packets,
    and every packet must match one."""
    rules = "".join(f'{ROCE} {rule} counter accept comment "{name}"; '
                    for name, rule in {**wanted, "other": ""}.items())
    set_defaults(g, defaults)
    g.run(["nft", "table bridge classes { chain c { type filter hook forward priority 0; "
                  f"{rules}}}; }}"])
    try:
        r.up()
        r.client(2)
        vsrun.wait_for(lambda: deliveries(r.paths[0]) >= 30, PATIENCE,
                       lambda: f"no messages arrive:\n{r.story(2)}")
        fault()
        table = g.run(["nft", "list", "table", "bridge", "classes"]).text
        r.kill_last_client()
        r.stop()
    finally:
        g.run(["nft", "delete", "table", "bridge", "classes"])
        set_defaults(g, [0] * len(defaults))
    ended_well(r)
    counts = {name: int(n) for n, name in re.findall(r'packets (\d+) .* comment "(.*)"', table)}
    if counts["other"] or not all(counts[name] for name in wanted):
        raise Failed(f"packets by class: {counts}\n{table}")
    return f"packets by class: {counts}"


def two_links(g, build):
    def fail_over():
        r.cables(0, NODES, "down")
        try:
            r.wait_links(0, NODES)
            r.messages_arrive()
        finally:
            r.cables(0, NODES, "up")

    add_fabric(g, 1)
    r = rdma_links.Ring(g, build, "class-links", rdma_streams.CLEAR)
    return count_classes(g, r, DEFAULTS, {
        f"link {link}, {kind}": f"ip saddr 10.9.{10 * link}.0/24 ip daddr {to} ip dscp {tos >> 2}"
        for link, tos in enumerate(DEFAULTS)
        for kind, to in (("multicast", "224.0.0.0/4"), ("unicast", "10.9.0.0/16"))}, fail_over)


def control_class(g, build):
    r = WithControlClass(g, build, "multicast", "block", "class-control")
    return count_classes(g, r, DEFAULTS[:1], {"data": f"ip dscp {DEFAULTS[0] >> 2}",
                                              "control": f"ip dscp {CONTROL_DSCP}"})


def parts(g, args):
    """For vmtest.parts()."""
    return ([("default class, two links", lambda: two_links(g, args.build))]
            + [("default class, control", lambda: control_class(g, args.build))] * args.full)
