#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The last release's service and its clients, in C and Python, work with today's."""

import argparse
import os
import shutil
import sys
import tempfile

import release

import isolate
import vsrun

sys.path.append(os.path.join(release.ROOT, "tests", "integration", "replicas"))

import pki  # noqa: E402
from chain import FIRST_HOST, PATIENCE, Chain  # noqa: E402
from checks import expect  # noqa: E402
from subscribers import Subscriber  # noqa: E402

# Prints the index of its request, once it has followed that.
PROGRAM = """
import coronet, sys
with coronet.Client(sys.argv[1], key_file=sys.argv[2], connect_timeout=60, failover=20,
                    session_timeout=120) as client:
    for _ in range(int(sys.argv[3])):
        client.query()
    assert client.status().connections == 1
    index = int.from_bytes(client.call(bytes(8))[:8], sys.byteorder)
    print(next(client.follow(index)).index)
"""


def built(args, name, *more):
    return args.old.compile(release.test_program(args.source, name),
                            ["libcoronet-node", "libcoronet", "libcorosync_common"],
                            f"-I{args.source}", *more)


def upgrade(args):
    """The release's programs. One client has the release's library, and the other today's.
    The group then goes back, with its sessions open."""
    def restart(tree, *nodes):
        group.kill(*nodes)
        group.cluster.kill(*nodes)
        for node in nodes:
            group.cluster.nodes[node].kind = tree.kind()
        group.start(*nodes)
        group.whole()

    with Chain(args, hosts=2, kind=args.new.kind()) as group:
        group.program = built(args, "chain_service", f"{args.source}/apps/examples/console.c")
        group.client_program = built(args, "chain_client")
        for place in (*group.nodes, group.hosts[0]):
            group.cluster.nodes[place].kind = args.old.kind()
        group.start()
        group.whole()
        group.start_clients()
        group.whole()
        for node in group.nodes:
            restart(args.new, node)
        restart(args.new, *group.nodes)
        for node in group.nodes:
            restart(args.old, node)
        return group.verdict()


def results(args):
    """Today's program publishes, and replaces the release's node by node. No replica may differ,
    and a subscriber gets the results of all writes, also of those that the release has logged."""
    with Chain(args, kind=args.new.kind(), options={"result_len": 40}) as group:
        today = group.program
        group.program = built(args, "chain_service", f"{args.source}/apps/examples/console.c")
        for node in group.nodes:
            group.cluster.nodes[node].kind = args.old.kind()
        group.start()
        group.start_clients()
        group.whole()
        reader, group.program = Subscriber(group, "reader"), today
        for node in reversed(group.nodes):
            group.kill(node)
            group.cluster.kill(node)
            group.cluster.nodes[node].kind = args.new.kind()
            group.start(node)
            group.whole()
            reader.catches_up()
            vsrun.wait_for(lambda: group.coronet(1, "ok-to-stop", "1").returncode == 0, PATIENCE,
                           "the replicas' replies are not found equal")
        group.verdict()
        reader.catches_up()
        count, behind = reader.check()
        first = min(index for index in group.model().hashes if index % 3)
        expect(behind == 0 and reader.positions()[0].startswith(f"{first}.1-"), "results are lost")
        return f"{count} results"


def timers_beside_the_release(args: argparse.Namespace) -> str:
    """Today's replicas log an operation before a timer, which the release's must pass over."""
    with Chain(args, kind=args.new.kind(), options={"cancels": 1}) as group:
        group.start(1, 2)
        group.program = built(args, "chain_service", f"{args.source}/apps/examples/console.c")
        group.cluster.nodes[3].kind = args.old.kind()
        group.start(3)
        group.whole()
        group.start_clients()
        group.working(writes=20)
        expect("differ" not in group.coronet(1, "diagnose").stdout, "the replicas differ")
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


def followers(args, replicas, clients):
    """One version's mirror, `dump --follow` and Python program beside the other's replicas, through
    a failover. With --full, enough passes for today's side to update its traffic key."""
    def command(*argv):
        out = group.dir / argv[0]
        with open(out, "wb") as f:
            process = group.cluster.popen(
                FIRST_HOST, [clients.program("coronet"), "replica", *map(str, argv), "--key",
                             group.read_key], stdout=f, stderr=f)
        return process, out

    with Chain(args, kind=replicas.kind(), rate=0) as group:
        group.program = built(args, "chain_service", f"{args.source}/apps/examples/console.c")
        group.cluster.nodes[FIRST_HOST].kind = clients.kind()
        group.start()
        running = [command("mirror", group.addresses(), group.dir / "copy", "--timeout=60"),
                   command("dump", group.addresses(), "--follow", "--timeout=60")]
        vsrun.wait_for(lambda: "follows it" in running[0][1].read_text(), PATIENCE, "no mirror")
        package = f"{args.source if clients is args.old else release.ROOT}/python"
        for lost in ((), (1,)):
            group.kill(*lost)
            last = group.cluster.run(
                FIRST_HOST, ["/usr/bin/python3", "-B", "-c", PROGRAM, group.addresses(), group.key,
                             "4200" if args.full and not lost else "0"],
                env={"PYTHONPATH": package}).stdout.strip()
        vsrun.wait_for(lambda: f'"index": {last},' in running[1][1].read_text(), PATIENCE,
                       "dump does not get the last request")
        for process, out in running:
            expect(process.poll() is None, f"{out.name} has ended: {out.read_text()[-600:]}")
            process.kill()
            process.wait()
        group.cluster.run(FIRST_HOST, [clients.program("coronet"), "replica", "mirror", "--once",
                                       group.addresses(), f"{group.dir}/copy", "--key", group.key])
        for tree in (replicas, clients):
            done = tree.run("coronet", "replica", "dump", f"{group.dir}/copy")
            expect(done.returncode == 0 and f'"index": {last},' in done.stdout,
                   f"{tree.name} reads the mirror: {done}")


def old_followers(args):
    return followers(args, replicas=args.new, clients=args.old)


def old_replicas(args):
    return followers(args, replicas=args.old, clients=args.new)


def beside_certificates(args):
    """The release's client keeps its key at a port that also takes certificates."""
    with Chain(args, kind=args.new.kind(), rate=0) as group:
        group.client_program = built(args, "chain_client")
        group.cluster.nodes[FIRST_HOST].kind = args.old.kind()
        own = pki.Certificate(group.dir, "replica")
        pki.mount(group.dir / "rules", access="# nobody")
        group.start(cert=own.cert_file, private_key=own.key_file, ca=own.cert_file,
                    access=group.dir / "rules" / "access")
        group.call(count=10)
        refused = group.call(check=False, key=group.keygen("wrong"))
        expect("CS_ERR_SECURITY" in refused.stderr, str(refused))


def main():
    args = release.arguments(__doc__)
    parts = [upgrade, results, timers_beside_the_release, python, old_followers, old_replicas,
             *[beside_certificates] * args.full]
    release.parts(args, [(part.__name__, part) for part in parts])


if __name__ == "__main__":
    main()
