# SPDX-License-Identifier: BSD-3-Clause
"""Reads the files and commands of docs/tutorial.md, and judges what they have printed."""

import re
from pathlib import Path
from typing import NamedTuple

from checks import expect, expect_equal

PAGE = Path(__file__).resolve().parents[3] / "docs" / "tutorial.md"
BLOCK = re.compile(r"(?:\*\*([\w.]+)\*\*:\n\n)?```(\w+)\n(.*?)```", re.S)
MARK = "-- step done --"
# Bash reports the end of a background job whenever it notices.
JOB_REPORT = re.compile(r"^bash: .* Killed .*\n", re.M)


class Step(NamedTuple):
    section: str
    command: str
    output: str  # empty if the page does not show it


def steps():
    """Each block is a dialogue with the shell, or a file whose name stands right before it."""
    found = []
    for section in PAGE.read_text("utf-8").split("\n## ")[1:]:
        title = section.split("\n")[0]
        for name, kind, text in BLOCK.findall(section):
            if kind == "console":
                found += [Step(title, *part.split("\n", 1))
                          for part in re.split(r"(?m)^\$ ", text)[1:]]
            else:
                expect(name, f"a file in {title!r} has no name")
                found.append(Step(title, f"cat >{name} <<'END'\n{text}END", ""))
    expect(any(step.output for step in found), "the page shows no output")
    return found


def script(chosen):
    """For one bash, which stops at the first failure."""
    return "set -e\n" + "".join(f"{step.command}\necho '{MARK}'\n" for step in chosen)


def check(chosen, said):
    """`said` is both outputs of the script."""
    *outputs, rest = JOB_REPORT.sub("", said + "\n").split(MARK + "\n")
    for step, output in zip(chosen, outputs):
        if step.output or step.command.startswith("cc "):
            expect_equal(step.command, output, step.output)
    expect(len(outputs) == len(chosen),
           lambda: f"{chosen[len(outputs)].command} fails: {rest}\nafter: {outputs[-6:]}")
    return f"{len(chosen)} files and commands"
