# SPDX-License-Identifier: BSD-3-Clause
"""Checks a model of this folder with spin."""

import argparse
import os
import re
import shutil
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


def check_cases(model, cases, description):
    """The exit status of a script that has one form. A case is the settings, and how the assertion
    begins that must fail, or None if the model is safe with them."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--build", help="(not used)")
    parser.add_argument("--full", action="store_true", help="(the same)")
    parser.parse_args()
    if shutil.which("spin") is None:
        print("spin is not installed")
        return 77
    return int(sum(not is_as_expected(model, *case) for case in cases) != 0)
