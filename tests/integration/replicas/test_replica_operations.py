#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas under load while their group changes: the steps of docs/replica-operations.md as
they are written there, and `coronet replica add` and `remove` with kills in the middle."""

import os
import pathlib
import random
import re
import shutil
import time

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect, expect_equal
from manual_steps import begin, finish, follow

RATE = 100


def three_of(args, nodes):
    """Three replicas, in a cluster of so many nodes."""
    return ledger.Ledgers(args, nodes=nodes, replicas=3, rate=RATE)


def grow(args):
    with three_of(args, 5) as g:
        g.start(1, 2, 3)
        g.whole()
        follow(g, "Growing from three to five")
        g.whole()
        g.kill(1, 2)
        g.working(3, 4, 5)
        return g.verdict()


def replace(args):
    with three_of(args, 4) as g:
        g.start(1, 2, 3)
        g.whole()
        g.kill(3)
        g.cluster.kill(3)
        follow(g, "Replacing a host")
        g.kill(1)
        g.working(2, 4)
        return g.verdict()


def history(g, node):
    """The ids of the writes that a replica has applied, as bytes."""
    path = pathlib.Path(g.cluster.dir, "applied")
    g.running[node].ask(f"dump {path}")
    return path.read_bytes()


def backup_and_restore(args):
    with three_of(args, 3) as g:
        g.start()
        g.whole()
        early = history(g, 3)
        follow(g, "Making a backup")
        g.whole()
        g.verdict()
        late = history(g, 3)
        # The restore gives up the later writes on purpose, so the witness has to forget them.
        g.freeze(1, 2, 3)
        os.truncate(g.witness, 0)
        os.truncate(g.witness, ledger.WITNESS_BYTES)
        follow(g, "Restoring a backup")
        g.whole()
        expect(history(g, 1).startswith(early), "the backup's writes are not there")
        expect(not history(g, 1).startswith(late), "the history has not gone back")
        return g.verdict()


def recover(args):
    with three_of(args, 3) as g:
        g.start()
        g.whole()
        g.verdict()  # node 1 has every write, so none may be lost
        g.kill(2, 3)
        old = shutil.move(g.outside(2, g.directory(2)), g.cluster.dir)
        shutil.rmtree(g.outside(3, g.directory(3)))
        g.start(2, 3)
        g.waits(1, ledger.FORGOTTEN)
        finish(begin(g, 1, "coronet", "replica", "recover", g.directory(1)), 2, "another process")
        follow(g, "Recovering from a lost majority")
        g.whole()
        stale = g.launch(2, dir=old)
        expect(stale.process.wait(60) != 0, "a replica of the old group goes on")
        g.whole()
        return g.verdict()


def refusals(args):
    with three_of(args, 3) as g:
        def refused(says, *argv):
            """The command tells the last reply before its timeout, which may be an election's."""
            said = []

            def is_refused():
                said[:] = [finish(begin(g, 1, "coronet", "replica", *argv, "--timeout=3"), 2)]
                return says in said[0]

            vsrun.wait_for(is_refused, 60, lambda: f"{argv}: not {says!r}: {said[0]}")

        refused("is coronetd running", "add", "ledger", "4")
        g.start()
        g.whole()
        refused("has no members", "add", "other", "4")
        refused("no replica with the id 4", "add", "ledger", "4")
        g.kill(3)
        g.working(1, 2)
        refused("too few voters", "remove", "ledger", "2")
        for node in (3, 3, 2):
            finish(begin(g, 1, "coronet", "replica", "remove", "--timeout=60", "ledger", str(node)))
        g.waits(2, ledger.NOT_ADDED)
        refused("1 to 32 voters", "remove", "ledger", "1")
        g.kill(2)
        g.working(1)
        return g.verdict()


def change_with_a_kill(g, rng, verb, node):
    """One change, during which a replica, or a whole node, is killed and started again."""
    argv = ("coronet", "replica", verb, "--timeout=60", "ledger", str(node))
    command = begin(g, rng.choice(list(g.running)), *argv)
    time.sleep(rng.uniform(0, 0.03))
    victim = rng.choice([node, *g.running])
    g.kill(victim)
    if rng.random() < 0.3:
        g.cluster.kill(victim)
    g.start(victim)
    text = command.communicate(timeout=120)[0]
    if command.returncode != 0:
        expect(re.search("the daemon is gone|cannot join|has no members", text), text)
        text = finish(begin(g, victim, *argv))
    return [int(voter) for voter in re.findall(r"\d+", text.split(" are ")[1])]


def three_five_three(args):
    """No replica of the first three is among the last three."""
    rng = random.Random(args.seed)
    with three_of(args, 6) as g:
        voters, spare = [1, 2, 3], [4, 5, 6]
        g.start(*voters)
        g.whole()
        rounds = 10 if args.full else 1
        for _ in range(rounds):
            for verb in ("add", "add", "remove", "add", "remove", "remove"):
                if verb == "add":
                    node = spare.pop(0)
                    voters.append(node)
                    g.start(node)
                else:
                    node = voters.pop(0)
                    spare.append(node)
                expect_equal("voters", change_with_a_kill(g, rng, verb, node), sorted(voters))
                g.working(*voters)
                if verb == "remove":
                    g.kill(node)
        return f"{6 * rounds} changes; {g.verdict()}"


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [(part.__name__, part) for part in (
        grow, replace, backup_and_restore, recover, refusals, three_five_three)])
