# SPDX-License-Identifier: BSD-3-Clause
"""Runs the commands of docs/replica-operations.md as they are written there."""

import os
import pathlib
import re
import shlex
import subprocess

import harness  # noqa: F401
from checks import expect

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/replica-operations.md"
REFERENCE = MANUAL.parent / "reference/replicas.md"


def begin(g, node, *argv):
    """Starts a command on a node, and has a `yes` ready for it."""
    if argv[0] == "coronet":
        argv = (os.path.join(g.build, "apps", "coronet", "coronet"), *argv[1:])
    return g.cluster.popen(node, list(argv), text=True, stdin=subprocess.PIPE,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def finish(process, status=0, says=""):
    text = process.communicate("yes\n", timeout=120)[0]
    expect(process.returncode == status and says in text,
           f"{process.args[-4:]}: status {process.returncode}, not {status} and {says!r}: {text}")
    return text


def follow(g, heading, page=MANUAL):
    """Runs the commands in a section of the manual, with ledger.c as its service."""
    section = page.read_text(encoding="utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]
    # A block for nodeN runs on each node in turn.
    section = re.sub(r"(?m)(^    nodeN# .*\n)+", lambda block: "".join(
        block[0].replace("nodeN#", f"node{node}#") for node in g.nodes), section)
    steps = re.findall(r"(?m)^    node(\d)# (.*)$", section)
    expect(steps, f"no commands under {heading}")
    for name, command in steps:
        node = int(name)
        if command == "systemctl start orders":
            g.start(node)
        elif command == "systemctl stop orders":
            g.kill(node)
        else:
            command = command.replace("/var/lib/orders", g.directory(node))
            command = command.replace("/spare/", g.cluster.nodes[node].dir + "/")
            command = command.replace("/backup/", g.cluster.dir + "/").replace("orders", "ledger")
            # An operator who meets the timeout on a loaded machine runs the command again.
            command = re.sub(r"replica (add|remove|snapshot)", r"\g<0> --timeout 60", command)
            finish(begin(g, node, *shlex.split(command)))
