#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that an entry of tests/known_failures.txt excuses its own failure and no other, and that it
fails a check in which it passes."""

import io
import pathlib
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TESTS / "runner"))

import builds  # noqa: E402
import known  # noqa: E402
import session  # noqa: E402
from report import FAILED, KNOWN, NOT_RUN, PASSED, Report  # noqa: E402

ENTRIES = """
[sim: 7]
fails: D1: .*
harm: a pause
[test_it.py: size 3: a, b]
fails: late.*
harm: a pause
only: gcc, long
"""
SIMULATOR = '#!/bin/sh\nprintf "$1"; exit $2\n'
# Its first two arguments are the code of its parts.
SCRIPT = f"""#!{sys.executable} -B
import atexit, sys
sys.path.insert(0, "{TESTS}/integration")
from checks import *
run_parts([("size 3: a, b", lambda: exec(sys.argv[1])), ("other", lambda: exec(sys.argv[2]))])
"""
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


def main():
    """Exit status 0 if each case ends as it should."""
    report = Report(io.StringIO())
    with tempfile.TemporaryDirectory() as tmp:
        for name, text in (("entries", ENTRIES), ("sim", SIMULATOR), ("test_it.py", SCRIPT)):
            pathlib.Path(tmp, name).write_text(text)
            pathlib.Path(tmp, name).chmod(0o755)
        run = session.Session(report, tmp, jobs=1, full=False)
        run.known = known.read(f"{tmp}/entries")
        for _, program, *words in CASES:
            run.check("sim", builds.GCC, program, [f"{tmp}/{program}", *words])
        run.close()
    report.write_summary(["sim"])
    problems = [f"{case} ends as {result.state}"
                for case, result in zip(CASES, report.results, strict=True)
                if result.state != case[0]]
    if "KNOWN FAILURE sim/gcc sim: 7: a pause" not in report.file.getvalue():
        problems.append("the summary lacks the harm")
    problems += [f"{known.FILE} names {e.program}, which does not exist" for e in known.read()
                 if not e.is_seed() and not (TESTS / e.program).exists()]
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    main()
