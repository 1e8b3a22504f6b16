#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Sequences of faults that cost a naive replica its writes or its progress, on real daemons, with
a directory and in memory; who is refused as a replica; and the calls on a durable group.
"""

import os
import signal
import struct
import time

import harness  # noqa: F401
import layerrun
import ledger
import served
import vsrun
from checks import expect, expect_equal, expect_safe
from ledger import QUICK, Ledgers

SILENT = ("--await", "99")  # a member that never sends
SMALL_BACKLOG = "ipc {\n\tclient_backlog: 8\n}\n"


def case(body, **settings):
    """A part that runs the body on a working group, and then checks all acknowledged writes."""
    def part(args):
        with Ledgers(args, **settings) as g:
            g.start()
            g.whole()
            body(g)
            g.start()
            g.whole()
            return g.verdict()
    return part


def kill_after_merge(g):
    """All are cut off from each other, and the first to be ready after the merge dies."""
    g.cluster.partition()
    for node in g.nodes:
        g.waits(node, ledger.NO_MAJORITY)
    g.cluster.merge()
    vsrun.wait_for(lambda: any(c.status()["state"] == "ready" for c in g.running.values()), 60,
                   "nobody is ready after the merge")
    g.kill(max(g.nodes, key=lambda node: g.running[node].status()["state"] == "ready"))
    if g.durable:
        g.working(*g.running)


def daemons_restart_in_turn(g):
    """The two replicas that have the writes outlive their daemons. The third returns empty."""
    g.kill(1)
    g.working(2, 3)
    for node in (2, 3):
        g.cluster.kill(node)
        expect("coronetd" in g.waits(node, ledger.NO_DAEMON) or "joining again"
               in g.running[node].ask("why"), "the reason does not name the daemon")
        g.start(node)
        vsrun.wait_for(lambda n=node: g.running[n].status()["reason"] != str(ledger.NO_DAEMON),
                       60, f"the replica of node {node} does not join again")
    if g.durable:
        g.working(2, 3)
        for path in g.files(1):
            os.unlink(path)


def lowest_is_behind(g):
    """All start again from their disks; the lowest had stopped long before the others."""
    g.kill(1)
    g.working(2, 3, writes=300)
    g.kill(2, 3)
    g.start(1)
    expect("Missing: 2, 3" in g.waits(1, ledger.NO_MAJORITY), "the reason names nobody")


def two_return_empty(g):
    """Two empty directories neither begin a new group nor outvote the third."""
    g.kill(*g.nodes)
    os.rename(g.directory(1), g.directory(1) + ".away")
    os.rename(g.directory(2), g.directory(2) + ".away")
    g.start(1, 2)
    g.waits(1, ledger.NEW_GROUP)
    g.start(3)
    g.waits(3, ledger.FORGOTTEN)
    g.silent(*g.nodes)
    g.kill(1)
    os.rename(g.directory(1), g.directory(1) + ".empty")
    os.rename(g.directory(1) + ".away", g.directory(1))


def two_hang(g):
    """The third acknowledges what was on their disks, and then nothing."""
    g.freeze(1, 2)
    vsrun.wait_for(lambda: time.sleep(0.5) or g.running[3].report()["writes"] == 0, 60,
                   "writes are acknowledged while a majority hangs")
    g.silent(3, seconds=1.5)
    g.freeze(1, 2, on=False)


def one_hangs(g):
    """The others write more than the sequencer's buffer holds, and a plain member sends more than
    the replica's backlog does. It is disconnected, and returns."""
    g.freeze(3)
    for node in (1, 2):
        g.running[node].ask("load 2000")
    g.working(1, 2, writes=2500)
    for node in (1, 2):
        g.running[node].ask("load 50")  # so that it catches up on a busy host too
    flood = member(g, "--min", "100000", "--max", "100000", "--rate", "200")
    g.cluster.wait_log(3, "[Dd]isconnect")
    flood.kill()
    g.freeze(3, on=False)


def minority_stalls_the_ring(g):
    """The sequencer follows the only writer. Writes go on while a frozen daemon has the token, and
    beside a sequencer that hangs."""
    for writer in (1, 2):
        for node in g.nodes:
            g.running[node].ask(f"load {g.rate if node == writer else 0}")
        g.wait_mode("direct", sequencer=writer)
    vsrun.wait_for(lambda: "; direct, sequencer 2\n" in g.coronet(1, "groups").stdout, 60,
                   "no sequencer is shown")
    with served.Server(g.build, g.cluster.nodes[1].run_dir) as server:
        server.wait_metrics({'coronet_group_direct{group="ledger"}': 1,
                             'coronet_group_sequencer{group="ledger"}': 2})
    g.cluster.pause(3)
    g.running[1].ask(f"load {g.rate}")
    g.working(1, 2, writes=200)
    g.cluster.resume(3)
    g.running[3].ask(f"load {g.rate}")
    g.freeze(2)
    g.working(1, 3)
    g.freeze(2, on=False)


def member(g, *options):
    """A libcpg member of the group on node 1."""
    return g.cluster.popen(1, [os.path.join(g.build, "tests", "integration", "vsclient"),
                               "--group", "ledger", "--out", os.devnull, *options])


def bootstrap_left_on(args):
    """Two replicas in memory restart empty and begin a new history. The third counts its loss."""
    with Ledgers(args, durable=False, options={"bootstrap": 1}, totem=QUICK) as g:
        g.start()
        g.whole()
        g.verdict(least=1)
        g.cluster.partition([1, 2])
        g.waits(3, ledger.NO_MAJORITY)
        g.kill(1, 2)
        g.rate = 0
        g.start()
        g.running[1].wait_ready(2)
        had = g.running[3].status()["index"]
        g.cluster.merge()
        status = g.running[3].wait_ready(3)
        expect_safe(status["index"] == had or status["rollbacks"] == "1",
                    f"{had} writes are gone in silence: {status}")
        return f"index {had}, then {status['index']}; rollbacks {status['rollbacks']}"


def receiver_hangs(g):
    """In memory, a receiver that hangs holds the writers for one timeout, whoever comes and goes.
    They write three times what its backlog holds."""
    g.kill(3)
    g.working(1, 2)
    receiver = g.launch(3, load_ms=600000)
    written, until = 0, time.monotonic() + 60
    while written < 1500:
        expect(time.monotonic() < until, f"the writers are held for good, after {written} writes")
        client = member(g, *SILENT)
        time.sleep(0.3)
        client.kill()
        client.wait()
        written += g.running[1].report()["writes"]
    receiver.kill()


def bystanders(g):
    """A replica hangs while it catches up, and other members come and go."""
    g.kill(3)
    g.working(1, 2, writes=200)
    g.start(3)
    g.freeze(3)
    g.working(1, 2, writes=100)
    before = g.elections("join", "leave", at=(1, 2))
    for _ in range(5):
        client = member(g, "--rate", "50")
        g.working(1, 2, writes=100)
        client.kill()
        client.wait()
    expect_equal("elections for joins and leaves", g.elections("join", "leave", at=(1, 2)), before)
    g.freeze(3, on=False)


def beside_slow_reader(g):
    """A replica is killed and started again beside a member that does not read."""
    reader = member(g, *SILENT)
    g.working(writes=100)
    reader.send_signal(signal.SIGSTOP)
    if g.durable:
        g.working(writes=500)  # these pass the ring by, and with it the reader
    else:
        vsrun.wait_for(lambda: time.sleep(0.3) or g.running[2].report()["writes"] == 0, 120,
                       "the reader does not slow the group")
    g.kill(2)
    g.start(2)
    time.sleep(1)
    reader.kill()


def refused(g, node, error, words, **options):
    """A further process on a node ends with this error and sentence."""
    process = g.launch(node, **options).process
    expect_equal("its exit status", process.wait(60), 1)
    said = g.errors(node).splitlines()[-1]
    expect(error in said and words in said, f"it says {said!r}")


def twin_of_a_stalled_replica(g, directory):
    """The second process gets a later log than replica 2 has, before one election hears both."""
    stalled_at = int(g.running[2].status()["logged"])
    g.freeze(2)
    twin = g.launch(1, dir=directory, id=2)
    g.working(1, 3, writes=200)
    twin.wait("caught up", lambda status: int(status["index"]) > stalled_at + 100)
    g.working(1, 3)
    g.kill(3)
    g.freeze(2, on=False)
    g.start(3)
    vsrun.wait_for(lambda: twin.process.poll() is not None
                   or g.running[2].process.poll() is not None, 60, "both processes go on")
    expect_safe(g.running[2].process.poll() is None, "the second process has replaced the voter")
    twin.kill()
    g.whole()


def intruders(g):
    """The same directory, the same id, another group's directory, and an id that does not vote."""
    spare = os.path.join(g.disk(1), "spare")
    refused(g, 1, "CS_ERR_BUSY", g.directory(1))
    refused(g, 1, "CS_ERR_EXIST", "replica 2", dir=spare + "1", id=2)
    twin_of_a_stalled_replica(g, spare + "4")
    for directory, status, words in ((spare + "2", 0, "begins the group ledger"),
                                     (spare + "2", 2, "holds a replica"),
                                     (g.directory(1), 2, "in use"), ("/no/parent", 2, "No such")):
        done = g.coronet(1, "replica", "create", "ledger", directory)
        expect(done.returncode == status and words in done.stdout + done.stderr, f"create: {done}")
    refused(g, 1, "CS_ERR_ACCESS", "another group", dir=spare + "2", id=7)
    learner = g.launch(1, dir=spare + "3", id=9)
    learner.wait("told that it does not vote", lambda s: s["reason"] == str(ledger.NOT_ADDED))
    expect("coronet replica add" in learner.ask("why"), "the reason has no remedy")
    learner.kill()


def too_old(kind, message, **settings):
    """A part in which a member speaks as a replica whose library is too old. A durable replica
    ends only if it has not been ready yet."""
    def part(args):
        with Ledgers(args, **settings) as g:
            g.start()
            g.whole()
            peer = layerrun.member(args.build, g.cluster, 2, group="ledger")
            layerrun.reaches(peer, members=4)
            words = f"raw {kind} {' '.join(map(str, message))}"
            peer.ask(words)
            if g.durable:
                g.working()
                g.kill(*g.nodes)
                g.start(1)
                vsrun.wait_for(lambda: (peer.ask(words), g.running[1].process.poll())[1], 60,
                               "a replica that starts does not end")
            for node, console in g.running.items():
                expect_equal("the exit status", console.process.wait(60), 1)
                said = g.errors(node).splitlines()[-1]
                expect(all(words in said for words in (
                    "CS_ERR_VERSION", "on node 2", "through 0.9.0, or stop all nodes")), said)
            peer.kill()
            if g.durable:
                g.running.pop(1).kill()
                g.start()
                g.whole()
                return g.verdict()
            return None
    return part


def calls(args):
    with Ledgers(args, nodes=1) as g:
        g.cluster.start()
        g.cluster.wait_ring([1])
        return g.cluster.run(1, [os.path.join(args.build, "tests", "integration", "durable_calls"),
                                 g.disk(1)]).stdout.strip()


def main():
    args = vsrun.arguments(__doc__)
    large = {"options": {"size": 262144}}
    vsrun.parts(args, [
        ("calls", calls),
        ("intruders", case(intruders)),
        # A NOTICE without the required flags; a STATUS whose `complete` is a plain 1.
        ("a peer is too old", too_old(2, struct.pack("=HBBIQ16x", 0xD701, 3, 16, 9, 1))),
        ("in memory: a peer is too old",
         too_old(1, struct.pack("=HHIIII56x", 0xC052, 1, 0, 3, 0, 1), durable=False)),
        ("a kill after a merge", case(kill_after_merge, totem=QUICK)),
        ("daemons restart in turn", case(daemons_restart_in_turn)),
        ("the lowest is behind", case(lowest_is_behind)),
        ("two return empty", case(two_return_empty)),
        ("two hang", case(two_hang)),
        ("one hangs", case(one_hangs, extra=SMALL_BACKLOG, **large)),
        ("a minority stalls the ring",
         case(minority_stalls_the_ring, totem={"token": 100000, "token_coefficient": 0})),
        ("bystanders", case(bystanders)),
        ("beside a slow reader", case(beside_slow_reader, extra=SMALL_BACKLOG, **large)),
        ("in memory: a kill after a merge",
         case(kill_after_merge, totem=QUICK, durable=False, options={"load_ms": 500})),
        ("in memory: daemons restart in turn", case(daemons_restart_in_turn, durable=False)),
        ("in memory: bootstrap is left on", bootstrap_left_on),
        ("in memory: a receiver hangs", case(receiver_hangs, durable=False, options={
            "size": 262144, "backlog": 4 << 20, "timeout_ms": 1500})),
        ("in memory: beside a slow reader", case(
            beside_slow_reader, durable=False, extra=ledger.QUORUM + SMALL_BACKLOG, **large))])


if __name__ == "__main__":
    main()
