# SPDX-License-Identifier: BSD-3-Clause
"""Remembers which files clang-tidy has passed, so that it need not check unchanged ones again.

A pass is kept with a digest of all that clang-tidy has seen: its version, its arguments, its
configuration, the file and each header. History and branches play no part, so with an empty cache
every file is checked. Findings are never kept.
"""

import collections
import contextlib
import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess
import time


def _digest(value):
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()


@functools.cache
def _content(path):
    try:
        return hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()
    except OSError:
        return None


class Cache:
    """The passes in one folder. files: all files of the tree. Any thread may call the methods."""

    def __init__(self, folder, root, files):
        self.folder, self.root = pathlib.Path(folder).resolve(), root
        self.folder.mkdir(parents=True, exist_ok=True)
        self.started = time.time()
        self.version = subprocess.run(["clang-tidy", "--version"], stdout=subprocess.PIPE,
                                      text=True, check=True).stdout.partition("Host CPU")[0]
        self.named = collections.defaultdict(list)
        for path in files:
            self.named[os.path.basename(path)].append(path)

    def _entry(self, arguments):
        return self.folder / _digest([self.version, self.root, arguments])

    def _state(self, inputs):
        """A new file of the tree may hide a header of the same name, so such names count too."""
        return _digest([(path, _content(os.path.join(self.root, path)),
                         self.named.get(os.path.basename(path))) for path in inputs])

    def has_passed(self, arguments):
        """Whether clang-tidy has passed with these arguments, and with the same inputs as now."""
        try:
            inputs, state = json.loads(self._entry(arguments).read_text())
        except (OSError, ValueError):
            return False
        return state == self._state(inputs)

    def recording(self, arguments):
        """The arguments, and one with which clang-tidy lists the files that it reads."""
        return [*arguments, f"-Wp,-MD,{self._entry(arguments)}.d"]

    def keep(self, path, arguments):
        """Notes that a run with recording() has passed. It is not noted if an input has been
        edited or removed meanwhile, because clang-tidy may have seen other contents. Nor is it
        for a file that asks whether a header exists: installing one changes none of its inputs."""
        if b"__has_include" in pathlib.Path(self.root, path).read_bytes():
            return
        entry = self._entry(arguments)
        with contextlib.suppress(FileNotFoundError):
            listing = entry.with_suffix(".d")
            words = re.findall(r"(?:\\ |[^\s\\])+", listing.read_text().partition(": ")[2])
            listing.unlink()
            read = [word.replace("\\ ", " ") for word in words]
            configs = [str(folder / ".clang-tidy")
                       for folder in pathlib.Path(self.root, path).parents]
            present = [path, *read, *filter(os.path.exists, configs)]
            if read and all(os.stat(os.path.join(self.root, name)).st_ctime < self.started
                            for name in present):
                entry.write_text(json.dumps([read + configs, self._state(read + configs)]))
