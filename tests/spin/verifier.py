# SPDX-License-Identifier: BSD-3-Clause
"""Checks a model of this folder with spin."""

import os
import re
import subprocess
import tempfile

FOLDER = os.path.dirname(os.path.abspath(__file__))


def verify(model, settings):
    """The verifier's report. A search that meets a limit of memory or depth reports an error."""
    defines = ["-D" + setting for setting in settings.split()]
    steps = (["spin", *defines, "-a", os.path.join(FOLDER, model + ".pml")],
             "gcc -O1 -w -DSAFETY -DNOREDUCE -DMEMLIM=4000 -o pan pan.c".split(),
             "./pan -n -b -w24 -m2000000".split())
    with tempfile.TemporaryDirectory() as folder:
        return [subprocess.check_output(step, cwd=folder, text=True) for step in steps][-1]


def is_as_expected(model, settings, assertion):
    report = verify(model, settings)
    if assertion is None:
        good = "errors: 0" in report and "not completed" not in report
    else:
        good = bool(re.search(rf"^pan:1: assertion violated\W+{assertion}", report, re.M))
    states = re.search(r"(\S+) states, stored", report)[1]
    verdict = ("violated" if assertion else "safe") if good else f"FAILED\n{report}"
    print(f"{model} {settings}".strip() + f": {verdict}; {states} states", flush=True)
    return good
