#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The manual's first CPG program works, and a result of compare reaches the manual's pages."""

import argparse
import importlib.machinery
import importlib.util
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

import vsrun

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("README.md", "docs/performance.md")
OURS, THEIRS = "coronet-udpu", "corosync-udpu"


def expect(condition, message):
    if not condition:
        raise vsrun.Failed(message)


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


def made_up_result():
    """A result in which Coronet is four times as good, written by compare's own code."""
    sys.path.insert(0, str(ROOT / "perf/compare"))
    loader = importlib.machinery.SourceFileLoader("compare", str(ROOT / "perf/compare/compare"))
    compare = importlib.util.module_from_spec(importlib.util.spec_from_loader("compare", loader))
    loader.exec_module(compare)
    table = compare.Table()
    for system, speed in ((THEIRS, 1), (OURS, 4)):
        table.add(system, "64 B one in flight, own delivery: p50", "us", False, 80 / speed)
        for name, size, _ in compare.throughput_rows(1):
            unit, value = ("msg/s", 12345) if size == 64 else ("MB/s", 50)
            table.add(system, name, unit, True, value * speed)
    table.add_void(THEIRS, "8 KB, three senders, sum", "MB/s", True, "messages lost")
    options = argparse.Namespace(runs=1, duration=1, sched="other", options=["--runs", "1"])
    return compare.as_json(table, [THEIRS, OURS], options, "a made-up machine")


def publish(tree, result):
    """Runs publish.py on fresh copies of the pages. Returns its outcome and the pages' texts."""
    (tree / "docs").mkdir(exist_ok=True)
    for page in PAGES:
        shutil.copy(ROOT / page, tree / page)
    (tree / "docs/performance.json").write_text(json.dumps(result), encoding="utf-8")
    done = subprocess.run([ROOT / "perf/compare/publish.py", "--root", tree], capture_output=True,
                          text=True, check=False)
    return done, [(tree / page).read_text(encoding="utf-8") for page in PAGES]


def published_figures(_args):
    with tempfile.TemporaryDirectory() as tmp:
        done, (readme, page) = publish(Path(tmp), made_up_result())
        expect(done.returncode == 0, done.stderr)
        for text, part in ((readme, "three senders [msg/s] | 12,300 | 49,400 | 4.0 |"),
                           (readme, "[us] | 80 | 20 | 4.0 |"),
                           (readme, "## Using it"),
                           (page, "| 8 KB, three senders, sum [MB/s] | void | 200 | - |"),
                           (page, "compare --runs 1 --json"),
                           (page, "a made-up machine")):
            expect(part in text, f"missing from the published pages: {part}")
        points = ElementTree.parse(f"{tmp}/docs/img/throughput.svg").findall("{*}circle")
        expect(len(points) == 19, f"{len(points)} points, not 2 x 2 x 5 less the void one")


def incomplete_result(_args):
    result = made_up_result()
    result["rows"].pop()
    with tempfile.TemporaryDirectory() as tmp:
        done, pages = publish(Path(tmp), result)
    expect(done.returncode == 1 and "no row '1 MB, three senders, sum'" in done.stderr,
           f"status {done.returncode}: {done.stderr}")
    expect(pages == [(ROOT / page).read_text(encoding="utf-8") for page in PAGES],
           "a page was changed although publishing failed")


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("first program", first_program),
                                           ("published figures", published_figures),
                                           ("incomplete result", incomplete_result)])
