#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A member that does not end its part of a synchronisation: the others name it, form their ring
without it, and serve clients; the member itself leaves, if it still can. Beside a Corosync node it
is only named."""

import os
import re
import time

import harness  # noqa: F401
import netns
import vsrun

LIMIT = "coronet {\n\tsync_timeout: 4000\n}\n"
NO_LIMIT = LIMIT.replace("4000", "0")


class Stuck(netns.Coronet):
    """A coronetd with one engine more, which is stuck."""

    how = "wait"

    @classmethod
    def of_build(cls, build, args=()):
        kind = super().of_build(build, args)
        kind.engines.append(os.path.join(os.path.abspath(build), "tests", "integration",
                                         "stuck.so"))
        return kind

    def env(self, node):
        return {**super().env(node), "CORONET_TEST_STUCK": self.how}


def said(c, nodes, text, seconds=60):
    """Waits until one of the nodes has logged the text."""
    until = time.monotonic() + seconds
    while not any(text in c.log_text(i) for i in nodes):
        if time.monotonic() > until:
            ends = "\n".join("\n".join(c.log_text(i).splitlines()[-8:]) for i in nodes)
            raise vsrun.Failed(f"none of {nodes} says {text!r}; their logs end:\n{ends}")
        time.sleep(0.1)


def cluster(args, how, first=None, totem=None):
    kind, stuck = netns.Coronet.of_build(args.build), Stuck.of_build(args.build)
    stuck.how = how
    return netns.Cluster({1: first or kind, 2: kind, 3: stuck}, totem=totem, extra=LIMIT)


def waits(args):
    with cluster(args, "wait") as c:
        c.start(1, 2)
        c.wait_ring([1, 2])
        c.start(3)
        for i in (1, 2):
            said(c, [i], "is waiting for node 3")
        said(c, [3], "timed out on this node")
        status = c.nodes[3].daemon.wait(60)
        if status != 20:
            raise vsrun.Failed(f"node 3 ended with {status}")
        time.sleep(1)
        c.wait_ring([1, 2])
    return "left out"


def stays(args):
    """With equal limits node 3 may exit before the others time out, so here it has none."""
    with cluster(args, "wait") as c:
        c.set_conf(3, c.conf(c.nodes[3]).replace(LIMIT, NO_LIMIT))
        c.start(1, 2)
        c.wait_ring([1, 2])
        c.start(3)
        said(c, [1, 2], "forming a ring without")  # the first ends the other's wait
        said(c, [1, 2], "Members left: 3")
    return "left out"


def exits_late(args):
    """The others fence a node that has left, also with an error. If it could restart at once, it
    would be back in time to content its sbd."""
    with cluster(args, "wait", totem={"patience": "corosync", "token": 1500}) as c:
        c.set_conf(1, c.conf(c.nodes[1]).replace(LIMIT, NO_LIMIT))
        c.start(1, 3)
        said(c, [3], "exiting with status 20")
        left, exited = (float(re.search(rf":([\d.]+) .*{text}", c.log_text(3))[1])
                        for text in ("timed out on this node", "exiting with status"))
        if (exited - left) % 60 < 2:
            raise vsrun.Failed(f"it has exited after {(exited - left) % 60:.1f} s")
    return "two seconds later"


def patient(args):
    """A ring may wait token and consensus for a silent host, so no shorter limit takes effect."""
    with cluster(args, "wait", totem={"token": 5000, "consensus": 7000}) as c:
        c.start(1, 2)
        c.wait_ring([1, 2])
        begun = time.monotonic()
        c.start(3)
        said(c, [1, 2, 3], "Service synchronisation timed out")
        waited = time.monotonic() - begun
        if waited < 5 + 7 + 1:
            raise vsrun.Failed(f"given up after {waited:.1f} s, within the ring's patience")
    return "waited for the patience"


def blocks(args):
    """Its heartbeats report the hang, so it is left out whatever the synchronisation's timeout."""
    with cluster(args, "block") as c:
        c.start(1, 2)
        c.wait_ring([1, 2])
        c.start(3)
        said(c, [1, 2], "Node 3 left the ring")
        time.sleep(1)
        c.wait_ring([1, 2])
    return "left out"


def mixed(args):
    try:
        first = netns.Corosync()
    except netns.NetnsError as e:
        raise vsrun.NotRun(e) from None
    with cluster(args, "wait", first) as c:
        c.start(1, 2)
        c.wait_ring([1, 2])
        c.start(3)
        said(c, [2], "is waiting for node 3")
        time.sleep(6)
        if "forming a ring without" in c.log_text(2) or not c.alive(3):
            raise vsrun.Failed("it was given up beside a Corosync node")
    return "named only"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("waits for ever", waits), ("does not exit", stays),
                       ("exits late", exits_late), ("control thread blocked", blocks),
                       ("long patience", patient), ("mixed ring", mixed)])


if __name__ == "__main__":
    main()
