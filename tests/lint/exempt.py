# SPDX-License-Identifier: BSD-3-Clause
"""The list of files that new_files.py leaves alone: the sources of commit 8290ab1.

A line of exempt.txt is `PATH`, or `PATH -> NEW_PATH` for a file that has moved. Two checks keep a
new file off the list: the first column has a fixed digest, and a moved file must still consist
largely of the lines it had in the release.
"""

import hashlib
import os
import subprocess

RELEASE = "8290ab1"
LIST = "tests/lint/exempt.txt"
# SHA-256 of the first column, one path a line.
DIGEST = "841b1972ee3e2db8293fce38f2e344152094b0d6321d084ffb2e82baab737fae"
# Share of a moved file's distinct lines that must be in the released file. Unrelated sources share
# a few per cent: braces, includes, the license.
MIN_SHARE = 1 / 3


def git(root, *arguments):
    """Output of a git command, or None without git, a repository or the commit in question."""
    try:
        done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, check=False)
    except FileNotFoundError:
        return None
    return done.stdout.decode(errors="replace") if done.returncode == 0 else None


def read(root):
    """Maps the path of each file in the release to its path today."""
    with open(os.path.join(root, LIST), encoding="utf-8") as f:
        rows = [line.strip().split(" -> ") for line in f if line.strip() and line[0] != "#"]
    return {row[0]: row[-1] for row in rows}


def _share_from_release(root, old, new):
    """Share of the lines of `new` that `old` had in the release; None without the history."""
    released = git(root, "show", f"{RELEASE}:{old}")
    if released is None:
        return None
    with open(os.path.join(root, new), encoding="utf-8") as f:
        lines = set(f.read().splitlines())
    return len(lines & set(released.splitlines())) / max(len(lines), 1)


def problems(root, paths):
    """What is wrong with the list, given as read() returns it."""
    found = []
    if hashlib.sha256("\n".join(paths).encode()).hexdigest() != DIGEST:
        found.append(f"{LIST}: the first column is not the list of release {RELEASE}; "
                     "only `-> NEW_PATH` may be added to a line")
    for old, new in paths.items():
        if old == new or not os.path.isfile(os.path.join(root, new)):
            continue
        share = _share_from_release(root, old, new)
        if share is None:
            print(f"{LIST}: moves are not verified: commit {RELEASE} is not in this checkout")
            break
        if share < MIN_SHARE:
            found.append(f"{LIST}: {new} is a new file: only {share:.0%} of its lines come from "
                         f"{old}; remove the arrow")
    return found


def record_moves(root):
    """Updates the list with the renames that git detects, staged or committed."""
    renames = git(root, "diff", "-M40%", "--name-status", "--diff-filter=R", RELEASE)
    if renames is None:
        raise SystemExit(f"cannot detect moves: commit {RELEASE} is not in this checkout")
    paths = read(root)
    for line in renames.splitlines():
        _, old, new = line.split("\t")
        if paths.get(old, new) != new:
            print(f"{old} -> {new}")
            paths[old] = new
    with open(os.path.join(root, LIST), "r+", encoding="utf-8") as f:
        comments = [line for line in f if line.startswith("#")]
        f.seek(0)
        f.truncate()
        f.writelines(comments)
        f.writelines(f"{old}\n" if old == new else f"{old} -> {new}\n"
                     for old, new in paths.items())
