#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Timing the stages takes under 1 % of the poll core's instructions, at 100,000 messages a second.

callgrind counts a case of the unit test core_stages, whose time is virtual. In real time a node
under callgrind has far fewer messages for each sample.
"""

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

SHARE_MAX = 0.01


def instructions(build, functions):
    """Of these functions, and of all that they call."""
    with tempfile.NamedTemporaryFile() as profile:
        subprocess.run(["valgrind", "--quiet", "--tool=callgrind", f"--toggle-collect={functions}",
                        f"--callgrind-out-file={profile.name}",
                        f"{build}/tests/unit/core/test_stages", "step__100000_*"], check=True)
        text = Path(profile.name).read_text(encoding="utf-8")
    return int(re.findall(r"(?m)^totals: (\d+)", text)[0])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True)
    parser.add_argument("--full", action="store_true", help="not used")
    build = parser.parse_args().build
    if not shutil.which("valgrind"):
        print("valgrind is not installed")
        return 77
    stages, steps = instructions(build, "cn_stages_*"), instructions(build, "cn_core_step")
    print(f"the stages take {stages:,} of {steps:,} instructions")
    return 0 if 0 < stages < SHARE_MAX * steps else 1


if __name__ == "__main__":
    sys.exit(main())
