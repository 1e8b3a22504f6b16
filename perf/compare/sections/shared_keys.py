# SPDX-License-Identifier: BSD-3-Clause
"""A write of a shared key, from the call to its acknowledgement. The daemons keep their files in
the temporary directory, so TMPDIR chooses the medium."""

from functools import partial

from results import Figures
from section import BASELINE, CORONET, DAEMONS, P50, P99, Ratio, Run, Section
from testbed import Setup, Testbed

RINGS = {f"{n} nodes": range(1, n + 1) for n in (1, 3, 9)}
SYSTEMS = {system: DAEMONS[system] for system in (BASELINE, CORONET)}


def write(run: Run, bed: Testbed, setup: Setup, hosts: range) -> Figures:
    argv = [run.program("perf/cmap-load"), "10", "100" if run.options.quick else "500", "shared."]
    with bed.ring(setup, hosts):
        rows = [line.split() for line in bed.cluster.run(1, argv).stdout.splitlines()]
    _, p50, p99 = next(row for row in rows if row[0] == "set")
    return {P50: int(p50) / 1e3, P99: int(p99) / 1e3}


def measure(run: Run) -> None:
    with Testbed(max(map(len, RINGS.values()))) as bed:
        for _ in run.turns():
            for case, hosts in RINGS.items():
                for system, kind in run.daemons().items():
                    if system in SYSTEMS:
                        run.record(case, system, partial(write, run, bed, Setup(kind), hosts))


SECTION = Section("shared-keys", "a write of a shared key", measure, 60, SYSTEMS,
                  (Ratio("Coronet against the baseline", other=BASELINE),), on_request=True)
