#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each function that a header of ours exports has its whole contract there: a doc comment with
@role, and with @return unless it returns nothing. Installed headers (ipc-shm/include) follow
Corosync's names and are described by the man pages instead. The examples are applications, which
know nothing of our threads."""

import re
import sys

import tree

FOLDERS = ("apps", "controlplane", "dataplane", "ipc-shm", "rings")


def check(root):
    """Problems of all headers, and how many prototypes there are."""
    problems, n = [], 0
    for path in tree.files(root, ".h", FOLDERS):
        if path.startswith(("ipc-shm/include/", "apps/examples/")):
            continue
        for line, signature, comment in tree.prototypes(tree.read(root, path)):
            if signature.static:
                continue
            n += 1
            missing = []
            if not comment:
                missing = ["a doc comment"]
            elif not re.search(r"@role\b", comment):
                missing.append("@role")
            if comment and not signature.void and not re.search(r"@return\b", comment):
                missing.append("@return")
            if missing:
                problems.append(f"{path}:{line}: {signature.name}: lacks {' and '.join(missing)}")
    return problems, n


def main():
    """Exit status 1 if a contract is incomplete."""
    args = tree.root_option("contracts of exported functions").parse_args()
    problems, n = check(args.root)
    return tree.finish("contracts", problems, f"{n} functions")


if __name__ == "__main__":
    sys.exit(main())
