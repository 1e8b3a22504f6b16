#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The manual's first CPG program works, and so does coronet-bench's histogram file."""

import re
import subprocess
import tempfile
from pathlib import Path

import harness  # noqa: F401
import vsrun
from checks import expect

ROOT = Path(__file__).resolve().parents[2]


def first_program(args):
    page = (ROOT / "docs/clients.md").read_text(encoding="utf-8")
    source = re.search(r"```c\n(.*?)```", page, re.DOTALL).group(1)
    with tempfile.TemporaryDirectory() as tmp, vsrun.Run(args.build, nodes=1) as run:
        folders = [f"-L{folder}" for folder in run.kind.libdir.split(":")]
        subprocess.run(["cc", "-Wall", "-Werror", "-x", "c", "-", "-o", f"{tmp}/first",
                        f"-I{ROOT}/ipc-shm/include", *folders, "-lcpg", "-lcorosync_common"],
                       input=source, text=True, check=True)
        run.up()
        program = run.cluster.popen(1, [f"{tmp}/first"], env=run.kind.load_env(),
                                    stdout=subprocess.PIPE)
        said = vsrun.read_until(program, "\n")
        expect(said == f"1:{program.pid} says hi\n", f"the program printed {said!r}")


def histogram_file(args):
    bench = f"{args.build}/apps/bench/coronet-bench"
    with tempfile.TemporaryDirectory() as tmp, vsrun.Run(args.build, nodes=1) as run:
        run.up()
        run.cluster.run(1, [bench, "latency", "-n", "30", "-w", "10", f"--histogram={tmp}/h"])
        text = Path(tmp, "h").read_text(encoding="ascii")
        expect(re.search(r"\d 1\.0{12} +20\n#\[Mean", text), f"no distribution of 20: {text}")
        for path, cause in ((f"{tmp}/no/h", "No such file"), ("/dev/full", "No space left")):
            done = run.cluster.run(1, [bench, "latency", "-n", "30", f"--histogram={path}"],
                                   check=False)
            expect(done.returncode == 1 and f"{path}: {cause}" in done.stderr,
                   f"{path}: status {done.returncode}: {done.stderr}")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("first program", first_program),
                                           ("histogram file", histogram_file)])
