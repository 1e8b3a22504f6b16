#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every command of `coronet` shows its usage: with --help, -h or `help` on standard output, with a
wrong argument on standard error. What cannot be written is a failure. None of this needs a daemon.

usage: test_usage.py CORONET
"""
import os
import re
import shlex
import subprocess
import sys

EMULATOR = shlex.split(os.environ.get("MESON_EXE_WRAPPER", ""))


def run(*argv):
    """(exit status, standard output, standard error)"""
    done = subprocess.run([*EMULATOR, *argv], capture_output=True, text=True, timeout=60,
                          check=False)
    return done.returncode, done.stdout, done.stderr


def main(coronet):
    """Prints what is wrong; exit status 1 if anything is."""
    commands = re.findall(r"^  (\w+) ", run(coronet, "help")[1], re.M)
    wrong = [] if {"conf", "diagnose", "help"} <= set(commands) else [f"commands: {commands}"]
    for name in commands:
        status, usage, err = run(coronet, name, "--help")
        if (status, err) != (0, "") or not usage.startswith(f"usage: coronet {name}"):
            wrong.append(f"{name} --help: {status}, {usage!r}, {err!r}")
        for words in ([name, "-h"], ["help", name], ["--help", name], ["-h", name]):
            if run(coronet, *words) != (0, usage, ""):
                wrong.append(f"{words}: {run(coronet, *words)}")
        if name in ("help", "version"):
            continue
        status, out, err = run(coronet, name, "--no-such-option")
        # 1 from diagnose means that something is wrong with the cluster.
        if (status, out) != (2 if name == "diagnose" else 1, "") or not err.endswith(
                usage.rsplit("\n\n", 1)[0] + "\n"):
            wrong.append(f"{name} --no-such-option: {status}, {out!r}, {err!r}")
    for option, name in (("-h", "help"), ("--help", "help"), ("-v", "version"), ("-V", "version"),
                         ("--version", "version")):
        if run(coronet, option) != run(coronet, name):
            wrong.append(f"{option}: {run(coronet, option)}")
    for words in (["nonsense"], ["help", "nonsense"]):
        status, out, err = run(coronet, *words)
        if (status, out) != (1, "") or not err.startswith('coronet: unknown command "nonsense"'):
            wrong.append(f"{words}: {status}, {out!r}, {err!r}")
    if run(coronet, "config", "doc") != run(coronet, "conf", "doc"):
        wrong.append("config is not another name for conf")
    with open("/dev/full", "wb") as full:
        for words in (["version"], ["version", "--help"], ["conf", "doc"]):
            done = subprocess.run([*EMULATOR, coronet, *words], stdout=full, stderr=subprocess.PIPE,
                                  text=True, timeout=60, check=False)
            if done.returncode != 2 or "No space left" not in done.stderr:
                wrong.append(f"{words} on a full disk: {done.returncode}, {done.stderr!r}")
    print("\n".join(wrong) or f"{len(commands)} commands")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
