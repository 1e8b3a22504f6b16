# SPDX-License-Identifier: BSD-3-Clause
"""The attacks that the hostile client knows, for its test and for perf/compare."""

ATTACKS = ("scribble", "lie", "nonsense", "take-away", "talk-nonsense", "half-way", "come-and-go",
           "flood", "deaf", "native")
