# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with either daemon and a witness each, and all that a fault can do to them.

The file is the same for both daemons: knet with a key and no timeout, unless a row says otherwise.
"""

import collections
import contextlib
import os
import pathlib
import signal
import sys
import tempfile
import time

import harness
import harms
import isolate
import netns
import vsrun
from checks import Void, expect, expect_safe
from clusterconf import DEFAULT_PATIENCE

sys.path.append(os.path.join(harness.ROOT, "tests", "interop"))

import machines  # noqa: E402

ARBITER = 9
# Limit of each wait for a condition [s].
PATIENCE = 150
# A fault's consequences may come a token and a consensus timeout after its end [s].
AFTERMATH = 12


def as_corosync(kind):
    """Coronet runs under Corosync's name, as after the swap of the packages."""
    link = pathlib.Path(tempfile.mkdtemp(dir=isolate.directory()), "corosync")
    link.symlink_to(kind.daemon)
    kind.daemon = str(link)
    return kind


class Hosts:
    """A network namespace for each node. Subclasses run more on top of the daemon."""

    own = ("/etc/corosync",)
    heavy = None  # a node with more votes than all others together

    def __init__(self, daemon, build, n_nodes, quorum="", totem=(), releases=()):
        """quorum: the lines of that section, besides the provider. totem: more keys of that one.
        releases: {node: the installed release that it runs instead, or None for Corosync}."""
        self.is_corosync = daemon == "Corosync"
        self.witness, self.has_device = f"{build}/tests/parity/witness", "device" in quorum
        self.nodes = tuple(range(1, n_nodes + 1))
        places = self.nodes + (ARBITER,) * self.has_device
        kinds = dict.fromkeys(places, netns.Corosync() if self.is_corosync
                              else as_corosync(netns.Coronet.of_build(build)))
        kinds |= {node: as_corosync(tree.kind()) if tree else netns.Corosync()
                  for node, tree in dict(releases).items()}
        self.machines = machines.Machines(kinds, self.own, transport=netns.Knet())
        self.cluster, self.quorum, self.totem = self.machines.cluster, quorum, dict(totem)
        self.running, self.killed, self.fenced, self.rebooted = set(), set(), set(), set()
        self.crashed = set()  # daemons that the fault brings back, so their loss is a harm
        self.transport = self.totem.get("transport", "knet")
        self.off, self.system = set(), {}
        self.programs = collections.defaultdict(list)
        self.newest = {}  # the process of each node and name
        self.notes, self.figures = [], collections.Counter()
        for node in self.nodes:
            self.configure(node)

    def configure(self, node, **totem):
        """Writes the file for the node's next start."""
        key = netns.Knet(crypto="openssl").totem(self.cluster.keyfile)
        text = netns.conf_text(
            {n: self.cluster.nodes[n].addr for n in self.nodes}, self.transport,
            DEFAULT_PATIENCE | (key if self.transport == "knet" else {}) | self.totem | totem,
            self.system | {"state_dir": self.cluster.nodes[node].state_dir},
            f"quorum {{\nprovider: corosync_votequorum\n{self.quorum}\n}}\n")
        name = f"name: node{self.heavy}\n"
        self.cluster.set_conf(node, text.replace(name, f"{name}quorum_votes: {len(self.nodes)}\n"))

    def use_default_priority(self):
        """The daemons start with real-time priority, as installed ones do, if the user may."""
        self.system = {"sched_rr": None, "priority": None}
        for node in self.nodes:
            self.configure(node)

    # --- programs ------------------------------------------------------------------------------

    def output(self, node, name):
        """The file to which a program writes."""
        path = pathlib.Path(self.cluster.nodes[node].dir, f"{name}.log")
        path.touch()
        return path

    def spawn(self, node, name, *argv):
        with self.output(node, name).open("ab") as out:
            self.programs[node].append(self.cluster.popen(
                node, argv, self.machines.env(node), stdout=out, stderr=out))
        self.newest[node, name] = self.programs[node][-1]

    def end_programs(self, node, number):
        """Signals all that spawn() has started, the daemon first, and waits for their end."""
        for process in self.programs.pop(node):
            process.send_signal(number)
            process.wait(PATIENCE)

    def start(self, node):
        """Starts the daemon and its witness, and waits until the daemon answers."""
        place, since = self.cluster.nodes[node], len(self.events(node, "quorum"))
        self.machines.prepare(node)
        self.spawn(node, "daemon", *place.kind.argv(place))
        self.spawn(node, "witness", self.witness)
        self.wait(lambda: self.events(node, "quorum")[since:] or node in self.off,
                  f"daemon {node} does not answer")
        if node in self.off:
            return
        if self.has_device:
            self.spawn(node, "device", "corosync-qdevice", "-f")
        self.running.add(node)

    def group(self):
        """The application's. After a crash only dlm's joins wait for the link delay, which Corosync
        has only on knet. known_failures.txt lists the row that shows this with another group."""
        return "application" if self.transport == "knet" else "dlm:ls:parity"

    def start_application(self, node):
        """Starts what uses the cluster: here a group's member, in the place of a lockspace."""
        since = len(self.events(node, "group", "application"))
        has_peers = any(self.events(n, "group", "application") for n in self.running - {node})
        self.spawn(node, "application", self.witness, self.group())
        self.wait(lambda: self.events(node, "group", "application")[since:],
                  f"the application of node {node} does not join")
        first = self.events(node, "group", "application")[since]
        self.figures["joined alone"] += has_peers and first.numbers == (node,)

    def boot(self, late=()):
        """Brings all nodes to work. Those in `late` start no application."""
        if self.has_device:
            self.machines.prepare(ARBITER)
            self.spawn(ARBITER, "arbiter", "corosync-qnetd", "-f", "-s", "off", "-c", "off")
        for node in self.nodes:
            self.start(node)
        self.wait_whole()
        if self.has_device:
            self.wait(lambda: all((self.machines.quorum(n) or "").count(" A,V,") == len(self.nodes)
                                  for n in self.nodes), "the device does not vote")
        early = [node for node in self.nodes if node not in late]
        for node in early:
            self.start_application(node)
        since = time.time()
        self.wait(lambda: all(self.works(node, since) for node in early), "the nodes do not work")
        expect(not self.fenced, "a node is fenced before the fault")

    # --- faults --------------------------------------------------------------------------------

    def sleep(self, seconds):
        time.sleep(seconds)

    def _note(self, node, kind):
        self.notes.append(harms.Event(time.time(), node, kind, ()))

    def signal_host(self, node, number):
        for pid in self.cluster.processes_of(node):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def pause(self, *nodes):
        """Stops all processes of these hosts, as for a snapshot."""
        for node in nodes:
            self._note(node, "paused")
            self.signal_host(node, signal.SIGSTOP)

    def resume(self, *nodes):
        for node in nodes:
            self.signal_host(node, signal.SIGCONT)
            self._note(node, "resumed")

    def unplug(self, *nodes):
        """The switch passes nothing for these hosts, which keep their carrier."""
        for node in nodes:
            self.cluster.silence(node, 0)

    def plug(self, *nodes):
        for node in nodes:
            self.cluster.silence(node, 0, False)

    def kill(self, node, number=signal.SIGKILL):
        """Ends the daemon, and with it the programs that depend on it."""
        self.killed.add(node)
        self.running.discard(node)
        self.end_programs(node, number)
        self._note(node, "ended")

    def crash(self, node, number=signal.SIGKILL):
        """Ends the daemon alone. Its programs find out by themselves."""
        self.crashed.add(node)
        self.running.discard(node)
        self.newest[node, "daemon"].send_signal(number)
        for name in ("daemon", "witness"):
            self.newest[node, name].wait(PATIENCE)
        self._note(node, "ended")

    def recover(self, node):
        """Starts a crashed daemon again, and the programs that have ended with it."""
        if node not in self.off:
            self.start(node)
        if node not in self.off:
            self.recover_application(node)

    def recover_application(self, node):
        self.start_application(node)

    def power_off(self, node):
        """The host ends without a word."""
        self.off.add(node)
        self.running.discard(node)
        self._note(node, "off")
        self.unplug(node)
        for number in (signal.SIGSTOP, signal.SIGKILL):
            self.signal_host(node, number)
        self._note(node, "ended")

    # --- observations --------------------------------------------------------------------------

    def check_daemons(self):
        """Ends the play if a daemon has crashed that no fault has touched. Corosync 3.1.7 does so
        now and then beside a quorum device, on the assertion `sender_node != NULL`. That voids
        only its own play: in a mixed ring, Coronet may have caused it."""
        for node in sorted(self.running):
            status = self.newest[node, "daemon"].poll()
            if status in vsrun.CRASHES:
                last = " / ".join(self.output(node, "daemon").read_text().splitlines()[-2:])
                text = f"daemon {node} has ended with {signal.Signals(-status).name}: {last}"
                expect_safe(self.is_corosync, text)
                raise Void(f"Corosync's {text}")

    def wait(self, condition, text):
        def holds():
            self.sleep(0.1)
            self.check_daemons()
            return condition()
        vsrun.wait_for(holds, PATIENCE, text)

    def events(self, node, kind, program="witness"):
        return [event for event in harms.parse(node, self.output(node, program).read_text())
                if event.kind == kind]

    def history(self):
        """All events that are judged."""
        return self.notes + [event for node in self.nodes for program in ("witness", "resource")
                             for event in harms.parse(node, self.output(node, program).read_text())]

    def is_whole(self, node):
        """Whether the node has quorum, in a ring of all that run."""
        quorate, _, *members = self.events(node, "quorum")[-1].numbers
        return quorate and set(members) == self.running

    def wait_whole(self):
        self.wait(lambda: all(map(self.is_whole, self.nodes)), "no quorate ring of all forms")

    def works(self, node, since):
        """Whether the node's application has written since that time."""
        return any(event.time > since for event in self.events(node, "wrote", "application"))

    def check_service(self, seconds=5):
        """Counts it if no quorate node writes in the next seconds."""
        since = time.time()
        self.sleep(seconds)
        self.figures["no service"] += not any(
            self.events(n, "quorum")[-1].numbers[0] and self.works(n, since)
            for n in sorted(self.running))

    def count_rings(self, seconds):
        """Counts the new rings of the next seconds, in which the applications stand still."""
        def signal_applications(number):
            for node in self.running:
                self.programs[node][-1].send_signal(number)

        def rings():
            return len({event.numbers[1] for event in self.events(1, "quorum")})

        signal_applications(signal.SIGSTOP)
        before = rings()
        self.sleep(seconds)
        signal_applications(signal.SIGCONT)
        self.figures["idle rings"] += rings() - before

    def play(self, fault):
        """Returns the figures of a fault, once all nodes work again or the patience has ended."""
        def stuck():
            self.check_daemons()
            return [node for node in sorted(self.running)
                    if not (self.is_whole(node) and self.works(node, since))]

        begin = time.time()
        fault(self)
        over = time.time()
        self.sleep(AFTERMATH)
        since = time.time()
        while (left := stuck()) and time.time() < since + PATIENCE:
            self.sleep(0.5)
        expect(self.running or self.rebooted, "no node is left")
        told = [event for node in self.nodes for event in self.events(node, "quorum")]
        measured = harms.measure(self.history(), begin, time.time(), self.killed, self.crashed)
        measured[harms.WAIT] = harms.longest_wait(
            [self.events(node, "wrote", "application")
             for node in self.running - self.killed - self.crashed], begin)
        if measured["two quorums [s]"] and self.fenced:
            measured[harms.FENCING] = harms.fencing(self.history(), begin)
        logs = "".join(self.output(node, "daemon").read_text() for node in self.nodes)
        return {**self.figures, "stuck": len(left), "fenced": len(self.fenced),
                "rebooted": len(self.rebooted),
                "critical lines": harms.critical_lines(logs, measured),
                harms.SETTLED: max(max(event.time for event in told) - over, 0), **measured}
