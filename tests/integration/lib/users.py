# SPDX-License-Identifier: BSD-3-Clause
"""Runs clients as users other than root."""

import subprocess

NOBODY, FRIEND, STRANGER = 65534, 1234, 4321


def as_user(uid, argv, gid=None):
    return ["setpriv", "--reuid", str(uid), "--regid", str(uid if gid is None else gid),
            "--clear-groups", *argv]


def can_change_user():
    done = subprocess.run(as_user(NOBODY, ["true"]), capture_output=True, check=False)
    return done.returncode == 0
