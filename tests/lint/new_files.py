#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Lints every source file that exempt.txt does not list, tracked by git or not.

clang-tidy checks C files and headers, flake8 Python, mypy the Python outside tests/, shellcheck
shell scripts, and luacheck Lua. A file without a suffix is classified by its #! line. The files of
the release are listed in exempt.txt and are skipped, also when named.

Exit status: 0 clean, 1 findings, 77 a linter is not installed.
"""

import argparse
import collections
import concurrent.futures
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading

import exempt
import tidy_cache
import tree

SKIPPED = 77
LINTERS = ("clang-tidy", "flake8", "mypy", "shellcheck", "luacheck")
SUFFIXES = {".c": "c", ".h": "c", ".py": "python", ".sh": "shell", ".bash": "shell", ".lua": "lua"}
# The inputs of selftest.py are faulty on purpose.
FIXTURES = "tests/lint/bad/"
# Most of clang-tidy's time goes to the few functions that exhaust the static analyzer's limit of
# 225,000 steps.
SHORT_ANALYSIS = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=5000"]
# DPDK's headers include <immintrin.h>, which takes a third of the time of such a file. With this
# macro clang declares only the instructions that the flags allow.
FEWER_INTRINSICS = "-D__SCE__"
# A heap on transparent hugepages saves a tenth of clang-tidy's time.
LARGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216"}


def tree_files(root):
    """Every file that git does not ignore; without git, every file outside build directories."""
    listed = exempt.git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    if listed:
        return sorted(set(listed.split("\0")) - {""})
    found = []
    for base, dirs, names in os.walk(root):
        if "build.ninja" in names or os.path.relpath(base, root) in (".git", "out"):
            dirs.clear()
        else:
            found += [os.path.relpath(os.path.join(base, name), root) for name in names]
    return sorted(found)


def language(root, path):
    """The language of a file: c, python, shell or lua; None for any other."""
    if path.startswith(FIXTURES) or not os.path.isfile(os.path.join(root, path)):
        return None
    suffix = os.path.splitext(path)[1]
    if suffix in SUFFIXES:
        return SUFFIXES[suffix]
    with open(os.path.join(root, path), "rb") as f:
        first = f.readline(200)
    if re.match(rb"#!.*\bpython", first):
        return "python"
    return "shell" if re.match(rb"#!.*\b(ba|da)?sh\b", first) else None


class CompileFlags:
    """Preprocessor flags for clang-tidy, from the compilation database of a gcc or clang build."""

    def __init__(self, root, build):
        database = os.path.join(build, "compile_commands.json")
        if not os.path.exists(database):
            raise SystemExit(f"{database} is missing: run `meson setup {build}`, or pass --build")
        self.root = root
        with open(database, encoding="utf-8") as f:
            self.entries = {
                os.path.relpath(os.path.realpath(os.path.join(e["directory"], e["file"])), root): e
                for e in json.load(f) if e["file"].endswith(".c")}

    def _entry(self, path):
        """The file's own entry; for a header that of a file which includes it; else None."""
        if not path.endswith(".h"):
            return self.entries.get(path)
        for source, entry in self.entries.items():
            if f"-include {path}" in entry["command"] or (
                    os.path.isfile(os.path.join(self.root, source))
                    and f'#include "{path}"' in tree.read(self.root, source)):
                return entry
        return None

    def of(self, path):
        """Flags for one file. A file in no build gets those of a program outside the tree."""
        flags = ["-xc", "-std=gnu17", "-w", "-D_GNU_SOURCE"]
        entry = self._entry(path)
        words = iter(shlex.split(entry["command"]) if entry else [])
        for word in words:
            if word.startswith("-I"):
                flags.append("-I" + os.path.join(entry["directory"], word[2:]))
            elif word in ("-include", "-isystem"):
                flags += [word, next(words)]
            elif word.startswith(("-D", "-U", "-isystem", "-m")):
                flags.append(word)
        if "rte_config.h" in flags:
            flags.append(FEWER_INTRINSICS)
        return flags + ["-I" + self.root, "-I" + os.path.join(self.root, "ipc-shm/include")]


def commands(args, files):
    """(linter, path, command) for each check of the files, which map paths to languages."""
    flags = None
    for path, kind in files.items():
        if kind == "c" and "clang-tidy" in args.linter:
            flags = flags or CompileFlags(args.root, args.build)
            # A new header is checked as a file of its own, an old one not at all.
            yield "clang-tidy", path, ["--quiet", "--header-filter=^$", path, "--",
                                       *flags.of(path), *(SHORT_ANALYSIS if args.short else ())]
        if kind == "python" and "flake8" in args.linter:
            yield "flake8", path, [path]
        if kind == "python" and "mypy" in args.linter and not path.startswith("tests/"):
            yield "mypy", path, [path]
        if kind == "shell" and "shellcheck" in args.linter:
            yield "shellcheck", path, ["--external-sources", "--format=gcc", path]
        if kind == "lua" and "luacheck" in args.linter:
            yield "luacheck", path, ["--quiet", "--no-color", path]


def lint(root, cache, linter, path, arguments):
    """The findings of one linter in one file, or None."""
    if linter == "mypy":  # a cache for each thread: analysing the standard library takes seconds
        arguments = ["--cache-dir", os.path.join(cache, str(threading.get_ident())), *arguments]
    done = subprocess.run([linter, *arguments], cwd=root, stdin=subprocess.DEVNULL, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env={**LARGE_PAGES, **os.environ})
    if done.returncode == 0:
        return None
    return f"{path}: refused by {linter}\n{done.stdout.decode(errors='replace').rstrip()}"


def lint_and_keep(root, cache, passes, linter, path, arguments):
    """As lint(). passes: a tidy_cache.Cache, or None."""
    if passes is None or linter != "clang-tidy":
        return lint(root, cache, linter, path, arguments)
    findings = lint(root, cache, linter, path, passes.recording(arguments))
    if findings is None:
        passes.keep(path, arguments)
    return findings


def without_clean_python(root, cache, checks):
    """Python's linters are slow to start, so each first gets many files at once, and the checks of
    those that pass are dropped. mypy takes one folder at a time, in which modules' names differ."""
    batches = collections.defaultdict(list)
    for linter, path, _ in checks:
        if linter in ("flake8", "mypy"):
            batches[linter, os.path.dirname(path) if linter == "mypy" else ""].append(path)
    clean = set()
    for (linter, _), paths in batches.items():
        if lint(root, cache, linter, "", ["--jobs=1"] * (linter == "flake8") + paths) is None:
            clean.update((linter, path) for path in paths)
    return [check for check in checks if check[:2] not in clean]


def options():
    """The command line, with absolute paths."""
    parser = tree.root_option(__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("files", nargs="*", metavar="FILE", help="default: the whole tree")
    parser.add_argument("--build", help="a configured build directory (default: out/gcc)")
    parser.add_argument("--linter", action="append", choices=LINTERS, help="run only this one")
    parser.add_argument("--short", action="store_true",
                        help="limit the static analyzer to 5,000 steps for each function")
    parser.add_argument("--cache", metavar="DIR",
                        help="keep clang-tidy's passes there, and skip files that are unchanged")
    parser.add_argument("--record-moves", action="store_true",
                        help="add the renames that git detects to exempt.txt, and exit")
    args = parser.parse_args()
    for path in args.files:
        if not os.path.isfile(path):
            parser.error(f"{path}: no such file")
    args.root = os.path.realpath(args.root)
    args.files = [os.path.relpath(os.path.realpath(path), args.root) for path in args.files]
    args.build = os.path.abspath(args.build or os.path.join(args.root, "out", "gcc"))
    args.linter = args.linter or LINTERS
    return args


def main():
    """Exit status as in the text at the top."""
    args = options()
    if args.record_moves:
        exempt.record_moves(args.root)
        return 0
    missing = [linter for linter in args.linter if shutil.which(linter) is None]
    if missing:
        print("not installed: " + ", ".join(missing))
        return SKIPPED
    released = exempt.read(args.root)
    problems = exempt.problems(args.root, released)
    new = sorted(set(args.files or tree_files(args.root)) - set(released.values()))
    files = {path: language(args.root, path) for path in new}
    passes = None
    if args.cache and "clang-tidy" in args.linter:
        passes = tidy_cache.Cache(args.cache, args.root, tree_files(args.root))
    checks = list(commands(args, files))
    due = [check for check in checks
           if not (passes and check[0] == "clang-tidy" and passes.has_passed(check[2]))]
    with tempfile.TemporaryDirectory() as cache, \
            concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        problems += filter(None, pool.map(
            lambda check: lint_and_keep(args.root, cache, passes, *check),
            without_clean_python(args.root, cache, due)))
    counts = [f"{linter} {sum(check[0] == linter for check in checks)}" for linter in args.linter]
    counts += [f"{len(checks) - len(due)} unchanged"] * bool(passes)
    return tree.finish("new files", problems, ", ".join(counts))


if __name__ == "__main__":
    sys.exit(main())
