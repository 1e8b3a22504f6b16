#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Failure detection with real daemons: which rings a fault leads to in the end.

No time is asserted. Where a change must not wait for silence, the token timeout is longer than the
test waits. The simulator checks the bounds, and how many changes a fault costs (F1 to F4, M1).
"""

import os
import re
import signal
import time

import harness  # noqa: F401
import netns
import vsrun
from failover_run import ALL, LONG, WAIT_S, Run, embedded

SHORT = {"token": 1000}


def killed(args, transport, victim, senders, **cluster):
    """The watcher reports a kill. A lone sender holds the token."""
    with Run(args, LONG, transport=transport, **cluster) as run:
        run.begin(ALL, senders)
        run.kill(victim)
        run.reach([i for i in ALL if i != victim])
        vsrun.wait_for(lambda: not run.watchers(victim), WAIT_S, "the watcher is left behind")
        run.cluster.start(victim)
        run.reach(ALL)
        return run.end()


def watcher(args):
    """It holds only its page and its pipe, follows a reload, outlasts SIGTERM, does not report
    a stopped daemon, and is gone after a clean stop."""
    with Run(args, LONG) as run:
        cluster = run.cluster
        whole = cluster.conf(cluster.nodes[1])
        cluster.set_conf(1, re.sub(r"\tnode {[^}]*nodeid: 3\n[^}]*}\n", "", whole))
        run.begin([1, 2])
        cluster.set_conf(1, whole)
        cluster.nodes[1].daemon.send_signal(signal.SIGHUP)
        cluster.start(3)
        run.reach(ALL)
        run.mark()
        (pid,) = run.watchers(1)
        held = sorted(os.readlink(f"/proc/{pid}/fd/{fd}") for fd in os.listdir(f"/proc/{pid}/fd"))
        if len(held) != 2 or "coronet-watch" not in held[0] or "pipe" not in held[1]:
            raise vsrun.Failed(f"the watcher holds {held}")
        os.kill(pid, signal.SIGTERM)
        cluster.pause(1)
        time.sleep(0.5)
        run.expect_no_change(ALL)
        cluster.stop(2)
        if run.watchers(2):
            raise vsrun.Failed("the watcher outlasts a clean stop")
        run.kill(1)
        run.reach([3])


def watcher_killed_first(args):
    with Run(args, SHORT) as run:
        run.begin(ALL, [1])
        os.kill(*run.watchers(3), signal.SIGKILL)
        run.cluster.wait_log(3, r"coronet-watch is not running \(it was killed by signal 9\)")
        run.kill(3)
        run.reach([1, 2])
        return run.end()


def classic(args):
    """No watcher runs, and a kill costs Totem's timeouts."""
    with Run(args, {**vsrun.QUICK, "failure_detection": "classic"}) as run:
        run.begin(ALL)
        if run.watchers(3):
            raise vsrun.Failed("a watcher runs")
        run.kill(3)
        run.reach([1, 2])
        # Whose timers expire first depends on where the token was.
        vsrun.wait_for(lambda: run.timeouts(1) + run.timeouts(2) != 0, WAIT_S,
                       "no timeout was counted")


def silent_host(args):
    with Run(args, SHORT, nodes=5) as run:
        run.begin(run.nodes, [1, 5])
        run.cluster.cable(5, 0, False)
        run.split_into([1, 2, 3, 4], [5])
        return run.end()


def lasting(args, fault, transport="udpu"):
    """Node 3 is left out for as long as its fault lasts."""
    with Run(args, SHORT, transport=transport) as run:
        run.begin(ALL, [1, 3])
        run.filter(*fault)
        run.split_into([1, 2], [3])
        run.mark()
        run.filter(fault[0])
        run.reach(ALL)
        return run.end()


def rejected(args):
    """The "port unreachable" of a firewall ends no ring, one way or both."""
    with Run(args, LONG) as run:
        run.begin(ALL, ALL)
        for node, source in ((1, 3), (3, 1)):
            run.filter(node, f"ip saddr {netns.PREFIX}.{source} meta l4proto udp reject")
            time.sleep(0.7)
        if not re.search(r"IcmpInDestUnreachs +[1-9]", run.cluster.run(3, ["nstat", "-as"]).stdout):
            raise vsrun.Failed("node 3 got no ICMP message, so nothing was shown")
        run.filter(1)
        run.filter(3)
        text = run.end()
        run.expect_no_change(ALL)
        return text


def narrow_port(args, transport, family):
    """The path to node 3 narrows under load, and node 3 restarts behind it."""
    totem = {**SHORT, "udp_offload": "no"}  # veth passes offloaded packets of any size
    with Run(args, totem, transport=transport, family=family) as run:
        run.begin(ALL)
        for i in (1, 2):
            run.client(i, "--rate", 200, "--max", 6000)
        run.joined()
        run.clients_have(20, WAIT_S)
        run.filter(3, "meta length > 1400 drop")
        run.cluster.wait_log(1, "to node 3 has an MTU of only 1400,")
        run.cluster.stop(3)
        run.reach([1, 2])
        run.mark()
        run.cluster.start(3)
        run.reach(ALL)
        return run.end()


def beside_corosync(args):
    """Corosync logs nothing about heartbeats or about the watcher's notice."""
    kinds = {1: netns.Coronet.of_build(args.build), 3: netns.Corosync()}
    with Run(args, vsrun.QUICK, kind={**kinds, 2: kinds[1]}) as run:
        run.up()
        run.kill(2)
        run.wait([1, 3])
        lines = run.cluster.log_text(3).partition("A new membership")[2].splitlines()[1:]
        usual = (r"A new membership|A processor failed|Failed to receive the leave|"
                 r"Token has not been received|Denied connection, is not ready|"
                 r"\[(QUORUM|MAIN  |VOTEQ |CPG   )\]")
        odd = [line for line in lines if not re.search(usual, line)]
        if odd or not lines:
            raise vsrun.Failed("corosync logs:\n" + "\n".join(odd))


def main():
    from_3 = f"ip saddr {netns.PREFIX}.3 meta l4proto udp"
    vsrun.parts(vsrun.arguments(__doc__), [
        ("a daemon is killed", lambda a: killed(a, "udpu", 3, ALL, family=6)),
        ("the token's holder is killed", lambda a: killed(a, "udp", 1, [1])),
        ("an embedded node is killed", lambda a: killed(a, "udpu", 3, ALL, kind=embedded(a))),
        ("the watcher", watcher),
        ("the watcher is killed first", watcher_killed_first),
        ("classic", classic),
        ("a silent host", silent_host),
        ("one direction is dropped", lambda a: lasting(a, (1, f"{from_3} drop"))),
        ("a rejecting firewall", rejected),
        ("multicast is lost", lambda a: lasting(a, (3, "ip daddr 224.0.0.0/4 drop"), "udp")),
        ("a narrow path", lambda a: narrow_port(a, "udpu", 6)),
        ("a narrow path, multicast", lambda a: narrow_port(a, "udp", 4)),
        ("beside corosync", beside_corosync)])


if __name__ == "__main__":
    main()
