#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Python package in a whole process: signal and exit handlers, fork(), cancelled connects and
gevent; and its wheel. python_programs.py has the programs."""

import shutil
import subprocess
import zipfile

import harness
import lone_service
import vsrun
from checks import expect, expect_equal
from python_programs import PYTHON, run


def replica(g):
    return g.running[1].process.pid


def signal_handlers(g):
    for number in range(20 if g.full else 1):
        run(g, "signal_and_exit", number)
    return run(g, "signal_at_each_line", 1 if g.full else 17)


def waits(g):
    run(g, "close_ends_waits", replica(g))
    run(g, "async_close", replica(g))


def collector(g):
    expect_equal("the thread that closes", run(g, "close_in_collector"), "coronet")


def exit_handler(g):
    """The second run finds the name free."""
    for _ in range(2):
        run(g, "close_at_exit")


def cancelled_connect(g):
    run(g, "cancelled_connect", replica(g))


def forks(g):
    """AddressSanitizer's allocator does not survive a fork() beside threads: the child waits for
    ever for a lock that one of them held. So only a plain build runs the program `forks`."""
    run(g, "inherited")
    if vsrun.sanitized(g.build):
        return "without fork() beside threads, which needs a plain build"
    for _ in range(10 if g.full else 1):
        run(g, "forks", 100 if g.full else 40)
    return None


def gevent(g):
    run(g, "greenlets", replica(g))
    run(g, "greenlet_waits_at_fork")


def unanswered_query(g):
    expect_equal("the query", run(g, "unanswered_query"), "timed out")


def wheel(g):
    """Newer setuptools refuse the table form of `license`, and older ones the other."""
    source = shutil.copytree(f"{harness.ROOT}/python", g.dir / "python")
    expect("\nlicense" not in (source / "pyproject.toml").read_text(), "the project sets `license`")
    subprocess.run([PYTHON, "-c", "import setuptools.build_meta as m; m.build_wheel('.')"],
                   cwd=source, check=True, capture_output=True)
    names = zipfile.ZipFile(next(source.glob("*.whl"))).namelist()
    for name in ("LICENSE", "py.typed", *(path.name for path in source.glob("coronet/*.py"))):
        expect(any(path.endswith(f"/{name}") for path in names), f"the wheel lacks {name}")


if __name__ == "__main__":
    lone_service.main(__doc__, signal_handlers, waits, collector, exit_handler, cancelled_connect,
                      forks, gevent, unanswered_query, full=[wheel])
