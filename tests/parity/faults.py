# SPDX-License-Identifier: BSD-3-Clause
"""Each function returns a fault, which is a function of the hosts. Times are in seconds."""

import itertools
import signal
import time

import harness  # noqa: F401
import harms
from checks import expect
from hosts import ARBITER

# Both daemons have dropped a silent member of five by then.
LONG = 20
# For cut_in_steps(): from a plain cut to beyond the patience of three nodes.
STEPS = (0, 1.5, 3, 4.5, 6, 7.5, 9)
# For restart(): from at once to beyond the patience of three nodes, which is 8.3 s.
RESTARTS = (0, 1, 2, 4, 6, 7, 10, 12)


def pause(nodes, seconds, apart=0, times=1):
    """The nodes stand still, and wake one after the other."""
    def fault(hosts):
        for _ in range(times):
            hosts.pause(*nodes)
            hosts.sleep(seconds)
            for node in nodes:
                hosts.resume(node)
                hosts.sleep(apart)
    return fault


def outage(nodes, seconds, times=1, apart=5):
    """The switch passes nothing to or from the nodes."""
    def fault(hosts):
        for turn in range(times):
            hosts.sleep(apart if turn else 0)
            hosts.unplug(*nodes)
            begin = time.time()
            hosts.sleep(seconds)
            if seconds >= LONG:
                hosts.check_service()
                if hosts.has_device and ARBITER not in nodes:
                    hosts.figures[harms.NO_ECHO] = max(
                        harms.no_echo(hosts.output(node, "device").read_text(), begin)
                        for node in nodes)
            hosts.plug(*nodes)
    return fault


def no_carrier(nodes, seconds):
    """The nodes' cables are pulled, as when their switch restarts."""
    def fault(hosts):
        for plugged in (False, True):
            for node in nodes:
                hosts.cluster.cable(node, 0, plugged)
            hosts.sleep(0 if plugged else seconds)
    return fault


def lossy_path(a, b, percent):
    """One path loses a share of its packets in both directions."""
    def fault(hosts):
        for node, peer in ((a, b), (b, a)):
            hosts.cluster.run(node, ["nft", "table ip lossy { chain c { type filter hook input "
                                     f"priority 0; ip saddr {hosts.cluster.nodes[peer].addr} "
                                     f"numgen random mod 100 < {percent} drop; }}; }}"])
        hosts.sleep(2 * LONG)
        for node in (a, b):
            hosts.cluster.run(node, ["nft", "delete table ip lossy"])
    return fault


def deaf(node):
    """The node receives nothing for a long time, while the others hear it."""
    def fault(hosts):
        begin = time.time()
        hosts.cluster.deaf(node)
        hosts.sleep(LONG)
        hosts.figures[harms.TOLD_LATE] = harms.told_late(hosts.history(), begin)
        hosts.check_service()
        hosts.cluster.deaf(node, False)
    return fault


def partition(side, seconds):
    """These nodes and the others do not hear each other. All reach the device's arbiter."""
    def fault(hosts):
        for a in side:
            for b in set(hosts.nodes) - set(side):
                _break_path(hosts, a, b)
        hosts.sleep(seconds)
        if seconds >= LONG:
            hosts.check_service()
        hosts.cluster.merge()
    return fault


def _break_path(hosts, a, b):
    hosts.cluster.cut(a, b)
    hosts.cluster.cut(b, a)


def broken_paths(*paths):
    """Paths break one after the other, further apart than `last_man_standing_window`."""
    def fault(hosts):
        for a, b in paths:
            _break_path(hosts, a, b)
            hosts.sleep(24)
        hosts.check_service()
        hosts.cluster.merge()
    return fault


def cut_in_steps(node, step, seconds=LONG):
    """The node loses its path to the first of the others, and a step later those to the rest."""
    def fault(hosts):
        first, *rest = (peer for peer in hosts.nodes if peer != node)
        _break_path(hosts, node, first)
        hosts.sleep(step)
        for peer in rest:
            _break_path(hosts, node, peer)
        hosts.sleep(seconds)
        hosts.check_service()
        hosts.cluster.merge()
    return fault


def unplugged_in_turn(*nodes):
    """The nodes are lost one after the other and return together, twice."""
    def fault(hosts):
        for _ in range(2):
            for node in nodes:
                hosts.unplug(node)
                hosts.sleep(13)
            hosts.plug(*nodes)
            hosts.wait_whole()
    return fault


def power_failure(*nodes):
    """The nodes go off for good, one after the other."""
    def fault(hosts):
        for node in nodes:
            hosts.killed.add(node)
            hosts.power_off(node)
            hosts.sleep(LONG + 5)
    return fault


def crash(node):
    """The daemon is killed, and its host goes on."""
    return lambda hosts: hosts.kill(node)


def restart(node, seconds, number=signal.SIGKILL):
    """The daemon alone is killed, and is started again.

    seconds: None leaves that to the stock units. corosync-qdevice fails without its daemon, systemd
    restarts it after 0.1 s, and its unit requires the daemon."""
    def fault(hosts):
        hosts.crash(node, number)
        if seconds is None:
            device = hosts.newest[node, "device"]
            hosts.wait(lambda: device.poll() is not None, "the device outlives its daemon")
            expect(device.returncode != 0, "systemd would not restart the device")
        hosts.sleep(0.1 if seconds is None else seconds)
        hosts.recover(node)
    return fault


def _time_return(hosts, since):
    hosts.wait_whole()
    hosts.figures[harms.AWAY] = hosts.events(1, "quorum")[-1].time - since


def timed_restart(node):
    """The daemon is stopped and started again at once. The time until it is back is measured."""
    def fault(hosts):
        since = time.time()
        restart(node, 0, signal.SIGTERM)(hosts)
        _time_return(hosts, since)
    return fault


def rolling_restart(*nodes):
    """Each daemon is stopped and started again, a second after the one before it answers. On knet
    that is five seconds, or the phase of Corosync's pings would decide whether it keeps quorum."""
    def fault(hosts):
        for node in nodes:
            hosts.kill(node, signal.SIGTERM)
            n_before = len(hosts.events(node, "quorum"))
            hosts.start(node)
            hosts.sleep(5 if hosts.transport == "knet" else 1)
        hosts.wait_whole()
        told = hosts.events(nodes[-1], "quorum")[n_before:]
        hosts.figures[harms.JOINED] = told[-1].time - told[0].time
        for node in nodes:
            hosts.start_application(node)
    return fault


def reload_after_restart(node):
    """A second after the new daemon answers, all files get a higher config_version. A daemon that
    is still alone misses the reload, and exits when it joins."""
    def fault(hosts):
        hosts.kill(node, signal.SIGTERM)
        hosts.start(node)
        hosts.sleep(1)
        for each in hosts.nodes:
            hosts.configure(each, config_version=2)
        hosts.cluster.run(1, ["corosync-cfgtool", "-R"], env=hosts.machines.env(1))
        hosts.wait_whole()
        hosts.start_application(node)
    return fault


def restart_after_power_failure(off, node, number):
    """A host goes off. Another's daemon ends and starts again before the ring has noticed that."""
    def fault(hosts):
        hosts.killed.add(off)
        hosts.power_off(off)
        hosts.sleep(2)
        hosts.kill(node, number)
        hosts.start(node)
        hosts.wait(lambda: hosts.is_whole(node), f"node {node} does not rejoin")
        hosts.start_application(node)
    return fault


def timed_return(node):
    """The node is dropped in an outage. The time from its end to the return is measured."""
    def fault(hosts):
        outage((node,), LONG)(hosts)
        _time_return(hosts, time.time())
    return fault


def restart_and_wait(node, seconds, number=signal.SIGKILL):
    """As restart(), and then waits until sbd's fence has taken effect."""
    def fault(hosts):
        restart(node, seconds, number)(hosts)
        hosts.sleep(LONG)  # with the aftermath, beyond stonith-watchdog-timeout
    return fault


def restart_of_newcomer(node, seconds):
    """As restart(), on a node whose Pacemaker starts last, so that it is not the DC."""
    def fault(hosts):
        hosts.start_application(node)
        hosts.wait(lambda: hosts.works(node, 0), f"node {node} does not come online")
        expect(hosts.coordinator() != node, f"node {node} is the DC")
        restart_and_wait(node, seconds)(hosts)
    return fault


def restart_under_pacemaker(of_dc, seconds, number=signal.SIGKILL):
    """As restart(), on the DC's node or on another, after the resource has moved there."""
    def fault(hosts):
        dc = hosts.coordinator()
        node = dc if of_dc else max(set(hosts.nodes) - {dc})
        hosts.move_resource(node)
        restart_and_wait(node, seconds, number)(hosts)
    return fault


def restarts_under_pacemaker(times=RESTARTS, number=signal.SIGKILL):
    """Yields the words for each such fault, and the fault."""
    ends = "crashes" if number == signal.SIGKILL else "is stopped"
    for whose, of_dc in (("the DC's daemon", True), ("another daemon", False)):
        for seconds in times:
            when = "by the units" if seconds is None else f"after {seconds} s"
            yield (f"{whose} {ends}, and restarts {when}",
                   restart_under_pacemaker(of_dc, seconds, number))


def crash_loop(node, times=6, delay=10):
    """The daemon crashes whenever it is back. The application follows its last start by `delay`."""
    def fault(hosts):
        for _ in range(times):
            hosts.wait_whole()
            hosts.sleep(1)
            hosts.kill(node)
            hosts.sleep(1)
            hosts.start(node)
        hosts.sleep(delay)
        hosts.start_application(node)
    return fault


def crash_beside(down, node):
    """While one daemon is down, another crashes and is back at once, so the quorum hangs on it."""
    def fault(hosts):
        hosts.kill(down, signal.SIGTERM)
        hosts.sleep(2)
        hosts.kill(node)
        hosts.sleep(1)
        hosts.start(node)
        hosts.sleep(5)
        hosts.start(down)
        hosts.wait_whole()
        for restarted in (down, node):
            hosts.start_application(restarted)
    return fault


def new_setting(node, **totem):
    """One node restarts with a setting that the others do not have yet."""
    def fault(hosts):
        hosts.kill(node, signal.SIGTERM)
        hosts.configure(node, **totem)
        hosts.start(node)
        hosts.wait_whole()
        hosts.start_application(node)
        hosts.count_rings(20)
    return fault


def device_replaced(quorum):
    """A rolling restart replaces the quorum device by these lines of the section."""
    def fault(hosts):
        hosts.quorum, hosts.has_device = quorum, False
        for node in reversed(hosts.nodes):
            hosts.kill(node, signal.SIGTERM)
            hosts.configure(node)
            hosts.start(node)
            hosts.wait_whole()
            hosts.start_application(node)
    return fault


def forced_quorum(side, *arguments):
    """The nodes hear no other, and the last of them restarts, so that theirs is the later ring.
    corosync-quorumtool gives them quorum with these arguments. Then the network is repaired."""
    def has_ring(hosts, nodes):
        return hosts.events(nodes[0], "quorum")[-1].numbers[2:] == nodes

    def has_quorum(hosts, node):
        return hosts.events(node, "quorum")[-1].numbers[0]

    def fault(hosts):
        others = tuple(node for node in hosts.nodes if node not in side)
        for source, target in itertools.product((*others, ARBITER), side):
            hosts.cluster.cut(source, target)
        hosts.wait(lambda: has_ring(hosts, others) and has_ring(hosts, side)
                   and has_quorum(hosts, others[0]), "the device gives no side quorum")
        hosts.has_device = False
        hosts.kill(side[-1], signal.SIGTERM)
        hosts.start(side[-1])
        hosts.wait(lambda: has_ring(hosts, side), "the nodes that are cut off form no ring")
        hosts.cluster.run(side[-1], ["corosync-quorumtool", *arguments],
                          env=hosts.machines.env(side[-1]))
        hosts.wait(lambda: has_quorum(hosts, side[-1]), "no quorum is forced")
        hosts.cluster.merge()
        hosts.wait_whole()
        hosts.start_application(side[-1])
    return fault


def wakes_beside_newcomer(partner):
    """Nodes 1 and 2 have quorum with the device. Node 1 is dropped in a pause, and node 3 joins
    node 2. When node 1 wakes, node 2 "has stopped", "is cut off" from it, or "has restarted" and
    reaches only node 1."""
    def fault(hosts):
        hosts.kill(3, signal.SIGTERM)
        hosts.wait(lambda: hosts.is_whole(1), "node 3 is not dropped")
        hosts.pause(1)
        hosts.unplug(1)
        hosts.running.discard(1)
        hosts.wait(lambda: hosts.is_whole(2), "node 2 gets no quorum alone")
        hosts.start(3)
        hosts.wait(lambda: hosts.is_whole(3), "node 3 does not join")
        hosts.start_application(3)
        if partner != "is cut off":
            hosts.kill(2, signal.SIGTERM)
            hosts.wait(lambda: hosts.is_whole(3), "node 3 keeps no quorum alone")
        for other in {"is cut off": (1,), "has restarted": (3, ARBITER)}.get(partner, ()):
            hosts.cluster.cut(other, 2)
            hosts.cluster.cut(2, other)
        if partner == "has restarted":
            hosts.start(2)
        hosts.sleep(1)
        hosts.running.add(1)
        hosts.plug(1)
        hosts.resume(1)
        hosts.sleep(12)
        hosts.cluster.merge()
        if partner == "has restarted":
            hosts.wait_whole()
            hosts.start_application(2)
    return fault
