# SPDX-License-Identifier: BSD-3-Clause
"""What would make the cluster faster. `coronet doctor --speed` decides that on each host; the suite
only collects its findings, and merges those that are the same."""

import json
import subprocess
import textwrap

from baseline import Row

KEYS = ("kind", "seen", "setting", "price")
TITLES = {"polling": "Polling", "pinning": "Pinning", "gcm": "AES-GCM", "hugepages": "Hugepages",
          "jumbo_frames": "Jumbo frames", "patience": "Fast failover"}
HEADING = "What would make this cluster faster"


def of_doctor(doctor: "subprocess.Popen[str]", seconds: float) -> Row:
    """One host's `advice`, or the cause for which it is `not_checked`."""
    try:
        output, said = doctor.communicate(timeout=seconds)
        if doctor.returncode != 0:
            first_line = said.strip().partition("\n")[0]
            return {"not_checked":
                    first_line or f"coronet doctor ended with status {doctor.returncode}"}
        return {"advice": [{key: str(found[key]) for key in KEYS}
                           for found in json.loads(output)["advice"]]}
    except subprocess.TimeoutExpired:
        doctor.kill()  # without a wait, because a process that hangs in the kernel does not end
        return {"not_checked": f"coronet doctor gave no answer within {seconds:g} s"}
    except (ValueError, LookupError, TypeError):
        return {"not_checked": "the output of coronet doctor cannot be read"}


def merge(answers: dict[str, Row]) -> Row:
    """The results' keys `advice` and `not_checked`, from the answer of each host."""
    hosts: dict[tuple[str, ...], list[str]] = {}
    for name, answer in answers.items():
        for found in answer.get("advice", ()):
            hosts.setdefault(tuple(found[key] for key in KEYS), []).append(name)
    places = {kind: place for place, kind in enumerate(TITLES)}
    return {"advice": [{**dict(zip(KEYS, texts, strict=True)), "hosts": hosts[texts]} for texts
                       in sorted(hosts, key=lambda texts: places.get(texts[0], len(places)))],
            "not_checked": {name: answer["not_checked"] for name, answer in answers.items()
                            if "not_checked" in answer}}


def paragraphs(results: Row) -> list[list[str]]:
    """The sentences of each paragraph, for the text and for the page."""
    found = [[f"{TITLES.get(row['kind'], row['kind'])} on {', '.join(row['hosts'])}: "
              f"{row['seen']}.", f"Setting: {row['setting']}.", f"Price: {row['price']}."]
             for row in results["advice"]]
    unchecked = results["not_checked"]
    if not found and (checked := [name for name in results["hosts"] if name not in unchecked]):
        found.append([f"Nothing was found missing on {', '.join(checked)}."])
    for cause in dict.fromkeys(unchecked.values()):
        names = ", ".join(name for name in unchecked if unchecked[name] == cause)
        found.append([f"Not checked: {names} ({cause})."])
    return found


def text(results: Row) -> str:
    lines = [textwrap.fill(sentence, 100, initial_indent="    " if place else "  ",
                           subsequent_indent="      ", break_long_words=False,
                           break_on_hyphens=False)
             for paragraph in paragraphs(results) for place, sentence in enumerate(paragraph)]
    return "\n".join([f"\n{HEADING}:", *lines])
