# SPDX-License-Identifier: BSD-3-Clause
"""Runs a program without the host's cluster files and ports. meson starts each test through this.

usage: isolate_program.py PROGRAM [ARGUMENT]...

The program replaces this process and keeps its user, so meson's signals and timeouts work as
without it. A host that allows no namespaces, such as a package builder, runs the program as it is.
"""

import os
import signal
import sys

import isolate


def main() -> None:
    if isolate.can_enter_in_place():
        isolate.enter_in_place()
    # Python ignores these two, and the program would inherit that.
    for signum in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(signum, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])


if __name__ == "__main__":
    main()
