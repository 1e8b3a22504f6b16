# SPDX-License-Identifier: BSD-3-Clause
"""Reads tests/known_failures.txt, and tells its failures from all others in a check's output.

A script gets its entries with the key `sometimes` in its environment, and plays such a part until
its share of failures is judged (tests/integration/lib/shares.py).
"""

import configparser
import dataclasses
import json
import os
import re

from builds import ROOT
from report import FAILED, KNOWN, NOT_RUN, PASSED

FILE = "tests/known_failures.txt"
KEYS = {"fails", "harm", "only", "sometimes"}
# The plays of shares.py could not tell a higher share from a permanent failure [%].
PERCENT_MAX = 70
# How a script's summary begins the failure of a part that is within its share.
WITHIN_SHARE = r"(in \d+ of \d+ plays): "


@dataclasses.dataclass(frozen=True)
class Entry:
    """A section of the file. `case` is a seed, or the name of a part."""

    program: str
    case: str
    fails: re.Pattern
    harm: str
    only: frozenset
    share: float  # of the plays that may fail; 0 without the key `sometimes`, and then all must

    def is_seed(self):
        return not self.program.endswith(".py")

    def names(self):
        """A regular expression for the cases."""
        return re.escape(self.case).replace(r"\*", ".*") if self.share else re.escape(self.case)

    def note(self, failure):
        """The report's line for a failure `CASE: text`; None if this entry does not list it."""
        found = re.fullmatch(f"({self.names()}): {WITHIN_SHARE if self.share else '()'}(.*)",
                             failure)
        if not found or found[3].startswith("unsafe: ") or not self.fails.fullmatch(found[3]):
            return None
        how_often = f", {found[2]} (listed: {self.share:.0%})" if self.share else ""
        return f"known failure: {found[1]}{how_often}: {self.harm}"


def _share(title, text):
    found = re.fullmatch(r"(\d+) %", text)
    if not (found and 0 < int(found[1]) <= PERCENT_MAX and ".py: " in title):
        raise ValueError(f"[{title}]: sometimes is for a part of a script, and must be between "
                         f"`1 %` and `{PERCENT_MAX} %`")
    return int(found[1]) / 100


def _entry(title, keys):
    program, _, case = title.partition(": ")
    if not (case and keys.get("fails") and keys.get("harm")) or {*keys} - KEYS:
        raise ValueError(f"[{title}] must be [PROGRAM: CASE], with fails, harm, and perhaps only "
                         "and sometimes")
    only = frozenset(filter(None, keys.get("only", "").split(", ")))
    return Entry(program, case, re.compile(keys["fails"]), " ".join(keys["harm"].split()), only,
                 _share(title, keys["sometimes"]) if "sometimes" in keys else 0)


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


def _listed(entries, build, command):
    """The entries that apply to a command, which runs on the build of this name."""
    facts = {build, "long" if "--full" in command else "short",
             f"{len(os.sched_getaffinity(0))} CPUs"}
    return [e for e in entries if command[0].endswith("/" + e.program) and e.only <= facts]


def environment(entries, build, command):
    """The variable that tells a script which of its parts fail sometimes, how and how often."""
    return {"CORONET_TEST_SOMETIMES": json.dumps(
        [(e.names(), e.fails.pattern, e.share) for e in _listed(entries, build, command)
         if e.share])}


def judge(entries, result, command, status):
    """The result of a command, in the light of the entries for its program."""
    values = dict(zip(command, command[1:]))
    listed = _listed(entries, result.build, command)
    if not listed:
        return result
    not_run = re.findall(r"(?m)^NOT RUN (.*)", result.text)
    if listed[0].is_seed():
        failures, is_all = _failed_seeds(result.text, values.get("--seed"))
        due = [e for e in listed if e.case == values.get("--seed")]
    else:
        failures, is_all = _failed_parts(result.text)
        has_begun = result.state == PASSED or re.search(r"(?m)^ran \d+ parts", result.text)
        due = [e for e in listed if has_begun and not e.share
               and values.get("--only", "") in e.case
               and not any(line.startswith(e.case + ": ") for line in not_run)]
    met = [next((e for e in listed if e.note(failure)), None) for failure in failures]
    notes = list(dict.fromkeys(e.note(failure) for e, failure in zip(met, failures) if e))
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
