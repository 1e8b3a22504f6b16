#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Eight clients of a service, on hosts of their own and with TLS, through kills, partitions and
freezes of replicas, daemons and clients. chain_check.py judges the history.

With --full there are 200 rounds, and every third fault strikes before the recovery from the last.
"""

import random
import signal
import time

import harness  # noqa: F401
import chain_check
import netns
import vsrun
from chain import Chain
from checks import Failed, expect
from dpdk_ring import hugepage_settings
from ledger import QUICK
from replica_faults import freeze, freeze_daemons, kill, kill_hosts, restart_daemons
from service_faults import cut_off, lose_disk


def kill_clients(g, dice, nodes, _settled):
    """Their last requests wait in frozen replicas, and arrive after the sessions are resumed."""
    hosts = dice.sample(g.hosts, 2 * len(nodes))
    g.freeze(*nodes[1:])
    time.sleep(0.1)
    g.signal_clients(signal.SIGKILL, *hosts)
    g.start_clients(*hosts)
    time.sleep(dice.uniform(0, 1))
    g.freeze(*nodes[1:], on=False)


def freeze_clients(g, dice, nodes, _settled):
    """The first client's session is so short that it may expire."""
    hosts = {g.hosts[0], *dice.sample(g.hosts, len(nodes))}
    g.signal_clients(signal.SIGSTOP, *hosts)
    time.sleep(dice.uniform(0.7, 1.3))
    g.signal_clients(signal.SIGCONT, *hosts)


ALL = [(freeze_daemons, 1), (kill, 1), (kill_clients, 2), (cut_off, 1), (freeze_clients, 1),
       (freeze, 1), (restart_daemons, 1), (lose_disk, 1), (kill_hosts, 3)]


def rounds(args, plan, more, **settings):
    """Runs the plan, and with --full further random faults, up to `more` rounds in all."""
    dice = random.Random(args.seed)
    total = max(len(plan), more * args.full)
    with Chain(args, hosts=8, totem=QUICK, **settings) as g:
        g.client_options[g.hosts[0]]["timeout_ms"] = 500
        g.client_options[g.hosts[1]]["size"] = 32768  # so that the replicas take snapshots
        # A created group's log lacks index 1, so a replica without a disk needs a snapshot.
        g.rate = 0  # so that each replica's log has the first write
        g.create()
        g.rate = 5
        for console in g.running.values():
            console.ask(f"load {g.rate}")
        g.start_clients()
        g.whole()
        settled = True
        for number in range(total):
            if number < len(plan):
                fault, count = plan[number]
            else:
                fault, count = dice.choice(ALL)[0], dice.choice((1, 1, 2, 3))
                print(f"        round {number + 1}: {fault.__name__} {count}", flush=True)
            fault(g, dice, dice.sample(g.nodes, count), settled)
            if settled := number < len(plan) or dice.random() < 2 / 3:
                g.whole()
            else:
                time.sleep(dice.uniform(0, 0.3))
        g.whole()
        for host in g.hosts[1:]:
            expect("expired" not in (g.dir / f"client{host}.trace").read_text(),
                   f"the long session of client {host} has expired")
        return f"{total} rounds; {g.verdict()}"


def planted_faults(_args):
    """The checker accepts a small history, and names each fault that is planted in it."""
    log = "".join(f"write {n} 1 7 {n} {10 * n} 0 .\n" for n in range(1, 9))
    log += "write 9 3 0 0 8 8000000 .\nwrite 10 2 7 0 1 8000000 .\n"
    hashes = chain_check.Model([chain_check.parse(log)]).hashes
    caller = "open 7 0 .\n" + "".join(
        f"submit {n} {10 * n} .\nreply {n} {n} {n} {hashes[n]} {10 * n + 1} .\n"
        f"done {n} {10 * n + 2} .\n" for n in range(1, 9)) + "closed 99 .\n"
    sound = {"log": log, "peer": "write 1 1 7 1 10 0 .\n", "caller": caller, "follower": log,
             "reader": f"open 6 0 .\nquery 1 35 .\nanswer 1 3 {hashes[3]} 36 .\n"}

    def judge(texts):
        traces = [chain_check.parse(text) for text in texts.values()]
        try:
            return chain_check.check(chain_check.Model(traces[:2]), traces[2:])
        except Failed as error:
            return str(error)

    faults = [("peer", " 10 ", " 11 ", "replicas differ"),
              ("log", "3 1 7 3", "3 1 7 2", "not applied once"),
              ("log", "9 3 0 0 8 8000000", "9 3 0 0 8 7999999", "fires early"),
              ("log", "10 2 7 0 1", "10 3 0 0 8", "fires twice"),
              ("log", "write 9 3", "write 9 0", "have not fired"),
              ("log", "write 9 3 0 0", "write 11 1 7 9", "after its session's end"),
              ("caller", "closed", "submit 9 90 .\ndone 9", "is lost"),
              ("caller", "closed", "expired", "has not expired"),
              ("caller", "reply 4", "reply 3", "is out of order"),
              ("caller", "reply 4", "open 7 4 .\nreply 5", "is out of order"),
              ("caller", str(hashes[4]), "1", "is wrong"),
              ("caller", "81 .", "81", "before its reply"),
              ("caller", "done 5", "done 4", "done out of order"),
              ("caller", "reply 8", "open 7 7 .\nreply 8", "nobody has sent"),
              ("caller", "reply 8", "open 7 6 .\nreply 8", "resumes before"),
              ("caller", "reply 8", f"query 1 80 .\nanswer 1 7 {hashes[7]} 80 .\nreply 8", "own"),
              ("reader", f"3 {hashes[3]}", f"2 {hashes[2]}", "not linearizable"),
              ("reader", f"3 {hashes[3]}", f"4 {hashes[4]}", "not linearizable"),
              ("reader", str(hashes[3]), "1", "no state"),
              ("follower", "50 0 .", "50", "log differs"),
              ("follower", "write 6", "write 5 1 7 5 50 0 .\nwrite 6", "log differs"),
              ("follower", "8000000 .", "", "log differs")]
    expect(judge(sound).startswith("8 requests, 1 queries"), judge(sound))
    for name, old, new, says in faults:
        verdict = judge({**sound, name: sound[name].replace(old, new)})
        expect(says in verdict, f"{new!r} in the {name}: {verdict}")
    return f"{len(faults)} faults found"


def main():
    args = vsrun.arguments(__doc__)
    plan = ALL if args.full else [(kill, 1), (cut_off, 1), (kill_hosts, 3)]
    parts = [("planted faults", planted_faults),
             ("udpu", lambda a: rounds(a, ALL[:5], 200)),
             ("own state", lambda a: rounds(a, ALL[-2:], 40, options={"own": 1})),
             ("af_xdp", lambda a: rounds(a, plan, 12, kind=netns.CoronetXdp.of_build(a.build))),
             ("dpdk", lambda a: rounds(a, plan, 12, kind=netns.CoronetDpdk.of_build(a.build))),
             ("hugepages", lambda a: rounds(a, plan, 12, **hugepage_settings()))]
    if args.full:
        parts += [("embedded", lambda a: rounds(a, ALL, 12, embedded=(1, 2)))]
    vsrun.parts(args, parts)


if __name__ == "__main__":
    main()
