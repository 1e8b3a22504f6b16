# SPDX-License-Identifier: BSD-3-Clause
"""The results of a test run, and the report that goes to the terminal and to a file."""

import collections
import dataclasses
import re
import threading

PASSED, FAILED, NOT_RUN = "passed", "failed", "not run"
# Only what tests/known_failures.txt lists has failed.
KNOWN = "known"
# Not begun: the deadline had come, or the check has passed in an earlier run. Neither is counted.
LEFT_OUT, PASSED_BEFORE = "left out", "passed before"
SHOWN_LINES = 40
# Of each failed check, again at the end of the run: a log that was cut keeps its end.
REPEATED_LINES = 15
# A run that is interrupted loses the checks in progress, so none should take longer [s].
PIECE_MAX = 3600


@dataclasses.dataclass
class Result:
    """One check. `text` is its output; if it could not run, the last line is the reason."""

    suite: str
    build: str
    name: str
    state: str
    seconds: float = 0.0
    text: str = ""

    def reason(self):
        """Why it could not run."""
        return (self.text.strip().splitlines() or ["no reason given"])[-1]

    def repeats(self):
        """The parts that checks.run_parts() has run once more, after a failure beside a stall."""
        return re.findall(r"(?m)^repeated: (.*)$", self.text)

    def void_plays(self):
        """`PART: cause` of each play that was void for a measured cause outside Coronet."""
        return re.findall(r"(?m)^void play: (.*)$", self.text)

    def describe(self, last=0):
        """A title line and the last lines of the text; all of them for 0."""
        title = (f"  {self.state.upper()} {self.suite}/{self.build}: {self.name} "
                 f"({self.seconds:.0f} s)")
        return self.quote(title, last)

    def quote(self, title, last):
        """This title and the last lines of the text; all of them for 0."""
        return "\n    | ".join([title, *self.text.strip().splitlines()[-last:]])


class Report:
    """Collects results from any thread."""

    def __init__(self, file):
        self.file = file
        self.results = []
        self.cpu = collections.Counter()  # (suite, build, command): CPU time [s]
        self._lock = threading.Lock()

    def write(self, text="", terminal=True):
        """Appends lines to the report."""
        with self._lock:
            if terminal:
                print(text, flush=True)
            print(text, file=self.file, flush=True)

    def add(self, result):
        """Records a result, and prints it at once if it failed or could not run."""
        self.results.append(result)
        if result.state in (FAILED, NOT_RUN):
            self.write(result.describe(SHOWN_LINES if result.state == FAILED else 1))

    def add_cpu(self, row, seconds):
        """Records CPU time of a command, or of all meson tests of a suite."""
        with self._lock:
            self.cpu[row] += seconds

    def count(self, state):
        """Number of results in this state."""
        return sum(r.state == state for r in self.results)

    def left_out(self):
        """{suite: the names of its checks that the deadline has left out}."""
        names = collections.defaultdict(list)
        for r in self.results:
            if r.state == LEFT_OUT:
                names[r.suite].append(r.name)
        return names

    def write_summary(self, order):
        """A table with a row per suite and build, then the checks that did not pass, and why."""
        groups = {}
        for r in sorted(self.results, key=lambda r: order.index(r.suite)):
            groups.setdefault((r.suite, r.build), []).append(r)
        row = "{:<14}{:<16}{:>8}{:>8}{:>7}{:>9}{:>10}{:>8}{:>8}"
        self.write()
        self.write(row.format("suite", "build", PASSED, FAILED, KNOWN, NOT_RUN, LEFT_OUT, "s",
                              "CPU s"))
        for (suite, build), results in groups.items():
            n = collections.Counter(r.state for r in results)
            cpu = sum(s for key, s in self.cpu.items() if key[:2] == (suite, build))
            self.write(row.format(suite, build, n[PASSED], n[FAILED], n[KNOWN], n[NOT_RUN],
                                  n[LEFT_OUT], round(sum(r.seconds for r in results)), round(cpu)))
        slowest = sorted(self.results, key=lambda r: -r.seconds)[:12]
        self.write("slowest: " + ", ".join(f"{r.suite}/{r.name} {r.seconds:.0f} s"
                                           for r in slowest))
        self.write("most CPU time: " + ", ".join(
            f"{suite}/{name} {s:.0f} s" for (suite, _, name), s in self.cpu.most_common(20)))
        if repeats := [f"{r.suite}/{r.name}: {part}" for r in self.results for part in r.repeats()]:
            self.write("\n    ".join([f"parts repeated after a stall: {len(repeats)}", *repeats]))
        if void := [f"{r.suite}/{r.name}: {play}" for r in self.results for play in r.void_plays()]:
            self.write("\n    ".join([f"void plays: {len(void)}", *void]))
        for suite, names in self.left_out().items():
            self.write(f"LEFT OUT {suite}: {', '.join(names)}")
        for r in self.results:
            if r.seconds > PIECE_MAX:
                self.write(f"TOO LONG {r.suite}/{r.build} {r.name}: over an hour, so split it")
            for harm in re.findall(r"(?m)^known failure: (.*)", r.text):
                self.write(f"KNOWN FAILURE {r.suite}/{r.build} {r.name}: {harm}")
            if r.state == FAILED:
                self.write(r.quote(f"FAILED {r.suite}/{r.build} {r.name}", REPEATED_LINES))
            elif r.state == NOT_RUN:
                self.write(f"NOT RUN {r.suite}/{r.build} {r.name}: {r.reason()}")
