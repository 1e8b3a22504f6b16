# SPDX-License-Identifier: BSD-3-Clause
"""Puts the modules of tests/integration/lib and the other subfolders on the import path.

Each subfolder has a symbolic link to this file, so that its scripts run by themselves.
"""

import os
import sys

FOLDER = os.path.dirname(os.path.realpath(__file__))
LIB = os.path.join(FOLDER, "lib")
ROOT = os.path.dirname(os.path.dirname(FOLDER))

sys.dont_write_bytecode = sys.pycache_prefix is None
sys.path += [LIB, *sorted(entry.path for entry in os.scandir(FOLDER) if entry.is_dir()),
             os.path.join(ROOT, "apps", "examples")]
sys.path.insert(0, os.path.join(ROOT, "python"))  # before an installed package
