# SPDX-License-Identifier: BSD-3-Clause
"""Hides the host's own cluster from a test: its configuration, key, state, sockets and units.

The product reads some of these by default, and rightly reacts to them: beside a host's sbd, a
daemon warns. So on a node of a cluster, a test would fail, or would reach the running daemon.
isolate.py calls this in the new mount namespace of each script and of each meson test.
"""

import ctypes
import glob
import os

# Each that exists is covered by an empty tmpfs.
FOLDERS = (
    # Configurations, keys and uidgid.d.
    "/etc/corosync", "/etc/coronet", "/etc/dlm", "/etc/pacemaker", "/etc/pve",
    # The options of the services, and the links that enable sbd and coronetd.
    "/etc/default", "/etc/sysconfig", "/etc/systemd/system",
    # State and logs.
    "/var/lib/corosync", "/var/lib/coronet*", "/var/lib/pacemaker",
    "/var/log/cluster", "/var/log/corosync", "/var/log/pacemaker",
    # Sockets, pid files and shared memory; also the way to systemd and to syslog.
    "/run", "/dev/shm",
    # The members and lockspaces of dlm.
    "/sys/kernel/config/dlm")
# Each would lead a program to the host's daemon, to its service manager, or into a hidden folder.
VARIABLES = ("CORONET_DISK_CPUS", "CORONET_NODEID", "CORONET_RUNTIME_DIR", "CORONET_UNIT_ALIAS",
             "JOURNAL_STREAM", "NOTIFY_SOCKET", "STATE_DIRECTORY", "XDG_RUNTIME_DIR")

MS_BIND = 0x1000
MS_REC = 0x4000

libc = ctypes.CDLL(None, use_errno=True)


def folders() -> list[str]:
    """Those of FOLDERS that this host has, with links resolved, but none that lies in another."""
    found = {os.path.realpath(path) for pattern in FOLDERS for path in glob.glob(pattern)
             if os.path.isdir(path)}
    return sorted(path for path in found
                  if not path.startswith(tuple(f"{other}/" for other in found)))


def _mount(source: str, target: str, kind: bytes, flags: int) -> None:
    if libc.mount(os.fsencode(source), os.fsencode(target), kind, flags, None) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), target)


def _restore(path: str, fd: int) -> None:
    """Brings a file or folder back that a tmpfs has covered. fd: was opened before that."""
    source = f"/proc/self/fd/{fd}"
    if os.path.isdir(source):
        os.makedirs(path, exist_ok=True)
    elif not os.path.exists(path):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        os.mknod(path)
    _mount(source, path, b"none", MS_BIND | MS_REC)
    os.close(fd)


def hide(needed: list[str], outputs: list[str]) -> None:
    """Covers FOLDERS and unsets VARIABLES. The caller's mounts must be private, or the host's own
    programs would lose their files. needed: paths that stay visible even below such a folder.
    outputs: the same for folders that may not exist yet."""
    hidden = folders()
    below = tuple(f"{folder}/" for folder in hidden)
    for path in outputs:
        if os.path.realpath(path).startswith(below):
            os.makedirs(path, exist_ok=True)
    # systemd-resolved makes /etc/resolv.conf a link into /run.
    paths = sorted({os.path.realpath(path) for path in (*needed, *outputs, "/etc/resolv.conf")})
    kept = {path: os.open(path, os.O_PATH) for path in paths
            if path.startswith(below) and os.path.exists(path)}
    for folder in hidden:
        mode = os.stat(folder).st_mode
        _mount("tmpfs", folder, b"tmpfs", 0)
        os.chmod(folder, mode)
    for path, fd in kept.items():
        _restore(path, fd)
    for name in VARIABLES:
        os.environ.pop(name, None)
