#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""perf/compare/failover runs on small rings, and its result can be published. Reports figures;
judges none. With --full, every section but the soak runs at its default size.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SKIPPED = 77
SMALL = ["--sections", "kill", "silence", "lasting", "untidy", "start", "idle", "soak",
         "--nodes", "3", "4", "--seconds", "5", "--starts", "1", "--start-nodes", "3",
         "--idle-nodes", "3", "--minutes", "0.03"]
PUBLISHED = {"README.md": "after a daemon is killed",
             "docs/performance.md": "| a host falls silent",
             "docs/img/failover.svg": "<circle"}


def main():
    """Exit status 0 if no trial fails and the pages show the result."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    for program in ["corosync"] + (["pacemakerd"] if args.full else []):
        if shutil.which(program, path=os.environ.get("PATH", "") + ":/usr/sbin") is None:
            print(f"{program} is not installed")
            return SKIPPED
    with tempfile.TemporaryDirectory() as tmp:
        tree = Path(tmp)
        (tree / "docs").mkdir()
        (tree / "perf/results").mkdir(parents=True)
        shutil.copy(ROOT / "perf/results/performance.json", tree / "perf/results")
        for page in ("README.md", "docs/performance.md"):
            lines = (ROOT / page).read_text(encoding="utf-8").splitlines(keepends=True)
            (tree / page).write_text("".join(line for line in lines if line.startswith("<!--")),
                                     encoding="utf-8")
        subprocess.run([ROOT / "perf/compare/failover", "--build", args.build, "--json",
                        tree / "perf/results/failover.json", *([] if args.full else SMALL)],
                       check=True)
        subprocess.run([ROOT / "perf/compare/publish.py", "--root", tree], check=True)
        lacking = [name for name, text in PUBLISHED.items()
                   if text not in (tree / name).read_text(encoding="utf-8")]
    for name in lacking:
        print(f"wrong: {name} does not show the result")
    return 1 if lacking else 0


if __name__ == "__main__":
    sys.exit(main())
