# SPDX-License-Identifier: BSD-3-Clause
"""Three nodes with the installed files, on which the steps of docs/disk.md run as written."""

import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import subprocess

import harness
import isolate
import netns
import vsrun
from checks import expect
from nbd_client import Client

MANUAL = "".join(pathlib.Path(harness.ROOT, page).read_text(encoding="utf-8")
                 for page in ("docs/disk.md", "docs/reference/disk.md"))
NODES = (1, 2, 3)
ADDRESS = f"{netns.PREFIX}.100"
# In place of the manual's folder, since the nodes share the rest of /etc with the host.
KEYS = "/etc/default/keys"
CLUSTER = {"totem": {"token": 1000, "token_coefficient": 0},
           "extra": "quorum {\n\tprovider: corosync_votequorum\n}\n"}


def section(heading):
    text = MANUAL.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return text.replace("192.0.2.100", ADDRESS).replace("/etc/coronet-disk/data", KEYS)


@functools.cache
def installed(build):
    root = pathlib.Path(isolate.directory(), "installed")
    subprocess.run(["meson", "install", "-C", build, "--no-rebuild", "--quiet", "--destdir", root],
                   check=True)
    if not shutil.which("nbdkit") or not any(root.rglob("nbdkit-coronet-plugin.so")):
        raise vsrun.NotRun("needs nbdkit, and a build with nbdkit-plugin-dev")
    return root


class Site:
    """Nodes with an /etc/default and a /var/lib of their own."""

    def __init__(self, args, nodes=NODES, own=()):
        self.root = installed(args.build)
        self.kinds = dict.fromkeys(nodes, netns.Coronet.of_build(args.build))
        self.cluster = netns.Cluster(self.kinds, own=("/etc/default", "/srv", "/var/lib", *own),
                                     **CLUSTER)
        self.env = {"PATH": f"{args.build}/apps/coronet:{os.environ['PATH']}"}
        text = self.find("coronet-disk@.service").read_text().replace("%i", "data")
        self.unit = dict(re.findall(r"(?m)^(\w+)=(.*)$", text))

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind is not None:
            print(self.shell(1, "set +e; coronet groups; grep -v debug: /run/errors; true"))
        for node in self.kinds:
            for pid in self.cluster.processes_of(node):  # nbdkit has forked
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.cluster.close()

    def start_daemons(self):
        self.cluster.start()
        self.cluster.wait_ring(list(self.kinds))

    def find(self, name):
        return next(self.root.rglob(name))

    def path(self, node, path):
        return pathlib.Path(f"/proc/{self.cluster.nodes[node].holder.pid}/root{path}")

    def shell(self, node, script):
        return self.cluster.run(node, ["sh", "-ec", script], env=self.env).stdout

    def client(self, node):
        return Client(self.path(node, "/run/coronet-disk/data/socket"))

    def start_unit(self, node):
        """With -v, nbdkit keeps its standard error after the fork."""
        unit = self.unit
        command = re.sub(r"\S+\.so", lambda plugin: f"{self.root}{plugin[0]}", unit["ExecStart"])
        self.shell(node, f"""
            mkdir -p /run/{unit["RuntimeDirectory"]} /var/lib/{unit["StateDirectory"]}
            . {unit["EnvironmentFile"]}
            {command} -v --log=stderr >/run/errors 2>&1 || {{ cat /run/errors; exit 1; }}
            until [ -s {unit["PIDFile"]} ]; do sleep 0.02; done""")

    def stop_unit(self, node, how=signal.SIGTERM):
        pid = int(self.path(node, self.unit["PIDFile"]).read_text())
        os.kill(pid, how)
        vsrun.wait_for(lambda: pid not in self.cluster.processes_of(node), 60, "nbdkit goes on")
        self.shell(node, f"""flock /var/lib/{self.unit["StateDirectory"]} true
                             rm -r /run/{self.unit["RuntimeDirectory"]}""")

    def make_keys(self):
        for command in re.findall(f"node1# (.*{KEYS}.*)", section("Failover under Pacemaker")):
            self.shell(1, command)
        self.copy_keys()

    def copy_keys(self):
        for node in self.kinds.keys() - {1}:
            shutil.copytree(self.path(1, KEYS), self.path(node, KEYS), dirs_exist_ok=True)

    def agent(self, action, **parameters):
        """Runs the agent on node 1."""
        parameters = {"disk": "data", "ip": ADDRESS, **parameters}
        return self.cluster.run(1, [str(self.find("disk-export")), action], check=False, env={
            **self.env, **{f"OCF_RESKEY_{name}": value for name, value in parameters.items()}})

    def step(self, node, command):
        self.shell(node, command)

    def follow(self, heading):
        steps = re.findall(r"(?m)^    (?:each|node(\d))# (.*(?:\n {8}.*)*)", section(heading))
        expect(steps, f"no commands under {heading}")
        for where, command in steps:
            for node in [int(where)] if where else NODES:
                if command == "systemctl restart coronet-disk@data":
                    self.stop_unit(node)
                if re.fullmatch("systemctl (enable --now|restart) coronet-disk@data", command):
                    self.start_unit(node)
                else:
                    self.step(node, command)
                if f"> {KEYS}" in command:
                    self.copy_keys()
