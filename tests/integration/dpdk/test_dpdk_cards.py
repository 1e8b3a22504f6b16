#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Rings of real daemons on models of real cards (tests/unit/dpdk/cards.c): a node for each family,
and resets of a card under load. Each daemon is preloaded with the fake card, whose wire is the
node's veth interface."""

import os
import re
import sys

import harness  # noqa: F401
import netns
import vsrun
from dpdk_ring import GROUP, MULTICAST, has_dpdk

FAMILIES = ("mlx5", "ice", "i40e", "ixgbe", "iavf", "ena", "sfc", "bnxt", "virtio")
# Small windows need few buffers, which leaves memory for deep receive queues.
TOTEM = {"idle": "block", "window_frames": 2048}


class OnCard(netns.CoronetDpdk):
    """A coronetd on fake cards of one family."""

    device = "0000:fe:00.0"
    card = ""
    library = ""

    def plugged(self, node):
        """The command that gives the cards to the program that follows."""
        os.makedirs(card_dir(node), exist_ok=True)
        return ["env", self.preload(self.library), f"CORONET_TEST_CARD={self.card}",
                f"CORONET_TEST_CARD_DIR={card_dir(node)}"]

    def argv(self, node):
        return [*self.plugged(node), *super().argv(node)]


def card_dir(node):
    """Where the fake cards of a node keep their files."""
    return os.path.join(node.dir, "cards")


def on_card(build, card, links=1):
    """The kind of node with that many cards of a family."""
    kind = OnCard.of_build(build)
    kind.card, kind.links = card, links
    kind.library = os.path.abspath(os.path.join(build, "tests", "unit", "dpdk", "libfake_card.so"))
    kind.dpdk["memory"] = 96 * links
    kind.second["device"] = "0000:fe:00.1"
    return kind


def deliver_more(run, count=200):
    """Waits until each client has got that many more messages."""
    for client, have in [(c, c.got()) for c in run.running()]:
        vsrun.wait_for(lambda c=client, n=have: c.got() >= n + count, 60,
                       lambda c=client: f"the client of node {c.nodeid} has {c.got()} messages")


def wait_logged(run, node, text, times=1):
    """Waits until the node's log has a text so often."""
    vsrun.wait_for(lambda: run.cluster.log_text(node).count(text) >= times, 60,
                   f"node {node} does not log {text!r}")


def break_card(run, node, port, fail_once=False):
    """Breaks a card. With fail_once its first reset fails."""
    path = os.path.join(card_dir(run.cluster.nodes[node]), f"break{port}")
    with open(path + ".new", "w", encoding="ascii") as f:
        f.write("1" if fail_once else "")
    os.rename(path + ".new", path)


def finish(run):
    """Ends the run; the clients' logs must agree."""
    run.finish()
    text = run.verdict(least=200)
    run.stop()
    return text


def every_family(transport, family, port=None, dpdk=None):
    """One ring with a node of each family; its window is the one that deep queues allow."""
    def part(args):
        kinds = {i: on_card(args.build, card) for i, card in enumerate(FAMILIES, 1)}
        for kind in kinds.values():
            kind.port.update(port or {})
            kind.dpdk.update(dpdk or {})
        extra = MULTICAST % GROUP[family] if transport == "udp" else ""
        with vsrun.Run(args.build, len(kinds), {**TOTEM, "ip_version": f"ipv{family}"},
                       quick=False, seed=args.seed, kind=kinds, transport=transport, family=family,
                       extra=extra) as run:
            run.up()
            for i in run.nodes:
                run.client(i, "--rate", 50)
            deliver_more(run)
            program = os.path.join(args.build, "apps", "coronet", "coronet")
            vsrun.wait_for(lambda: re.search(r'"window(_size)?": ?512\b', run.cluster.run(
                1, [program, "status", "--json"]).stdout), 60, "the window is not 512")
            if dpdk and run.figures(1)["dpdk.0.queues"] != 2:
                raise vsrun.Failed("the ConnectX does not steer tokens by their DSCP")
            return finish(run)
    return part


def reset_one_port(args):
    """The only card of a node fails under load, at each node in turn. The node returns unaided."""
    kinds = {i: on_card(args.build, card) for i, card in enumerate(("ena", "iavf", "ixgbe"), 1)}
    with vsrun.Run(args.build, 3, TOTEM, quick=True, seed=args.seed, kind=kinds) as run:
        run.up()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        for i in run.nodes:
            deliver_more(run)
            run.fault()
            break_card(run, i, 0, fail_once=i == 2)
            wait_logged(run, i, "the card has stopped answering")
            wait_logged(run, i, "recovered after its reset")
            run.wait()
        deliver_more(run)
        for i in run.nodes:
            vsrun.wait_for(lambda i=i: run.figures(i)["dpdk.0.resets"] == 1, 60,
                           f"node {i} does not count one reset")
        return finish(run)


def reset_two_ports(args):
    """Each card of a node fails in turn, twice. The other one carries the ring, which stays."""
    kinds = {i: on_card(args.build, card, 2) for i, card in enumerate(("iavf", "ena", "ice"), 1)}
    with vsrun.Run(args.build, 3, TOTEM, quick=False, seed=args.seed, kind=kinds) as run:
        run.up()
        ring = run.wait()
        for i in run.nodes:
            run.client(i, "--rate", 200)
        for node, port in ((1, 0), (1, 1), (2, 1), (2, 0)):
            vsrun.wait_for(lambda n=node, k=1 - port: run.figures(n)[f"dpdk.{k}.link_ready"] == 1,
                           60, f"node {node} has no second link")
            break_card(run, node, port, fail_once=port == 0)
            deliver_more(run)
            wait_logged(run, node, f"0000:fe:00.{port}: recovered after")
        deliver_more(run)
        if run.wait() != ring:
            raise vsrun.Failed(f"the ring was {ring}, and is {run.wait()}")
        return finish(run)


class OnLargePages(netns.CoronetDpdk):
    """A coronetd that sees an arm64 host with 64 KiB pages: its one hugepage has 512 MiB."""

    def argv(self, node):
        root = os.path.join(node.dir, "host")
        os.makedirs(f"{root}/mm/hugepages/hugepages-524288kB")
        for path, text in (("mm/hugepages/hugepages-524288kB/free_hugepages", "1\n"),
                           ("mm/hugepages/hugepages-524288kB/nr_hugepages", "1\n"),
                           ("meminfo", "HugePages_Total:       1\nHugepagesize:     524288 kB\n")):
            with open(f"{root}/{path}", "w", encoding="ascii") as f:
                f.write(text)
        script = ('mount --bind "$0/mm" /sys/kernel/mm && mount --bind "$0/meminfo" /proc/meminfo'
                  ' && exec "$@"')
        return ["unshare", "--mount", "sh", "-c", script, root, *super().argv(node)]


def large_hugepages(args):
    """Hugepages of any size are counted, and the advice is in pages of the default size."""
    kind = OnLargePages.of_build(args.build)
    kind.dpdk.update(hugepages="yes", memory=768)
    with vsrun.Run(args.build, 1, seed=args.seed, kind=kind) as run:
        run.cluster.start()
        wait_logged(run, 1, "of hugepages are free")
        log = run.cluster.log_text(1)
        if "only 512 MiB of hugepages" not in log or "vm.nr_hugepages=2`" not in log:
            raise vsrun.Failed(log)
        return "512 MiB counted"


def example(args):
    """Every packet that a card gives to dpdk_feed comes out of its group."""
    count = 45  # more than a burst, and no multiple of a vector
    send = ("import socket; s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)\n"
            f"for _ in range({count}): s.sendto(b'\\xff' * 6 + b'\\2' * 771, ('eth0', 0))")
    for card in FAMILIES if args.full else ("ice",):
        model, kind = on_card(args.build, card), netns.Coronet.of_build(args.build)
        port = model.device + ("_mlx5_bond_0" if card == "mlx5" else "")
        with netns.Cluster({1: kind, 2: kind}) as c, open(c.nodes[1].log, "wb") as log:
            node = c.nodes[1]
            c.popen(1, [*model.plugged(node), f"{args.build}/apps/examples/dpdk_feed",
                        f"--allow={model.device}", "--no-huge", "--no-shconf", "--no-telemetry",
                        "--", port, node.conf, kind.engine_dir(node)], stdout=log, stderr=log)
            c.wait_log(1, "1 members")
            c.run(2, [sys.executable, "-c", send])
            vsrun.wait_for(lambda c=c: c.log_text(1).count("received 777 bytes") == count, 30,
                           f"packets are missing on {card}")


def main():
    args = vsrun.arguments(__doc__)
    if not has_dpdk(args.build):
        print("this build has no transport over DPDK (libdpdk-dev is not installed)")
        sys.exit(77)
    vsrun.parts(args, [
        ("every family, multicast, IPv6", every_family("udp", 6)),
        ("every family, udpu, VLAN, token queue", every_family(
            "udpu", 4, {"vlan": 12, "control_priority": 6, "queues": 2}, {"control_dscp": "cs6"})),
        ("reset, one port", reset_one_port),
        ("reset, two ports", reset_two_ports),
        ("the example", example),
        ("hugepages of 512 MiB", large_hugepages)])


if __name__ == "__main__":
    main()
