#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Bash completion offers exactly the commands, modes and options that each program's --help names,
and knows which options take a value."""

import os
import re
import subprocess

import harness  # noqa: F401
import isolate
import vsrun

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SCRIPT = "apps/completion/coronet.bash"
# Calls the function that is registered for $1, as bash does for the last of the words.
COMPLETE = """
source "$0"
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
read -ra spec < <(complete -p "$1")
"${spec[2]}"
printf '%s\\n' "${COMPREPLY[@]}"
"""
OPTION = r"(?<![\w-])(--[a-z][a-z-]*|-[a-zA-Z]\b)"


def offered(*words):
    done = subprocess.run(["bash", "-c", COMPLETE, os.path.join(ROOT, SCRIPT), *words],
                          cwd=isolate.directory(), capture_output=True, text=True, check=True)
    if done.stderr:
        raise vsrun.Failed(f"{words}: {done.stderr}")
    return set(done.stdout.splitlines()) - {""}


def expect(words, wanted):
    got, wanted = offered(*words), set(wanted)
    if got != wanted:
        raise vsrun.Failed(f"{SCRIPT}, after {' '.join(words)!r}: lacks {sorted(wanted - got)}, "
                           f"and offers {sorted(got - wanted)} too many")


def usage(args, program, *argv):
    return subprocess.run([os.path.join(args.build, "apps", program), *argv, "--help"],
                          capture_output=True, text=True, check=True).stdout


def options(words, text):
    """All options of the help text are offered; after one that takes a value, none is."""
    expect([*words, "-"], {*re.findall(OPTION, text), "--help"})
    for short, name in re.findall(rf"(?:(-\w), )?{OPTION}[ =][A-Z]+\b", text):
        for option in filter(None, (short, name)):
            expect([*words, option, "-"], ())


def coronet(args):
    commands = re.findall(r"(?m)^  ([a-z-]+) ", usage(args, "coronet/coronet"))
    expect(["coronet", ""], commands)
    expect(["coronet", "help", ""], commands)
    for command in commands:
        text = usage(args, "coronet/coronet", command)
        options(["coronet", command], text)
        verbs = re.findall(rf"(?m)^(?:usage:)? +coronet {command} ([a-z][a-z-]*)\b", text)
        if verbs:
            expect(["coronet", command, ""], verbs)
    named = re.search(r"--transport NAME +(.*) \(", usage(args, "coronet/coronet", "init"))[1]
    expect(["coronet", "init", "--transport", ""], re.split(", | or ", named))
    return f"{len(commands)} commands"


def coronetd(args):
    options(["coronetd"], usage(args, "coronetd/coronetd"))


def bench(args):
    text = usage(args, "bench/coronet-bench")
    options(["coronet-bench", "rate"], text)
    options(["coronet-bench", "suite"], usage(args, "bench/coronet-bench", "suite"))
    expect(["coronet-bench", ""], re.findall(r"(?m)^  ([a-z]+) ", text))
    expect(["coronet-bench", "rate", "--api", "="], ("cpg", "native", "embedded"))
    expect(["coronet-bench", "rate", "--verify", "=", "f"], ["full"])


def paths(_):
    os.mkdir(os.path.join(isolate.directory(), "some folder"))
    with open(os.path.join(isolate.directory(), "some.conf"), "w", encoding="ascii"):
        pass
    for words in (["coronetd", "-c"], ["coronet", "conf", "check"], ["coronet", "doctor"]):
        expect([*words, "some"], ("some folder", "some.conf"))
    expect(["coronet", "enable", "--root", "some"], ["some folder"])


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("coronet", coronet), ("coronetd", coronetd),
                                           ("coronet-bench", bench), ("paths", paths)])
