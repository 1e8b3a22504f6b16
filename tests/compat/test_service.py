#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A release's service and its clients outside the ring, in C and Python, work with today's."""

import os
import shutil
import subprocess
import sys
import tempfile

import release

import isolate
import vsrun

sys.path.append(os.path.join(release.ROOT, "tests", "integration", "replicas"))

import manual_steps  # noqa: E402
import pki  # noqa: E402
from chain import FIRST_HOST, PATIENCE, Chain  # noqa: E402
from checks import expect  # noqa: E402
from finite_disks import ROOM_MIB, Disks  # noqa: E402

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
    If that is the last release, the group then goes back to it, with its sessions open."""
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
        if args.old.name == release.NEWEST:
            for node in group.nodes:
                restart(args.old, node)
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


def kept_out(args):
    """Node 3 and the clients' host have the release. The others' program has a second version."""
    def start(node, tree, **options):
        group.cluster.nodes[node].kind = tree.kind()
        group.program = old_program if tree is args.old else new_program
        group.start(node, max_version=None if tree is args.old else 1, **options)

    def stop(node):
        group.kill(node)
        group.cluster.kill(node)

    def follow(*argv):
        return group.cluster.popen(
            FIRST_HOST, [args.old.program("coronet"), "replica", *argv, "--key", group.read_key,
                         "--timeout=60"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    with Chain(args, kind=args.new.kind(), rate=20) as group:
        new_program = group.program
        old_program = built(args, "chain_service", f"{args.source}/apps/examples/console.c")
        group.cluster.nodes[FIRST_HOST].kind = args.old.kind()
        for node, tree in (3, args.old), (1, args.new), (2, args.new):
            start(node, tree)
        group.whole()
        done = group.coronet(1, "replica", "upgrade", "--timeout=60", "ledger")
        expect("replica 3 runs Coronet 0.4.0" in done.stderr, str(done))
        stop(3)
        shutil.copytree(group.directory(3), group.dir / "before")
        start(3, args.new)
        group.whole()
        dump = follow("dump", group.addresses(), "--follow")
        dump.stdout.readline()
        group.admin(1, "upgrade", "--timeout=60", "ledger")
        vsrun.wait_for(lambda: group.model().log[-1].version == 1, PATIENCE, "no new write")
        first = next(write.index for write in group.model().log if write.version == 1)
        for process in (dump, follow("dump", group.addresses(), "--follow", f"--from={first}"),
                        follow("mirror", group.addresses(), f"{group.dir}/copy", "--once")):
            out, errors = process.communicate(timeout=PATIENCE)
            expect(process.returncode != 0 and "malformed" in errors
                   and f'"index": {first},' not in out, f"{process.args}: {errors}")
        stop(3)
        done = args.old.run("coronet", "replica", "verify", group.directory(3))
        expect("later format" in done.stderr or "later" in done.stdout, str(done))
        start(3, args.old, dir=group.dir / "before")
        group.running[3].wait("refusing", lambda status: int(status["refused"]) > 0)
        for node in 1, 2:
            vsrun.wait_for(lambda n=node, before=group.last_write(f"replica{node}"):
                           group.last_write(f"replica{n}") > before + 20, PATIENCE, "no progress")
        expect(int(group.running[3].status()["logged"]) < first, "the release logs new writes")
        group.admin(1, "remove", "--timeout=60", "ledger", "3")
        done = group.coronet(1, "replica", "add", "--timeout=60", "ledger", "3")
        expect("replica 3 runs Coronet 0.4.0" in done.stderr, str(done))
        group.model()  # fails if a replica has applied a write with another version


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


def filled_disks(args):
    """The release lets its log take the snapshot's room, which other files give back in small
    steps. The manual's steps free the group."""
    with Disks(args, kind=args.new.kind()) as group:
        group.program = args.old.compile(
            release.test_program(release.ROOT, "chain_service"),
            ["libcoronet-node", "libcoronet", "libcorosync_common"], f"-I{release.ROOT}",
            "-DWITH_OLD_HEADERS", f"{release.ROOT}/apps/examples/console.c")
        for node in group.nodes:
            group.cluster.nodes[node].kind = args.old.kind()
        group.start()
        group.run_short(times=4)
        group.restore_room()
        expect(not group.flood(ROOM_MIB), "the release's disks do not stay full")
        group.kill(*group.nodes)
        group.cluster.kill(*group.nodes)
        for node in group.nodes:
            group.cluster.nodes[node].kind = args.new.kind()
        group.start()
        manual_steps.follow(group, "Freeing disks that are full", manual_steps.UPGRADING)
        expect(group.flood(ROOM_MIB), "the freed group stands still")


def main():
    args = release.arguments(__doc__)
    common = [upgrade, python, old_followers, old_replicas, *[beside_certificates] * args.full]
    parts = {"0.4.0": [kept_out, *common] * args.full,
             "0.5.0": [*common, filled_disks] * args.full, "0.6.0": common * args.full,
             "0.7.0": [*common, filled_disks] * args.full, "0.8.0": common * args.full,
             "0.9.0": common}
    vsrun.parts(args, [(f"{version}: {part.__name__}",
                        lambda a, v=version, p=part: p(release.beside(a, v)))
                       for version, own in parts.items() for part in own])


if __name__ == "__main__":
    main()
