# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coronet` on the nodes of a test cluster, and waits for the findings of `diagnose`."""

import functools
import json
import os
import re

import vsrun
from clusterconf import Knet

TRANSPORTS = {"udpu": "udpu", "knet": Knet(crypto="openssl")}
VOTEQUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
# A busy machine stalls the daemons, which they rightly report.
OF_A_BUSY_MACHINE = {"late", "paused", "stalled", "broken", "slow"}


def coronet(run, *argv, node=1):
    """Output of the command on a node; it must succeed."""
    done = run.cluster.run(node, [os.path.join(run.build, "apps/coronet/coronet"), *argv])
    return done.stdout


def status(run, node=1):
    """`coronet status --json` of a node."""
    return json.loads(coronet(run, "status", "--json", node=node))


def diagnose(run, node):
    """What a node finds: (exit status, {kind: [sentence]})."""
    done = run.cluster.run(node, [os.path.join(run.build, "apps/coronet/coronet"), "diagnose",
                                  "--json"], check=False)
    if done.returncode not in (0, 1):
        raise vsrun.Failed(f"diagnose: {done.returncode}, {done.stderr}")
    told = json.loads(done.stdout)
    if told["healthy"] != (done.returncode == 0) or told["healthy"] != (not told["findings"]):
        raise vsrun.Failed(f"diagnose: status {done.returncode}, {told}")
    kinds = {}
    for finding in told["findings"]:
        kinds.setdefault(finding["kind"], []).append(finding["text"])
    return done.returncode, kinds


def finds(run, node, kind, *patterns):
    """Waits until the node's findings of this kind are exactly one for each pattern."""
    def match():
        texts = diagnose(run, node)[1].get(kind, [])
        return len(texts) == len(patterns) and all(map(re.search, patterns, texts))

    vsrun.wait_for(match, 60, lambda: f"node {node} does not find {patterns} as '{kind}', but "
                                      f"{diagnose(run, node)[1]}")


def finds_only(run, node, *kinds):
    """Waits until the node has findings of no other kinds. Returns all its findings as one text."""
    found = {}

    def no_others():
        found.clear()
        found.update(diagnose(run, node)[1])
        return set(found) <= {*kinds, *OF_A_BUSY_MACHINE}

    vsrun.wait_for(no_others, 60, lambda: f"node {node} finds more than {kinds}: {found}")
    return "\n".join(text for texts in found.values() for text in texts)


def over_each_transport(*parts):
    """[(name, part)] for vsrun.parts(), of functions that take (args, transport)."""
    return [(f"{part.__name__.replace('_', ' ')}, {name}", functools.partial(part, transport=value))
            for part in parts for name, value in TRANSPORTS.items()]
