#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""On a node of a cluster, a test neither sees nor changes that node's files and daemon.
This script plays the node, in its own namespaces, and starts tests as they start on a host."""

import argparse
import functools
import os
import subprocess
import sys
from pathlib import Path

import harness  # noqa: F401
import failed_files
import isolate
import netns
import vsrun
from checks import NotRun, expect, expect_equal
from conf_host import Host

HAZARD = "sbd has no disk"
# Not taken from host_files.py, so that a folder which is dropped there fails here.
PLANTED = {"/etc/systemd/system": "pacemaker.service.requires/sbd.service", "/etc/default": "sbd",
           "/etc/corosync": "authkey", "/var/lib/corosync": "ringid_1", "/run": "corosync.pid",
           "/dev/shm": "qb-1"}
SCRIPT = [sys.executable, "-Bc",
          "import isolate, os, sys; isolate.enter(); os.execvp(sys.argv[1], sys.argv[1:])"]
MESON_TEST = [sys.executable, "-B", f"{netns.HERE}/isolate_program.py"]
AS_USER = ["unshare", "--map-user=1234", "--map-group=1234"]
BIND = "import socket; socket.socket(type=socket.SOCK_DGRAM).bind(('0.0.0.0', 5405))"


def plant() -> list[Path]:
    """Mounts the folders again, so that the real host is safe even if isolate.py fails."""
    if not os.path.isdir("/etc/systemd/system"):
        raise NotRun("this host has no /etc/systemd/system")
    files = []
    for folder in filter(os.path.isdir, PLANTED):
        subprocess.run(["mount", "-t", "tmpfs", "none", folder], check=True)
        files.append(Path(folder, PLANTED[folder]))
        files[-1].parent.mkdir(exist_ok=True)
        files[-1].write_text("planted", "ascii")
    return files


def beside_a_node(start: list[str], user: list[str], args: argparse.Namespace) -> None:
    if subprocess.run([*user, "true"], check=False).returncode != 0:
        raise NotRun("this host allows no user namespaces")
    files = plant()
    node = Host(args)
    node.write()
    node.run_dir = node.env["CORONET_RUNTIME_DIR"] = "/run/coronet"
    del node.env[isolate.MARK]
    node.env["PYTHONPATH"] = netns.HERE

    def test(*argv: str) -> tuple[int | None, str]:
        result: tuple[int | None, str] = node.run(*user, *start, *argv)
        return result

    with node.daemon():
        vsrun.wait_for(lambda: HAZARD in node.logged(), 60, node.logged)
        expect_equal("the node's own status", node.run(node.coronet, "status")[0], 0)
        expect("in use" in node.run(sys.executable, "-c", BIND)[1], "the node has no port")
        status, said = test(*node.argv, "-f", "-t")
        expect(status == 0 and HAZARD not in said, f"a test's daemon: {status}, {said}")
        status, said = test(node.coronet, "status")
        expect(status == 2 and "/run/coronet" in said, f"a test reaches the daemon: {said}")
        expect_equal("a test that binds the port", test(sys.executable, "-c", BIND), (0, ""))
        expect_equal("a test that removes files", test("rm", "-f", *map(str, files)), (0, ""))
        expect_equal("lost files", [file for file in files if not file.exists()], [])


def odd_paths(_: argparse.Namespace) -> None:
    """One hidden folder is a link into another, and a failed part's files are to go below that."""
    subprocess.run(["sh", "-ec", """mount -t tmpfs none /var/log; mount -t tmpfs none /dev/shm
                    mkdir /dev/shm/log; ln -s /dev/shm/log /var/log/cluster"""], check=True)
    env = os.environ | {"PYTHONPATH": netns.HERE, failed_files.VARIABLE: "/dev/shm/new"}
    del env[isolate.MARK]
    expect_equal("status", subprocess.call([*SCRIPT, "touch", "/dev/shm/new/log"], env=env), 0)
    expect(os.path.exists("/dev/shm/new/log"), "the kept file is lost")


def main() -> None:
    args = vsrun.arguments(__doc__)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    vsrun.parts(args, [(f"{kind} as {who}", functools.partial(beside_a_node, start, user))
                       for kind, start in (("a script", SCRIPT), ("a meson test", MESON_TEST))
                       for who, user in (("root", []), ("an ordinary user", AS_USER))]
                + [("odd paths", odd_paths)])


if __name__ == "__main__":
    main()
