# SPDX-License-Identifier: BSD-3-Clause
"""Reads tests/known_failures.txt, and tells its failures from all others in a check's output."""

import configparser
import dataclasses
import os
import re

from builds import ROOT
from report import FAILED, KNOWN, NOT_RUN, PASSED

FILE = "tests/known_failures.txt"


@dataclasses.dataclass(frozen=True)
class Entry:
    """A section of the file. `case` is a seed, or the name of a part."""

    program: str
    case: str
    fails: re.Pattern
    harm: str
    only: frozenset

    def is_seed(self):
        return not self.program.endswith(".py")


def _entry(title, keys):
    program, _, case = title.partition(": ")
    if not (case and keys.get("fails") and keys.get("harm")) or {*keys} - {"fails", "harm", "only"}:
        raise ValueError(f"[{title}] must be [PROGRAM: CASE], with fails, harm and perhaps only")
    only = frozenset(filter(None, keys.get("only", "").split(", ")))
    return Entry(program, case, re.compile(keys["fails"]), " ".join(keys["harm"].split()), only)


def read(path=os.path.join(ROOT, FILE)):
    """The entries; exits if the file is malformed."""
    parser = configparser.ConfigParser(delimiters=":", interpolation=None)
    try:
        with open(path, encoding="utf-8") as f:
            parser.read_file(f)
        return [_entry(title, parser[title]) for title in parser.sections()]
    except (OSError, ValueError, configparser.Error, re.error) as e:
        raise SystemExit(f"tests/run: {path}: {e}") from e


def _failed_seeds(text, alone):
    """(`SEED: PREDICATE: text` of each violation, whether nothing else has failed). A sweep's
    total also counts missing coverage and exceeded rates. alone: the seed, if only one ran."""
    found = re.findall(r"(?m)^violated: (\S+): (?:seed (\d+): )?(.*)", text)
    total = re.search(r"(?m)^FAILED: \d+ seeds, (\d+) failures\n\Z", text)
    is_all = int(total[1]) == len({seed for _, seed, _ in found}) if total else alone is not None
    return [f"{seed or alone}: {predicate}: {what}" for predicate, seed, what in found], is_all


def _failed_parts(text):
    """(`PART: text` of each failure, whether the script has ended with its summary)."""
    summary = re.search(r"(?m)^ran \d+ parts.*\n\Z", text)
    return re.findall(r"(?m)^again:  (.*)", text), summary is not None


def judge(entries, result, command, status):
    """The result of a command, in the light of the entries for its program."""
    facts = {result.build, "long" if "--full" in command else "short",
             f"{len(os.sched_getaffinity(0))} CPUs"}
    values = dict(zip(command, command[1:]))
    listed = [e for e in entries if command[0].endswith("/" + e.program) and e.only <= facts]
    if not listed:
        return result
    not_run = re.findall(r"(?m)^NOT RUN (.*)", result.text)
    if listed[0].is_seed():
        failures, is_all = _failed_seeds(result.text, values.get("--seed"))
        due = [e for e in listed if e.case == values.get("--seed")]
    else:
        failures, is_all = _failed_parts(result.text)
        has_begun = result.state == PASSED or re.search(r"(?m)^ran \d+ parts", result.text)
        due = [e for e in listed if has_begun and values.get("--only", "") in e.case
               and not any(line.startswith(e.case + ": ") for line in not_run)]
    met = [next((e for e in listed if failure.startswith(e.case + ": ")
                 and e.fails.fullmatch(failure[len(e.case) + 2:])), None) for failure in failures]
    notes = [f"known failure: {e.case}: {e.harm}" for e in listed if e in met]
    if stale := [e for e in due if e not in met]:
        state = FAILED
        notes += [f"[{e.program}: {e.case}] does not fail as {FILE} says; if it is mended, remove "
                  "the entry" for e in stale]
    elif status == 1 and is_all and met and all(met):
        state = NOT_RUN if not_run else KNOWN
        notes += ["not run: " + "; ".join(not_run)] if not_run else []
    else:
        state = result.state
    return dataclasses.replace(result, state=state, text="\n".join([result.text.rstrip(), *notes]))
