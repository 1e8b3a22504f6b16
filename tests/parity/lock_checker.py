# SPDX-License-Identifier: BSD-3-Clause
"""lock_checker.py FOLDER NODE: checks that POSIX locks on a shared file system exclude each other.

Under a lock, each node raises its own counter in one record, and writes the whole record back. If
two nodes held the lock, one would undo the other's step. It prints as witness.c does.
"""

import array
import fcntl
import os
import sys
import time

RECORD_BYTES = 64


def main(folder, node):
    if not os.path.ismount(folder):
        sys.exit(f"{folder} is not mounted")
    fd = os.open(f"{folder}/counters", os.O_RDWR | os.O_CREAT)
    last = 0
    while True:
        fcntl.lockf(fd, fcntl.LOCK_EX)
        counters = array.array("Q", os.pread(fd, RECORD_BYTES, 0).ljust(RECORD_BYTES, b"\0"))
        kind = "wrote" if counters[node] == last else "lost"
        last = counters[node] = last + 1
        time.sleep(0.1)  # so that a second holder would overlap
        os.pwrite(fd, counters, 0)
        os.fsync(fd)
        fcntl.lockf(fd, fcntl.LOCK_UN)
        print(f"{time.time():.3f} {kind}", flush=True)
        time.sleep(0.3)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
