# SPDX-License-Identifier: BSD-3-Clause
"""Starts layer_member.c on a cluster's nodes, and waits for what its status says."""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "..", "apps", "examples"))
sys.dont_write_bytecode = sys.pycache_prefix is None

from console import Console  # noqa: E402

QUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"


def console(cluster, node, argv):
    """Starts a program that answers each line with a line."""
    return Console(f"{os.path.basename(argv[0])} on node {node}", cluster.popen(
        node, argv, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))


def member(build, cluster, node, group="g", embedded=False):
    """A member through the node's daemon, or one that is the node."""
    argv = [os.path.join(build, "tests", "integration", "layer_member"), group]
    if embedded:
        host = cluster.nodes[node]
        argv += [host.conf, host.kind.engine_dir(host)]
    return console(cluster, node, argv)


def reaches(who, **wanted):
    """Waits until the member's status has these values, and returns it."""
    return who.wait(f"at {wanted}", lambda s: all(s[k] == str(v) for k, v in wanted.items()))
