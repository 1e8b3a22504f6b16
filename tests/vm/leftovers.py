# SPDX-License-Identifier: BSD-3-Clause
"""Clears away what a failed part has left in the guest. All parts of a script share one boot, so
its daemons, files and pulled cables would otherwise fail its repeat and every later part."""

import contextlib
import signal

from guest import GuestError

# Where parts keep their files. The kernel's state, such as addresses and filters, is not restored.
FOLDERS = ("/run", "/run/share")
# Of each command that has crashed, so much output is printed [characters].
OUTPUT_TAIL = 3000
CRASHES = tuple(128 + s for s in (signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS, signal.SIGILL))


def _files(g):
    listing = g.run(["find", *FOLDERS, "-ignore_readdir_race", "-mindepth", "1", "-maxdepth", "1",
                     "-print0"], cwd="/")
    return set(listing.text.split("\0")) - {""}


def _report(g, processes):
    """A part mostly fails on a consequence, such as a command that finds no daemon. The cause is
    in the output of the process that has crashed, or in the kernel's if that has killed it."""
    for process in processes:
        if process.poll() in CRASHES or (process.poll() == 128 + signal.SIGKILL
                                         and process.signalled is None):
            print(f"ended with {process.poll()}: {' '.join(process.argv)}\n"
                  f"{process.text[-OUTPUT_TAIL:]}\nthe console ends:\n{g.console_tail()}")


def _clear(g, processes, files, pulled):
    running = [process for process in processes if process.poll() is None]
    for process in running:
        process.signal(signal.SIGKILL)
    for process in running:
        process.wait(60)
    # Mount points stay: a part may have mounted the guest's root there.
    g.run(["rm", "-rf", "--one-file-system", "--preserve-root=all", *_files(g) - files],
          check=False)
    for cable in g.pulled - pulled:
        g.link(cable, True)


@contextlib.contextmanager
def cleared_on_failure(g):
    """If the body raises, this prints the output of its commands that have crashed, kills those
    that still run, removes its files and plugs its cables in."""
    if g.ended:  # a part may have ended the guest on purpose
        yield
        return
    files, pulled, n_before = _files(g), set(g.pulled), g.n_started
    try:
        yield
    except Exception:
        processes = [process for number, process in g.processes.items() if number > n_before]
        _report(g, processes)
        try:
            _clear(g, processes, files, pulled)
        except GuestError as e:
            print(f"the guest cannot be cleared: {e}")
        raise
