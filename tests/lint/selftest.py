#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""selftest.py LINT: shows that a lint can fail. Runs it on a copy of the small bad tree bad/LINT,
where it must find each planted fault and end with status 1."""

import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
SKIPPED = 77


def prepare_size(tree):
    """A function, a file and a header that are too long need not lie about in full length."""
    with open(os.path.join(tree, "rings/base/big.c"), "a", encoding="utf-8") as f:
        f.write("\ta++;\n" * 71 + "\treturn a;\n}\n" + "\n" * 730)
    with open(os.path.join(tree, "rings/base/big.h"), "w", encoding="utf-8") as f:
        f.write("/*\n * not counted\n */\n" + "int counted; /* too */\n" + "\n" * 250)
    os.makedirs(os.path.join(tree, "tests/lint"))
    with open(os.path.join(tree, "tests/lint/size_exceptions.txt"), "w", encoding="utf-8") as f:
        f.write("rings/base/gone.c lines 900 nobody remembers why\n")


def prepare_pure(tree):
    """Archives as a build makes them."""
    with open(os.path.join(tree, "compile"), "w", encoding="utf-8") as f:
        f.write("set -e; cc -c impure.c -o impure.o; ar rcs libimpure.a impure.o\n")
    subprocess.run(["sh", "compile"], cwd=tree, check=True)


def prepare_format(tree):
    """The rules of the real tree."""
    shutil.copy(os.path.join(ROOT, ".clang-format"), tree)


def prepare_tidy(tree):
    """The rules of the real tree, and what a build folder of clang says of its one file."""
    shutil.copy(os.path.join(ROOT, ".clang-tidy"), tree)
    with open(os.path.join(tree, "compile_commands.json"), "w", encoding="utf-8") as f:
        f.write(f'[{{"directory": "{tree}", "command": "clang -c careless.c", '
                f'"file": "careless.c"}}]\n')


def prepare_new_files(tree):
    """The rules of the real tree, and an exempt list with a file that was not released."""
    prepare_tidy(tree)
    for path in (".flake8", ".mypy.ini", "tests/.clang-tidy"):
        shutil.copy(os.path.join(ROOT, path), os.path.join(tree, path))
    os.makedirs(os.path.join(tree, "tests/lint"))
    with open(os.path.join(tree, "tests/lint/exempt.txt"), "w", encoding="utf-8") as f:
        f.write("tests/added.py\n")


# lint: arguments after the program ({} is the bad tree), preparation, what it must say.
CASES = {
    "layers.py": (["--root", "{}", "--keep-unused"], None, [
        "rings/base/up.h: rings/ring/spsc.h: rings/base does not know rings/ring",
        "rings/ring/spsc.h: dataplane/totem/totem.h: rings/ring does not know dataplane/totem",
        "dataplane/totem/totem.h: local.h: not by its full path",
        "dataplane/totem/totem.h: <stdio.h>: not in pure code",
        "rings/new/fresh.c: its folder is in no layer"]),
    "debian.py": (["--root", "{}", "--build", "{}"], None, [
        "changelog: version 1.0, but 1.1 in meson.build", "Build-Depends lacks libnew-dev",
        "no package takes usr/share/new", "usr/bin/tool is in one and two",
        "one.install: nothing is installed as usr/gone", "two.links: nothing is installed as"]),
    "pure.sh": (["{}/libimpure.a"], prepare_pure, ["impure.o calls malloc"]),
    "size.py": (["--root", "{}"], prepare_size, [
        "big.c:cn_big_params: parameters 7", "big.c:cn_big_deep: nesting 5",
        "big.c:cn_big_long: function-lines 72", r"big.c:\d+: 10\d columns",
        r"big.c: lines 8\d\d", "big.h: lines 251", "gone.c: not needed any more",
        "more than \\d+ entries|size: "]),
    "headers.sh": (["{}"], None, ["uint32_t", "only_c.h", "guard CN_LEANS_H is used by"]),
    "installed_headers.py": (["--root", "{}", "--build", "{}"], None, [
        "c99: .*CLOCK_MONOTONIC", r"c\+\+11: .*hides constructor"]),
    "format.sh": (["{}"], prepare_format, ["rings/crooked.c"]),
    "tidy.sh": (["{}"], prepare_tidy, ["core.NullDereference"]),
    "new_files.py": (["--root", "{}", "--build", "{}"], prepare_new_files, [
        "careless.c:.*core.NullDereference", "macro.h:.*bugprone-macro-parentheses",
        "unbuilt.c:.*bugprone-suspicious-string-compare", "style.py:.*F401",
        "mistyped:.*Incompatible types", "unquoted:.*SC2086", "unused.lua:.*unused variable",
        "the first column is not the list of release", "new files: 8 problems"]),
    "script_imports.py": (["--root", "{}"], None, [
        "borrower.py:3: test_lender", "borrower.py:4: test_other", "script imports: 2 problems"]),
    "mutant_hooks.py": (["--root", "{}"], None, [
        "hooks.c:7: new_hook is a hook", "outdated: edited.* has these lines 0",
        "ambiguous: hooked.* has these lines 2", "harmless: the edit changes",
        "renamed: rings/hooks.c has no function step", "mutants: 5 problems"]),
    "spdx.py": (["--root", "{}"], None, [
        "free.c: no license line", "mute.h: no paragraph", "terse.h: the first paragraph"]),
    "contracts.py": (["--root", "{}"], None, [
        "cn_vague_naked: lacks a doc comment", "cn_vague_silent: lacks @return",
        "cn_vague_anybody: lacks @role"]),
    "roles.py": (["--root", "{}"], None, [
        "role data reaches role control: cn_mixed_step -> cn_mixed_inner -> settle -> "
        "cn_mixed_reload",
        "role any reaches role data: cn_mixed_ask -> cn_mixed_step",
        "role control reaches role control at start: cn_mixed_reload -> cn_mixed_open",
        "role data reaches role control at start: cn_mixed_ops.poll -> on_poll -> cn_mixed_open",
        "role helper reaches role data: thread -> helper_main -> cn_mixed_step",
        "roles: 5 problems"]),
    "docs.py": (["--root", "{}"], None, [
        "nowhere.md leads nowhere", "#none: no such heading", "a path of one machine",
        "core.mystery has no help text",
        "a generated table is stale", "the ring of %u nodes is on fire",
        "there is no file d/gone.c", "main.c: there is no page", "001-unlisted.md is not in",
        "the section Nothing is empty", "more than 8 columns", "a row is too wide"]),
}


def main():
    """Exit status 0 if the lint complains as it should."""
    lint = sys.argv[1]
    arguments, prepare, expected = CASES[lint]
    with tempfile.TemporaryDirectory() as tmp:
        tree = os.path.join(tmp, "tree")
        shutil.copytree(os.path.join(HERE, "bad", lint.split(".", maxsplit=1)[0]), tree)
        if prepare:
            prepare(tree)
        done = subprocess.run([os.path.join(HERE, lint)] + [a.format(tree) for a in arguments],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    text = done.stdout.decode()
    print(text)
    if done.returncode == SKIPPED:
        return SKIPPED
    missing = [e for e in expected if not re.search(e, text)]
    for e in missing:
        print(f"selftest: {lint} did not say: {e}")
    if done.returncode != 1:
        print(f"selftest: {lint} ended with {done.returncode}, not 1")
    return 1 if missing or done.returncode != 1 else 0


if __name__ == "__main__":
    sys.exit(main())
