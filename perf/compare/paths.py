# SPDX-License-Identifier: BSD-3-Clause
"""Importing this module makes those of the tests importable, with which the benchmark starts its
clusters and guests."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

sys.dont_write_bytecode = True
# tests/vm is first, because other folders of the tests have modules of the same names.
sys.path[:0] = [str(ROOT / folder) for folder in (
    "tests/vm", "tests/integration/lib", "tests/integration/disk", "tests/integration/hostile",
    "tests/interop", "apps/examples", "perf/durable")]
sys.path.append(str(ROOT / "apps/bench/suite"))  # for plot.py and stalls.py
sys.path.append(str(ROOT / "tests/parity"))  # last, because of its faults.py
