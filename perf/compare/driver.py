# SPDX-License-Identifier: BSD-3-Clause
"""The command line of compare and failover. Each section runs in a process and in namespaces of its
own, so that whatever happens to it, nothing is left behind and the next one starts."""

import argparse
import contextlib
import dataclasses
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Sequence
from pathlib import Path

import built
import isolate
import kernel
import machine
import results
import stalls
import tables
from checks import NotRun
from results import Results, Sheet
from section import Arrivals, Options, Run, Section, Skipped, say
from sections import SECTIONS

# The options that make a section shorter or narrower than the published one.
DRAFT = ("quick", "only", "rows", "rates", "runs", "duration")


def positive(text: str) -> float:
    if not 0 < float(text) <= 86400:
        raise argparse.ArgumentTypeError(f"{text} is not above 0 and at most 86400")
    return float(text)


def folder(text: str) -> str:
    if not os.path.isdir(text):
        raise argparse.ArgumentTypeError(f"{text} is no folder")
    return os.path.abspath(text)


def arrivals(text: str) -> Arrivals:
    found = re.fullmatch(r"(\d{1,7})/(\d{1,7})(?:x([1-9]\d{0,3}))?(s)?"
                         r"(?:@(\d{1,2}(?:\.\d+)?))?", text)
    if not found or not int(found[1]) + int(found[2]):
        raise argparse.ArgumentTypeError(
            f"'{text}' is not like 200/0, or 5000/5000@1 for a loss of 1 %; one host must send")
    return Arrivals((int(found[1]), int(found[2])), float(found[5] or 0), int(found[3] or 1),
                    bool(found[4]))


def parser(description: str, offered: Sequence[Section]) -> argparse.ArgumentParser:
    listing = "".join(f"\n  {s.name + '*' * s.on_request:16}{s.seconds:5} s  {s.summary}"
                      for s in offered)
    p = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog=f"sections, and their time on two cores (*: only if it is named):{listing}")
    built.argument(p)
    p.add_argument("--test-build", type=folder, metavar="DIR",
                   help="a build that has the tests, for pacing, locks, misbehaving (--build)")
    p.add_argument("--aeron", type=lambda text: Path(folder(text)), metavar="DIR",
                   help="a folder with Aeron's C headers, libraries and aeronmd, at any depth")
    p.add_argument("--baseline", type=folder, metavar="DIR",
                   help="another build of Coronet, such as a release, to stand beside Corosync")
    p.add_argument("--dir", type=folder, default="/var/tmp", help="on the disk (%(default)s)")
    p.add_argument("--profiles", type=folder, metavar="DIR",
                   help="keep the profiles of the section instructions, for callgrind_annotate")
    p.add_argument("--json", type=Path, metavar="FILE",
                   help="save each section there when it ends; the file's others are kept")
    p.add_argument("--continue", dest="resume", action="store_true",
                   help="leave out the sections that FILE has whole")
    p.add_argument("--sections", nargs="+", metavar="NAME", help="only these")
    p.add_argument("--only", type=lambda text: text.split(","), metavar="SYSTEM,...",
                   help="only these systems; a wrong name lists the sections' own")
    p.add_argument("--rows", default="", metavar="TEXT", help="only cases whose name has TEXT")
    p.add_argument("--rates", type=arrivals, nargs="+", metavar="N/N[xBURST][s][@LOSS]",
                   help="the rows of the section arrivals: messages a second from each of two "
                        "hosts, how many are due at once, s for SAFE, "
                        "and the per cent of datagrams that are lost")
    p.add_argument("--runs", type=lambda text: int(positive(text)), metavar="N",
                   help="turns of each system (5 in most sections)")
    p.add_argument("--duration", type=positive, metavar="SEC", help="of a sample")
    p.add_argument("--minutes", type=positive, metavar="N", help="of a soak")
    p.add_argument("--quick", action="store_true",
                   help="one short turn: shows that all runs, and gives no figures to keep")
    p.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)  # a section, and its sheet's file
    return p


def chosen(p: argparse.ArgumentParser, args: argparse.Namespace,
           offered: Sequence[Section]) -> list[Section]:
    def require(option: str, words: list[str], known: list[str]) -> None:
        for word in words:
            if word not in known:
                p.error(f"{option}: '{word}' is none of {', '.join(dict.fromkeys(known))}")

    names = ",".join(args.sections).split(",") if args.sections else []
    require("--sections", names, [section.name for section in offered])
    sections = [SECTIONS[name] for name in names] or [s for s in offered if not s.on_request]
    require("--only", args.only or [], [system for s in sections for system in s.systems])
    if args.resume and not args.json:
        p.error("--continue needs --json")
    return [s for s in sections if not args.only or set(args.only) & set(s.systems)]


def measure_inside(section: Section, args: argparse.Namespace, path: Path) -> None:
    """Runs a section in this process. What it has measured is saved even if it breaks off."""
    options = Options(**{f.name: getattr(args, f.name) for f in dataclasses.fields(Options)})
    sheet = Sheet(draft=[f"--{name}" for name in DRAFT if getattr(args, name)])
    try:
        isolate.enter()
        sheet.machine = machine.description()
        section.measure(Run(options, sheet))
    except (Skipped, NotRun, isolate.Unavailable) as reason:
        sheet.skipped = str(reason)
    except KeyboardInterrupt:
        sheet.failed = "it was interrupted, or took too long"
    except Exception as error:
        traceback.print_exc()
        sheet.failed = type(error).__name__
    results.save(path, {section.name: sheet})


def measure(section: Section, args: argparse.Namespace) -> Sheet:
    """Runs a section in a child. One of the usual length gets twice its time, and a minute."""
    if section.needs_guest:
        # The child's namespaces have no network, so it cannot fetch the guest's kernel. If that
        # fails here too, the section says why it has no figures.
        with contextlib.suppress(kernel.Unavailable):
            kernel.prepare()
    limit = None if args.runs or args.duration or args.minutes else 2 * section.seconds + 60
    began = time.monotonic()
    with tempfile.TemporaryDirectory() as tmp:
        path = Path(tmp, "sheet.json")
        with subprocess.Popen([sys.executable, *sys.argv, "--build", args.build,
                               "--inside", section.name, str(path)]) as child:
            try:
                with os.fdopen(os.pidfd_open(child.pid)) as ended:
                    select.select([ended], [], [], limit)  # child.wait() would poll
            finally:
                child.terminate()
                child.wait()
        sheet = results.load(path).get(section.name, Sheet(failed="its process has crashed"))
    sheet.date = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    sheet.commit = machine.commit()
    sheet.seconds = round(time.monotonic() - began, 1)
    return sheet


def show(section: Section, sheet: Sheet) -> None:
    digits = results.DIGITS + 1  # counts repeat that well, and the engine is tuned by them
    table = [tables.aligned(tables.cells(section, sheet, digits))] if sheet.samples else []
    print(*table, *tables.remarks(sheet), sep="\n")
    print(f"({sheet.seconds:.0f} s; the host's stalls: {stalls.text(sheet.stalls)})\n", flush=True)


def measure_all(sections: list[Section], args: argparse.Namespace) -> bool:
    """Returns whether every section has come to its end without a void turn."""
    kept: Results = results.load(args.json) if args.json else {}
    if args.resume:
        sections = [s for s in sections if s.name not in kept or not kept[s.name].whole]
    if args.json:
        args.json.parent.mkdir(parents=True, exist_ok=True)
        results.save(args.json, kept)  # a path that cannot be written shows now
    print("Figures are medians of the turns. Ratios are medians of each turn's ratio.\n")
    meter = stalls.Meter()
    for section in sections:
        print(f"== {section.name}: {section.summary}", flush=True)
        meter.take()
        sheet = measure(section, args)
        sheet.stalls = meter.take()
        show(section, sheet)
        if args.json:
            kept = {**results.load(args.json), section.name: sheet}
            results.save(args.json, {name: kept[name] for name in SECTIONS if name in kept})
        kept[section.name] = sheet
    broken = [section.name for section in sections if not kept[section.name].sound]
    if broken:
        say(f"void or broken off: {', '.join(broken)}")
    return not broken


def main(description: str | None, offered: Sequence[Section]) -> int:
    p = parser(description or "", offered)
    args = p.parse_args()
    sections = chosen(p, args, offered)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        args.build = folder(built.folder(args.build))
        args.test_build = args.test_build or args.build
        if args.inside:
            measure_inside(SECTIONS[args.inside[0]], args, Path(args.inside[1]))
            return 0
        return 0 if measure_all(sections, args) else 1
    except (OSError, ValueError, argparse.ArgumentTypeError) as reason:
        say(f"{p.prog}: {reason}")
        return 1
    except KeyboardInterrupt:
        say(f"{p.prog}: interrupted")
        return 130
