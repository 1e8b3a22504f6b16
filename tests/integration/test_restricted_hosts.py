#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""On a host that lacks something, a test neither fails nor passes, and gives the reason."""

import functools
import os
import subprocess
import sys

import harness  # noqa: F401
import isolate
import netns
import vsrun
from checks import EXIT_NOT_RUN, NotRun, expect, need_programs

HERE = os.path.dirname(os.path.abspath(__file__))


def run(argv, **variables):
    """(exit status, output) of a test that is started as from outside."""
    env = {name: value for name, value in os.environ.items() if name != isolate.MARK}
    done = subprocess.run(argv, env={**env, **variables}, text=True, check=False, timeout=300,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


def does_not_run(args, part, reason, **variables):
    status, text = run([sys.executable, "-B", f"{HERE}/test_failover.py", "--build", args.build,
                        "--only", part], **variables)
    expect(status == EXIT_NOT_RUN and reason in text.splitlines()[-1], text)


def namespaces(mode, args):
    host = {"LD_PRELOAD": f"{args.build}/tests/integration/librestricted_host.so",
            "CORONET_TEST_NAMESPACES": mode}
    does_not_run(args, "", "namespaces", **host)
    unit_test = f"{args.build}/tests/unit/transport/test_udp_form"
    if not os.path.exists(unit_test):
        raise NotRun("the unit tests are not built")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    status, text = run([unit_test], **host)
    expect(status == 0 and "SKIPPED" in text and "NOT RUN: " in text, text)


def replaced_corosync(args):
    """The package coronet-corosync makes such a link."""
    os.symlink(netns.Coronet.of_build(args.build).daemon, f"{isolate.directory()}/corosync")
    does_not_run(args, "corosync", "is Coronet's",
                 PATH=f"{isolate.directory()}:{os.environ['PATH']}")


def missing_program(name, args):
    (path,) = need_programs(name)
    subprocess.run(["mount", "--bind", "/dev/null", path], check=True)
    try:
        does_not_run(args, "", f"not installed: {name}")
    finally:
        subprocess.run(["umount", path], check=True)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("no namespaces", functools.partial(namespaces, "refused")),
        ("namespaces without capabilities", functools.partial(namespaces, "powerless")),
        ("Coronet in Corosync's place", replaced_corosync),
        *((f"no {name}", functools.partial(missing_program, name)) for name in ("ip", "nft"))])
