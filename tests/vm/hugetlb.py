#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Run in the guest by test_dlm.py: a daemon and a client in a control group that may have no
hugepages, on a host that has some free. Both use normal pages."""

import os
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../integration/lib"))
import isolate    # pylint: disable=wrong-import-position
import netns      # pylint: disable=wrong-import-position

COUNT = 200


def put(path, text):
    """Writes a line into a file of the kernel's."""
    with open(path, "w", encoding="ascii") as f:
        f.write(text)


def without_hugepages(root):
    """Puts this process, and so all that it starts, in a group that may have none. Returns what
    tells how often the kernel has refused some."""
    subprocess.run(["mount", "-t", "cgroup2", "none", root], check=True)
    put(os.path.join(root, "cgroup.subtree_control"), "+hugetlb")
    group = os.path.join(root, "without")
    os.mkdir(group)
    put(os.path.join(group, "hugetlb.2MB.max"), "0")
    put(os.path.join(group, "cgroup.procs"), str(os.getpid()))

    def refused():
        with open(os.path.join(group, "hugetlb.2MB.events"), encoding="ascii") as f:
            return int(f.read().split()[1])
    return refused


def main():
    isolate.enter_or_skip()
    refused = without_hugepages(tempfile.mkdtemp())
    bench = os.path.join(sys.argv[1], "apps", "bench", "coronet-bench")
    with netns.Cluster({1: netns.Coronet.of_build(sys.argv[1])}) as cluster:
        cluster.start()
        cluster.wait_ring([1])
        daemon = refused()
        if not daemon or "use normal pages" not in cluster.log_text(1):
            raise SystemExit(f"{daemon} hugepages refused to the daemon:\n{cluster.log_text(1)}")
        done = cluster.run(1, [bench, "latency", "-n", str(COUNT)])
        if f"{COUNT} messages" not in done.stdout or refused() == daemon:
            raise SystemExit(f"{refused()} hugepages refused in all, and the client says:\n"
                             f"{done.stdout}{done.stderr}")
    print(f"{refused()} hugepages refused; {COUNT} messages on normal pages")


if __name__ == "__main__":
    main()
