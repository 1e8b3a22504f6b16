# SPDX-License-Identifier: BSD-3-Clause
"""What /proc says about the machine and its processes, and git about the tree."""

import os
import platform
import re
import shutil
import subprocess
from pathlib import Path

from paths import ROOT


def proc_field(path: str, key: str) -> str:
    found = re.search(rf"^{key}\s*:\s*(.*)", Path(path).read_text(encoding="utf-8"), re.M)
    return found[1] if found else ""


def cpuinfo(key: str) -> str:
    """A field of the first CPU; empty if the kernel has none."""
    return proc_field("/proc/cpuinfo", key)


def peak_mb(pid: int) -> float:
    """A process's peak resident memory."""
    return int(proc_field(f"/proc/{pid}/status", "VmHWM").split()[0]) * 1024 / 1e6


def description() -> str:
    """What a published result says about where it was measured."""
    text = (f"{len(os.sched_getaffinity(0))} cores of {cpuinfo('model name') or 'an unknown CPU'}, "
            f"Linux {platform.release().partition('-')[0]}")
    if shutil.which("corosync"):
        said = subprocess.run(["corosync", "-v"], capture_output=True, text=True, check=False)
        text += "".join(f", Corosync {v}" for v in re.findall(r"version '(.*?)'", said.stdout))
    return text


def commit() -> str:
    """The tree's commit, with -dirty if its sources are changed; empty outside a git clone."""
    def git(*words: str) -> str:
        return subprocess.run(["git", "-C", str(ROOT), *words], capture_output=True, text=True,
                              check=False).stdout.strip() if shutil.which("git") else ""

    changed = git("status", "--porcelain", "-uno", "--", ":!perf/results", ":!docs", ":!README.md")
    return git("rev-parse", "--short=8", "HEAD") + "-dirty" * bool(changed)
