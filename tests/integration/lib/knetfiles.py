# SPDX-License-Identifier: BSD-3-Clause
"""Configuration files as other programs write them, and what a node needs to run one unchanged.

tests/data/conf/pcs.conf is the output of `pcs cluster setup` 0.11.5 for three nodes;
proxmox.conf and crmsh.conf have the forms that Proxmox VE and crmsh 5.1 generate. These use the
addresses of netns.py.
debian.conf is the file of Debian 12's package corosync 3.1.7.
"""

import os

import netns

DATA = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../data/conf")
# The files leave the key, the log and the state at their default paths. They also allow a daemon to
# leave its control group, so it must not see the machine's.
OWN = ("/etc/corosync", "/var/log/corosync", "/var/lib/corosync", "/sys/fs/cgroup")


def read(name):
    """The text of a file in tests/data/conf."""
    with open(os.path.join(DATA, name), encoding="ascii") as f:
        return f.read()


class Coronet(netns.Coronet):
    """A coronetd that finds its node by itself and keeps its state where Corosync does."""

    def argv(self, node):
        return [self.daemon, "-f", "-c", node.conf, "-E", self.engine_dir(node)]

    def env(self, node):
        return {**super().env(node), "STATE_DIRECTORY": "/var/lib/corosync"}
