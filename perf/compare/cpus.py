# SPDX-License-Identifier: BSD-3-Clause
"""Names the machine of a published figure. A section is measured on one machine, but the sections
of a result can come from several. If all come from one, nothing is marked."""

import re
import statistics
from collections import Counter
from collections.abc import Iterable, Sequence

from results import Results
from tables import Table


def cpu(machine: str) -> str:
    """The cores and the model in a machine's description."""
    return machine.partition(",")[0].replace("(R)", "").replace(" Processor", "")


def family(model: str) -> str:
    """Such as Xeon."""
    return re.sub(r"^(\d+ cores of )?(Intel |AMD )?", "", model).partition(" ")[0]


def numbers(results: Results) -> dict[str, str]:
    """For each CPU, what tells it from the others of its family. The usual one has no number."""
    uses = Counter(cpu(sheet.machine) for sheet in results.values())
    seen: Counter[str] = Counter()
    found = {}
    for model, _ in uses.most_common():
        seen[family(model)] += 1
        found[model] = f" #{seen[family(model)]}" if seen[family(model)] > 1 else ""
    return found


def listed(results: Results, sections: Iterable[str]) -> str:
    """The CPUs of these sections. A number of cores that all have is given once."""
    used = {cpu(results[name].machine) for name in sections if name in results}
    models = [model + number for model, number in numbers(results).items() if model in used]
    cores = "".join(next(iter(models), "").partition(" cores of ")[:2])
    is_same = all(model.startswith(cores) for model in models)
    return " or ".join(models).replace(f" or {cores}", " or ") if is_same else " or ".join(models)


def described(results: Results) -> str:
    """All CPUs, and the software beside them."""
    software = dict.fromkeys(sheet.machine.partition(", ")[2] for sheet in results.values())
    return f"{listed(results, results)}; {' or '.join(filter(None, software))}"


def name(results: Results, section: str) -> str:
    """A section's CPU in short, such as EPYC or Xeon #2."""
    every = numbers(results)
    if len(every) < 2 or section not in results:
        return ""
    own = cpu(results[section].machine)
    return family(own) + every[own]


def mark(results: Results, section: str) -> str:
    """What follows a label or a sentence."""
    return f" ({text})" if (text := name(results, section)) else ""


def marked(results: Results, table: Table, sections: Sequence[str]) -> Table:
    """The corner names the usual CPU, and a row names any other. `sections` has each row's."""
    (corner, *titles), *body = table
    names = [name(results, section) for section in sections]
    usual = statistics.mode(names) if names else ""
    is_mixed = len(set(filter(None, names))) > 1
    return [["; ".join(filter(None, (usual + " unless marked" * is_mixed, corner))), *titles],
            *([label + mark(results, section) * (own != usual), *cells]
              for (label, *cells), section, own in zip(body, sections, names))]
