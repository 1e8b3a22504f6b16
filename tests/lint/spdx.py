#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Every source file names its license in its first lines; every C file and header goes on with a
paragraph that says what the file is."""

import re
import sys

import tree

SUFFIXES = (".c", ".h", ".cc", ".py", ".sh", ".lua", ".map")
LICENSE = "SPDX-License-Identifier: BSD-3-Clause"
MIN_WORDS = 6


def problem_of(text, path):
    """What is wrong with the head of one file, or None."""
    if LICENSE not in "\n".join(text.split("\n")[:3]):
        return "no license line"
    if path.endswith((".c", ".h")):
        match = re.match(r"/\* SPDX[^\n]*\*/\n/\*[*\s]*(.*?)\*/", text, re.DOTALL)
        if not match:
            return "no paragraph after the license line"
        if len(re.findall(r"\w+", match.group(1))) < MIN_WORDS:
            return "the first paragraph does not say what the file is"
    return None


def main():
    """Exit status 1 if a file lacks its head."""
    args = tree.root_option("license lines and opening paragraphs").parse_args()
    paths = tree.files(args.root, SUFFIXES)
    problems = []
    for path in paths:
        wrong = problem_of(tree.read(args.root, path), path)
        if wrong:
            problems.append(f"{path}: {wrong}")
    return tree.finish("spdx", problems, f"{len(paths)} files")


if __name__ == "__main__":
    sys.exit(main())
