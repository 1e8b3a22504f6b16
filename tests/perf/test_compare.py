#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every section of perf/compare/compare comes to its end without a void turn, and the result can be
published. Reports figures; judges none. Both forms pass --quick, because a whole measurement takes
over an hour. The environment's AERON_BUILD, if it is set, is passed as --aeron.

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
        command = [ROOT / "perf/compare/compare", "--build", args.build, "--json", result,
                   "--quick"]
        command += ["--aeron", os.environ["AERON_BUILD"]] if "AERON_BUILD" in os.environ else []
        on_request = [*command, "--sections", "apis", "neighbours", "sharing-rates", "locks",
                      "bystanders", "majority"]
        steps = (command, on_request,
                 [ROOT / "perf/compare/publish.py", "--root", tree, "--draft"])
        if any([subprocess.run(step, check=False).returncode for step in steps]):
            return 1
        sheets = json.loads(result.read_text(encoding="utf-8"))
    empty = [f"{name}: {sheet['skipped']}" for name, sheet in sheets.items()
             if not sheet["samples"]]
    if empty:
        print("no figures of " + "; ".join(empty))
    return SKIPPED if empty else 0


if __name__ == "__main__":
    sys.exit(main())
