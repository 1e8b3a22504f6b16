#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs .ci/run and tests/run on a small clone whose suites and programs are stand-ins. Shows the
order of the stages, what a deadline leaves out, when hugepages are reserved, and that the long
forms go on where they stopped."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import tree

ROOT = pathlib.Path(__file__).resolve().parents[2]
# In the order in which one job starts them, unless they share the pool.
SCRIPTS = {"parity": "parity/test_d.py", "replicas": "integration/replicas/test_a.py",
           "vm": "vm/test_b.py", "dpdk": "integration/dpdk/test_c.py",
           "system": "integration/system/test_hugepages.py"}
# Notes its start, and then does what the test has put into out/NAME.
STAND_IN = """echo "{0} $(cat out/nr_hugepages)" >>out/started
[ ! -e out/{0} ] || . out/{0}"""
INTERRUPT = "until grep -q two out/started; do sleep 0.1; done; sleep 1; kill $PPID; sleep 60"
KNOWN_ROW = "[parity/test_d.py: row]\nfails: late\nharm: a pause\n"
KNOWN_SEED = "[two: 7]\nfails: D1: late\nharm: a pause\n"
SEED_FAILS = r"violated: D1: seed 7: late\nFAILED: 9 seeds, 1 failures\n"
ROW_FAILS = "echo 'again:  row: {}'; echo 'ran 1 parts'; exit 1"
# A test fails with the output in out/NAME. As in the real log, its command has a wrapper.
MESON = r"""case $1 in
setup) mkdir -p "$2/meson-info" "$2/meson-logs"
    echo '[{"name": "one", "suite": ["sim"], "cmd": ["sim/one"]},' \
        '{"name": "two", "suite": ["sim"], "cmd": ["sim/two"]}]' \
        >"$2/meson-info/intro-tests.json";;
test) log=$3/meson-logs/$6.json
    shift 12
    for name; do
        echo "$name 7" >>out/started
        [ -e "out/$name" ] && result=FAIL status=1 || result=OK status=0
        printf '{"name": "%s", "result": "%s", "duration": 0, "stdout": "%s", %s}\n' \
            "$name" "$result" "$(cat "out/$name" 2>/dev/null)" \
            "\"command\": [\"wrapper\", \"sim/$name\"], \"returncode\": $status" >>"$log"
    done;;
esac"""
# The real stages, with only the suites that have a stand-in. The clock jumps once out/late exists.
SMALLER = """
KEPT = {"sim": meson_suite("sim"), **dict.fromkeys(%r)}
STAGES = [[dataclasses.replace(s, step=KEPT[s.name]) for s in stage if s.name in KEPT]
          for stage in STAGES]
SUITES = {**{s.name: s for stage in STAGES for s in stage},
          **{n: dataclasses.replace(SUITES[n], tier="") for n in ("lint", "unit", "model")}}
time.time = lambda now=time.time: now() + float(
    os.path.exists("out/late") and open("out/late").read() or 0)
""" % list(SCRIPTS)


class Clone:
    """The runner and .ci/run as they are, in a repository of their own."""

    def __init__(self, folder):
        self.root = pathlib.Path(folder)
        self.out = self.root / "out"
        for name in (".ci", "tests/runner"):
            shutil.copytree(ROOT / name, self.root / name)
        shutil.copy(ROOT / "tests/run", self.root / "tests")
        (self.root / "tests/known_failures.txt").touch()
        with open(self.root / "tests/runner/suites.py", "a", encoding="utf-8") as f:
            f.write(SMALLER)
        for name, body in {"bin/apt-get": "", "bin/ninja": "[ ! -e out/ninja ]", "bin/meson": MESON,
                           "bin/gcc": "", "tests/install_packages.sh": "[ ! -e out/install ]",
                           **{f"tests/{path}": STAND_IN.format(suite)
                              for suite, path in SCRIPTS.items()}}.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.root / name).chmod(0o755)
        (self.root / ".gitignore").write_text("out\n")
        self.out.mkdir()
        (self.out / "nr_hugepages").write_text("7\n")
        self.commit()

    def commit(self):
        subprocess.run("git init -q; git add .; git -c user.name=t -c user.email=t@t commit -qm t",
                       shell=True, cwd=self.root, check=True)

    def run(self, command, **plans):
        """(status, output, the checks that started). plans: shell commands for the stand-ins."""
        for name, text in {**plans, "started": ""}.items():
            (self.out / name).write_text(text)
        done = subprocess.run(command, shell=True, cwd=self.root, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env={**os.environ, "CORONET_VM_SYSCTLS": str(self.out), "PATH":
                                   f"{self.root}/bin:{os.path.dirname(sys.executable)}:"
                                   + os.environ["PATH"]})
        for name in (*plans, "late"):
            (self.out / name).unlink(missing_ok=True)
        self.pages = dict(line.split() for line in (self.out / "started").read_text().splitlines())
        return done.returncode, done.stdout, list(self.pages)


def expect(got, wanted, text):
    if got != wanted:
        raise SystemExit(f"{text}\n{got!r}, expected {wanted!r}")


def whole(clone):
    """Parity comes first, and a guest before the next stage. Only the replicas' pool has
    hugepages. Names select suites."""
    status, text, started = clone.run(".ci/run")
    expect((status, text.splitlines()[-1], started[0], started[4:]),
           (0, "8 passed, 0 failed", "parity", ["vm", "dpdk", "system"]), text)
    expect([clone.pages[suite] for suite in SCRIPTS], ["7", "1024", "7", "7", "7"], text)
    status, text, started = clone.run(".ci/run dpdk parity")
    expect((status, text.splitlines()[-1], started),
           (0, "3 passed, 0 failed", ["parity", "dpdk"]), text)


def totals(clone):
    """What fails, cannot run or breaks off makes .ci/run fail, and the last line counts it."""
    for plans, last in (({"replicas": "exit 1", "vm": "exit 77"}, "6 passed, 2 failed"),
                        ({"parity": "exit 77"}, "7 passed, 1 failed"),
                        ({"two": ""}, "7 passed, 1 failed"),
                        ({"ninja": ""}, "0 passed, 7 failed"),
                        ({"install": ""}, "0 passed, 1 failed"),
                        ({"replicas": INTERRUPT}, "0 passed, 1 failed")):
        status, text, _ = clone.run(".ci/run", **plans)
        expect((status, text.splitlines()[-1], (clone.out / "nr_hugepages").read_text()),
               (1, last, "7\n"), text)


def deadline(clone):
    """After 88 minutes nothing begins. That fails CI, but not a run whose user has asked for the
    deadline. The command that the report gives runs the rest."""
    status, text, started = clone.run(".ci/run", vm="echo 5160 >out/late")
    expect((status, started[-1]), (0, "system"), text)
    status, text, started = clone.run(".ci/run", vm="echo 5281 >out/late")
    expect((status, text.splitlines()[-1], started[-1], re.findall(r"LEFT OUT (\w+)", text)),
           (1, "6 passed, 2 failed", "vm", ["dpdk", "system"]), text)
    status, text, _ = clone.run(".ci/run vm dpdk", vm="echo 5281 >out/late")
    expect((status, text.splitlines()[-1]), (1, "2 passed, 1 failed"), text)
    status, text, _ = clone.run("CI= tests/run --ci --deadline '+1 hour'", vm="echo 5281 >out/late")
    expect((status, text.splitlines()[-1]), (0, "6 passed, 0 failed"), text)
    status, text, started = clone.run(text.splitlines()[-2])
    expect((status, started), (0, ["dpdk", "system"]), text)
    status, text, _ = clone.run(".ci/run", vm="echo 5281 >out/late; exit 1")
    expect((status, text.splitlines()[-1]), (1, "5 passed, 3 failed"), text)
    status, text, started = clone.run(f"tests/run --ci --deadline @{time.time():.0f}", late="9")
    expect((status, started, "building" in text), (1, [], False), text)


def queue(clone):
    """Scripts that wait for a place in the pool do not begin either."""
    for n in range(6):
        shutil.copy(clone.root / "tests" / SCRIPTS["dpdk"],
                    clone.root / f"tests/integration/dpdk/test_{n}.py")
    _, text, _ = clone.run("tests/run --suite dpdk --jobs 1 --deadline '+1 hour'",
                           dpdk="echo 9999 >out/next$$; mv out/next$$ out/late")
    expect(len((clone.out / "started").read_text().splitlines()) in (1, 2), True, text)


def long_forms(clone):
    """Each run goes on with what has not passed on this commit."""
    resume = "tests/run --full --resume"
    status, text, started = clone.run(resume, two="", dpdk=INTERRUPT)
    expect((status, started[-1]), (130, "dpdk"), text)
    status, text, started = clone.run(resume, system="exit 77")
    expect((status, started, re.findall("FAILED EARLIER.*: (.*)", text)),
           (1, ["two", "dpdk", "system"], ["sim/gcc/sim/two"]), text)
    for wanted in (["system"], []):
        status, text, started = clone.run(resume)
        expect((status, started), (0, wanted), text)
    text = clone.run("tests/run --full --list")[1]
    expect(len(re.findall(r" [0-9a-f]{8} ", text)), 6, text)

    clone.run("tests/run --full --suite vm", vm="exit 1")
    expect(clone.run(resume)[2], ["vm"], "a failure takes a pass back")
    (clone.root / "new").touch()
    expect(clone.run(resume)[::2], (2, []), "a changed tree")
    clone.commit()
    clone.run(".ci/run")
    started = clone.run(resume, dpdk="touch edited")[2]
    expect(len(started), 7, "neither another commit nor a short form counts")
    (clone.root / "edited").unlink()
    expect(clone.run(resume)[2], ["dpdk", "system"], "nor does an edited tree")


def known_failures(clone):
    """A piece with only known failures is done, but never shown as a pass. One with another failure
    runs again, and so does the rest of a suite that was interrupted after such a piece."""
    def listed():
        return re.search(r"(?m)^parity +ci +(?:\w{8} )?(\w+)",
                         clone.run("tests/run --full --list")[1])[1]

    (clone.root / "tests/known_failures.txt").write_text(KNOWN_ROW)
    shutil.copy(clone.root / "tests" / SCRIPTS["vm"], clone.root / "tests/parity/test_e.py")
    clone.commit()
    resume = "tests/run --full --resume --suite parity"
    status, text, started = clone.run(resume, parity=ROW_FAILS.format("wrong"), vm="exit 1")
    expect((status, sorted(started), listed()), (1, ["parity", "vm"], "never"), text)
    # Any thread of the runner may get the signal. Here it is the newest, and not the main one.
    interrupt = ("until grep -q 'test_d.py.known' out/long-forms.txt; do sleep 0.1; done; sleep 1; "
                 "kill $(ls -U /proc/$PPID/task | tail -1); sleep 60")
    status, text, started = clone.run(resume, parity=ROW_FAILS.format("late"), vm=interrupt)
    expect((status, sorted(started), listed()), (130, ["parity", "vm"], "never"), text)
    for wanted, n_passed in ((["vm"], 2), ([], 0)):  # the build is a check too
        status, text, started = clone.run(resume)
        expect((status, started, text.splitlines()[-1], listed(),
                re.findall(r"KNOWN FAILURE (\S+ \S+):", text)),
               (0, wanted, f"{n_passed} passed, 0 failed", "known", ["parity/gcc test_d.py"]), text)
    clone.run("tests/run --full --suite parity", parity=ROW_FAILS.format("wrong"))
    expect((listed(), clone.run(resume)[2]), ("never", ["parity"]), "a new failure takes it back")


def known_seed(clone):
    """So is a simulator's sweep with only a known seed, although meson starts it in a wrapper."""
    (clone.root / "tests/known_failures.txt").write_text(KNOWN_SEED)
    clone.commit()
    resume = "tests/run --full --resume --suite sim"
    clone.run(resume, one="", two=SEED_FAILS)
    for wanted in (["one"], []):
        status, text, started = clone.run(resume)
        expect((status, started, re.findall(r"KNOWN FAILURE (\S+ \S+):", text)),
               (0, wanted, ["sim/gcc sim/two"]), text)


def main():
    """Exit status 0 if each case ends as it should."""
    tree.need("git")
    for case in (whole, totals, deadline, queue, long_forms, known_failures, known_seed):
        with tempfile.TemporaryDirectory() as folder:
            case(Clone(folder))


if __name__ == "__main__":
    main()
