# SPDX-License-Identifier: BSD-3-Clause
"""What shows that a ring of real nodes is hot, and the parts that each transport must pass."""

import json
import os
import re
import time

import init_folder
import netns
import vsrun
from checks import expect, expect_equal

# Three such nodes share two processors. Beside other scripts their rounds then outlast the default
# lease, the token rotates, and offers are rare.
POLLS = {"idle": "yield", "token_lease": 200}
# Options of vsclient. Most lengths are within the limit of an offer, and some just beyond it. At a
# higher rate several nodes of a busy host would always want the token at once.
ORDERS = ("--random", "--rate", 40, "--min", 8, "--max", 1500)
LONG = ("--random", "--rate", 5, "--max", 200000)
FLOOD = ("--rate", 100, "--min", 300000, "--max", 400000)
LINE = "hot ring: yes, every member polls\n"


def status(run, node, *options):
    return run.cluster.run(node, [f"{run.build}/apps/coronet/coronet", "status", *options],
                           check=False).stdout


def becomes(run, hot, nodes=None):
    """Both forms of `coronet status` come to say that the ring is hot, or that it is not."""
    def says(node):
        as_json, text = json.loads(status(run, node, "--json") or "{}"), status(run, node)
        return as_json.get("hot_ring") is hot and "member: " in text and (LINE in text) == hot

    for node in nodes or run.nodes:
        vsrun.wait_for(lambda n=node: says(n), 60,
                       lambda n=node: f"hot is not {hot} at node {n}:\n{status(run, n)}")


def total(run, name, nodes=None):
    return sum(run.figures(node)[name] for node in nodes or run.nodes)


def grows(run, name, more, nodes=None):
    """Waits until the sum of a counter has grown by so much."""
    before = total(run, name, nodes)
    vsrun.wait_for(lambda: total(run, name, nodes) >= before + more, 60 + more,
                   lambda: f"{name} has only gone from {before} to {total(run, name, nodes)}")


def takes_offers(run, nodes=None, count=10):
    """The ring is hot, its holders accept further offers, and every client gets messages."""
    had = {c: c.got() for c in run.running() if c.nodeid in (nodes or run.nodes)}
    becomes(run, True, nodes)
    grows(run, "srp.offers_accepted", count, nodes)
    for client, got in had.items():
        vsrun.wait_for(lambda c=client, n=got: c.got() > n, 60,
                       f"the client of node {client.nodeid} gets no more messages")


def takes_short_safe_path(run, nodes=None):
    """Holders accept offers of SAFE messages, and each member acknowledges such to all."""
    grows(run, "srp.safe_offers_accepted", 1, nodes)
    for node in nodes or run.nodes:
        grows(run, "srp.acks_to_all", 1, [node])


def makes_no_offers(run, nodes=None):
    """The ring is ordinary: while its clients get 50 more messages, nobody makes an offer."""
    becomes(run, False, nodes)
    for node in nodes or run.nodes:  # a node publishes its counters later than its status
        grows(run, "core.steps", 1, [node])
    before = total(run, "srp.offers", nodes)
    run.clients_have(min(client.got() for client in run.running()) + 50, 60)
    expect_equal("offers of an ordinary ring", total(run, "srp.offers", nodes), before)


def send(run, *nodes):
    """Starts a client that sends at random times on each node."""
    for node in nodes:
        run.client(node, *ORDERS)
    run.joined()


def end(run):
    """Judges the traces, and stops the nodes."""
    run.finish()
    text = run.verdict(least=50)
    run.stop()
    return text


def through_loss(run, percent, count):
    run.fault()
    run.cluster.loss(percent)
    grows(run, "srp.mcast_retx", 3)
    takes_offers(run, count=count)
    run.cluster.loss(0)


def over_each_link(run, count):
    """Either cable of node 2 is pulled in turn, and the ring stays the same."""
    ring = run.wait()
    for link in (0, 1):
        run.cluster.cable(2, link, False)
        takes_offers(run, count=count)
        run.cluster.cable(2, link, True)
        vsrun.wait_for(lambda: all(links_are_up(status(run, node)) for node in run.nodes), 60,
                       lambda: f"link {link} does not return:\n{status(run, 2)}")
    expect_equal("the ring", run.wait(), ring)


def beside_flood(run):
    """Short messages of node 1 pass the long ones of another client there, which is then killed."""
    flood = run.client(1, *FLOOD)
    grows(run, "srp.mcast_interleaved", 3, [1])
    run.kill_client(flood)


def links_are_up(text):
    lines = [line for line in text.splitlines() if line.startswith("link: ")]
    return lines and not any(re.search(": (down|silent)", line) for line in lines)


def transport(args, links=1, totem=None, **cluster):
    """A hot ring of three takes offers before, during and after a flood, loss, a pulled cable, a
    stall and the death of a node."""
    count = 300 if args.full else 10
    with vsrun.Run(args.build, 3, {**POLLS, **(totem or {})}, seed=args.seed, **cluster) as run:
        run.up()
        send(run, *run.nodes)
        run.client(1, *LONG)
        takes_offers(run, count=count)
        takes_short_safe_path(run)
        beside_flood(run)
        through_loss(run, 3, count)
        if links == 2:
            over_each_link(run, count)
        run.fault()
        run.cluster.pause(3)
        time.sleep(0.2)
        run.cluster.resume(3)
        takes_offers(run, count=count)
        run.kill(2)
        run.wait()
        takes_offers(run, (1, 3), count)
        takes_short_safe_path(run, (1, 3))
        run.up(2)
        send(run, 2)
        takes_offers(run, count=count)
        return end(run)


def embedded(args, kind, polls=True):
    """Makes a kind of daemon one of embedded_node, whose loop polls or sleeps."""
    kind.daemon = f"{args.build}/tests/integration/embedded_node"
    kind.args = ["-W", f"{args.build}/apps/coronetd/coronet-watch", *["-P"] * polls]
    return kind


def stranger(args, kind):
    """A node of a kind that knows no hot rings joins one and leaves it, twice."""
    own, hot = netns.Coronet.of_build(args.build), (1, 2)
    with vsrun.Run(args.build, 3, POLLS, seed=args.seed, kind={1: own, 2: own, 3: kind}) as run:
        run.up(*hot)
        send(run, *hot)
        takes_offers(run, hot)
        for _ in range(2):
            run.fault()
            run.up(3)
            send(run, 3)
            makes_no_offers(run, hot)
            run.fault()
            run.kill_client(run.clients[-1])
            run.cluster.stop(3)
            run.wait()
            takes_offers(run, hot)
        return end(run)


def from_init(args, argv, kind=None, addresses=init_folder.ONE_LINK[:2]):
    """The file of `coronet init --profile latency --poll-core` makes a ring of two hot. Since both
    nodes share one host, only the processor's number differs."""
    cpus = sorted(os.sched_getaffinity(0))
    text, _ = init_folder.Folder(args).written("--profile", "latency", "--poll-core", "0", *argv,
                                               *addresses)
    expect("poll_core: 0\n" in text and "hot_ring" not in text, text)
    with vsrun.Run(args.build, 2, {"token": 100}, seed=args.seed, kind=kind) as run:
        for node, cpu in zip(run.nodes, (cpus[0], cpus[-1])):
            run.cluster.set_conf(node, text.replace("poll_core: 0\n", f"poll_core: {cpu}\n") +
                                 init_folder.UNPRIVILEGED)
        run.up()
        send(run, *run.nodes)
        # The file has the default lease, which seldom runs while other programs share the CPUs.
        # test_hot_defaults.py runs alone, and requires a share of offers.
        takes_offers(run, count=1)
        run.clients_have(50, 60)
        return end(run)
