#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Lets one version write its state directories, and another open them.

Run as a program, it records the state of the newest release in tests/data/compat/.
"""

import json
import os
import shutil

import release
import shared_keys

import netns
import vsrun

TRACKING = release.VOTEQUORUM.replace("}", "\texpected_votes_tracking: 1\n}")
# Node 1 logs every change of the keys. Node 3 joins late, so its file begins with a snapshot.
NODES = (1, 3)
NUMBERS = {"i8": -8, "u8": 8, "i16": -1600, "u16": 1600, "i32": -2**31, "u32": 2**32 - 1,
           "i64": -2**63, "u64": 2**64 - 1, "flt": 0.5, "dbl": -0.25}


def recorded(version):
    """The folder with the state that a release wrote."""
    return os.path.join(release.ROOT, "tests", "data", "compat", version)


def recorded_versions():
    """The releases that have such a folder."""
    return sorted(entry.name for entry in os.scandir(recorded("")) if entry.is_dir())


def expected_votes(cluster, node):
    """The highest expected votes that a node remembers."""
    key = "runtime.votequorum.ev_tracking_barrier"
    return cluster.run(node, ["corosync-cmapctl", "-g", key]).stdout.rpartition("= ")[2].strip()


def write(tree, folder):
    """Runs three nodes of this version. Leaves the state of NODES in `folder`, and in
    expected.json what the daemons reported before they stopped."""
    with netns.Cluster(dict.fromkeys((1, 2, 3), tree.kind()), extra=TRACKING) as c:
        c.start(1, 2)
        c.wait_ring([1, 2])
        writer = shared_keys.Writer(c, 1)
        writer.call("size", "shared.longest_value", 16384)
        writer.call("set", "shared.longest_name.".ljust(255, "x"), "")
        writer.call("set", "shared.deleted_after_snapshot", "gone")
        for kind, value in NUMBERS.items():
            vsrun.wait_for(lambda k=kind, v=value: c.run(
                2, ["corosync-cmapctl", "-s", "--", f"shared.{k}", k, str(v)],
                check=False).returncode == 0, release.PATIENCE, f"shared.{kind} cannot be set")
        c.start(3)
        c.wait_ring([1, 2, 3])
        writer.call("del", "shared.deleted_after_snapshot")
        shared_keys.contend(c, [1, 3], "n", 8)
        expected = {"keys": shared_keys.agreed(c, 1, 2, 3), "expected votes": expected_votes(c, 1),
                    "ring": c.wait_ring([1, 2, 3])[1]["seq"]}
        c.stop()
        for node in NODES:
            shutil.copytree(c.nodes[node].state_dir, f"{folder}/node{node}")
    with open(f"{folder}/expected.json", "w", encoding="ascii") as f:
        print(json.dumps(expected, indent=1, sort_keys=True), file=f)


def open_state(tree, folder, node):
    """Starts a node of this version on the state in `folder` (None: on no state), in a smaller
    cluster whose other node has none. Returns what it has, in the form of expected.json."""
    with netns.Cluster(dict.fromkeys((node, 2), tree.kind()), extra=TRACKING) as c:
        if folder:
            shutil.copytree(f"{folder}/node{node}", c.nodes[node].state_dir, dirs_exist_ok=True)
        c.start(node)
        found = {"ring": c.wait_ring([node])[node]["seq"],
                 "expected votes": expected_votes(c, node)}
        # The keys reach the empty node only if the version of the table has survived as well.
        c.start(2)
        c.wait_ring(sorted([node, 2]))
        shared_keys.Writer(c, node).call("set", "shared.probe", "writable")
        found["keys"] = shared_keys.agreed(c, node, 2)
        del found["keys"]["shared.probe"]
    return found


def losses(expected, found):
    """One line for each thing that did not survive."""
    problems = [f"{key}: was {expected['keys'].get(key)}, is {found['keys'].get(key)}"
                for key in sorted({*expected["keys"], *found["keys"]})
                if expected["keys"].get(key) != found["keys"].get(key)]
    if found["ring"] <= expected["ring"]:
        problems.append(f"ring id: {found['ring']} is not above {expected['ring']}")
    if found["expected votes"] != expected["expected votes"]:
        problems.append(f"expected votes: were {expected['expected votes']}, "
                        f"are {found['expected votes']}")
    return problems


if __name__ == "__main__":
    old = release.beside(release.arguments(__doc__)).old
    shutil.rmtree(recorded(old.name), ignore_errors=True)
    write(old, recorded(old.name))
