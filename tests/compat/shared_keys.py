# SPDX-License-Identifier: BSD-3-Clause
"""Reads and writes the shared keys of a node, through tests/integration/lib/keyscall.py."""

import hashlib
import json
import os
import subprocess
import sys

import release

import vsrun

KEYSCALL = [sys.executable, "-S", os.path.join(release.ROOT, "tests/integration/lib/keyscall.py")]
CS_OK, CS_ERR_TRY_AGAIN, CS_ERR_ACCESS = 1, 6, 11
UINT32, STRING = 6, 11


def fact(kind, data):
    """A value as a fact: its cmap type and its bytes, or their digest if they are many."""
    shown = data.hex() if len(data) <= 24 else f"sha256 {hashlib.sha256(data).hexdigest()[:32]}"
    return f"type {kind}, {shown}"


def read(cluster, node):
    """{key: fact} of all shared keys on a node."""
    rows = (line.split(" ") for line in cluster.run(node, [*KEYSCALL, "dump"]).stdout.splitlines())
    return {key: fact(kind, bytes.fromhex(data)) for key, kind, data in rows}


def agreed(cluster, *nodes):
    """Waits until the nodes have the same keys; returns them."""
    tables = []

    def same():
        tables[:] = [read(cluster, node) for node in nodes]
        return all(table == tables[0] for table in tables)

    def difference():
        common = set.intersection(*(set(table.items()) for table in tables))
        return f"nodes {nodes} differ in {[sorted(set(t.items()) - common)[:5] for t in tables]}"

    vsrun.wait_for(same, release.PATIENCE, difference)
    return tables[0]


def contend(cluster, nodes, name, count):
    """Sets, deletes, increments and swaps keys on these nodes at once. Returns how much that has
    added to shared.sum."""
    procs = [cluster.popen(node, [*KEYSCALL, "write", f"{name}{node}", str(count)], text=True,
                           stdout=subprocess.PIPE) for node in nodes]
    reports = [proc.communicate(timeout=release.PATIENCE)[0] for proc in procs]
    if any(proc.returncode != 0 for proc in procs):
        raise vsrun.Failed(f"writers ended with {[proc.returncode for proc in procs]}")
    return sum(json.loads(report)["added"] for report in reports)


class Writer:
    """A client that stays connected to one daemon."""

    def __init__(self, cluster, node):
        self.proc = cluster.popen(node, [*KEYSCALL, "calls"], text=True, bufsize=1,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def call(self, *words):
        """Makes one of keyscall.py's calls. Repeats it while the ring changes or lacks quorum."""
        def done():
            print(*words, sep="\t", file=self.proc.stdin)
            answer = int(self.proc.stdout.readline() or 0)
            if answer not in (CS_OK, CS_ERR_TRY_AGAIN, CS_ERR_ACCESS):
                raise vsrun.Failed(f"{words}: error {answer}")
            return answer == CS_OK

        vsrun.wait_for(done, release.PATIENCE, f"{words} stays refused")

    def close(self):
        """Ends the client."""
        self.proc.communicate(timeout=release.PATIENCE)
