#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every C file outside tests/ passes the front end of gcc for arm64 without a warning.

The flags are those of a configured native build, and the libraries' headers are the host's. DPDK's
headers differ between architectures, so the files that need them are left to the suite arm64.
A file that is compiled with -mavx2 is not part of a build for arm64.
"""

import argparse
import concurrent.futures
import json
import os
import shlex
import shutil
import subprocess
import sys

COMPILER = "aarch64-linux-gnu-gcc"
# OpenSSL's configuration header is in the host's own folder; it is alike on 64-bit systems.
HOST_HEADERS = "-idirafter/usr/include/x86_64-linux-gnu"


def arguments_of(entry):
    """The entry's arguments without the compiler and without the output files."""
    words = shlex.split(entry["command"])
    first_flag = next(i for i, word in enumerate(words) if word.startswith("-"))
    return words[first_flag:words.index("-MD")] + [entry["file"]]


def findings(entry):
    done = subprocess.run([COMPILER, "-fsyntax-only", "-Werror", HOST_HEADERS,
                           *arguments_of(entry)],
                          cwd=entry["directory"], stderr=subprocess.PIPE, text=True, check=False)
    return "" if done.returncode == 0 else f"{entry['file']}:\n{done.stderr}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, help="a configured build directory")
    build = parser.parse_args().build
    if shutil.which(COMPILER) is None:
        print(f"{COMPILER} is not installed")
        return 77
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as f:
        entries = {e["file"]: e for e in json.load(f)
                   if e["file"].endswith(".c") and not e["output"].startswith("tests/")
                   and "-mavx2" not in e["command"]}
    portable = [e for e in entries.values() if "rte_config.h" not in e["command"]]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        failed = list(filter(None, pool.map(findings, portable)))
    print("".join(failed) + f"arm64: {len(failed)} of {len(portable)} files do not compile; "
          f"{len(entries) - len(portable)} need DPDK's headers and were not tried")
    return 1 if failed or not portable else 0


if __name__ == "__main__":
    sys.exit(main())
