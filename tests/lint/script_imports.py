#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""No Python file imports a test_*.py. What two scripts share is a module, so that a script can
change without breaking another."""

import re
import sys

import tree

IMPORT = re.compile(r"\s*(?:from|import(?: \w+,)*) (test_\w+)")


def main():
    """Exit status 1 if a script is imported."""
    root = tree.root_option(__doc__).parse_args().root
    paths = tree.files(root, (".py",))
    problems = [f"{path}:{number}: {found[1]} is a script; move what is shared into a module"
                for path in paths
                for number, line in enumerate(tree.read(root, path).split("\n"), 1)
                if (found := IMPORT.match(line))]
    return tree.finish("script imports", problems, f"{len(paths)} files")


if __name__ == "__main__":
    sys.exit(main())
