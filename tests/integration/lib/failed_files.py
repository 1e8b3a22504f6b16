# SPDX-License-Identifier: BSD-3-Clause
"""Keeps the logs and traces of a failed test, whose temporary directory is about to be removed."""

import contextlib
import os
import re
import stat

# Names the folder that gets the files; tests/run sets it for each script.
VARIABLE = "CORONET_TEST_KEEP"
# Of a longer file only the end is kept, which for a log or a trace is near the failure [bytes].
FILE_MAX = 1 << 20
# Replicas' segments and disk images would otherwise fill the disk when many parts fail [bytes].
TOTAL_MAX = 32 << 20


def _regular_files(source):
    """(size, path) of the files below a folder. Other file systems are left out, because a test
    may have mounted one there and made it hang."""
    with open("/proc/self/mounts", encoding="utf-8", errors="replace") as f:
        mounts = {line.split()[1] for line in f}
    for base, folders, names in os.walk(source):
        folders[:] = [name for name in folders if os.path.join(base, name) not in mounts]
        for path in (os.path.join(base, name) for name in names):
            with contextlib.suppress(OSError):
                status = os.lstat(path)
                if stat.S_ISREG(status.st_mode):
                    yield status.st_size, path


def copy(source, target):
    """Copies the files below `source` within the limits, logs and small files first."""
    room = TOTAL_MAX
    for size, path in sorted(_regular_files(source), key=lambda f: (not f[1].endswith("log"), f)):
        size_kept = min(size, FILE_MAX)
        if size_kept > room:
            continue
        room -= size_kept
        kept = os.path.join(target, os.path.relpath(path, source))
        with contextlib.suppress(OSError), open(path, "rb") as f:
            f.seek(size - size_kept)
            os.makedirs(os.path.dirname(kept), exist_ok=True)
            with open(kept, "wb") as out:
                out.write(f.read(size_kept))


def keep(source, name):
    """Copies `source` into a folder of this name, if the environment asks for that."""
    if os.environ.get(VARIABLE):
        copy(source, os.path.join(os.environ[VARIABLE], re.sub(r"[^\w.]+", "-", name)))
