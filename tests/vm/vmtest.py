# SPDX-License-Identifier: BSD-3-Clause
"""What the tests in this folder share: their command line, one boot for all the parts of a test,
and how they report. A boot costs what a check costs, so a test boots once for all its parts.

    args = vmtest.arguments(__doc__)
    with vmtest.boot_or_skip(nics=["vmxnet3"] * 3, iommu=True) as g:
        vmtest.parts(g, args, [("three nodes", lambda: three_nodes(g)), ...])
"""

import argparse
import os
import sys

import guest
import leftovers

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import checks  # noqa: E402
from checks import EXIT_NOT_RUN as NOT_RUN, Failed, NotRun  # noqa: E402, F401 (for the scripts)

HERE = os.path.dirname(os.path.abspath(__file__))


def arguments(doc):
    """Command line of a test."""
    parser = argparse.ArgumentParser(description=doc.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True, help="a meson build folder")
    parser.add_argument("--full", action="store_true", help="the long forms")
    parser.add_argument("--only", help="parts whose names contain this text")
    args = parser.parse_args()
    args.build = os.path.abspath(args.build)
    return args


def need_or_skip(program, package):
    """Path of a program of the machine, which the guest has too; exits with 77 without it."""
    try:
        return guest.kernel.need(program, package)
    except guest.Unavailable as e:
        print(f"SKIP: {e}")
        sys.exit(NOT_RUN)


def boot_or_skip(**kw):
    """A Guest, see there; exits with 77 and the reason where none can be had."""
    try:
        g = guest.Guest(**kw)
    except guest.Unavailable as e:
        print(f"SKIP: no guest: {e}")
        sys.exit(NOT_RUN)
    print(f"booted in {g.boot_seconds:.1f} s, of which the guest's kernel saw "
          f"{g.ready['uptime']:.1f} s", flush=True)
    return g


def parts(g, args, named):
    """Runs the parts [(name, function() -> text)] and exits, as checks.run_parts() does. What a
    failed part leaves in the guest is cleared away."""
    cleared = [(name, leftovers.cleared_on_failure(g)(part)) for name, part in named]
    checks.run_parts(cleared, args.only, (guest.GuestError,))


def inside(g, script, build):
    """All that a script of this folder does."""
    done = g.run([sys.executable, os.path.join(HERE, script), build], timeout=600, check=False)
    if done.status != 0:
        raise Failed(done.text)
    return done.text.strip()
