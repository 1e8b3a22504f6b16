#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""In a small git repository: a moved file stays exempt from the lint for new files, a new file
cannot pose as a moved one, and an untracked file is found."""

import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile

import exempt
import new_files
import tree


def git(root, *arguments):
    """Runs a git command that must succeed."""
    subprocess.run(["git", "-C", root, "-c", "user.name=test", "-c", "user.email=test@invalid",
                    "-c", "commit.gpgsign=false", *arguments], check=True, capture_output=True)


def main():
    """Raises AssertionError at the first expectation that does not hold."""
    tree.need("git")
    exempt.RELEASE = "HEAD"
    exempt.DIGEST = hashlib.sha256(b"old.py").hexdigest()
    with tempfile.TemporaryDirectory() as root:
        listed = pathlib.Path(root, exempt.LIST)
        os.makedirs(listed.parent)
        listed.write_text("# comment\nold.py\n")
        pathlib.Path(root, "old.py").write_text("".join(f"a{i} = {i}\n" for i in range(20)))
        git(root, "init")
        git(root, "add", ".")
        git(root, "commit", "-m", "release")

        git(root, "mv", "old.py", "moved.py")
        exempt.record_moves(root)
        assert listed.read_text() == "# comment\nold.py -> moved.py\n"
        assert exempt.problems(root, exempt.read(root)) == []

        pathlib.Path(root, "untracked.py").write_text("".join(f"b{i} = {i}\n" for i in range(20)))
        assert "untracked.py" in new_files.tree_files(root)
        problems = exempt.problems(root, {"old.py": "untracked.py"})
        assert len(problems) == 1 and "untracked.py is a new file" in problems[0], problems
    return 0


if __name__ == "__main__":
    sys.exit(main())
