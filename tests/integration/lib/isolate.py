# SPDX-License-Identifier: BSD-3-Clause
"""A private little world for a program that needs namespaces: re-executes the calling program in
new mount, network, IPC and PID namespaces (and, for an ordinary user, a new user namespace).

Called first thing in the main of integration tests and of perf/compare. Whatever the program
creates in there - network devices, mounts, processes - ends with it, even if it is killed with
SIGKILL: the kernel kills a PID namespace with its first process. Must not be called from a program
that has started threads. The host's own cluster is hidden in there; see host_files.py.
"""

import ctypes
import fcntl
import os
import shutil
import signal
import socket
import struct
import sys
import tempfile

import failed_files
import host_files

MARK = "CORONET_ISOLATED_DIR"

CLONE_NEWNS = 0x00020000
CLONE_NEWIPC = 0x08000000
CLONE_NEWUSER = 0x10000000
CLONE_NEWPID = 0x20000000
CLONE_NEWNET = 0x40000000
MS_REC = 0x4000
MS_PRIVATE = 0x40000
PR_SET_PDEATHSIG = 1
SIOCSIFFLAGS = 0x8914
IFF_UP = 1
ROOT = os.path.realpath(f"{__file__}/../../../..")

libc = ctypes.CDLL(None, use_errno=True)


class Unavailable(Exception):
    """The machine does not let us make namespaces; the text says which step failed."""


def directory():
    """The temporary directory of this isolated run; removed by the outer process at the end."""
    path = os.environ.get(MARK)
    if path is None:
        raise RuntimeError("isolate.enter() has not been called")
    return path


def enter():
    """Returns at once inside the isolated world. Outside it, runs this program again inside and
    exits with its status; raises Unavailable if the namespaces cannot be made."""
    if MARK in os.environ:
        # The first process of a PID namespace ignores signals that it has no handler for.
        signal.signal(signal.SIGTERM, _interrupt)
        signal.signal(signal.SIGHUP, _interrupt)
        return
    path = tempfile.mkdtemp(prefix="coronet-")
    try:
        status = _run_inside(path)
        if status not in (0, 77):
            failed_files.keep(path, "at-exit")
    finally:
        shutil.rmtree(path, ignore_errors=True)
    sys.exit(status)


def enter_or_skip():
    """As enter(), for tests: prints the reason and exits with 77 (skipped) where it cannot be."""
    try:
        enter()
    except Unavailable as reason:
        print(f"this host allows no namespaces with capabilities ({reason})")
        sys.exit(77)


def enter_in_place():
    """Gives this process mount, network and IPC namespaces, with a loopback that is up. It keeps
    its user and its pid. After Unavailable it may have lost its user: ask can_enter_in_place()."""
    _unshare(CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWNET, os.geteuid(), os.getegid())
    _hide_host(tempfile.gettempdir())
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        fcntl.ioctl(s, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def can_enter_in_place():
    """Tries enter_in_place() in a child."""
    child = os.fork()
    if child == 0:
        try:
            enter_in_place()
        except (Unavailable, OSError):
            os._exit(1)
        os._exit(0)
    return os.waitpid(child, 0)[1] == 0


def _interrupt(signum, frame):
    raise KeyboardInterrupt


def _check(result, what):
    if result != 0:
        err = ctypes.get_errno()
        raise Unavailable(f"{what}: {os.strerror(err)}")


def _unshare(flags, inner_uid=0, inner_gid=0):
    """An ordinary user also gets a user namespace, and has the inner ids there."""
    uid, gid = os.geteuid(), os.getegid()
    if uid == 0:
        _check(libc.unshare(flags), "namespaces")
        return
    _check(libc.unshare(flags | CLONE_NEWUSER), "user namespace")
    try:
        for name, text in (("setgroups", "deny"), ("uid_map", f"{inner_uid} {uid} 1"),
                           ("gid_map", f"{inner_gid} {gid} 1")):
            with open(f"/proc/self/{name}", "w", encoding="ascii") as f:
                f.write(text)
    except OSError as e:
        raise Unavailable(f"user namespace: {e}") from e


def _hide_host(temporary):
    """The tree, the build and the folders that the arguments name may lie in /dev/shm. The build
    is the working directory of a meson test."""
    _check(libc.mount(b"none", b"/", None, MS_REC | MS_PRIVATE, None), "private mounts")
    keep = [value for option, value in zip(sys.argv, sys.argv[1:]) if option == "--keep"]
    keep += filter(None, [os.environ.get(failed_files.VARIABLE)])
    try:
        host_files.hide([ROOT, temporary, os.getcwd(), *filter(os.path.isdir, sys.argv[1:])], keep)
    except OSError as e:
        raise Unavailable(f"hiding the host's cluster files: {e}") from e


def _mounts(path):
    _hide_host(path)
    _check(libc.mount(b"proc", b"/proc", b"proc", 0, None), "mount of /proc")


def _run_inside(path):
    """Forks twice: the first child enters the namespaces (so that this process stays outside and
    can clean up), the second is the first process of the PID namespace."""
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        os.close(reader)
        os.set_inheritable(writer, False)
        _first_child(path, writer)  # does not return
    os.close(writer)
    previous = {}
    for signum in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        previous[signum] = signal.signal(signum, lambda s, f: os.kill(child, s))
    with os.fdopen(reader, "rb") as pipe:
        reason = pipe.read()
    _, status = os.waitpid(child, 0)
    for signum, handler in previous.items():
        signal.signal(signum, handler)
    if reason:
        raise Unavailable(reason.decode())
    return _exit_status(status)


def _exit_status(status):
    if os.WIFSIGNALED(status):
        return 128 + os.WTERMSIG(status)
    return os.WEXITSTATUS(status)


def _first_child(path, writer):
    try:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        _unshare(CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWNET | CLONE_NEWPID)
        inner = os.fork()
        if inner == 0:
            _second_child(path, writer)
        os.close(writer)
        for signum in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(signum, lambda s, f: os.kill(inner, s))
        _, status = os.waitpid(inner, 0)
        os._exit(_exit_status(status))
    except Unavailable as reason:
        os.write(writer, str(reason).encode())
        os._exit(1)


def _second_child(path, writer):
    try:
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        _mounts(path)
        # A ^C of the terminal goes to the whole process group; one copy, passed on, is enough.
        os.setpgid(0, 0)
        env = dict(os.environ)
        env[MARK] = path
        env["TMPDIR"] = path
        env["PATH"] = env.get("PATH", "") + ":/usr/sbin:/sbin"
        os.execve(sys.executable, [sys.executable] + sys.orig_argv[1:], env)
    except Unavailable as reason:
        os.write(writer, str(reason).encode())
    except OSError as e:
        os.write(writer, f"{sys.executable}: {e}".encode())
    os._exit(1)
