# SPDX-License-Identifier: BSD-3-Clause
"""Hosts on which Pacemaker relies on Debian's watchdog-only sbd. A rebooted host stays off.

sbd has no watchdog device here, and acts on its own timer. Its reboot fails and it exits, which the
test takes for the reboot. So it does when a Pacemaker that panics kills sbd.
"""

import os
import select
import time

import harness  # noqa: F401
import harms
from checks import expect
from fenced import CONFINED, Pacemaker

PID_FILE = "sbd.pid"


class Sbd(Pacemaker):
    """The resource runs on the last node, and takes a minute to stop."""

    policy = "stop"
    devices = ""
    # sbd's own timer fires a second after its timeout, so 4 reboots when a device of 5 s would.
    timeout = 4
    # The last two keep sbd from syncing all disks, and from leaving the test's control group.
    variables = ("SBD_WATCHDOG_DEV=/dev/null", "SBD_PACEMAKER=yes",
                 "SBD_SYNC_RESOURCE_STARTUP=yes", "SBD_TIMEOUT_ACTION=noflush,reboot",
                 "SBD_MOVE_TO_ROOT_CGROUP=no")

    def __init__(self, daemon, build, n_nodes, *args):
        self.variables = (f"SBD_WATCHDOG_TIMEOUT={self.timeout}", *self.variables)
        self.properties = (*Pacemaker.properties,
                           ("stonith-watchdog-timeout", f"{2 * (self.timeout + 1)}s"),
                           ("no-quorum-policy", self.policy))
        self.constraints = f'<rsc_location id="home" rsc="work" node="node{n_nodes}" score="1"/>'
        self.watched = {}  # a pidfd of each node's sbd
        super().__init__(daemon, build, n_nodes, *args)

    def start_application(self, node):
        # -R: no real-time priority. The command returns once the daemon watches.
        self.spawn(node, "sbd", *CONFINED, "env", *self.variables, "sbd", "-R",
                   "-p", f"/run/{PID_FILE}", "watch")
        command = self.programs[node][-1]
        self.wait(lambda: command.poll() is not None, f"sbd does not start on node {node}")
        expect(command.returncode == 0, f"node {node}: {self.output(node, 'sbd').read_text()}")
        self.watched[node] = os.pidfd_open(int(self.in_run(node, PID_FILE).read_text()))
        super().start_application(node)

    def act(self):
        ended = select.select(self.watched.values(), [], [], 0)[0]
        for node in [node for node, pidfd in self.watched.items() if pidfd in ended]:
            os.close(self.watched.pop(node))
            self.rebooted.add(node)
            self.power_off(node)

    def boot(self, late=()):
        super().boot(late)
        home = self.nodes[-1]
        self.wait(lambda: self.runs_resource(home) and self.works(home, 0),
                  f"the resource does not move to node {home}")
        expect(not self.rebooted, "a host reboots before the fault")
        self._slow_stops()

    def move_resource(self, node):
        for slow in (self.in_run(n, "slow-stop") for n in self.nodes):
            slow.unlink()
        super().move_resource(node)
        self._slow_stops()

    def _slow_stops(self):
        for node in self.nodes:
            self.in_run(node, "slow-stop").touch()

    def play(self, fault):
        begin = time.time()
        figures = super().play(fault)
        return figures | harms.takeover([event for event in self.history() if event.time > begin],
                                        self.nodes[-1], len(self.nodes))


class Slow(Sbd):
    """The watchdog has 10 s, and so outlasts the patience."""

    timeout = 9


class Suicide(Sbd):
    """A node reboots as soon as it is told that it has no quorum."""

    policy = "suicide"
