# SPDX-License-Identifier: BSD-3-Clause
"""totem.pacing_rate behind a switch with small buffers, in the simulator's virtual time."""

import re
import subprocess

from section import CORONET, Columns, Run, Section

LINE = r"pacing_rate (\d+): (\d+) packets dropped, (\d+) frames retransmitted, (\d+) us"


def pacing(run: Run) -> None:
    program = run.program("tests/unit/sim/test_pacing", run.options.test_build)
    output = subprocess.run([program], capture_output=True, text=True, check=True).stdout
    for rate, dropped, retransmitted, us in sorted(set(re.findall(LINE, output))):
        run.sheet.add(f"`pacing_rate: {rate}`" if int(rate) else "no pacing", CORONET, {
            "packets dropped by the switch": int(dropped),
            "frames retransmitted": int(retransmitted),
            "until all is delivered [ms]": int(us) / 1e3})


PACING = Section("pacing", "pacing, in the simulator", pacing, 1, {CORONET: "Coronet"},
                 columns=Columns.FIGURES)
