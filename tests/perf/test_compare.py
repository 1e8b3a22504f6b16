#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every section of perf/compare/compare comes to its end without a void turn, and the result can be
published. Reports figures; judges none. A run takes over an hour, so without --full it has
the --quick form. The environment's AERON_BUILD, if it is set, is passed as --aeron.

Called by tests/run --full: test_compare.py --build DIR [--full].
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SKIPPED = 77
# The sections that a release build without tests, or a machine without QEMU, may skip.
OPTIONAL = {"bulk-rdma", "locks", "pacing", "rdma", "rdma-daemons"}


def main():
    """Exit status 0 if every section has its figures."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true")
    args = parser.parse_args()
    if shutil.which("corosync", path=os.environ.get("PATH", "") + ":/usr/sbin") is None:
        print("corosync is not installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as tree:
        result = Path(tree, "perf/results/performance.json")
        result.parent.mkdir(parents=True)
        shutil.copy(ROOT / "README.md", tree)
        command = [ROOT / "perf/compare/compare", "--build", args.build, "--json", result]
        command += [] if args.full else ["--quick"]
        command += ["--aeron", os.environ["AERON_BUILD"]] if "AERON_BUILD" in os.environ else []
        subprocess.run(command, check=True)
        subprocess.run([*command, "--sections", "apis", "neighbours"], check=True)  # on request
        subprocess.run([ROOT / "perf/compare/publish.py", "--root", tree, "--draft"], check=True)
        sheets = json.loads(result.read_text(encoding="utf-8"))
    empty = {name for name, sheet in sheets.items() if not sheet["samples"]}
    for name in sorted(empty):
        print(f"{name} has no figures: {sheets[name]['skipped']}")
    return 1 if empty - OPTIONAL else 0


if __name__ == "__main__":
    sys.exit(main())
