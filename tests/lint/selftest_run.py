#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that nothing vanishes from the report of tests/run: it counts what it could not run or
start, goes on after it, and has a suite for every script and a user for every group of packages."""

import io
import os
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "runner"))

import builds  # noqa: E402
import scripts  # noqa: E402
import session  # noqa: E402
import suites  # noqa: E402
from report import Report  # noqa: E402


def outcomes():
    """Checks that end in every possible way are each counted as what they are."""
    report, gcc = Report(io.StringIO()), builds.GCC
    builds.test_names = lambda *_: []  # a build without cmocka
    with tempfile.TemporaryDirectory() as tmp:
        run = session.Session(report, tmp, jobs=1, full=False)
        run.built.update(gcc=tmp, asan=None)
        run.meson("unit", gcc, "unit")
        scripts.start(run, "asan", builds.ASAN, "integration/test_ring.py")
        run.check("sim", gcc, "missing", [os.path.join(tmp, "sim_swarm")])
        run.check("sim", gcc, "true", ["true"], session.When.NOW_NICE)
        run.check("sim", gcc, "skips", ["sh", "-c", "exit 77"])
        limit, session.TIMEOUT = session.TIMEOUT, 0.1
        run.check("sim", gcc, "hangs", ["sleep", "600"])
        session.TIMEOUT = limit
        scripts.start(run, "perf", gcc, "perf/alone")
        scripts.start(run, "interop", gcc, "interop/pooled")
        run.finish()
        run.close()
    ended = [(r.name, r.state) for r in report.results]
    wanted = [("all of unit", "not run"), ("test_ring.py", "not run"), ("missing", "failed"),
              ("true", "passed"), ("skips", "not run"), ("hangs", "failed"), ("pooled", "failed"),
              ("alone", "failed")]
    return [] if ended == wanted else [f"tests/run counts {ended}, not {wanted}"]


def tables():
    """The runner's tables agree with the scripts and with packages.txt."""
    found = scripts.find()
    problems = [f"{s} is in no suite" for s in found if scripts.suite_of(s) not in suites.SUITES]
    named = {*scripts.OTHER_SUITE, *scripts.OTHER_SCHEDULE, *scripts.LONGEST, *suites.TSAN_SCRIPTS}
    problems += [f"tests/runner names {s}, which does not exist" for s in named - set(found)]
    with open(os.path.join(builds.ROOT, "tests", "packages.txt"), encoding="utf-8") as f:
        listed = {line.split()[0] for line in f if line.strip() and line[0] != "#"}
    used = {"build", "test", "guest"}.union(
        *(s.packages + s.packages_full for s in suites.SUITES.values()))
    problems += [f"packages.txt and the suites disagree on the group {g}" for g in listed ^ used]
    return problems


def main():
    """Exit status 0 if each case ends as it should."""
    problems = outcomes() + tables()
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
