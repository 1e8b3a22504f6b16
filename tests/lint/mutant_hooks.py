#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The product gets no further hook for a mutant, and every edit of tests/sim/mutants/ fits the
function that it names."""

import os
import re
import sys

import tree

sys.dont_write_bytecode = True
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "sim"))
import wrong_code  # noqa: E402

PRODUCT = tuple(folder for folder in tree.CODE if folder != "tests")
# The hooks in the product, which -Dmutant=NAME switches on. This list may only shrink.
OF_FIRST_RELEASE = ("across_hole", "aru_early", "aru_falls", "dup_token", "request_early",
                    "retransmit_altered", "ring_id_reused", "safe_early", "seq_wrap",
                    "trans_off_by_one", "window_raised")


def new_hooks(path, text):
    """A problem for each hook of a file that is not allowed."""
    for hook in re.finditer(r"CN_MUTANT\((\w+)\)", text):
        if hook[1] not in OF_FIRST_RELEASE:
            line = text.count("\n", 0, hook.start()) + 1
            yield f"{path}:{line}: {hook[1]} is a hook; make it an edit in {wrong_code.FOLDER}/"


def main():
    """Exit status 1 if there is a new hook, or an edit does not fit."""
    root = tree.root_option(__doc__).parse_args().root
    problems = [problem for path in tree.files(root, (".c", ".h"), PRODUCT)
                if path != wrong_code.HOOKS for problem in new_hooks(path, tree.read(root, path))]
    try:
        wrong_code.edited_files(root)
    except wrong_code.Stale as error:
        problems += str(error).splitlines()
    return tree.finish("mutants", problems, "every edit fits")


if __name__ == "__main__":
    sys.exit(main())
