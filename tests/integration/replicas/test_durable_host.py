#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Durable replicas and what their host does to them: real file systems that fail or fill up, the
limits of a process, permissions, and the scheduler.

--full adds XFS and Btrfs that fill up, and the disk's threads.
"""

import contextlib
import functools
import os
import pathlib
import resource
import shutil
import subprocess

import harness  # noqa: F401
import ledger
import vsrun
from checks import expect, expect_equal
from disk_reliance import relies_on
from ledger import Ledgers

MKFS = {"ext4": ["-b4096", "-m0"], "xfs": [], "btrfs": ["--mixed"]}


class OnFileSystem(Ledgers):
    """Each node has a file system of this kind on a loop device."""

    def __init__(self, args, kind, **settings):
        if not shutil.which(f"mkfs.{kind}") or not os.access("/dev/loop-control", os.W_OK):
            raise vsrun.NotRun(f"needs mkfs.{kind}, root, and loop devices")
        super().__init__(args, **settings)
        self.disks = True
        for node in self.nodes:
            self.cluster.run(node, ["truncate", "-s", "320M", "/dev/shm/disk"])
            self.cluster.run(node, [f"mkfs.{kind}", "-q", *MKFS[kind], "/dev/shm/disk"])
            self._mount(node)

    def _mount(self, node):
        done = self.cluster.run(node, ["mount", "-o", "loop", "/dev/shm/disk", self.disk(node)],
                                check=False)
        if "unknown filesystem type" in done.stderr:
            self.cluster.close()
            raise vsrun.NotRun(done.stderr)
        expect(done.returncode == 0, done.stderr)


def remounted(kind, args):
    """Without syncs, a file system that fails loses the page cache, and the boot id stays."""
    with OnFileSystem(args, kind, options={"no_sync": 1}) as g:
        g.start()
        g.whole()
        g.kill(3)
        g.working(1, 2, writes=100)
        g.power_failure(2, reboot=False)
        g.kill(1)
        g.start(2, 3)
        said = g.waits(2, ledger.FORGOTTEN)
        expect("has lost writes that were not synced" in said, f"the reason is {said!r}")
        g.start(1)
        g.whole()
        return g.verdict()


def all_full(kind, args):
    """Each directory shares its blocks with a copy, so even an overwrite needs space."""
    with OnFileSystem(args, kind) as g:
        g.start()
        g.whole()
        vsrun.wait_for(lambda: all(any("/segment-" in path and os.path.getsize(path) == 16 << 20
                                       for path in g.files(node)) for node in g.nodes), 60,
                       "no segment has the usual length")
        g.kill(*g.nodes)
        for node in g.nodes:
            original = g.directory(node) + ".original"
            g.cluster.run(node, ["cp", "-a", "--reflink=never", g.directory(node), original])
            g.cluster.run(node, ["rm", "-r", g.directory(node)])
            g.cluster.run(node, ["cp", "-a", "--reflink=always", original, g.directory(node)])
        g.start()
        g.whole()
        fillers = [g.fill(node) for node in g.nodes]

        def one_waits():
            for node in g.nodes:
                g.fill(node)
            return any("is full" in console.ask("why") for console in g.running.values())

        for _ in range(2):
            vsrun.wait_for(one_waits, 60, "no replica says that its disk is full")
            g.kill(*g.nodes)
            g.start()
        for filler in fillers:
            os.unlink(filler)
        relies_on(g, 1)
        return g.verdict()


def in_place_on_btrfs(args):
    with OnFileSystem(args, "btrfs") as g:
        os.mkdir(g.outside(1, g.directory(1)))
        g.start()
        g.whole()
        g.kill(*g.nodes)
        lines = g.cluster.run(1, ["lsattr", g.directory(1)]).stdout.splitlines()
        expect(lines and all("C" in line.split()[0] for line in lines), f"attributes: {lines}")


def not_durable(args):
    """Node 2 has a volatile overlay, and node 3 an ordinary one."""
    with Ledgers(args) as g:
        g.cluster.run(1, ["mount", "-t", "tmpfs", "none", g.disk(1)])
        for node, more in ((2, ",volatile"), (3, "")):
            g.cluster.run(node, ["sh", "-ec", "cd /dev/shm; mkdir l u w; mount -t overlay none "
                                 f"-o lowerdir=l,upperdir=u,workdir=w{more} {g.disk(node)}"])
        g.start()
        g.whole()

        def said():
            return g.coronet(3, "groups").stdout

        vsrun.wait_for(lambda: said().count("tmpfs") == said().count("overlay") == 1, 60, said)


def limited(name, value, options, args):
    with Ledgers(args, rate=200, options={"size": 262144, **options}) as g:
        g.start()
        g.whole()
        limit = functools.partial(resource.prlimit, g.running[3].process.pid,
                                  getattr(resource, name))
        usual = limit()
        limit((value, usual[1]))
        vsrun.wait_for(lambda: name in g.waits(3, ledger.DISK_FULL), 60, "the limit is not named")
        g.working(1, writes=1200 if args.full else 300)
        limit(usual)
        g.whole()
        return g.verdict()


def wrong_owner(args):
    """The replica runs without the capability by which root may write to any file."""
    with Ledgers(args) as g:
        g.start()
        g.whole()
        g.kill(3)
        for path in (g.directory(3), *(p for p in g.files(3) if "/replica." in p)):
            mode = os.stat(path).st_mode
            os.chmod(path, mode & ~0o222)
            with g.cluster.popen(3, ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-all",
                                     f"{args.build}/tests/integration/ledger", g.witness, "99", "3",
                                     f"dir={g.directory(3)}"], stdin=subprocess.PIPE,
                                 stderr=subprocess.PIPE, text=True) as process:
                process.wait(60)
                said = process.stderr.read()
            expect("chown" in said and "has failed" not in said, f"{path}: {said!r}")
            os.chmod(path, mode)
        g.start(3)
        relies_on(g, 3)


@contextlib.contextmanager
def real_time_on(cpu):
    """Children inherit both."""
    usual = os.sched_getaffinity(0)
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError as e:
        raise vsrun.NotRun("needs the permission to use SCHED_FIFO") from e
    os.sched_setaffinity(0, {cpu})
    try:
        yield
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        os.sched_setaffinity(0, usual)


def threads(args):
    cpus = os.sched_getaffinity(0)

    def launch(setting):
        return g.cluster.popen(
            1, [f"{args.build}/tests/integration/ledger", g.witness, "1", "3",
                f"dir={g.directory(1)}"], {"CORONET_DISK_CPUS": setting}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    with Ledgers(args) as g:
        g.cluster.start(1)
        for setting, wanted in (("", cpus), (f"{min(cpus)},1000-1001", {min(cpus)})):
            with real_time_on(max(cpus)):
                process = launch(setting)
            with process:
                print("status", file=process.stdin, flush=True)
                process.stdout.readline()
                tasks = pathlib.Path(f"/proc/{process.pid}/task").iterdir()
                ids = [int(task.name) for task in tasks
                       if (task / "comm").read_text().strip() in ("coronet-disk", "coronet-files")]
                expect_equal(f"policies and CPUs with {setting!r}",
                             [(os.sched_getscheduler(i), os.sched_getaffinity(i) & cpus)
                              for i in ids], [(os.SCHED_OTHER, wanted)] * 2)
        for setting in ("first", "1-0", "0,", "1000", "99999999999999999999"):
            said = launch(setting).communicate(timeout=60)[1]
            expect("CORONET_DISK_CPUS must list CPUs" in said, f"{setting}: {said!r}")


def main():
    args = vsrun.arguments(__doc__)
    part = functools.partial
    vsrun.parts(args, [
        ("ext4 fails without a reboot", part(remounted, "ext4")),
        ("no free descriptor", part(limited, "RLIMIT_NOFILE", 3, {})),
        ("a limit on the size of files", part(limited, "RLIMIT_FSIZE", 8192, {"no_sync": 1})),
        ("a wrong owner", wrong_owner),
        *[("the disk's threads", threads),
          ("file systems that are not durable", not_durable),
          ("XFS fails without a reboot", part(remounted, "xfs")),
          ("XFS is full on all nodes", part(all_full, "xfs")),
          ("Btrfs is full on all nodes", part(all_full, "btrfs")),
          ("Btrfs overwrites in place", in_place_on_btrfs)] * args.full])


if __name__ == "__main__":
    main()
