# SPDX-License-Identifier: BSD-3-Clause
"""What a published result says about the machine on which it was measured."""

import os
import platform
import subprocess


def machine() -> dict[str, object]:
    model = "unknown processor"
    with open("/proc/cpuinfo", encoding="utf-8") as f:
        for line in f:
            if line.startswith("model name"):
                model = line.partition(":")[2].strip()
                break
    return {"processor": model, "cores": len(os.sched_getaffinity(0)),
            "kernel": platform.release(), "corosync": version(["corosync", "-v"])}


def version(argv: list[str]) -> str | None:
    try:
        out = subprocess.run(argv, capture_output=True, text=True, check=False,
                             env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin"}).stdout
    except FileNotFoundError:
        return None
    return next(iter(out.splitlines()), None)
