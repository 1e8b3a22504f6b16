#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that tests/run counts what it could not run or start: nothing vanishes from its table, and
one program that is missing does not end the run, also among those that it puts off."""

import argparse
import importlib.machinery
import importlib.util
import os
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def load():
    """tests/run as a module."""
    sys.dont_write_bytecode = True
    loader = importlib.machinery.SourceFileLoader("run", os.path.join(ROOT, "tests", "run"))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("run", loader))
    loader.exec_module(module)
    return module


def main():
    """Exit status 0 if each case ends as it should."""
    runner = load()
    with tempfile.TemporaryDirectory() as tmp:
        run = runner.Run(argparse.Namespace(full=True, out=tmp, jobs=1))
        run.built["gcc"] = tmp
        runner._meson_tests = lambda *_: []  # a build without cmocka
        run.meson("unit", "gcc")
        run.meson("vm", "gcc")
        run.program("sim", "gcc", "swarm", [os.path.join(tmp, "sim_swarm")])
        run.program("sim", "gcc", "true", ["true"])
        run.script("perf", "gcc", "tests/perf/alone", [])
        run.script("interop", "gcc", "tests/interop/beside", [])
        run.finish()
        run.report.close()
    ended = [(r.suite, r.name, r.state) for r in run.results]
    wanted = [("unit", "all of unit", "not run"), ("sim", "swarm", "failed"),
              ("sim", "true", "passed"), ("interop", "beside", "failed"),
              ("perf", "alone", "failed")]
    if ended != wanted:
        print(f"tests/run counts {ended}, not {wanted}")
    return 0 if ended == wanted else 1


if __name__ == "__main__":
    sys.exit(main())
