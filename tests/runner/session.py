# SPDX-License-Identifier: BSD-3-Clause
"""One test run: makes builds on demand, schedules checks and turns their outcome into results.

Whatever computes runs in the calling thread, one command after the other, each on all CPUs. Scripts
with real daemons mostly wait, so a pool runs several of them meanwhile. Then the guests run one at
a time. Once the pool has ended, checks without any timing use the CPU time that the others leave:
while meson configures, while a suite waits for its last test, and beside a guest. Checks that need
the machine to themselves run last. All this is one stage, and a run has several.
"""

import concurrent.futures
import enum
import functools
import json
import math
import os
import re
import shutil
import threading
import time

import builds
import known
from history import WHOLE
from processes import NICE, NICE_SPARE, Processes
from report import FAILED, KNOWN, LEFT_OUT, NOT_RUN, PASSED, PASSED_BEFORE, Result

SKIPPED = 77
# Limit of one command [s]; it only ends a hang.
TIMEOUT, TIMEOUT_FULL = 3600, 7200
# In CI, a short form that still runs so long after the deadline is ended, and fails [s]. Otherwise
# CI would stop the whole job, and the report would be lost.
GRACE = 60 if builds.IS_CI else math.inf
# A meson test's timeout, 30 s by default, also only ends a hang. On a busy host a test that
# computes for 10 s can take minutes.
MESON_TIMEOUT_FACTOR = 20
# The long forms of these meson suites take hours together, so each test is a command of its own.
ONE_BY_ONE = ("model", "sim", "fuzz", "libfuzzer")
KNOWN_BEFORE = f"known failure: in an earlier run on this commit; {known.FILE} has its harm"
SANITIZER_ENV = {
    "ASAN_OPTIONS": "detect_leaks=1:strict_string_checks=1:detect_stack_use_after_return=1",
    "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
    "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1",
}


class When(enum.Enum):
    """How a check is scheduled."""

    NOW = "in the calling thread"
    NOW_NICE = "in the calling thread, at a lower priority than the pool"
    POOL = "beside other checks"
    GUEST = "after the pool, one at a time"
    SPARE = "in the background, at a low priority, once the pool or the calling thread is done"
    ALONE = "after all others"


def _meson_result(suite, build, row):
    """A row of meson's JSON log as a Result."""
    state = {"OK": PASSED, "EXPECTEDFAIL": PASSED, "SKIP": NOT_RUN}.get(row["result"], FAILED)
    text = (row.get("stdout") or "") + (row.get("stderr") or "")
    skipped = re.findall(r"^\[  SKIPPED \] (\w+)$", text, re.M)
    if state == PASSED and skipped:
        why = "; ".join(sorted(set(re.findall(r"(?m)^NOT RUN: (.*)", text)))) or "no reason given"
        state, text = NOT_RUN, f"{', '.join(sorted(set(skipped)))}: {why}"
    if row["result"] == "TIMEOUT":
        text += "\ntimed out"
    return Result(suite, build.name, row["name"].split(" / ")[-1], state, row["duration"], text)


class Session:
    """The options and the state of one run.

    deadline: the time.time() from which no build or check begins. history: records the results.
    resume: skip what is done according to it."""

    def __init__(self, report, out, jobs, full, deadline=math.inf, history=None, resume=False):
        self.report, self.out, self.jobs, self.full = report, out, jobs, full
        self.deadline, self.history, self.resume = deadline, history, resume
        self.built = {}  # name of a build: its path, or None if it failed
        self.known = known.read()
        self._processes = Processes()
        self._pool = concurrent.futures.ThreadPoolExecutor(jobs + 1)
        self._spare = concurrent.futures.ThreadPoolExecutor(1)
        self._meson = concurrent.futures.ThreadPoolExecutor(jobs)
        self._futures = []
        self._spare_futures = []
        self._finishing = threading.Event()
        self._closed = False
        self._later = {When.GUEST: [], When.ALONE: []}

    def _execute(self, row, command, long=False, nice=0, **variables):
        """(exit status or None, output) of a command in the environment of the tests. Its CPU time
        counts for this row of the report: (suite, name of the build, name of the check)."""
        env = {"CORONET_VM_CACHE": os.path.join(self.out, "vm"),
               "CORONET_COMPAT_CACHE": os.path.join(self.out, "compat"),
               "PYTHONPYCACHEPREFIX": os.path.join(self.out, "pycache"),
               "C_INCLUDE_PATH": os.path.join(builds.ROOT, "tests", "runner", "include"),
               **SANITIZER_ENV, **os.environ, **variables}
        # Python's bytecode is kept below out/, or each script would compile its modules twice.
        env.pop("PYTHONDONTWRITEBYTECODE", None)
        env.pop("CORONET_TEST_FULL", None)
        if long:
            env["CORONET_TEST_FULL"] = "1"
        limit = TIMEOUT_FULL if self.full else min(TIMEOUT, self.deadline + GRACE - time.time())
        status, output, cpu = self._processes.run(command, env, limit, nice)
        self.report.add_cpu(row, cpu)
        return status, output

    def _nice(self):
        """Niceness of a command that computes beside the pool. With the pool idle, a low priority
        would only starve the run on a busy machine."""
        return 0 if all(future.done() for future in self._futures) else NICE

    def is_late(self):
        """Whether the deadline has come."""
        return time.time() >= self.deadline

    def skip_if_done(self, suite, key=WHOLE):
        """Whether a check, or the whole suite, need not run again. If so, this reports how it has
        ended before, so that a known failure is in every report and never counts as a pass."""
        done = self.history.done(suite) if self.resume else {}
        if key not in done:
            return False
        known = [k for k, state in done.items() if state == KNOWN and k != WHOLE]
        for each in (known if key == WHOLE else []) or [key]:
            build, _, name = each.partition("/") if each != WHOLE else ("none", "", WHOLE)
            self.report.add(Result(suite, build, name, KNOWN, text=KNOWN_BEFORE)
                            if each in known else Result(suite, build, name, PASSED_BEFORE))
        return True

    def _add(self, result, key):
        """Reports and records the result of a check. key: names the check within its suite. One
        that an interruption has ended has not failed, so it has no result."""
        if self._closed:
            return
        self.report.add(result)
        if self.history:
            self.history.record(result.suite, key, result.state)

    def build(self, build):
        """Path of a build, which the first call makes; None if that failed, or it is too late."""
        if build.name in self.built or self.is_late():
            return self.built.get(build.name)
        path = os.path.join(self.out, build.folder or build.name)
        self.report.write(f"  building {os.path.relpath(path)} ...")
        started = time.monotonic()
        state, text = self._compile(build, path)
        self.built[build.name] = path if state == PASSED else None
        self.report.add(Result("build", build.name, build.name, state, time.monotonic() - started,
                               text))
        return self.built[build.name]

    def _compile(self, build, path):
        """Configures and compiles; (state, output of the step that failed)."""
        if shutil.which(build.compiler) is None:
            return NOT_RUN, f"{build.compiler} is not installed"
        compilers = {"CC": build.compiler, "CXX": {"gcc": "g++"}.get(build.compiler, "clang++")}
        row = ("build", build.name, build.name)
        command = ["meson", "setup", path, builds.ROOT, *build.options]
        exists = os.path.exists(os.path.join(path, "build.ninja"))
        if exists:
            command.append("--reconfigure")
        elif os.path.isdir(path):
            shutil.rmtree(path)  # an earlier setup was interrupted
        status, output = (0, "") if exists and build.incremental else self._execute(
            row, command, nice=self._nice(), **compilers)
        if status == 0:
            targets = builds.targets(path, build)
            command = ["ninja", "-C", path, "--quiet", "-k", "10", "-j", str(self.jobs), *targets]
            status, output = self._execute(row, command, nice=self._nice(), **compilers)
        if status == 0 and "warning:" in output:
            self.report.write(output.rstrip())
        return (PASSED, "") if status == 0 else (FAILED, " ".join(command) + "\n" + output)

    def require(self, suite, build, name):
        """As build(); if the build is missing, the named check counts as not run, or left out."""
        path = self.build(build)
        if path is None:
            state = NOT_RUN if build.name in self.built else LEFT_OUT
            self.report.add(Result(suite, build.name, name, state,
                                   text=f"the {build.name} build is missing"))
        return path

    def meson(self, suite, build, meson_suite, only=None, long=True, **variables):
        """Runs a suite of meson tests now. only: a pattern for their names. long: with --full, in
        their long form. variables: for their environment."""
        path = self.require(suite, build, f"all of {meson_suite}")
        if path is None:
            return
        names = builds.test_names(path, meson_suite, only)
        if not names:
            self.report.add(Result(suite, build.name, f"all of {meson_suite}", NOT_RUN,
                                   text="they are not built: libcmocka-dev is missing"))
            return
        names = [name for name in names
                 if not self.skip_if_done(suite, f"{build.name}/{meson_suite}/{name}")]
        long = self.full and long
        run = functools.partial(self._meson_tests, suite, build, meson_suite, long, variables)
        if long and meson_suite in ONE_BY_ONE:
            list(self._meson.map(run, ([name] for name in names)))
        elif names:
            run(names)

    def _meson_tests(self, suite, build, meson_suite, long, variables, names):
        title = names[0] if len(names) == 1 else f"{len(names)} {meson_suite} tests"
        if self.is_late():
            self.report.add(Result(suite, build.name, title, LEFT_OUT))
            return
        self.report.write(f"  {suite}/{build.name}: {title} ...")
        path = self.built[build.name]
        base = f"run-{suite}-{meson_suite}" + (f"-{title}" if len(names) == 1 else "")
        log = os.path.join(path, "meson-logs", base + ".json")
        if os.path.exists(log):
            os.remove(log)
        scale = build.slowdown * MESON_TIMEOUT_FACTOR
        _, output = self._execute(
            (suite, build.name, f"all of {meson_suite}"),
            [*build.prefix(), "meson", "test", "-C", path, "--no-rebuild", "--logbase", base,
             "-t", str(scale), "--num-processes", str(self.jobs), "--suite", meson_suite, *names],
            long=long, **variables)
        rows = []
        if os.path.exists(log):
            with open(log, encoding="utf-8", errors="replace") as f:
                rows = [json.loads(line) for line in f if line.strip()]
        # A row's own command begins with the wrapper of meson's test setup, and not the program.
        commands = {test["name"]: test["cmd"] for test in builds.introspect(path, "tests")}
        for row in rows:
            result = _meson_result(suite, build, row)
            result = known.judge(self.known, result, commands.get(result.name, row["command"]),
                                 row["returncode"])
            self._add(result, f"{build.name}/{meson_suite}/{result.name}")
        if len(rows) < len(names):
            self.report.add(Result(suite, build.name,
                                   f"{len(names) - len(rows)} tests left no result", FAILED,
                                   text=output))

    def check(self, suite, build, name, command, when=When.NOW):
        """Schedules a command as one check: exit status 0 is passed, 77 not run, all else failed.
        A command with the argument --full is a long form."""
        run = functools.partial(self._check, suite, build, name, command)
        if when is When.GUEST and self.full:
            when = When.ALONE  # the long forms report latencies
        if when in self._later:
            self._later[when].append(run)
        elif when is When.POOL:
            self._futures.append(self._pool.submit(run))
        elif when is When.SPARE:
            self._spare_futures.append(self._spare.submit(self._run_spare, run))
        else:
            run(self._nice() if when is When.NOW_NICE else 0)

    def _run_spare(self, run):
        """While both the pool and the calling thread work, they leave no CPU time."""
        while self._nice() and not self._finishing.wait(1):
            pass
        run(NICE_SPARE)

    def _check(self, suite, build, name, command, nice=0):
        key = f"{build.name}/{name}"
        if self.skip_if_done(suite, key):
            return
        if self.is_late():
            self.report.add(Result(suite, build.name, name, LEFT_OUT))
            return
        self.report.write(f"  {suite}/{build.name}: {name} ...")
        started = time.monotonic()
        stem = f"{suite}-{build.name}-{name}".replace("/", "-")
        kept = os.path.join(self.out, "failed", stem)
        shutil.rmtree(kept, ignore_errors=True)
        status, output = self._execute((suite, build.name, name), [*build.prefix(), *command],
                                       "--full" in command, nice, CORONET_TEST_KEEP=kept,
                                       **known.environment(self.known, build.name, command))
        with open(os.path.join(self.out, stem + ".log"), "w", encoding="utf-8") as f:
            f.write(output)
        state = {0: PASSED, SKIPPED: NOT_RUN}.get(status, FAILED)
        result = Result(suite, build.name, name, state, time.monotonic() - started, output)
        result = known.judge(self.known, result, command, status)
        if result.state == FAILED and os.path.isdir(kept):
            result.text = f"{result.text.rstrip()}\nits files are in {kept}"
        if result.state == PASSED:
            self.report.write(result.describe() if self.full else result.describe().split("\n")[0],
                              terminal=False)
        self._add(result, key)

    def wait_for_pool(self):
        """Waits until the scripts that run beside others have ended."""
        self._finishing.set()
        for future in self._futures:
            future.result()

    def finish(self, last=True):
        """Ends a stage: waits for the pool, then runs the checks that were put off. Spare checks go
        on beside the next stage, unless a check needs the machine to itself."""
        self.wait_for_pool()
        guests, alone = self._later[When.GUEST], self._later[When.ALONE]
        while guests:
            guests.pop(0)()
        for future in self._spare_futures if last or alone else ():
            future.result()
        while alone:
            alone.pop(0)()
        self._finishing.clear()

    def close(self):
        """Ends whatever still runs or waits for its turn."""
        self._closed = True
        self._finishing.set()
        for pool in (self._pool, self._spare, self._meson):
            pool.shutdown(wait=False, cancel_futures=True)
        self._processes.stop_all()
        for pool in (self._pool, self._spare, self._meson):
            pool.shutdown()
