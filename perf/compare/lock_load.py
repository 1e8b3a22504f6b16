# SPDX-License-Identifier: BSD-3-Clause
"""lock_load.py FILE SECONDS: locks and unlocks a file, and prints the pairs of calls a second."""

import fcntl
import sys
import time

WARM_UP = 50


def main(path: str, seconds: float) -> None:
    with open(path, "ab") as file:
        def pair() -> None:
            fcntl.lockf(file, fcntl.LOCK_EX)
            fcntl.lockf(file, fcntl.LOCK_UN)

        for _ in range(WARM_UP):
            pair()
        count, began = 0, time.monotonic()
        while (elapsed := time.monotonic() - began) < seconds:
            pair()
            count += 1
    print(count / elapsed)


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]))
