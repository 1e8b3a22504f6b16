# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that share a GFS2. dlm needs a kernel for each node, so each is a User-mode Linux."""

import os
import pathlib
import shlex
import signal
import subprocess

import harness  # noqa: F401
from checks import expect, expect_safe
from fenced import AGENT, HERE, Fenced, Pacemaker
from hosts import machines

PROGRAMS = ("linux.uml", "dlm_controld", "mkfs.gfs2", "modprobe")
MOUNT = "/run/gfs2"
PACEMAKER_LOG = "/var/log/pacemaker.log"
PYTHON = ("/usr/bin/python3", "-IS")


class Gfs2(Fenced):
    """dlm_controld fences by itself, and lock_checker.py writes."""

    # A node that has not started dlm_controld yet is left alone.
    dlm_conf = f"enable_startup_fencing=0\npost_join_delay=1\nfence_all /usr/sbin/{AGENT}\n"
    workload = f"{shlex.join(PYTHON)} {HERE}/lock_checker.py {MOUNT} $NODE"

    def __init__(self, *args):
        super().__init__(*args)
        self.image = f"{self.cluster.dir}/gfs2.img"
        with open(self.image, "wb") as image:
            image.truncate(512 << 20)
        subprocess.run(["mkfs.gfs2", "-qOK", "-p", "lock_dlm", "-t", "netns:fs", "-J", "8",
                        "-j", str(len(self.nodes)), self.image], check=True, capture_output=True)
        self.guests = {}

    def _power_on(self, node):
        """The guest takes over the address of the node's namespace, which becomes its cable."""
        place = self.cluster.nodes[node]
        self.machines.prepare(node)
        conf = pathlib.Path(place.run_dir, "etc/dlm/dlm.conf")
        conf.parent.mkdir(parents=True)
        conf.write_text(self.dlm_conf)
        for command in ("address flush dev eth0", "tuntap add tap0 mode tap",
                        "link add cable up type bridge", "link set eth0 master cable",
                        "link set tap0 master cable up"):
            place.ip(*command.split())
        # Each system call of a guest switches between two processes, which is faster on one CPU.
        cpus = sorted(os.sched_getaffinity(0))
        with self.output(node, "console").open("ab") as console:
            # A guest that ends signals its whole process group.
            self.guests[node] = self.cluster.popen(node, [
                "taskset", "-c", str(cpus[node % len(cpus)]),
                "linux.uml", "mem=900M", "rootfstype=hostfs", "ro", f"init={HERE}/guest_init",
                f"ubd0c={self.image}", f"eth0=tuntap,tap0,02:00:00:00:07:{node:02x}", "con=null",
                "ssl=null", "con0=fd:0,fd:1", "uml_dir=/dev/shm", f"SHARED={self.cluster.dir}",
                f"NODE={node}", f"ADDRESS={place.addr}"], {"TMPDIR": "/dev/shm"},
                stdin=subprocess.PIPE, stdout=console, stderr=console, text=True,
                start_new_session=True)

    def _await_console(self, node, line):
        def has_line():
            expect(self.guests[node].poll() is None, f"guest {node} has ended")
            return f"{line}\n" in self.output(node, "console").read_text()
        self.wait(has_line, f"guest {node} does not say `{line}`")

    def boot(self, late=()):
        for node in self.nodes:
            self._power_on(node)
        for node in self.nodes:
            self._await_console(node, "guest is ready")
        super().boot(late)

    def spawn(self, node, name, *argv):
        place = self.cluster.nodes[node]
        env = map("=".join, (place.kind.env(place) | self.machines.env(node)).items())
        print(f"{shlex.join(['env', *env, *argv])} >>{self.output(node, name)} 2>&1 & {name}=$!",
              file=self.guests[node].stdin, flush=True)

    def end_programs(self, node, number):
        """Ends the daemon and its witness. dlm has to cope."""
        mark = f"ended {len(self.notes)}"
        print(f"kill -{int(number)} $daemon $witness; wait $daemon; echo '{mark}'",
              file=self.guests[node].stdin, flush=True)
        self._await_console(node, mark)

    def check_daemons(self):
        """A guest's daemon is no process of this host, so only the play's figures show a crash."""

    def signal_host(self, node, number):
        """The guest's kernel traces its other processes, and does not expect them to stop."""
        if number == signal.SIGKILL:
            super().signal_host(node, number)
        else:
            self.guests[node].send_signal(number)

    def start_dlm(self, node):
        self.spawn(node, "dlm_controld", "dlm_controld", "-D")

    def start_application(self, node):
        self.start_dlm(node)
        self.spawn(node, "mount", "sh", "-c",
                   f"until [ -e /sys/kernel/config/dlm/cluster/comms/{node} ]; do sleep 1; done; "
                   f"mount -t gfs2 -o noatime /dev/ubda {MOUNT} && "
                   f"{self.workload} >>{self.output(node, 'application')}")

    def play(self, fault):
        figures = super().play(fault)
        expect_safe(not any(self.events(node, "lost", "application") for node in self.nodes),
                    "a write under a lock was undone")
        return figures


class Mounted(Gfs2):
    """Nothing uses the file system, so that a benchmark can."""

    workload = "echo mounted"

    def works(self, node, _since):
        return self.output(node, "application").read_text() != ""


class PacemakerOverDlm(Gfs2, Pacemaker):
    """Pacemaker runs dlm_controld and does its fencing, with the policy that GFS2 asks for."""

    dlm_conf = "enable_startup_fencing=0\npost_join_delay=1\n"
    properties = (*Pacemaker.properties, ("no-quorum-policy", "freeze"))
    resources = """<clone id="all-dlm">
<primitive id="dlm" class="ocf" provider="pacemaker" type="controld"><operations>
<op id="dlm-start" name="start" interval="0" timeout="120s"/>
<op id="dlm-probe" name="monitor" interval="0" timeout="120s"/>
<op id="dlm-monitor" name="monitor" interval="30s" timeout="120s" on-fail="fence"/>
</operations></primitive></clone>"""
    works = Gfs2.works

    def start_dlm(self, node):
        self.spawn(node, "pacemakerd", "PCMK_logfacility=none", f"PCMK_logfile={PACEMAKER_LOG}",
                   machines.PACEMAKERD)
        self.spawn(node, "pacemaker", "tail", "-n+1", "-F", PACEMAKER_LOG)
        # One at a time: Pacemaker kills those of its daemons that are slow to start.
        self.wait(lambda: "S_STARTING -> S_PENDING" in self.output(node, "pacemaker").read_text(),
                  f"Pacemaker does not start on node {node}")
