#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Sizes: functions of at most 70 lines, 4 levels of nesting and 6 parameters; files of at most 800
lines, headers of 250 without their comments; lines of at most 100 columns, a tab counting for
eight. Prints a report of the tree with -v. The exceptions stand in size_exceptions.txt: that list
may only shrink, so an entry that is not needed any more, or whose figure could be lower, is a
problem too."""

import os
import re
import sys

import tree

FUNCTION_LINES, NESTING, PARAMETERS = 70, 4, 6
FILE_LINES, HEADER_LINES, COLUMNS = 800, 250, 100
# Lowered whenever an exception goes; never raised.
MAX_EXCEPTIONS = 2


class Report:
    """What was measured, and what is over its limit."""

    def __init__(self, exceptions):
        self.exceptions, self.used = exceptions, set()
        self.problems, self.functions, self.files = [], [], []

    def limit(self, where, what, value, limit):
        """Compares one figure with its limit, or with its exception."""
        key = (where, what)
        allowed = self.exceptions.get(key)
        if value <= limit:
            return
        if allowed is None or value > allowed:
            self.problems.append(f"{where}: {what} {value}, at most {allowed or limit}")
            return
        self.used.add(key)
        if value < allowed * 9 // 10:
            self.problems.append(f"size_exceptions.txt: {where}: {what} is only {value}: lower it")


def read_exceptions(root):
    """Lines 'WHERE WHAT FIGURE reason' of the list."""
    path = os.path.join(root, "tests/lint/size_exceptions.txt")
    entries = {}
    if os.path.exists(path):
        with open(path, encoding="utf-8") as f:
            for line in f:
                if line.strip() and not line.startswith("#"):
                    where, what, figure, _ = line.split(None, 3)
                    entries[(where, what)] = int(figure)
    return entries


def corosync_says(signature):
    """True for calls and callbacks of Corosync's libraries: their parameters are not our choice."""
    first = signature.parameters[0] if signature.parameters else ""
    return bool(re.match(r"c(pg|map|fg)_handle_t |(vote)?quorum_handle_t ", first))


def microhttpd_says(signature):
    """True for libmicrohttpd's request handler, which has eight parameters."""
    return len(signature.parameters) == 8 and "struct MHD_Connection" in signature.parameters[1]


def comment_lines(text):
    """How many lines hold a comment and nothing else."""
    return sum(bool(line.strip()) and not code.strip()
               for line, code in zip(text.split("\n"), tree.blank(text).split("\n")))


def measure_c(report, path, text):
    """One C file or header."""
    n = text.count("\n")
    report.files.append((n, path))
    if path.endswith(".h"):
        # A header holds the contracts, which the limit must not shorten.
        report.limit(path, "lines", n - comment_lines(text), HEADER_LINES)
    else:
        report.limit(path, "lines", n, FILE_LINES)
    for f in tree.functions(text):
        where = f"{path}:{f.signature.name}"
        report.functions.append((f.lines, where))
        report.limit(where, "function-lines", f.lines, FUNCTION_LINES)
        report.limit(where, "nesting", f.nesting, NESTING)
        if not corosync_says(f.signature) and not microhttpd_says(f.signature):
            report.limit(where, "parameters", len(f.signature.parameters), PARAMETERS)
    for _, signature, _ in tree.prototypes(text) if path.endswith(".h") else []:
        where = f"{path}:{signature.name}"
        report.limit(where, "parameters", len(signature.parameters), PARAMETERS)


def measure(root):
    """The whole tree. Installed headers copy Corosync's interfaces, whose parameters are theirs."""
    report = Report(read_exceptions(root))
    for path in tree.files(root, (".c", ".h", ".cc", ".py", ".sh", "meson.build")):
        text = tree.read(root, path)
        if path.endswith((".c", ".h")) and not path.startswith("ipc-shm/include/"):
            measure_c(report, path, text)
        elif path.endswith(".py"):
            report.limit(path, "lines", text.count("\n"), FILE_LINES)
        for number, line in enumerate(text.split("\n"), 1):
            width = len(line.expandtabs(8))
            if width > COLUMNS:
                report.problems.append(f"{path}:{number}: {width} columns, at most {COLUMNS}")
    for key in report.exceptions:
        if key not in report.used:
            report.problems.append(f"size_exceptions.txt: {key[0]}: not needed any more: remove it")
    if len(report.exceptions) > MAX_EXCEPTIONS:
        report.problems.append(f"size_exceptions.txt: more than {MAX_EXCEPTIONS} entries")
    return report


def percentile(values, p):
    """The value that p of 100 do not exceed."""
    values = sorted(values)
    return values[min(len(values) - 1, len(values) * p // 100)] if values else 0


def main():
    """Exit status 1 if something is too big."""
    parser = tree.root_option("sizes of functions and files")
    parser.add_argument("-v", action="store_true", help="the largest ten of each")
    args = parser.parse_args()
    report = measure(args.root)
    for title, rows in (("files", report.files), ("functions", report.functions)):
        sizes = [n for n, _ in rows]
        print(f"{title}: {len(rows)}, {sum(sizes)} lines; median {percentile(sizes, 50)}, "
              f"p90 {percentile(sizes, 90)}, largest {max(sizes, default=0)}")
        for n, where in sorted(rows, reverse=True)[:10] if args.v else []:
            print(f"  {n:5} {where}")
    return tree.finish("size", report.problems, f"{len(report.exceptions)} exceptions")


if __name__ == "__main__":
    sys.exit(main())
