# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with a power switch, and Debian's Pacemaker on them. A fenced host stays off."""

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


def need_root():
    """Ends the script as one that cannot run, unless its programs can change their user."""
    try:
        machines.check_user()
    except netns.NetnsError as error:
        print(error)
        sys.exit(checks.EXIT_NOT_RUN)


class Fenced(Hosts):
    """The power switch acts while the test sleeps."""

    def __init__(self, *args):
        super().__init__(*args)
        agents = pathlib.Path(self.cluster.dir, "agents")
        agents.mkdir()
        shutil.copy(f"{HERE}/{AGENT}", agents)
        for node, place in self.cluster.nodes.items():
            self.requests(node).mkdir()
            os.symlink(self.requests(node), f"{place.run_dir}/power-switch")
            self.cluster.run(node, ["mount", "-t", "overlay", "-o", f"lowerdir={agents}:/usr/sbin",
                                    "overlay", "/usr/sbin"])

    def requests(self, node):
        """The folder in which this node's agent names its victims."""
        return pathlib.Path(self.cluster.nodes[node].dir, "power-switch")

    def sleep(self, seconds):
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0:
            time.sleep(min(left, 0.1))
            for node in self.nodes:
                for request in self.requests(node).iterdir() if node in self.running else ():
                    self.fenced.add(int(request.name))
                    self.power_off(int(request.name))
                    request.unlink()


class Pacemaker(Fenced):
    """One resource, which must run exactly once."""

    own = machines.DISK
    resources = '<primitive id="work" class="ocf" provider="pacemaker" type="Dummy"/>'
    # A node that is slow to start is not fenced for that.
    properties = (("dc-deadtime", "5s"), ("startup-fencing", "false"))

    def __init__(self, *args):
        # A Pacemaker that panics reboots its host: by this file, or else by reboot(2).
        if os.path.exists(trigger := "/proc/sysrq-trigger"):
            subprocess.run(["mount", "--bind", "/dev/null", trigger], check=True)
        super().__init__(*args)
        cib = re.sub(r"(<nvpair .*\n)+", "".join(f'<nvpair id="{k}" name="{k}" value="{v}"/>'
                                                 for k, v in self.properties), machines.CIB)
        cib = cib.replace("<resources/>", f"<resources>{FENCE_DEVICE}{self.resources}</resources>")
        for node in self.nodes:
            self.cluster.run(node, ["test", "!", "-f", trigger])
            folder = pathlib.Path(self.cluster.nodes[node].dir)
            (folder / "own/var/lib/pacemaker/cib/cib.xml").write_text(cib)
            (folder / "pacemaker.log").symlink_to(folder / "own/var/log/pacemaker/pacemaker.log")

    def start_application(self, node):
        self.spawn(node, "pacemakerd", "setpriv", "--bounding-set=-sys_boot", "env",
                   "PCMK_logfacility=none", machines.PACEMAKERD)

    def works(self, node, _since):
        self.sleep(0.5)  # crm_mon is costly
        online, started = self.machines.crm_mon(node) or (set(), {})
        runs_on = [f"node{n}" for n in self.running
                   if os.path.exists(f"{self.cluster.nodes[n].run_dir}/Dummy-work.state")]
        return (online == {f"node{n}" for n in self.running} and len(runs_on) == 1
                and started.get("work") == runs_on)
