#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""`coronet replica mirror` and `dump --follow` beside a service under load, through kills of both
sides; backups, their replay, and the promotion that docs/replica-operations.md describes."""

import json
import pathlib
import random
import re
import shutil
import signal
import time

import harness  # noqa: F401
import ledger
import vsrun
from chain import FIRST_HOST, PATIENCE, Chain
from checks import expect, expect_equal, expect_kept, expect_safe
from commands import Command, replay
from console import final_states
from manual_steps import follow
from replica_tool import contents, dump, flip, replica, sample

FOLLOWED = ("write", "request", "session_end", "timer")


def back_up(g, path, says="up to index"):
    before = g.model().log[-1].index
    Command(g, "mirror", path, "--once", "--timeout", PATIENCE).ends(0, says)
    replica(g, "verify", path, says="a mirror or a backup")
    expect_safe(replay(g, path) >= before, "the backup lacks a write from before it")


def wait_mirrored(g, path):
    """Waits until the replicas rest, and a running mirror has their state, which it returns."""
    def has_all():
        states[:] = final_states(list(g.running.values()), "state")
        model = g.model()
        shutil.rmtree(g.dir / "copy", ignore_errors=True)
        g.cluster.run(1, ["cp", "-a", str(path), str(g.dir / "copy")], check=False)
        done = g.coronet(1, "replica", "verify", str(g.dir / "copy"))
        return (not model.timers and done.returncode == 0 and model.log[-1].index
                == int(states[0].split()[0]) == replay(g, g.dir / "copy"))

    states = []
    vsrun.wait_for(has_all, PATIENCE, "the mirror stays behind")
    return states[0]


def compare_dumps(g, live, path):
    log = g.model().log
    live.says(f'"index": {log[-1].index},').kill()
    lines = [json.loads(line) for line in live.out.read_text().splitlines()]
    expect_kept("the followed writes",
                [(e["index"], FOLLOWED.index(e["kind"]), e.get("session", 0), e.get("request", 0))
                 for e in lines], [write[:4] for write in log])
    stored = [e for e in dump(g, path) if e["kind"] in FOLLOWED and not e.get("void")]
    expect_kept("the mirror's writes", stored, lines[-len(stored):])


def has_no_vote(g, path):
    """Node 1's own directory and a mirror are no majority."""
    shutil.copytree(path, g.dir / "mistake")
    g.start(1)
    g.start(2, dir=g.dir / "mistake", own=None)
    g.waits(1, ledger.FORGOTTEN)
    g.kill(1, 2)


def promotion(args, **options):
    """The mirror has every write, so the clients' sessions go on in the promoted group."""
    dice = random.Random(args.seed)
    with Chain(args, hosts=2, client={"follow": None, "pause_ms": 20}, options=options) as g:
        path = g.dir / "ledger-mirror"
        mirror = Command(g, "mirror", path)
        g.start()
        g.start_clients()
        g.whole()
        mirror.says("follows it")
        live = Command(g, "dump", "--follow").says("request")
        for node in g.nodes if args.full else (1,):
            mirror.kill()
            mirror = Command(g, "mirror", path)
            backup = Command(g, "mirror", g.dir / f"backup{g.writers}", "--once")
            time.sleep(dice.uniform(0, 0.1))
            g.kill(node)
            backup.ends(0)
            replay(g, g.dir / f"backup{g.writers}")
            g.start(node)
            g.whole()
            back_up(g, g.dir / "backup")
        g.signal_clients(signal.SIGKILL)
        state = wait_mirrored(g, path)
        g.kill(*g.nodes)
        mirror.says("Trying on").kill()
        compare_dumps(g, live.says("Trying on"), path)
        own = [f"own={g.disk(1)}/own"] if options else []
        expect_kept("a replica's replay", replay(g, g.directory(1), *own), int(state.split()[0]))
        g.rate = 0
        has_no_vote(g, path)
        for node in g.nodes:
            shutil.move(g.directory(node), g.dir / f"old{node}")
            pathlib.Path(g.disk(node), "own").unlink(missing_ok=True)
        replica(g, "recover", "--yes", path, status=2, says="with --id")
        follow(g, "Promoting a mirror")
        expect_kept("the states", final_states(list(g.running.values()), "state"), [state] * 3)
        for other, says in ((path, "another history"), (g.dir / "old1", "is no mirror"),
                            (sample(), 'belongs to the group "sample"')):
            before = contents(other)
            Command(g, "mirror", other).ends(2, says)
            expect_safe(contents(other) == before, f"{other} has changed")
        g.start_clients()
        g.whole()
        return g.verdict()


def interrupt(g, path):
    """A backup that has no room for the snapshot."""
    command = Command(g, "mirror", path, "--once", prefix=("prlimit", "--fsize=1000000"))
    command.ends(2, "File too large")


def long_log(args, **options):
    def has_new_snapshot():
        wait_mirrored(g, path)
        shown = replica(g, "verify", g.dir / "copy")
        return (int(re.search(r"snapshot +at index (\d+)", shown)[1]) > old + 400
                and sum(file.stat().st_size for file in (g.dir / "copy").iterdir()) < 160 << 20)

    with Chain(args, nodes=1, rate=0, options={"retention": 1, **options}) as g:
        path, backup = g.dir / "mirror", g.dir / "backup"
        Command(g, "mirror", backup, "--once", "--timeout=1").ends(2, "refused")
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        g.call()
        interrupt(g, backup)
        replica(g, "verify", backup, status=2, says="unfinished")
        replica(g, "recover", "--yes", "--id=1", backup, status=2, says="no state")
        back_up(g, backup)
        old = replay(g, backup)
        mirror = Command(g, "mirror", path).says("follows it")
        g.call(count=2400 if args.full else 800, size=131072)
        vsrun.wait_for(has_new_snapshot, PATIENCE, "the mirror keeps its long log")
        size = sum(file.stat().st_size for file in (g.dir / "copy").iterdir())
        mirror.kill()
        Command(g, "dump", "--follow", "--from", old).ends(2, f"trimmed: index {old} is next")
        away = f"{g.addresses()},{g.ip(1)}:1"  # a replica that restarts may still have the log
        Command(g, "dump", "--follow", "--from", old, to=away).says("Trying on").kill()
        interrupt(g, backup)
        replica(g, "verify", backup, says="is sound")
        expect_kept("the old backup", replay(g, backup), old)
        back_up(g, backup, says="Fetching a new snapshot")
        for name in "segment-*", "snapshot-*":
            g.call()
            back_up(g, backup)
            flip(max(backup.glob(name)), 4200)
            replica(g, "verify", backup, status=2, says="mirror` on it again")
            back_up(g, backup, says="fetched again")
        g.rest()
        g.kill(1)
        replay(g, g.directory(1), *([f"own={g.disk(1)}/own"] if options else []))
        return f"the mirror takes {size >> 20} MiB"


def trim(g):
    """Writes so much that the replica trims all earlier entries."""
    def oldest():
        return min(name for name in g.files(1) if "segment-" in name)

    before = oldest()
    g.call(count=640, size=131072)
    vsrun.wait_for(lambda: oldest() != before, PATIENCE, "the log is not trimmed")


def keep_beside_older_copies(g, path, older):
    """Only the oldest mirror that has kept its name goes, and so does an unfinished copy."""
    for name in "kept-0-1", "kept-0-9", "kept-0-10", "kept-0-11", "kept-0-2.mine", "kept.tmp":
        shutil.copytree(older, path / name)
    replica(g, "recover", "--yes", "--id=1", path / "kept-0-1", says="group of one")
    no_links = ("env", "LSAN_OPTIONS=detect_leaks=0", "strace", "-o", "/dev/null",
                "-e", "trace=linkat", "-e", "inject=linkat:error=EPERM")
    Command(g, "mirror", path, "--once", prefix=no_links).ends(0, "kept-0-9 is deleted")
    expect_equal("the older copies", sorted(p.name for p in path.glob("kept-0-*")),
                 ["kept-0-1", "kept-0-10", "kept-0-11", "kept-0-2.mine"])


def another_group(args):
    """A running mirror's address comes to lead to an unrelated group."""
    with Chain(args, nodes=1, rate=0) as g:
        path = g.dir / "mirror"
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        g.call()
        mirror = Command(g, "mirror", path).says("follows it")
        g.kill(1)
        shutil.move(g.directory(1), g.dir / "old")
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        mirror.ends(2, "another group")
        expect(not (path / "mirror.diverged").exists(), mirror.text())


def lost_writes(args):
    """A group with no_sync loses writes that four backups have. The first runs before the trim
    and after it, the second only after it, the third with the operator's word, and the fourth
    without hard links."""
    with Chain(args, nodes=1, rate=0, disks=True, options={"retention": 1, "no_sync": 1}) as g:
        paths = warned, unaware, trusting, linkless = [g.dir / f"backup{i}" for i in range(4)]
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        g.call()
        g.cluster.run(1, ["sync", "-f", g.disk(1)])
        back_up(g, warned)
        g.call(count=100)
        back_up(g, warned)
        for path in paths[1:]:
            shutil.copytree(warned, path)
        had = dump(g, warned)
        g.power_failure(1)
        g.start()
        Command(g, "mirror", warned, "--once").ends(2, "history")
        trim(g)
        for option in "--once", "--assume-synced":
            Command(g, "mirror", warned, "--once", option).ends(2, "another history")
        Command(g, "mirror", unaware, "--once").ends(0, "keeps the old copy")
        Command(g, "mirror", trusting, "--once", "--assume-synced").ends(0)
        keep_beside_older_copies(g, linkless, warned)
        expect_equal("the kept copies", [len(list(p.glob("kept*"))) for p in paths], [0, 1, 0, 5])
        kept = next(unaware.glob("kept-*"))
        for path in warned, kept, linkless / kept.name:
            replica(g, "verify", path, says="is sound")
            expect_kept(f"the log of {path}", dump(g, path), had)
            replica(g, "recover", "--yes", "--id=1", path, says="group of one")
        replica(g, "verify", unaware, says="is sound")


def wrong_source(args):
    """A backup has its state from replica 1, whose other rules show only at the first reply. It is
    updated when that replica has been repaired, and all have restarted."""
    with Chain(args, rate=0) as g:
        path = g.dir / "backup"
        g.start(1, rules=1)
        g.start(2, 3)
        g.running[2].wait_ready(3)
        g.running[2].ask("load 200")
        vsrun.wait_for(lambda: g.traces("replica1")[0][5:], PATIENCE, "nothing is written")
        g.running[2].ask("load 0")
        Command(g, "mirror", path, "--once", "--timeout", PATIENCE, to=g.addresses(1)).ends(0)
        g.call(count=1, to=g.addresses(2))
        g.waits(1, ledger.DIFFERS)
        g.kill(*g.nodes)
        shutil.rmtree(g.directory(1))
        (g.dir / "replica1.trace").unlink()
        g.start()
        back_up(g, path, says="a replica has differed")


def full_disk(args):
    """After a trim, the backup's file system has a little more room at each attempt."""
    with Chain(args, nodes=1, rate=0, options={"retention": 1}) as g:
        def backup(*argv):
            return g.cluster.run(FIRST_HOST, [f"{g.build}/apps/coronet/coronet", "replica",
                                              *map(str, argv), str(path)], check=False)

        def leave_room(length):
            g.cluster.run(FIRST_HOST, ["sh", "-ec", f"""rm -f {path}/filler
                fallocate -l $(($(df -B1 --output=avail {path} | tail -1) - {length})) \\
                    {path}/filler"""])

        path = g.dir / "backup"
        path.mkdir()
        g.cluster.run(FIRST_HOST, ["mount", "-t", "tmpfs", "-o", "size=64m", "none", str(path)])
        update = ("mirror", "--once", "--key", g.read_key, g.addresses())
        g.admin(1, "create", "ledger", g.directory(1))
        g.start()
        g.call()
        expect_equal("the first backup", backup(*update).returncode, 0)
        trim(g)
        g.running[1].ask("load 5000")
        for room in range(256 << 10, 32 << 20, 256 << 10):
            leave_room(room)
            done, verified = backup(*update), backup("verify")
            expect(verified.returncode == 0, f"with {room} bytes: {done.stderr}{verified.stderr}")
            if done.returncode == 0:
                return f"the update needs {room >> 10} KiB"
            expect("No space left" in done.stderr, done.stderr)
        raise vsrun.Failed("the backup never succeeds")


def main():
    args = vsrun.arguments(__doc__)
    parts = [("promotion", promotion), ("long log", long_log)]
    if args.full:
        parts += [(f"{name}, own state", lambda a, p=part: p(a, own=1)) for name, part in parts]
        parts += [("full disk", full_disk), ("another group", another_group)]
    vsrun.parts(args, [*parts, ("lost writes", lost_writes), ("wrong source", wrong_source)])


if __name__ == "__main__":
    main()
