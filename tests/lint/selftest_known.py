#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that an entry of tests/known_failures.txt excuses its own failure and no other, and that it
fails a check in which it passes. Shows that a planted fault also fails a part that is listed with
`sometimes`, that can be void, or that meets stalls."""

import collections
import contextlib
import io
import pathlib
import sys
import tempfile
from unittest import mock

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path[:0] = str(TESTS / "runner"), str(TESTS / "integration/lib")

import builds  # noqa: E402
import checks  # noqa: E402
import known  # noqa: E402
import session  # noqa: E402
import shares  # noqa: E402
from report import FAILED, KNOWN, NOT_RUN, PASSED, Report  # noqa: E402

ENTRIES = """
[sim: 7]
fails: D1: .*
harm: a pause
[test_it.py: size 3: a, b]
fails: late.*
harm: a pause
only: gcc, long
[test_plays.py: size *: a [b]]
fails: late|unsafe.*
sometimes: 25 %
harm: a delay
"""
SIMULATOR = '#!/bin/sh\nprintf "$1"; exit $2\n'
# Its first two arguments are the code of its parts.
SCRIPT = f"""#!{sys.executable} -S
import atexit, sys
sys.path.insert(0, "{TESTS}/integration/lib")
from checks import *
run_parts([("size 3: a, b", lambda: exec(sys.argv[1])), ("other", lambda: exec(sys.argv[2]))])
"""
# Each letter of its first argument is what one play of its part does, and the last is repeated.
PLAYS_SCRIPT = f"""#!{sys.executable} -S
import sys
sys.path.insert(0, "{TESTS}/integration/lib")
from checks import *
letters = list(sys.argv[1])

def play():
    letter = letters.pop(0) if letters[1:] else letters[0]
    print("plays", letter)
    met_stalls([0.7] * (letter in "MU"), [0.6] * (letter == "i"))
    if letter in "VN":
        Unsafe("a write is lost, and a later exception replaces this one")
    if letter != ".":
        kind = dict(u=Unsafe, U=Unsafe, v=Void, V=Void, N=NotRun).get(letter, Failed)
        raise kind(dict(l="late", v="a cause").get(letter, "wrong"))

run_parts([(sys.argv[2], play)])
"""
LISTED = "size 3: a [b]"
# The result, the letters, and how many plays there are. `.` passes, `l` fails as listed and `w` in
# another way; `i` does so beside an injected stall, and `M` beside a measured one. `u` is unsafe,
# and `U` is so beside a measured stall. `v` is void. `V` and `N` are unsafe first, and then void or
# not run.
PLAYS = (
    (PASSED, ".", 1), (KNOWN, "l.", 4), (KNOWN, "lvl.", 9), (FAILED, "l", 12), (FAILED, "w.", 1),
    (FAILED, "lll.lll.lll.lll.", 15), (FAILED, "l.w.", 3), (FAILED, "u.", 1), (FAILED, "l.u.", 3),
    (PASSED, "vvv.", 4), (NOT_RUN, "v", 4), (NOT_RUN, "lv", 5), (FAILED, "vw.", 2),
    (FAILED, "V.", 1), (FAILED, "N.", 1),
    (PASSED, "M.", 2), (FAILED, "MM.", 2), (FAILED, "i.", 1), (FAILED, "U.", 1),
)
SEVEN, TOTAL = "violated: D1: seed 7: x\n", "FAILED: 9 seeds, %d failures\n"
LATE, LACKS = "raise Failed('late')", "raise NotRun('no disk')"
CASES = (
    (KNOWN, "sim", SEVEN + TOTAL % 1, "1"),
    (KNOWN, "sim", "violated: D1: x\n", "1", "--seed", "7"),
    (PASSED, "sim", "ok", "0"),
    (FAILED, "sim", "ok", "0", "--seed", "7"),
    (FAILED, "sim", SEVEN, "134", "--seed", "7"),
    (FAILED, "sim", SEVEN + "violated: D2: seed 7: x\n" + TOTAL % 1, "1"),
    (FAILED, "sim", SEVEN + "violated: D1: seed 77: x\n" + TOTAL % 2, "1"),
    (FAILED, "sim", SEVEN + "MISSING: 0 kills\n" + TOTAL % 2, "1"),
    (FAILED, "sim", SEVEN + TOTAL % 1 + "a leak\n", "1"),
    (KNOWN, "test_it.py", LATE, "", "--full"),
    (PASSED, "test_it.py", "", ""),
    (FAILED, "test_it.py", LATE, ""),
    (FAILED, "test_it.py", "", "", "--full"),
    (FAILED, "test_it.py", "", LACKS, "--full"),
    (FAILED, "test_it.py", LATE, LATE, "--full"),
    (FAILED, "test_it.py", LATE, "sys.exit(1)", "--full"),
    (FAILED, "test_it.py", LATE, "atexit.register(print, 'a crash')", "--full"),
    (FAILED, "test_it.py", "raise Failed('wrong')", "", "--full"),
    (FAILED, "test_it.py", "raise Unsafe('late, and lost')", "", "--full"),
    (NOT_RUN, "test_it.py", LATE, LACKS, "--full"),
    (NOT_RUN, "test_it.py", LACKS, "", "--full"),
)


def results_of(commands):
    """The report of these commands, each a program's name and its arguments."""
    report = Report(io.StringIO())
    with tempfile.TemporaryDirectory() as tmp:
        for name, text in (("entries", ENTRIES), ("sim", SIMULATOR), ("test_it.py", SCRIPT),
                           ("test_plays.py", PLAYS_SCRIPT)):
            pathlib.Path(tmp, name).write_text(text)
            pathlib.Path(tmp, name).chmod(0o755)
        run = session.Session(report, tmp, jobs=1, full=False)
        run.known = known.read(f"{tmp}/entries")
        for program, *words in commands:
            run.check("sim", builds.GCC, program, [f"{tmp}/{program}", *words])
        run.close()
    report.write_summary(["sim"])
    return report


def entries():
    report = results_of(case[1:] for case in CASES)
    problems = [f"{case} ends as {result.state}"
                for case, result in zip(CASES, report.results, strict=True)
                if result.state != case[0]]
    if "KNOWN FAILURE sim/gcc sim: 7: a pause" not in report.file.getvalue():
        problems.append("the summary lacks the harm")
    return problems + [f"{known.FILE} names {e.program}, which does not exist" for e in known.read()
                       if not e.is_seed() and not (TESTS / e.program).exists()]


def plays():
    cases = [(*case, LISTED) for case in PLAYS] + [(FAILED, "l.", 1, "size 3: a b")]
    report = results_of(("test_plays.py", letters, name) for _, letters, _, name in cases)
    ends = [(result.state, result.text.count("\nplays ") + 1) for result in report.results]
    problems = [f"the plays {letters} of `{name}` end as {end}"
                for (state, letters, count, name), end in zip(cases, ends, strict=True)
                if end != (state, count)]
    return problems + [f"the summary lacks `{line}`" for line in (
        f"test_plays.py: {LISTED}, in 1 of 4 plays (listed: 25%): a delay",
        f"    sim/test_plays.py: {LISTED}: a cause") if line not in report.file.getvalue()]


def same_stalls():
    """The repeat after a measured stall gets the same injected stalls, and evades none."""
    def part():
        checks.met_stalls([0.7], [])
        raise checks.Failed("late")

    with mock.patch.object(checks, "host_stalls") as stalls, mock.patch("os.getpid", lambda: 1), \
            mock.patch.dict("os.environ", {"SEED": "7"}), contextlib.suppress(SystemExit), \
            contextlib.redirect_stdout(io.StringIO()):
        stalls.VARIABLE, stalls.Injector.return_value.since.return_value = "SEED", [0.6]
        checks.run_parts([("a", part)])
    seeds = [call.args[0] for call in stalls.Injector.call_args_list]
    return [] if seeds == ["7 a"] * 2 else [f"the plays are stalled with the seeds {seeds}"]


def alarm(share, rate):
    """The probability that a part that fails at this rate is judged to exceed its share."""
    undecided, total = {1: rate}, 0
    for played in range(1, shares.PLAYS_MAX + 1):
        following = collections.Counter()
        for failed, chance in undecided.items():
            verdict = shares.is_within(share, failed, played)
            total += chance * (verdict is False)
            if verdict is None:
                following.update({failed: chance * (1 - rate), failed + 1: chance * rate})
        undecided = following
    return float("nan") if undecided else total


def thresholds():
    """At each share that an entry may have, that rate passes almost always, and a permanent failure
    never does. Other shares are refused."""
    problems = [f"{share:.0%} gives the alarms {alarm(share, share)} and {alarm(share, 1)}"
                for share in (percent / 100 for percent in range(1, known.PERCENT_MAX + 1))
                if not (alarm(share, share) < 0.001 and alarm(share, 1) == 1)]
    for title, share in (("a.py: b", "71 %"), ("a.py: b", "0 %"), ("a.py: b", "half"),
                         ("sim: 7", "10 %")):
        with tempfile.NamedTemporaryFile("w") as file, contextlib.suppress(SystemExit):
            print(f"[{title}]\nfails: x\nharm: y\nsometimes: {share}", file=file, flush=True)
            problems.append(f"this is accepted: {known.read(file.name)}")
    return problems


if __name__ == "__main__":
    sys.exit("\n".join(entries() + plays() + same_stalls() + thresholds()) or 0)
