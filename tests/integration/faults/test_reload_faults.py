#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Reloads beside a node that is being removed, switched off or unreachable, and what
`coronet diagnose` says of a file that is not in effect."""

import contextlib
import os
import subprocess
import time

import harness  # noqa: F401
import netns
import vsrun
from checks import expect

VOTES = "quorum {\n\tprovider: corosync_votequorum\n}\n"
TWO_NODE = VOTES.replace("}", "\ttwo_node: 1\n}")
# Longer than the 10 s in which a member has to check its file.
PATIENT = {"token": 10000, "patience": "corosync"}
STALE = "is not in effect"


class Ring(netns.Cluster):
    """Nodes with votequorum, and their administrator's commands."""

    def __init__(self, args, n, transport="udpu", totem=None, votes=VOTES):
        kind = netns.Coronet.of_build(args.build)
        super().__init__(dict.fromkeys(range(1, n + 1), kind), transport=transport, totem=totem,
                         extra=votes)
        self.form = transport, totem
        self.coronet = os.path.join(os.path.abspath(args.build), "apps", "coronet", "coronet")

    def write(self, ids, listed, more=""):
        """Gives the nodes `ids` files that list only the nodes `listed`, and end with `more`."""
        for i in ids:
            self.set_conf(i, netns.conf_text({n: self.nodes[n].addr for n in listed}, *self.form,
                                             {"state_dir": self.nodes[i].state_dir}, VOTES) + more)

    def tool(self, node, *argv):
        """Runs one of Corosync's tools."""
        return self.run(node, argv, env=self.nodes[node].kind.load_env(), check=False)

    def reload(self, node):
        """Whether a reload of all nodes succeeds for its caller."""
        return self.tool(node, "corosync-cfgtool", "-R").returncode == 0

    def wait_expected(self, votes, *ids):
        """Waits until these nodes expect so many votes."""
        def seen():
            return [self.tool(i, "corosync-cmapctl", "-g", "runtime.coronet.votes.expected")
                    .stdout.split()[-1:] for i in ids]
        vsrun.wait_for(lambda: seen() == [[str(votes)]] * len(ids), 20,
                       lambda: f"expected votes are {seen()}, not {votes}")

    def wait_quorum(self, node, quorate):
        """Waits until the node reports quorum, or does not."""
        vsrun.wait_for(lambda: (self.tool(node, "corosync-quorumtool", "-s").returncode == 0)
                       == quorate, 20, f"quorate is not {quorate} on node {node}")

    def wait_diagnosis(self, node, stale):
        """Waits until diagnose names the node's file, or does not; returns what it says."""
        def said():
            return self.run(node, [self.coronet, "diagnose"], check=False).stdout
        vsrun.wait_for(lambda: (f"{self.nodes[node].conf} {STALE}" in said()) == stale, 10,
                       lambda: f"diagnose on node {node} says:\n{said()}")
        return said()


@contextlib.contextmanager
def formed(*args, **kw):
    """A Ring whose nodes are all members."""
    with Ring(*args, **kw) as c:
        c.start()
        c.wait_ring(list(c.nodes))
        c.wait_expected(len(c.nodes), *c.nodes)
        yield c


def removed(args, transport, own_file, caller=1):
    """Node 4 runs while one reload removes it. Whatever its own file says, three votes are expected
    from then on, so two nodes have quorum."""
    with formed(args, 4, transport, {"token": 1000}) as c:
        c.write((1, 2, 3, 4) if own_file == "same" else (1, 2, 3), listed=(1, 2, 3))
        if own_file == "empty":
            c.set_conf(4, "")
        expect(c.reload(caller) == (caller != 4), f"the wrong result:\n{c.log_text(caller)}")
        c.wait_ring([1, 2, 3])
        c.wait_expected(3, 1, 2, 3)
        c.wait_diagnosis(1, False)
        c.wait_diagnosis(4, own_file != "old")
        c.kill(4)
        c.stop(3)
        c.wait_ring([1, 2])
        c.wait_quorum(1, True)
    return "two of three have quorum"


def would_split(args, n, kept, edited, caller=1):
    """The files of the nodes `edited` keep only the first `kept` of n nodes. The others run, and
    would have a quorum of their own. Once they are stopped, the same reload succeeds."""
    with formed(args, n, "knet", {"token": 1000}, TWO_NODE if n == 2 else VOTES) as c:
        stay, go = list(c.nodes)[:kept], list(c.nodes)[kept:]
        c.write(edited, listed=stay)
        expect(not c.reload(caller), "reloaded although the removed nodes keep a quorum")
        c.wait_log(caller, f"stop node {go[0]}")
        expect(not any("Configuration reloaded" in c.log_text(i) for i in c.nodes),
               "a node has reloaded")
        for i in go:
            c.stop(i)
        c.wait_ring(stay)
        expect(c.reload(1), f"refused:\n{c.log_text(1)}")
        c.wait_expected(kept, *stay)
    return "refused until they are stopped"


def needed_node_removed(args, n, kept, transport):
    """The last node runs, and the quorum needs its vote. One reload removes it and the stopped
    nodes, and then it is told to end."""
    with formed(args, n, transport, {"token": 1000}) as c:
        stay = list(c.nodes)[:kept]
        for stopped in range(kept + 1, n):
            c.stop(stopped)
        c.wait_ring([*stay, n])
        c.write(c.nodes, listed=stay)
        expect(c.reload(1), f"refused:\n{c.log_text(1)}")
        c.tool(1, "corosync-cfgtool", "-k", str(n))
        c.wait_ring(stay)
        c.wait_expected(kept, *stay)
        c.wait_quorum(1, True)
        c.wait_quorum(n, False)
    return "only the nodes that stay have quorum"


def would_lose_quorum(args):
    """Two of five nodes are stopped, and the file removes them and a running one. Those three
    have a quorum by the old votes, so the new ones would never take effect."""
    with formed(args, 5, "knet", {"token": 1000}) as c:
        c.stop(3, 5)
        c.wait_ring([1, 2, 4])
        c.write((1, 2, 4), listed=(1, 2))
        expect(not c.reload(1), "reloaded although the nodes that stay would lose quorum")
        c.wait_log(1, "remove node 4 by a reload of its own")
        c.write((1, 2, 4), listed=(1, 2, 4))
        expect(c.reload(1), f"refused:\n{c.log_text(1)}")
        c.wait_expected(3, 1, 2, 4)
        c.write((1, 2, 4), listed=(1, 2))
        expect(c.reload(1), f"refused:\n{c.log_text(1)}")
        c.wait_ring([1, 2])
        c.wait_expected(2, 1, 2)
    return "refused, and done in two steps"


def would_split_unchecked(args):
    """A ring with Corosync has no pre-check, so the node refuses its file by itself."""
    try:
        kinds = {1: netns.Coronet.of_build(args.build), 2: netns.Corosync()}
    except netns.NetnsError as e:
        raise vsrun.NotRun(e) from None
    with netns.Cluster(kinds, transport="udpu", extra=TWO_NODE) as c:
        c.start()
        c.wait_ring([1, 2])
        c.set_conf(1, netns.conf_text({1: c.nodes[1].addr}, "udpu", None,
                                      {"state_dir": c.nodes[1].state_dir}, VOTES))
        c.run(1, ["corosync-cfgtool", "-R"], env=kinds[1].load_env(), check=False)
        c.wait_log(1, "stop node 2")
        expect("Configuration reloaded" not in c.log_text(1), "node 1 has reloaded")
    return "refused"


def stays(args):
    """A node that the others' files list keeps its veto, also if its own file leaves it out."""
    with formed(args, 3) as c:
        c.wait_diagnosis(1, False)
        whole = (1, 2, 3)
        c.write((1, 2), whole, "# a comment\n")
        c.wait_diagnosis(1, False)
        c.write((1, 2), whole, "logging {\n\tdebug: on\n}\n")
        c.write((3,), listed=(1, 2))
        for caller in (1, 3):
            expect(not c.reload(caller), "reloaded although node 3 cannot use its file")
            c.wait_log(caller, "invalid configuration on node 3")
        expect("Configuration reloaded" not in c.log_text(2), "node 2 has reloaded")
        c.wait_diagnosis(2, True)
        vsrun.wait_for(lambda: "node 3: " in c.wait_diagnosis(1, True), 10, "no reason is given")
        c.write((2,), whole)
        c.wait_diagnosis(2, False)
        c.write((3,), whole)
        expect(c.reload(1), "good files are refused")
        c.wait_diagnosis(1, False)
    return "refused, named, and taken"


def switched_off(args, n):
    """The ring waits for a silent host for longer than a member may take to answer."""
    with formed(args, n, totem=PATIENT, votes=TWO_NODE if n == 2 else VOTES) as c:
        stay = list(range(1, n))
        c.partition(stay)
        c.write(stay, listed=stay)
        expect(c.reload(1), f"refused:\n{c.log_text(1)}")
        c.wait_expected(n - 1, *stay)
    return "waited, and reloaded"


def interrupted(args, pause):
    """A member is away for 12 s, which is within the ring's patience."""
    with formed(args, 3, totem={**PATIENT, "token": 20000}) as c:
        if pause:
            c.pause(3)
        else:
            c.partition([1, 2])
        caller = c.popen(1, ["corosync-cfgtool", "-R"], env=c.nodes[1].kind.load_env(),
                         stdout=subprocess.DEVNULL)
        time.sleep(12)
        c.resume(3)
        c.merge()
        expect(caller.wait(90) == 0, f"refused:\n{c.log_text(1)}")
        c.wait_log(3, "Configuration reloaded")
    return "waited, and reloaded"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [
        ("removed, knet", lambda a: removed(a, "knet", "same")),
        ("removed, udpu", lambda a: removed(a, "udpu", "same")),
        ("removed, with an empty file", lambda a: removed(a, "knet", "empty")),
        ("removed, with its old file", lambda a: removed(a, "knet", "old")),
        ("removed by its own reload", lambda a: removed(a, "knet", "same", caller=4)),
        ("a node that stays has a veto", stays),
        ("would split, two_node", lambda a: would_split(a, 2, 1, (1, 2))),
        ("would split, five to two", lambda a: would_split(a, 5, 2, (1, 2, 3, 4, 5))),
        ("would split, by one file", lambda a: would_split(a, 3, 1, (1,), caller=2)),
        ("would split, beside Corosync", would_split_unchecked),
        ("a needed node, of two", lambda a: needed_node_removed(a, 2, 1, "udpu")),
        ("a needed node, of four", lambda a: needed_node_removed(a, 4, 2, "knet")),
        ("would lose quorum", would_lose_quorum),
        ("switched off, one of three", lambda a: switched_off(a, 3)),
        ("switched off, one of two", lambda a: switched_off(a, 2)),
        ("cut off for a while", lambda a: interrupted(a, False)),
        ("paused for a while", lambda a: interrupted(a, True))])


if __name__ == "__main__":
    main()
