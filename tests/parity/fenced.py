# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with a power switch, and Debian's Pacemaker on them. A fenced host stays off."""

import glob
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import harness  # noqa: F401
import checks
import netns
from hosts import Hosts, machines

HERE = os.path.dirname(os.path.abspath(__file__))
AGENT = "fence_parity"
# Node 2 waits before it fences node 1, as is usual where both sides of a split may have quorum.
FENCE_DEVICE = f"""<primitive id="switch" class="stonith" type="{AGENT}">
<instance_attributes id="switch-0">
<nvpair id="switch-1" name="pcmk_host_check" value="none"/>
<nvpair id="switch-2" name="pcmk_delay_base" value="node1:3s"/>
</instance_attributes></primitive>"""
# Before a program that may reboot its host, or ask for a real-time priority.
CONFINED = ("setpriv", "--bounding-set=-sys_boot,-sys_nice", "--inh-caps=-all", f"{HERE}/confined")


def need_root():
    """Ends the script as one that cannot run, unless its programs can change their user."""
    try:
        machines.check_user()
    except netns.NetnsError as error:
        print(error)
        sys.exit(checks.EXIT_NOT_RUN)


def _mask_reboots():
    """Takes the files away by which Pacemaker and sbd reboot a host, in the test's namespaces."""
    checks.expect(os.getpid() == 1, "the test has no namespaces of its own")
    for path in (*glob.glob("/proc/sysrq-trigger"), *glob.glob("/dev/watchdog*")):
        subprocess.run(["mount", "--bind", "/dev/null", path], check=True)
    subprocess.run(["mount", "--bind", "-o", "ro", "/proc/sys", "/proc/sys"], check=True)


class Fenced(Hosts):
    """The power switch acts while the test sleeps."""

    def __init__(self, *args):
        super().__init__(*args)
        self.install(AGENT, "/usr/sbin", AGENT)
        for node in self.cluster.nodes:
            self.requests(node).mkdir()
            self.in_run(node, "power-switch").symlink_to(self.requests(node))

    def install(self, script, folder, name):
        """Lets the hosts see a script of the suite under this name, below that folder."""
        layer = pathlib.Path(self.cluster.dir, script)
        (layer / name).parent.mkdir(parents=True)
        shutil.copy(f"{HERE}/{script}", layer / name)
        for node in self.cluster.nodes:
            self.cluster.run(node, ["mount", "-t", "overlay", "-o", f"lowerdir={layer}:{folder}",
                                    "overlay", folder])

    def in_run(self, node, name):
        """A file in the host's /run."""
        return pathlib.Path(self.cluster.nodes[node].run_dir, name)

    def requests(self, node):
        """The folder in which this node's agent names its victims."""
        return pathlib.Path(self.cluster.nodes[node].dir, "power-switch")

    def sleep(self, seconds):
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0:
            time.sleep(min(left, 0.1))
            self.act()

    def act(self):
        """Switches off the hosts that are due."""
        for node in self.nodes:
            for request in self.requests(node).iterdir() if node in self.running else ():
                self.fenced.add(int(request.name))
                self.power_off(int(request.name))
                request.unlink()


class Pacemaker(Fenced):
    """One resource, which must run exactly once."""

    own = machines.DISK
    devices = FENCE_DEVICE
    resources = """<primitive id="work" class="ocf" provider="parity" type="work"><operations>
<op id="work-stop" name="stop" interval="0" timeout="120s"/></operations></primitive>"""
    constraints = ""
    variables = ()  # of its environment
    # A node that is slow to start is not fenced for that.
    properties = (("dc-deadtime", "5s"), ("startup-fencing", "false"))

    def __init__(self, *args):
        _mask_reboots()
        super().__init__(*args)
        self.started = set()
        self.install("resource_agent", "/usr/lib/ocf/resource.d", "parity/work")
        cib = re.sub(r"(<nvpair .*\n)+", "".join(f'<nvpair id="{k}" name="{k}" value="{v}"/>'
                                                 for k, v in self.properties), machines.CIB)
        cib = cib.replace("<resources/>", f"<resources>{self.devices}{self.resources}</resources>")
        cib = cib.replace("<constraints/>", f"<constraints>{self.constraints}</constraints>")
        for node in self.nodes:
            self.in_run(node, "resource.log").symlink_to(self.output(node, "resource"))
            folder = pathlib.Path(self.cluster.nodes[node].dir)
            (folder / "own/var/lib/pacemaker/cib/cib.xml").write_text(cib)
            (folder / "pacemaker.log").symlink_to(folder / "own/var/log/pacemaker/pacemaker.log")

    def start_application(self, node):
        self.spawn(node, "pacemakerd", *CONFINED, "env", "PCMK_logfacility=none", *self.variables,
                   machines.PACEMAKERD)
        self.started.add(node)

    def recover_application(self, node):
        """pacemakerd connects again by itself. If it has ended, its unit restarts it."""
        if self.newest[node, "pacemakerd"].poll() is not None:
            Pacemaker.start_application(self, node)

    def coordinator(self):
        """The node of Pacemaker's DC."""
        said = self.machines.run(self.nodes[0], ["crmadmin", "--dc_lookup", "--quiet"])
        return int(re.search(r"node(\d+)", said.stdout + said.stderr)[1])

    def move_resource(self, node):
        if not self.runs_resource(node):
            self.machines.run(node, ["crm_resource", "--resource", "work", "--move", "--node",
                                     f"node{node}"])
        self.wait(lambda: self.runs_resource(node) and self.works(node, 0),
                  f"the resource does not move to node {node}")

    def runs_resource(self, node):
        return self.in_run(node, "resource.state").exists()

    def works(self, node, _since):
        self.sleep(0.5)  # crm_mon is costly
        online, started = self.machines.crm_mon(node) or (set(), {})
        runs_on = [f"node{n}" for n in self.running if self.runs_resource(n)]
        # No resource starts while a member of the ring has not run Pacemaker yet.
        is_served = (len(runs_on) == 1 and started.get("work") == runs_on
                     or not self.running <= self.started)
        return online == {f"node{n}" for n in self.running & self.started} and is_served

    def play(self, fault):
        figures = super().play(fault)
        logs = (self.output(node, "pacemaker").read_text(errors="replace") for node in self.nodes)
        return figures | {"killed as hung": sum(log.count("have it killed") for log in logs)}
