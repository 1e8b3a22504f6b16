# SPDX-License-Identifier: BSD-3-Clause
"""`tests/run --quick`: an incremental build, the suites unit, model and sim with fewer seeds, and
the lints that the changed files need."""

import dataclasses
import os
import subprocess

import suites
from builds import GCC, ROOT

BUILD = dataclasses.replace(GCC, incremental=True)
LINTS = os.path.join(ROOT, "tests", "lint")
# Meson tests that only a change below these folders can fail.
ONLY_AFTER = {"can_fail_.*": ("tests/lint/", "tests/runner/", ".ci/", ".github/"),
              "lint_installed_headers|abi": ("ipc-shm/include/", "ipc-shm/lib/", "tests/data/abi/")}
# Of the tests that the default tier defers, these are short here: the simulator runs a fifth of
# its seeds, and the others run only after a change to what they test.
SHORT_HERE = ("sim_quorum", "can_fail_new_files", "can_fail_tidy_cache")
LEFT_OUT = [name for name in suites.DEFERRED if name not in SHORT_HERE]


def _git(root, *arguments):
    """The lines of its output; None if it fails."""
    try:
        done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True,
                              check=False)
    except FileNotFoundError:
        return None
    return done.stdout.splitlines() if done.returncode == 0 else None


def changed_files(root=ROOT):
    """What differs from where the branch left its upstream, or else main, and what is untracked.
    None outside a git repository."""
    bases = (_git(root, "merge-base", "HEAD", ref) for ref in ("@{upstream}", "main", "HEAD"))
    if (base := next(filter(None, bases), None)) is None:
        return None
    return sorted({*_git(root, "diff", "--name-only", "--diff-filter=d", base[0]),
                   *_git(root, "ls-files", "--others", "--exclude-standard")})


def lint_names(changed):
    """A pattern for the meson tests of the suite lint that these changes need."""
    needless = [names for names, folders in ONLY_AFTER.items()
                if not any(path.startswith(folders) for path in changed)]
    return suites.all_but([*LEFT_OUT, *needless])


def run_lint(session):
    """Without git nothing tells what has changed, so all is checked."""
    path, changed = session.build(BUILD), changed_files()
    session.meson("lint", BUILD, "lint", only=None if changed is None else lint_names(changed))
    if path is None or not changed:
        return
    session.report.write(f"  lint: {len(changed)} changed files")
    sources = [name for name in changed if name.endswith((".c", ".h")) and "/bad/" not in name]
    for lint, files in (("format", sources), ("headers", [f for f in sources if f.endswith(".h")])):
        if files:
            session.check("lint", BUILD, lint, [f"{LINTS}/{lint}.sh", ROOT, *files])
    session.check("lint", BUILD, "new_files", [f"{LINTS}/new_files.py", "--build", path, "--short",
                                               *(name for name in changed if os.path.isfile(
                                                   os.path.join(ROOT, name)))])


def meson_suite(name):
    """A step that runs a suite of meson tests but for the deferred."""
    return lambda session: session.meson(name, BUILD, name, only=suites.all_but(LEFT_OUT),
                                         CORONET_TEST_QUICK="1")


def run_sim(session):
    """A fifth of each simulator's seeds."""
    meson_suite("sim")(session)
    suites.run_swarm(session, BUILD, 20)


SUITES = [dataclasses.replace(suites.SUITES[name], step=step) for name, step in (
    ("lint", run_lint), ("unit", meson_suite("unit")), ("model", meson_suite("model")),
    ("sim", run_sim))]
