#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the installation of ./quickstart and tests/run on hosts whose apt, dpkg, sudo and systemctl
are stand-ins. It must ask only for what it needs, harm nothing, and name what it leaves out."""

import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
REAL = "awk bash cat dirname echo env grep install mkdir rm sed sh sort true uname xargs".split()
STAND_INS = {
    "id": "echo 1000",
    "sudo": '"$@"',
    "dpkg-query": '[ "$1" = -L ] && echo "/lib/systemd/system/$2.service"',
    "systemctl": '''case $* in
        list-unit-files*) echo "$UNIT enabled";;
        *is-active*) [ "$3" = "$UNIT" ];;
        *) echo "systemctl $*";;
        esac''',
    # PLAN is what else the package corosync entails. The failure ends a run before it builds.
    "apt-get": '''case "$* " in
        --simulate*" corosync "*) eval "$PLAN"; echo "Inst corosync (3)";;
        install*) policy-rc.d; echo "policy $?, suspend $NEEDRESTART_SUSPEND, asked $*"; exit 1;;
        esac''',
}
CLUSTER = "tests/install_packages.sh cluster"


def expect(condition, text):
    if not condition:
        raise AssertionError(text)


def run(command, programs=None, **variables):
    """(output, the words given to apt-get install). programs: further stand-ins; None for none."""
    with tempfile.TemporaryDirectory() as tmp:
        folder = pathlib.Path(tmp, "usr/sbin")
        folder.mkdir(parents=True)
        (folder / "python3").symlink_to(sys.executable)
        for name in REAL:
            (folder / name).symlink_to(shutil.which(name))
        for name, body in {**STAND_INS, **(programs or {})}.items():
            if body is not None:
                (folder / name).write_text(f"#!/bin/sh\n{body}\n")
                (folder / name).chmod(0o755)
        before = {path: path.lstat().st_mtime_ns for path in folder.iterdir()}
        text = subprocess.run(f"./{command} 2>&1; echo status $?", shell=True, cwd=ROOT, text=True,
                              env={"PATH": str(folder), "DPKG_ROOT": tmp, **variables},
                              stdout=subprocess.PIPE, check=True).stdout
        expect(before == {path: path.lstat().st_mtime_ns for path in folder.iterdir()},
               "policy-rc.d is not as it was")
    return text, set(text.partition("asked ")[2].split("\n")[0].split())


def tiers():
    """Each asks for what it needs only, and lets apt neither remove nor restart anything."""
    for command, wanted, unwanted in (
            ("quickstart", {"gcc"}, {"libdpdk-dev", "corosync"}),
            ("tests/run", {"libdpdk-dev", "corosync"}, {"pacemaker", "qemu-system-x86"}),
            ("tests/run --ci", {"pacemaker", "qemu-system-x86", "sbd", "spin", "dpkg-dev"},
             {"linux-image-amd64", "chromium"})):
        text, asked = run(command)
        expect(wanted | {"--no-remove"} <= asked and not unwanted & asked, text)
        expect("policy 101, suspend 1" in text and "status 1" in text, text)


def harms():
    """Only the package that would do harm is left out, and no unit is touched for it."""
    upgrade = "echo 'Inst web [1] (2)'"
    for reason, host in (
            ("would remove coronet-corosync", {"PLAN": "echo 'Remv coronet-corosync [1]'"}),
            ("web.service is running", {"PLAN": upgrade, "UNIT": "web.service"}),
            ("corosync.service exists", {"UNIT": "corosync.service"}),
            ("would let corosync start", {"programs": {"policy-rc.d": "exit 0"}}),
            ("apt says: no such package", {"PLAN": "echo 'E: no such package'; exit 100"})):
        text, asked = run(CLUSTER, **host)
        expect(reason in text and "systemctl" not in text, text)
        expect("nftables" in asked and "corosync" not in asked, text)
    text, asked = run(CLUSTER, {"policy-rc.d": "exit 101"}, PLAN=upgrade)
    expect("corosync" in asked and "disable corosync.service" in text, text)


def without_sudo():
    """The run goes on, and its report has the missing packages as not run."""
    for sudo in (None, "exit 1"):
        text, asked = run('tests/run --suite unit --out "$DPKG_ROOT"', {"sudo": sudo})
        expect(not asked and "As root, run" in text, text)
        expect("NOT RUN build/none packages: " in text and "0 passed, 0 failed" in text, text)


def without_apt():
    text, _ = run("tests/install_packages.sh build",
                  {"apt-get": None, "gcc": "", "meson": "", "cc": "! grep bzlib.h",
                   "pkg-config": '[ "$2" != libqb ]'})
    expect("Missing: libbz2-dev libqb-dev ninja-build\n" in text and "status 0" in text, text)


def warnings():
    """A newer compiler's warning stops a build only in CI."""
    for variables, option in (({}, "-Dwerror=false"), ({"CI": "true"}, "-Dwerror=true")):
        text, _ = run('tests/run --no-install --suite unit --out "$DPKG_ROOT"',
                      {"gcc": "", "meson": "exit 1"}, **variables)
        expect(option in text, text)


if __name__ == "__main__":
    for case in (tiers, harms, without_sudo, without_apt, warnings):
        case()
