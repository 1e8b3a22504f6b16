# SPDX-License-Identifier: BSD-3-Clause
"""The hops and datagrams of SAFE messages in a simulated hot ring, beside AGREED ones."""

import subprocess

from section import Run, Section

SYSTEMS = {"agreed": "AGREED", "safe": "SAFE"}
# The mean times between two messages that the table shows: a low and a high load [hops].
GAPS = ("100", "3")


def safe_hops(run: Run) -> None:
    program = run.program("tests/sim/sim_hot", run.options.test_build)
    table = subprocess.run([program, "--safe-table"], capture_output=True, text=True,
                           check=True).stdout
    for line in table.splitlines()[1:]:
        nodes, multicast, senders, gap, agreed, hops, datagrams, *_ = line.split()
        if gap not in GAPS:
            continue
        row = f"{senders} of {nodes}{', multicast' * int(multicast)}, {gap} hops apart"
        run.sheet.add(row, "agreed", {"[hops]": float(agreed)})
        run.sheet.add(row, "safe", {"[hops]": float(hops), "[datagrams]": float(datagrams)})


SECTION = Section("safe-hops", "SAFE messages at random times, in the simulator", safe_hops, 20,
                  SYSTEMS)
