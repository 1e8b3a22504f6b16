#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every command of `coronet` shows its usage: with --help, -h or `help` on standard output, with a
wrong argument on standard error, below a line that names it. What cannot be written is a failure.
None of this needs a daemon.

usage: test_usage.py CORONET
"""
import os
import pathlib
import re
import shlex
import subprocess
import sys

EMULATOR = shlex.split(os.environ.get("MESON_EXE_WRAPPER", ""))
# The last word of each is wrong, or lacks its value.
TYPOS = (
    "conf chekc", "conf check --node", "conf check -n one", "conf check a surplus", "conf doc all",
    "conf diff a b surplus", "conf show --jsno", "conf show a surplus", "doctor -n one",
    "doctor --speed --jsno", "doctor --speed surplus",
    "dpdk prots", "dpdk ports --json surplus", "dpdk stats eth0", "dpdk capture --duraton",
    "dpdk capture --duration", "dpdk capture -c many", "dpdk capture out.pcap", "enable --root",
    "disable --root relative", "engines all", "groups --json surplus", "init --name", "members all",
    "ok-to-stop --wait=soon", "rdma staus", "rdma status --json", "replica trsut",
    "replica verify a --yes", "replica verify a surplus", "replica check a --timout",
    "replica add a --timeout", "replica add a one", "replica dump a --a", "serve --listen",
    "serve 9405", "stats a surplus", "status --jsno", "status json", "top --interval 0.01",
    "top --interval nan", "top --count many", "top --count", "top 5")
OTHERS = {"conf": "subcommand", "dpdk": "subcommand", "rdma": "subcommand", "replica": "subcommand",
          "conf diff a": "NEW", "conf diff --all a b": "--all", "dpdk capture": "-w FILE",
          "replica add": "GROUP", "replica add a": "ID", "replica mirror a": "DIR",
          "status --json=yes": "--json", "status -xy": "x"}


def names(err, command, word):
    """Whether the first line names the word, and stays on a terminal of 24 lines."""
    return re.match(f"coronet {command}.*: .*{re.escape(word)}", err) and err.count("\n") < 24


def run(*argv):
    """(exit status, standard output, standard error)"""
    done = subprocess.run([*EMULATOR, *argv], capture_output=True, text=True, timeout=60,
                          check=False, env={**os.environ, "CORONET_RUNTIME_DIR": "/nonexistent"})
    return done.returncode, done.stdout, done.stderr


def number_after_wait(coronet):
    """`--wait 3` means node 3. The command says so, and no example of the manual reads that way."""
    docs = pathlib.Path(__file__).resolve().parents[3] / "docs"
    wrong = [f"{page}: {found}" for page in docs.rglob("*.md") if page.name != "release-notes.md"
             for found in re.findall(r"ok-to-stop --wait \d+", page.read_text("utf-8"))]
    # The last option ends the wait for a daemon.
    for line, is_named in (("--wait 3 --wait=0", True), ("3 --wait --wait=0", False),
                           ("--wait=0 3", False), ("--wait alpha --wait=0", False)):
        status, _, err = run(coronet, "ok-to-stop", *line.split())
        if status != 2 or ("--wait=3" in err) != is_named:
            wrong.append(f"ok-to-stop {line}: {status}, {err!r}")
    return wrong


def main(coronet):
    """Prints what is wrong; exit status 1 if anything is."""
    commands = re.findall(r"^  ([\w-]+) ", run(coronet, "help")[1], re.M)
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
        # From these two, 1 would be an answer about the cluster.
        if ((status, out) != (2 if name in ("diagnose", "ok-to-stop") else 1, "")
                or not names(err, name, "--no-such-option") or usage.splitlines()[0] not in err):
            wrong.append(f"{name} --no-such-option: {status}, {out!r}, {err!r}")
    for line, named in [*((line, re.split("[ =]", line)[-1]) for line in TYPOS), *OTHERS.items()]:
        status, out, err = run(coronet, *line.split())
        if status not in (1, 2) or out or not names(err, line.split()[0], named):
            wrong.append(f"{line}: {status}, {out!r}, {err!r:.200}")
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
    wrong += number_after_wait(coronet)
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
