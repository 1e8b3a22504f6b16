#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Only a gap between two Corosyncs makes a merge void. A gap at a coronetd or in its messages
fails, and so does any other violation beside such a gap. No daemon runs: the traces are given."""

import argparse
import functools
import os
import pathlib
import sys
import tempfile
import types

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import vscheck  # noqa: E402
from checks import expect_equal, expect_safe, outcome, run_parts  # noqa: E402
from mixed_merge import NODES, judge  # noqa: E402

LETTERS = "rcc"


def trace(node, missed, damaged):
    """Each node's client sends three messages, in the ring in which all have joined."""
    everyone = "1.11,2.12,3.13"
    lines = [f"H 1 {node} 1{node}", f"C 2 {everyone}||1.11.1,2.12.1,3.13.1", "T 3 1 4 1,2,3"]
    for seq in (1, 2, 3):
        lines.append(f"S 4 {seq} 100 0")
        lines += [f"M 5 {sender} 1{sender} {seq} 100 0 {int(node not in damaged)}"
                  for sender in NODES if seq != 2 or (sender, node) not in missed]
    return "\n".join([*lines, "E 6 dead\n"])


def play(missed, damaged=(), may_be_void=True):
    """missed: (sender, receiver) of each gap. damaged: nodes that get wrong bytes."""
    run = types.SimpleNamespace(faults=[], token_ms=1000, figures=lambda _: {})
    with tempfile.TemporaryDirectory() as tmp:
        logs = []
        for node in NODES:
            path = pathlib.Path(tmp, f"trace-{node}")
            path.write_text(trace(node, missed, damaged), encoding="ascii")
            logs.append(vscheck.Log(path))
    bad, _ = judge(run, logs, LETTERS, may_be_void)
    expect_safe(not bad, bad)


def planted_gaps():
    for wanted, *words in (("ok", []), ("Void", [(2, 3)]), ("Void", [(2, 3), (3, 2)]),
                           ("Unsafe", [(1, 3)]), ("Unsafe", [(2, 1)]), ("Unsafe", [(2, 2)]),
                           ("Unsafe", [(2, 3), (3, 1)]), ("Unsafe", [(2, 3)], [1]),
                           ("Unsafe", [(2, 3)], [], False)):
        expect_equal(words, outcome(functools.partial(play, *words)), wanted)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", help="parts whose names contain this text")
    run_parts([("planted gaps", planted_gaps)], parser.parse_known_args()[0].only)
