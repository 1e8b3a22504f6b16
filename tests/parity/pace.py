# SPDX-License-Identifier: BSD-3-Clause
"""Lets a play begin only while those that run get the CPU time that they need.

A play takes about a twentieth of a CPU, most of it at its start. On a slow or shared host a fixed
number of plays would make each other's daemons wait for seconds, and so decide the rows.
"""

import contextlib
import os
import pathlib
import time

# So many samples in a row must find a CPU for each process. They also keep two starts apart.
SAMPLES, APART_S = 4, 0.175


def runnable():
    """How many other processes of this PID namespace, and of those below it, want a CPU."""
    count = 0
    for pid in set(filter(str.isdigit, os.listdir("/proc"))) - {str(os.getpid())}:
        with contextlib.suppress(OSError):
            count += pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b") ")[2][:1] == b"R"
    return count


def wait_for_cpus(count=runnable, apart=APART_S):
    """Ends at the latest with the plays that run."""
    calm = 0
    while calm < SAMPLES:
        time.sleep(apart)
        calm = calm + 1 if count() <= len(os.sched_getaffinity(0)) else 0
