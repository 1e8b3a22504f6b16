#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every header that a build installs compiles without a warning as the only include of a user's
file: in each strict standard of C and C++, and without a feature-test macro."""

import json
import os
import subprocess
import sys
import tempfile

import tree

WARNINGS = ["-Wall", "-Wextra", "-Wshadow", "-Wundef", "-pedantic", "-Werror"]
# Compiler, suffix, standards.
LANGUAGES = [(os.environ.get("CC", "gcc"), "c", ("c99", "c11", "c17")),
             (os.environ.get("CXX", "g++"), "cc", ("c++11", "c++14", "c++17", "c++20"))]


def stage(root, build, folder):
    """Links the installed headers into `folder`; returns their names in an #include."""
    names = []
    for source, target in json.loads(tree.read(build, "meson-info/intro-installed.json")).items():
        if target.endswith(".h") and "/include/coronet/" in target:
            names.append(target.split("/include/coronet/", 1)[1])
            link = os.path.join(folder, names[-1])
            os.makedirs(os.path.dirname(link), exist_ok=True)
            os.symlink(os.path.join(os.path.abspath(root), source), link)
    return sorted(names)


def compile_all(folder, names):
    """The compilers' complaints, each with the first standard that has it."""
    problems = {}
    for compiler, suffix, standards in LANGUAGES:
        users = [f"{name.replace('/', '_')}.{suffix}" for name in names]
        for name, user in zip(names, users):
            with open(os.path.join(folder, user), "w", encoding="ascii") as f:
                f.write(f"#include <{name}>\nextern int not_empty;\n")
        for standard in standards:
            done = subprocess.run([*compiler.split(), f"-std={standard}", "-fsyntax-only", "-I.",
                                   *WARNINGS, *users], cwd=folder, capture_output=True, text=True,
                                  check=False)
            errors = [line for line in done.stderr.splitlines() if "error: " in line]
            for line in errors or [done.stderr] * (done.returncode != 0):
                problems.setdefault(line, standard)
    return [f"{standard}: {line}" for line, standard in problems.items()]


def main():
    """Exit status 1 if a header does not compile."""
    parser = tree.root_option("the installed headers")
    parser.add_argument("--build", required=True, help="a configured build directory")
    args = parser.parse_args()
    tree.need("c++")
    with tempfile.TemporaryDirectory() as folder:
        names = stage(args.root, args.build, folder)
        problems = compile_all(folder, names) if names else ["the build installs no header"]
    return tree.finish("installed headers", problems, f"{len(names)} headers")


if __name__ == "__main__":
    sys.exit(main())
