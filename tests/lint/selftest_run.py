#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that nothing vanishes from the report of tests/run: it counts what it could not run or
start, goes on after it, and has a suite for every script. selftest_stages.py has whole runs."""

import io
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "runner"))

import builds  # noqa: E402
import quick  # noqa: E402
import scripts  # noqa: E402
import session  # noqa: E402
import suites  # noqa: E402
import tree  # noqa: E402
from report import Report, Result  # noqa: E402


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
    wanted = [("all of unit", "not run"), ("integration/test_ring.py", "not run"),
              ("missing", "failed"), ("true", "passed"),
              ("skips", "not run"), ("hangs", "failed"), ("pooled", "failed"),
              ("alone", "failed")]
    return [] if ended == wanted else [f"tests/run counts {ended}, not {wanted}"]


def phases():
    """A spare check runs while a guest does, at a lower priority; one that is alone after both."""
    report, gcc = Report(io.StringIO()), builds.GCC
    with tempfile.TemporaryDirectory() as tmp:
        os.mkfifo(os.path.join(tmp, "pipe"))  # opening it blocks until both ends are open
        run = session.Session(report, tmp, jobs=1, full=False)
        for name, script, when in (
                ("alone", "test -e guest -a -e spare", session.When.ALONE),
                ("spare", "nice >pipe; sleep 0.2; touch spare", session.When.SPARE),
                ("guest", 'read n <pipe; test "$n" -gt "$(nice)" -o "$n" = 19 && touch guest',
                 session.When.GUEST)):
            run.check("vm", gcc, name, ["timeout", "20", "sh", "-c", f'cd "$0"; {script}', tmp],
                      when)
        run.finish()
        run.close()
    ended = sorted((r.name, r.state) for r in report.results)
    wanted = [("alone", "passed"), ("guest", "passed"), ("spare", "passed")]
    return [] if ended == wanted else [f"the checks that were put off end as {ended}"]


def background():
    """A spare check does not wait for the calling thread's last check."""
    report = Report(io.StringIO())
    with tempfile.TemporaryDirectory() as tmp:
        pipe = os.path.join(tmp, "pipe")
        os.mkfifo(pipe)
        run = session.Session(report, tmp, jobs=1, full=False)
        for program, when in (("tee", session.When.SPARE), ("cat", session.When.NOW)):
            run.check("sim", builds.GCC, program, ["timeout", "20", program, pipe], when)
        run.finish()
        run.close()
    return [] if report.count("passed") == 2 else ["a spare check does not run in the background"]


def summary():
    """The summary repeats the end of a failed check's output, and no output of one that passed."""
    report = Report(io.StringIO())
    report.results += [Result("sim", "gcc", "bad", "failed", text="first\n" + "so\n" * 99 + "why"),
                       Result("sim", "gcc", "good", "passed", text="all is well")]
    report.write_summary(["sim"])
    text = report.file.getvalue()
    if not text.endswith("    | so\n    | why\n") or "first" in text or "all is well" in text:
        return [f"the summary is {text!r}"]
    return []


def cpu_time():
    """A suite's row has the CPU time of its checks' children, and none of another suite."""
    report = Report(io.StringIO())
    computes = "import time\nwhile time.process_time() < 0.6: pass"
    with tempfile.TemporaryDirectory() as tmp:
        run = session.Session(report, tmp, jobs=1, full=False)
        run.check("sim", builds.GCC, "computes",
                  ["sh", "-c", '"$0" -c "$1"; true', sys.executable, computes], session.When.POOL)
        run.check("unit", builds.GCC, "waits", ["sleep", "0.8"])
        run.finish()
        run.close()
    report.write_summary(["sim", "unit"])
    rows = re.findall(r"(?m)^(\w+) +gcc .* (\d+)$", report.file.getvalue())
    return [] if rows == [("sim", "1"), ("unit", "0")] else [f"the CPU times are {rows}"]


def tables():
    """The runner's tables agree with the scripts and with packages.txt."""
    found = scripts.find()
    problems = [f"{s} is in no suite" for s in found if scripts.suite_of(s) not in suites.SUITES]
    named = {*scripts.OTHER_SUITE, *scripts.OTHER_SCHEDULE, *scripts.LONGEST, *suites.TSAN_SCRIPTS,
             *suites.SHIPPED_SCRIPTS}
    problems += [f"tests/runner names {s}, which does not exist" for s in named - set(found)]
    problems += [f"{s} is not executable" for s in found
                 if not os.access(os.path.join(builds.ROOT, "tests", s), os.X_OK)]
    with open(os.path.join(builds.ROOT, "tests", "packages.txt"), encoding="utf-8") as f:
        listed = {line.split()[0] for line in f if line.strip() and line[0] != "#"}
    used = {"build", "test", "guest"}.union(
        *(s.packages + s.packages_full for s in suites.SUITES.values()))
    problems += [f"packages.txt and the suites disagree on the group {g}" for g in listed ^ used]
    return problems


def schedule():
    """The jobs of ci.yml together have the suites of the tiers default and ci, and no other. Those
    of scheduled.yml have every suite that its runner can install."""
    in_ci = {name for name, suite in suites.SUITES.items() if suite.tier != "full"}
    problems = []
    for workflow, wanted in (("ci.yml", in_ci), ("scheduled.yml", set(suites.SUITES) - {"el9"})):
        text = pathlib.Path(builds.ROOT, ".github/workflows", workflow).read_text(encoding="utf-8")
        named = {*" ".join(re.findall(r"(?m)^ {10}- (.*)", text)).split(),
                 *re.findall(r"--suite (\w+)", text)}
        problems += [f"no job of {workflow} runs the suite {s}; add it to one"
                     for s in sorted(wanted - named)]
        problems += [f"{workflow} names {s}, which is no suite of its tiers; remove it"
                     for s in sorted(named - wanted)]
    return problems


FAILING_SCRIPT = """
import os, shutil, sys
sys.path.insert(0, sys.argv[1])
import checks, isolate
os.environ[isolate.MARK] = folder = sys.argv[2]

def part(text, passes):
    os.mkdir(folder)
    with open(folder + "/node.log", "w") as log:
        log.write("x" * (3 << 20) + text)
    checks.expect(passes, "the cause")

checks.STALL_S = 3600
checks.run_parts([("a, b", lambda: part("bad", False)),
                  *[(f"fine {i}", lambda: part("good", True)) for i in range(20)]],
                 after=lambda _: shutil.rmtree(folder))
"""


def failed_part():
    """The end of a failed part's log is kept, and the summary has its cause behind later parts."""
    report = Report(io.StringIO())
    with tempfile.TemporaryDirectory() as tmp:
        run = session.Session(report, tmp, jobs=1, full=False)
        run.check("sim", builds.GCC, "parts",
                  [sys.executable, "-B", "-c", FAILING_SCRIPT,
                   os.path.join(builds.ROOT, "tests/integration/lib"), os.path.join(tmp, "world")])
        run.close()
        kept = {str(path.relative_to(tmp)): (path.stat().st_size, path.read_text()[-3:])
                for path in pathlib.Path(tmp).glob("failed/**/*.log")}
    problems = []
    if kept != {"failed/sim-gcc-parts/a-b/node.log": (1 << 20, "bad")}:
        problems.append(f"the files of a failed part are kept as {kept}")
    report.write_summary(["sim"])
    if "a, b: the cause" not in report.file.getvalue().partition("FAILED sim/gcc parts")[2]:
        problems.append("the summary lacks the cause of a failed part")
    return problems


STALLED_SCRIPT = """
import sys
sys.path.insert(0, sys.argv[1])
import checks

def part(name, stalled, *errors):
    errors = list(errors)
    def run():
        print("runs:", name)
        checks.met_stalls([0.7] * stalled, [])
        if errors:
            errors.pop(0)()
    return name, run

def fail():
    checks.expect(False, "too late")

def lose():
    checks.expect_safe(False, "a write is lost")

def hide():
    try:
        lose()
    except checks.Failed:
        fail()

checks.STALL_S = 3600  # the host's own stalls are left out
checks.run_parts([part("once", True, fail), part("always", True, fail, fail, fail),
                  part("calm", False, fail), part("lost", True, lose), part("hidden", True, hide)])
"""


def repeats():
    """Only a part that has failed beside a stall runs again, only once, and not after a lost write.
    The summary counts the repeats."""
    report = Report(io.StringIO())
    with tempfile.TemporaryDirectory() as tmp:
        run = session.Session(report, tmp, jobs=1, full=False)
        run.check("sim", builds.GCC, "parts", [sys.executable, "-B", "-c", STALLED_SCRIPT,
                                               os.path.join(builds.ROOT, "tests/integration/lib")])
        run.close()
    text = report.results[0].text
    report.write_summary(["sim"])
    runs = "once once always always calm lost hidden".split()
    if (re.findall(r"runs: (\w+)", text) != runs or "FAILED: always, calm, lost, hidden" not in text
            or "after a stall: 2\n    sim/parts: once\n" not in report.file.getvalue()):
        return [f"parts beside stalls end so: {text}"]
    return []


def changes():
    """--quick sees committed, edited and untracked files of a branch, and picks lints by them."""
    with tempfile.TemporaryDirectory() as tmp:
        outside = quick.changed_files(tmp)
        subprocess.run("git init -q -b main; touch same edited gone; git add .; $commit; "
                       "git checkout -q -b work; touch added; git add .; $commit; "
                       "echo >edited; rm gone; touch new", shell=True, cwd=tmp, check=True,
                       env={**os.environ,
                            "commit": "git -c user.name=t -c user.email=t@t commit -qm t"})
        found = quick.changed_files(tmp)
    names = ("lint_docs", "lint_format", "can_fail_size")
    picked = [[name for name in names if quick.lint_names([path]).search(name)]
              for path in ("rings/a.c", "tests/lint/size.py")]
    if (outside, found, picked) != (None, ["added", "edited", "new"],
                                    [["lint_docs"], ["lint_docs", "can_fail_size"]]):
        return [f"--quick finds the changes {outside} and {found}, and runs {picked}"]
    return []


def main():
    """Exit status 0 if each case ends as it should."""
    tree.need("git")
    problems = (outcomes() + phases() + background() + summary() + tables()
                + schedule() + failed_part() + repeats() + changes() + cpu_time())
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
