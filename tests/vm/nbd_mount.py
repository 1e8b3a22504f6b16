#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Run in the guest by test_nbd.py: three nodes mount the replicated disk in turn, by the commands
of docs/disk.md."""

import argparse
import os
import pathlib
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / "integration" / "lib"), str(TESTS / "integration" / "disk")]
import disk_site as manual  # noqa: E402
import isolate  # noqa: E402
from checks import expect_equal  # noqa: E402


class Site(manual.Site):
    def step(self, node: int, command: str) -> None:
        """The driver takes its requests by netlink, and only in the first network namespace."""
        self.cluster.run(node, ["nsenter", "--net=/proc/1/ns/net", "sh", "-ec", command],
                         env=self.env)


def main() -> None:
    # The guest is a world of its own already.
    os.environ[isolate.MARK] = tempfile.mkdtemp()
    manual.CLUSTER["totem"]["token"] = 10000
    with Site(argparse.Namespace(build=sys.argv[1])) as site:
        site.start_daemons()
        for node in manual.NODES:
            site.shell(node, "mkdir -p /run/lock")
            site.shell(node, "echo 'OPTIONS=\"size=256M\"' >" + site.unit["EnvironmentFile"])
            site.start_unit(node)
        site.follow("Mounting the disk")
        site.shell(3, "echo again >> /mnt/greeting; sync -f /mnt")
        site.stop_unit(1)
        site.shell(3, "umount /mnt; e2fsck -fn /dev/nbd1; mount /dev/nbd1 /mnt")
        expect_equal("the file", site.shell(3, "cat /mnt/greeting; umount /mnt"), "hello\nagain\n")
    print("ext4 was mounted on three nodes, and lived through a restart of its service")


if __name__ == "__main__":
    main()
