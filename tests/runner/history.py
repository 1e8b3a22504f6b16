# SPDX-License-Identifier: BSD-3-Clause
"""Remembers how each long form has ended on which commit, so that a later run can go on from there.

The file has a line for each result: the commit, the suite, the check and its state, between tabs.
A check is done if it has passed, or has only known failures. The check `all` stands for a whole
suite, which is done once all its checks are.
"""

import os
import subprocess
import threading

from builds import ROOT
from report import FAILED, KNOWN, PASSED

FILE = "long-forms.txt"
WHOLE = "all"
DONE = (PASSED, KNOWN)
UNFINISHED = "unfinished"


def clean_commit(root=ROOT):
    """The commit that is checked out; None if the tree differs from it, or is no clone."""
    try:
        head, changes = (subprocess.run(["git", "--no-optional-locks", "-C", root, *words],
                                        capture_output=True, text=True, check=True).stdout.strip()
                         for words in (["rev-parse", "HEAD"], ["status", "--porcelain"]))
    except (OSError, subprocess.CalledProcessError):
        return None
    return None if changes else head


class History:
    """What earlier runs have recorded, and the place where this one records."""

    def __init__(self, out, root=ROOT):
        self.path, self._root, self.commit = os.path.join(out, FILE), root, clean_commit(root)
        self._lock = threading.Lock()
        self._rows = []
        if os.path.exists(self.path):
            with open(self.path, encoding="utf-8", errors="replace") as f:
                rows = [tuple(line.rstrip("\n").split("\t")) for line in f]
            self._rows = [row for row in rows if len(row) == 4]
        self._last = {row[:3]: row[3] for row in self._rows}

    def done(self, suite):
        """{check: its state} of what a suite has done on this commit, before this run."""
        return {row[2]: state for row, state in self._last.items()
                if row[:2] == (self.commit, suite) and state in DONE}

    def last_done(self, suite):
        """(commit, state) with which the whole suite was last done, or None."""
        return next(((row[0], self._last[row[:3]]) for row in reversed(self._rows)
                     if row[1:3] == (suite, WHOLE) and self._last[row[:3]] in DONE), None)

    def failures(self):
        """The checks that have failed on this commit before this run. A later pass does not erase
        them, because a failure that comes and goes is often a bug."""
        return sorted({f"{suite}/{check}" for commit, suite, check, state in self._rows
                       if (commit, state) == (self.commit, FAILED) and check != WHOLE})

    def record(self, suite, check, state):
        """Appends a result, unless the tree has changed: it would then say nothing of the commit.
        After a check that does not pass, its suite is unfinished until it is recorded again."""
        with self._lock:
            if self.commit is None or clean_commit(self._root) != self.commit:
                self.commit = None
                return
            with open(self.path, "a", encoding="utf-8") as f:
                if state != PASSED and check != WHOLE:
                    print(self.commit, suite, WHOLE, UNFINISHED, sep="\t", file=f)
                print(self.commit, suite, check, state, sep="\t", file=f)
