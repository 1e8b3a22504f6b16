#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A follower stops, a backup is promoted, and the follower goes on: in C, in Python and with
`coronet replica dump`."""

import json
import shutil

import harness  # noqa: F401
import lone_service
import python_programs
from chain import PATIENCE
from checks import expect, expect_equal
from commands import Command


def write(g, count):
    """Returns the positions of all writes so far. The last is the end of the log."""
    client = g.connect()
    for _ in range(count):
        client.works()
    client.close()
    last = g.model().log[-1].index
    live = Command(g, "dump", "--follow").says(f'"position": "{last}-')
    live.kill()
    return [json.loads(line)["position"] for line in live.out.read_text().splitlines()]


def next_after(g, position):
    """What each kind of follower gets first: a position, or its error."""
    client = g.connect(read_only=1)
    in_c = client.ask(f'follow "{position}"')
    client.kill()
    live = Command(g, "dump", "--follow", "--after", position).says("\n")
    live.process.kill()
    return [in_c, *python_programs.run(g, "next_after", position).splitlines(),
            live.text().splitlines()[0]]


def expect_all(g, position, words):
    answers = next_after(g, position)
    expect(len(answers) == 4 and all(words in answer for answer in answers),
           f"behind {position}: {answers}, expected {words!r}")


def promoted_backup(g):
    backup = str(g.dir / "backup")
    common = write(g, 2)
    Command(g, "mirror", backup, "--once", "--timeout", PATIENCE).ends(0)
    lost = write(g, 5)[len(common):]
    expect_all(g, common[-1], lost[0])
    g.kill(1)
    shutil.move(g.directory(1), g.dir / "old")
    shutil.move(backup, g.directory(1))
    (g.dir / "replica1.trace").unlink()
    g.admin(1, "recover", "--yes", "--id=1", g.directory(1))
    g.restart()
    expect_all(g, lost[-1], "history")  # the new log is still shorter
    write(g, 7)
    new = write(g, 2)
    expect_all(g, lost[-1], "history")
    expect_all(g, new[-2], new[-1])
    client = g.connect(read_only=1)
    expect("CS_ERR_INVALID_PARAM" in client.ask(f"follow {new[-2][:-1]}"), "a cut position passes")
    g.kill(1)
    for position, status, lines in ((new[-2], 0, 1), (new[-1], 0, 0), (lost[-1], 2, 0),
                                    (new[-1].split("-")[0] + "-" + "0" * 16, 2, 0)):
        done = g.coronet(1, "replica", "dump", "--after", position, g.directory(1))
        expect_equal(f"the directory behind {position}",
                     (done.returncode, done.stdout.count("session_end")), (status, lines))
    expect("a line's position" in g.coronet(1, "replica", "dump", "--after=12", "x").stderr,
           "an index passes for a position")


def election_before_the_backup(g):
    """The backup's log begins behind an entry that the follower lacks, but that is no write."""
    backup = str(g.dir / "later backup")
    last = write(g, 2)[-1]
    g.restart()
    Command(g, "mirror", backup, "--once", "--timeout", PATIENCE).ends(0)
    g.kill(1)
    shutil.rmtree(g.directory(1))
    shutil.move(backup, g.directory(1))
    g.admin(1, "recover", "--yes", "--id=1", g.directory(1))
    g.restart()
    expect_all(g, last, write(g, 2)[0])


if __name__ == "__main__":
    lone_service.main(__doc__, promoted_backup, election_before_the_backup)
