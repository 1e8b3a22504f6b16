# SPDX-License-Identifier: BSD-3-Clause
"""Installs the Debian packages that the tests lack, builds below out/, runs the tests and prints a
report. docs/internals/testing.md describes the suites and how to add a test.

The exit status is 0 if nothing failed. With --full, or with CI=true in the environment, a check
that could not run also makes it 1. With CI=true, so does one that --deadline leaves out. One with
only the failures that tests/known_failures.txt lists neither passes nor fails.
"""

import argparse
import atexit
import datetime
import math
import os
import platform
import signal
import subprocess
import sys
import time

import history
import known
import quick
import suites
from builds import GCC, IS_CI, ROOT
from report import FAILED, KNOWN, LEFT_OUT, NOT_RUN, PASSED, PASSED_BEFORE, Report, Result
from session import Session

OTHER_TIERS = ("tests/run is the default tier, --quick less, --ci all that CI runs, --full the "
               "long forms; --list names the suites.")


def moment(text):
    """The time.time() that a text stands for."""
    done = subprocess.run(["date", "--date", text, "+%s"], capture_output=True, text=True,
                          check=False)
    # date takes a bare number for an hour of today, which nobody means.
    if done.returncode != 0 or not text.strip("0123456789 "):
        raise argparse.ArgumentTypeError(f"'{text}' is no time such as 17:30 or '+50 minutes'")
    return int(done.stdout)


def options():
    """The command line."""
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--quick", action="store_true",
                       help="an incremental build, unit, model, sim, and lints on changed files")
    which.add_argument("--ci", action="store_true", help="all suites that CI runs")
    which.add_argument("--suite", action="append", choices=list(suites.SUITES), metavar="NAME",
                       help="only this suite; may be repeated")
    parser.add_argument("--full", action="store_true",
                        help="the long forms; of every suite, unless some are selected")
    parser.add_argument("--resume", action="store_true",
                        help="with --full: skip what has already passed on this commit, or has "
                        "only known failures")
    parser.add_argument("--deadline", type=moment, default=math.inf, metavar="TIME",
                        help="begin no build or check after this time: 17:30, or '+50 minutes'")
    parser.add_argument("--stalls", type=int, nargs="?", const=1, metavar="SEED",
                        help="stop a random daemon of each script for 0.6 s about every 2 s")
    parser.add_argument("--list", action="store_true",
                        help="list the suites, with --full also where each was last done, and exit")
    parser.add_argument("--excuses", action="store_true",
                        help="build, print each failure that the tests tolerate, and exit")
    parser.add_argument("--no-install", action="store_true", help="do not install packages")
    parser.add_argument("--out", default=os.path.join(ROOT, "out"),
                        help="directory for builds and logs (default: out)")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)),
                        help="CPUs to use (default: all)")
    args = parser.parse_args()
    if args.jobs < 1:
        parser.error("--jobs must be at least 1")
    if args.quick and args.full:
        parser.error("--quick has no long form")
    if args.resume and (not args.full or args.stalls is not None):
        parser.error("--resume needs --full, and no --stalls: only such runs are recorded")
    if args.resume and history.clean_commit() is None:
        parser.error("--resume needs a clone without changes, as results belong to a commit; "
                     "see `git status`")
    args.out = os.path.abspath(args.out)
    return args


def selection(args):
    """The title of the run and its suites."""
    if args.quick:
        return "quick tier", quick.SUITES
    if args.suite:
        return "selected suites", [s for s in suites.SUITES.values() if s.name in args.suite]
    tiers = ("default", "ci", "full")[:2 if args.ci else 3 if args.full else 1]
    return f"{tiers[-1]} tier", [s for s in suites.SUITES.values() if s.tier in tiers]


def list_suites(args):
    """Prints them in their order."""
    earlier = history.History(args.out)
    for suite in suites.SUITES.values():
        commit, state = earlier.last_done(suite.name) or ("never", "")
        done = f"{commit:<9.8}{state:<8}" if args.full else ""
        print(f"{suite.name:<13}{suite.tier:<9}{done}{suite.summary}")


def print_excuses(args, report):
    """The known failures, then the classes and rates of the one simulator that has any."""
    session = Session(report, args.out, args.jobs, False)
    try:
        build = session.build(GCC)
    finally:
        session.close()
    if build is None:
        return 1
    for entry in known.read():
        share = f", in up to {entry.share:.0%} of its plays" if entry.share else ""
        report.write(f"{entry.program}: {entry.case}{share}: {entry.harm}")
    program = os.path.join(build, "tests", "sim", "sim_quorum")
    report.write(subprocess.check_output([program, "--excuses"], text=True).rstrip())
    return 0


def install_packages(selected, full):
    """Installs what these suites need, and returns the names of what is left out. Exits if apt
    fails."""
    groups = sorted({"build", "extra", "test"}.union(
        *(s.packages + (s.packages_full if full else ()) for s in selected)))
    script = os.path.join(ROOT, "tests", "install_packages.sh")
    if subprocess.run([script, *groups], check=False).returncode != 0:
        sys.exit("tests/run: packages are missing; --no-install runs the tests without them")
    return subprocess.check_output([script, "--missing", *groups], text=True).strip()


def circumstances():
    """When and on what the run takes place."""
    try:
        tree = subprocess.run(["git", "-C", ROOT, "describe", "--always", "--dirty"],
                              capture_output=True, text=True, check=False).stdout.strip()
    except FileNotFoundError:
        tree = ""
    now = datetime.datetime.now(datetime.timezone.utc)
    return (f"{now:%Y-%m-%d %H:%M UTC}, tree {tree or 'unknown'}, {os.cpu_count()} CPUs, "
            f"Linux {platform.release()}, {'root' if os.geteuid() == 0 else 'ordinary user'}")


def write_rest(args, report, earlier):
    """Says what other runs have done, and what is left for them."""
    if earlier and earlier.commit is None:
        report.write("The tree differs from its commit, so results were not recorded.")
    elif earlier:
        report.write(f"The results are recorded in {earlier.path}; "
                     f"{report.count(PASSED_BEFORE)} checks or suites had passed before.")
        for check in earlier.failures():
            report.write(f"FAILED EARLIER on this commit: {check}")
    if left := report.left_out():
        report.write("The deadline has left checks out. They count as "
                     f"{'not run' if IS_CI else 'neither passed nor failed'}. Run them with:")
        report.write("    ./tests/run" + " --full" * args.full
                     + " --resume" * bool(earlier and earlier.commit)
                     + "".join(f" --suite {name}" for name in suites.SUITES if name in left))


def run(args, title, selected, missing, report):
    """Runs the suites and writes the report; returns the exit status."""
    report.write(f"Coronet tests, {title}, {'long' if args.full else 'short'} forms: "
                 + ", ".join(s.name for s in selected))
    report.write(circumstances())
    if missing:
        # Without a library its tests are not even built, so nothing else would name them.
        report.add(Result("build", "none", "packages", NOT_RUN,
                          text=f"whatever needs these missing packages: {missing}"))
    if args.stalls is not None:
        report.write(f"Stalls are injected, with the seed {args.stalls}.")
        os.environ["CORONET_TEST_STALLS"] = str(args.stalls)
    started = time.monotonic()
    earlier = history.History(args.out) if args.full and args.stalls is None else None
    session = Session(report, args.out, args.jobs, args.full, args.deadline, earlier, args.resume)
    try:
        suites.run(session, selected)
    finally:
        session.close()
    report.write_summary(["build", *suites.SUITES])
    report.write(f"{time.monotonic() - started:.0f} s in all, and {sum(report.cpu.values()):.0f} s "
                 f"of CPU time; the report is in {report.file.name}")
    report.write(f"This run: {title}. {OTHER_TIERS}")
    write_rest(args, report, earlier)
    passed, failed, not_run = (report.count(state) for state in (PASSED, FAILED, NOT_RUN))
    if IS_CI:
        not_run += report.count(LEFT_OUT)
    strict = args.full or IS_CI
    if n_known := report.count(KNOWN):
        report.write(f"Checks with known failures, which count as neither: {n_known}")
    if not_run and strict:
        report.write("What did not run counts as a failure of this run.")
    report.write(f"{passed} passed, {failed} failed" + (f", {not_run} skipped" if not_run else ""))
    is_empty = not (passed or n_known or report.count(PASSED_BEFORE))
    return 1 if failed or (not_run and strict) or is_empty else 0


def interrupt_on_signals():
    """Makes SIGTERM and SIGHUP end the run as ^C does.

    Python runs a handler only in the main thread. After a stop and SIGCONT, the kernel may give the
    signal to another thread, and the main one would sleep until its check ends. So a timer wakes it
    every second."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:  # as it is under nohup
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 1, 1)
    atexit.register(signal.setitimer, signal.ITIMER_REAL, 0)  # SIGALRM would kill it while it exits


def main():
    """Exit status as in the text at the top."""
    args = options()
    if args.list:
        list_suites(args)
        return 0
    title, selected = selection(args)
    missing = "" if args.no_install else install_packages(selected, args.full)
    # Debian keeps ip, nft and the cluster's programs in sbin, which a user's PATH lacks.
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    interrupt_on_signals()
    path = os.path.join(args.out, "report.txt")
    try:
        os.makedirs(args.out, exist_ok=True)
        file = open(path, "w", encoding="utf-8")
    except OSError as e:
        sys.exit(f"tests/run: cannot write {path}: {e.strerror}; name another directory with --out")
    with file:
        try:
            if args.excuses:
                return print_excuses(args, Report(file))
            return run(args, title, selected, missing, Report(file))
        except KeyboardInterrupt:
            print("tests/run: interrupted", file=sys.stderr)
            return 130


if __name__ == "__main__":
    sys.exit(main())
