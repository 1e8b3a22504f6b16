#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Only their owner can read a replica's directory, a backup or a dump. A start corrects the modes
of an earlier release, and leaves alone what is not the replica's."""

import os
import subprocess
from pathlib import Path

import harness  # noqa: F401
import lone_service
from chain import PATIENCE
from checks import NotRun, expect, expect_equal
from commands import Command
from lone_service import LoneService

NOBODY = 65534


def mode(path: Path) -> str:
    return oct(path.stat().st_mode & 0o7777)


def expect_private(folder: Path) -> None:
    paths = [folder, *folder.iterdir()]
    expect(folder / "replica.state" in paths, f"{folder} has no replica")
    expect_equal("the modes", {path.name: mode(path) for path in paths if path.exists()},
                 {path.name: oct(0o700 if path.is_dir() else 0o600) for path in paths})


def open_up(folder: Path) -> None:
    subprocess.run(["chmod", "-R", "go+rX", folder], check=True)


def stop(g: LoneService) -> Path:
    g.connect().works().close()
    g.running.pop(1).close()
    return Path(g.directory(1))


def replica(g: LoneService) -> None:
    folder = stop(g)
    expect_private(folder)
    own, elsewhere = folder / "own", g.dir / "elsewhere"
    own.touch()
    elsewhere.touch()
    (folder / "trash-000000009999").symlink_to(elsewhere)
    open_up(folder)
    g.admin(1, "verify", str(folder))
    expect_equal("the mode after a command that only reads", mode(folder), "0o755")
    g.restart()
    stop(g)
    expect_equal("the modes of other files", (mode(own), mode(elsewhere)), ("0o644", "0o644"))
    own.unlink()
    (folder / "trash-000000009999").unlink(missing_ok=True)
    expect_private(folder)


def backup(g: LoneService) -> None:
    folder = g.dir / "backup"
    for _ in "new", "of an earlier release":
        g.connect().works().close()
        Command(g, "mirror", folder, "--once", "--timeout", PATIENCE).ends(0)
        expect_private(folder)
        open_up(folder)
    g.admin(1, "recover", "--yes", "--id", "1", str(folder))
    expect_private(folder)


def dump(g: LoneService) -> None:
    folder, output = stop(g), g.dir / "dump"
    for wanted in "0o600", "0o644":  # a new file, and then somebody's log
        with output.open("ab") as out:
            subprocess.run([f"{g.build}/apps/coronet/coronet", "replica", "dump", folder],
                           stdout=out, check=True)
        expect_equal("the dump's mode", mode(output), wanted)
        output.chmod(0o644)


def other_folders(g: LoneService) -> None:
    refused, sticky, made = (g.dir / name for name in ("refused", "sticky", "made"))
    for folder in refused, sticky, made:
        folder.mkdir()
    (refused / "notes").touch()
    sticky.chmod(0o1777)
    expect(g.launch(1, dir=refused, id=9).process.wait(PATIENCE) != 0, "a replica runs there")
    for folder in sticky, made:
        g.admin(1, "create", "ledger", str(folder))
    expect_equal("the modes", [mode(folder) for folder in (refused, sticky, made)],
                 ["0o755", "0o1777", "0o700"])


def root_for_a_user(g: LoneService) -> None:
    """Root's commands act as the directory's owner. Root's replica leaves that folder's mode."""
    folder = stop(g)
    try:
        subprocess.run(["chown", "-R", str(NOBODY), folder], check=True, capture_output=True)
    except subprocess.CalledProcessError as error:
        raise NotRun("a second user needs root") from error
    for parent in folder.parents[:-2]:
        parent.chmod(parent.stat().st_mode | 0o011)
    open_up(folder)
    g.admin(1, "convert", str(folder))
    expect_private(folder)
    expect_equal("the owners", {path.stat().st_uid for path in folder.iterdir()}, {NOBODY})
    open_up(folder)
    g.restart()
    expect_equal("the mode of the user's folder", mode(folder), "0o755")


if __name__ == "__main__":
    os.umask(0o022)
    lone_service.main(__doc__, replica, backup, dump, other_folders, root_for_a_user)
