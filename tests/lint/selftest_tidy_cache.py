#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that `new_files.py --cache` skips an unchanged file, and checks it again after any change
that could alter the findings."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
SKIPPED = 77
CHECKS = "WarningsAsErrors: '*'\nChecks: -*,clang-analyzer-core.*"
SOURCE = '#include "zero.h"\nint f(int a) { if (a) return 1; return a / (1 - FORCED - ZERO); }\n'


def database(root, flags=""):
    return json.dumps([{"directory": str(root), "file": "sub/a.c",
                        "command": f"cc -Iinclude -include forced.h {flags} -c sub/a.c"}])


def lint(root):
    done = subprocess.run([HERE / "new_files.py", "--root", root, "--build", root, "--cache",
                           root / "out", "--linter", "clang-tidy", root / "sub/a.c"],
                          stdout=subprocess.PIPE, text=True, check=False)
    return "refused" if done.returncode else "skipped" if "1 unchanged" in done.stdout else "passed"


def main():
    """Exit status 0 if each change is seen."""
    if shutil.which("clang-tidy") is None:
        print("clang-tidy is not installed")
        return SKIPPED
    problems = []
    with tempfile.TemporaryDirectory(" with spaces") as tmp:
        root = pathlib.Path(tmp).resolve()
        sound = {"sub/a.c": SOURCE, "include/zero.h": "#ifndef ZERO\n#define ZERO 0\n#endif\n",
                 "include/forced.h": "#define FORCED 0\n", ".clang-tidy": CHECKS,
                 "compile_commands.json": database(root),
                 "tests/lint/exempt.txt": (HERE / "exempt.txt").read_text()}
        for name, text in sound.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        if (ended := [lint(root), lint(root)]) != ["passed", "skipped"]:
            problems.append(f"an unchanged file is {ended}")
        for name, text in (("sub/a.c", SOURCE.replace("1 - ", "")),
                           ("include/zero.h", "#define ZERO 1\n"),
                           ("include/forced.h", "#define FORCED 1\n"),
                           ("sub/zero.h", "#define ZERO 1\n"),
                           (".clang-tidy", CHECKS + ",readability-braces-*"),
                           ("sub/.clang-tidy", CHECKS + ",readability-braces-*"),
                           ("compile_commands.json", database(root, "-DZERO=1"))):
            (root / name).write_text(text)
            ended = [lint(root), lint(root)]
            if name in sound:
                (root / name).write_text(sound[name])
            else:
                (root / name).unlink()
            if [*ended, lint(root)] != ["refused", "refused", "skipped"]:
                problems.append(f"after a change of {name} the file is {ended}")
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
