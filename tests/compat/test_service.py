#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A release's service and its clients outside the ring, in C and Python, work with today's."""

import os
import shutil
import sys
import tempfile

import release

import isolate
import vsrun

sys.path.append(os.path.join(release.ROOT, "tests", "integration", "replicas"))

from chain import Chain  # noqa: E402


def upgrade(args):
    """The release's programs. One client has the release's library, and the other today's."""
    def built(name, *more):
        return args.old.compile(release.test_program(args.source, name),
                                ["libcoronet-node", "libcoronet", "libcorosync_common"],
                                f"-I{args.source}", *more)

    def restart(*nodes):
        group.kill(*nodes)
        group.cluster.kill(*nodes)
        for node in nodes:
            group.cluster.nodes[node].kind = args.new.kind()
        group.start(*nodes)
        group.whole()

    with Chain(args, hosts=2, kind=args.new.kind()) as group:
        group.program = built("chain_service", f"{args.source}/apps/examples/console.c")
        group.client_program = built("chain_client")
        for place in (*group.nodes, group.hosts[0]):
            group.cluster.nodes[place].kind = args.old.kind()
        group.start()
        group.whole()
        group.start_clients()
        group.whole()
        for node in group.nodes:
            restart(node)
        restart(*group.nodes)
        return group.verdict()


def python(args):
    """The release's test_python.py on today's build, with the package of either version."""
    top = tempfile.mkdtemp()
    for folder in ("tests/integration", "apps/examples"):
        shutil.copytree(f"{args.source}/{folder}", f"{top}/{folder}", symlinks=True)
    outside = {name: value for name, value in os.environ.items() if name != isolate.MARK}
    more = ("failover", "threads", "resuming", "errors", "async_cancellation", "expiry")
    for source in (release.ROOT, args.source):
        os.symlink(f"{source}/python", f"{top}/python")
        for part in ("trading", *more * args.full):
            release.run([f"{top}/tests/integration/replicas/test_python.py", "--build", args.build,
                         "--only", part], env=outside)
        os.remove(f"{top}/python")


def main():
    args = release.arguments(__doc__)
    vsrun.parts(args, [(f"{version}: {part.__name__}",
                        lambda a, v=version, p=part: p(release.beside(a, v)))
                       for version in release.since("0.4.0") for part in (upgrade, python)])


if __name__ == "__main__":
    main()
