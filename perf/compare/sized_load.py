# SPDX-License-Identifier: BSD-3-Clause
"""Uses one interface with an input of a given size, on a host of the section `sizes`.

    sized_load.py PLAY SIZE [ARGUMENT...]

Prints a JSON object: for each operation its time for one unit of the input [us]. The tools are
those on PATH, and the libraries and the Python package those of the environment.
"""

import asyncio
import ctypes
import importlib
import itertools
import json
import resource
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

CS_OK, CS_ERR_TRY_AGAIN, CS_DISPATCH_BLOCKING, CPG_TYPE_AGREED, CMAP_BINARY = 1, 6, 3, 2, 12
MB = 10 ** 6
Handle = ctypes.c_uint64
DELIVER = ctypes.CFUNCTYPE(None)  # a callback may ignore its arguments
REQUEST = b"cancel 1"
figures: dict[str, float] = {}


class Name(ctypes.Structure):
    _fields_ = [("length", ctypes.c_uint32), ("value", ctypes.c_char * 128)]


@contextmanager
def timed(operation: str, units: float) -> Iterator[None]:
    began = time.monotonic()
    yield
    figures[operation] = (time.monotonic() - began) * 1e6 / units


def tool(operation: str, units: float, *argv: str) -> None:
    with timed(operation, units):
        subprocess.run(argv, stdout=subprocess.DEVNULL, check=True)


def insist(function: Any, *arguments: object) -> None:
    while (code := function(*arguments)) == CS_ERR_TRY_AGAIN:
        time.sleep(1e-4)
    if code != CS_OK:
        sys.exit(f"{function.__name__}: error {code}")


def join(cpg: ctypes.CDLL, name: bytes, deliver: Any = None) -> Handle:
    handle = Handle()
    callbacks = (ctypes.c_void_p * 2)(ctypes.cast(deliver, ctypes.c_void_p), None)
    insist(cpg.cpg_initialize, ctypes.byref(handle), callbacks)
    insist(cpg.cpg_join, handle, ctypes.byref(Name(len(name), name)))
    return handle


def message(megabytes: int) -> None:
    cpg, delivered = ctypes.CDLL("libcpg.so.4"), threading.Semaphore(0)
    deliver = DELIVER(delivered.release)
    handle = join(cpg, b"sizes", deliver)
    threading.Thread(target=cpg.cpg_dispatch, args=(handle, CS_DISPATCH_BLOCKING),
                     daemon=True).start()
    data = ctypes.create_string_buffer(b"x" * (megabytes * MB))
    piece = (ctypes.c_size_t * 2)(ctypes.addressof(data), megabytes * MB)
    count = 400 // megabytes
    with timed("libcpg: a MB of a message", count * megabytes):
        for _ in range(count):
            insist(cpg.cpg_mcast_joined, handle, CPG_TYPE_AGREED, piece, 1)
            delivered.acquire()


def groups(n: int) -> None:
    cpg = ctypes.CDLL("libcpg.so.4")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with timed("libcpg: a join", n):
        for i in range(n):
            join(cpg, b"group %d" % i)
    for argv in ("corosync-cpgtool", "corosync-cmapctl -m stats", "coronet groups"):
        tool(f"`{argv}`: a client", n, *argv.split())


def keys(n: int) -> None:
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(f"sizes.key{i} u32 {i}\n" for i in range(n))
        file.flush()
        for argv in (("-p", file.name), ("-b", "sizes."), ("-D", "sizes.")):
            tool(f"`corosync-cmapctl {argv[0]}`: a key", n, "corosync-cmapctl", *argv)


def shared_keys(n: int, value: str) -> None:
    cmap, handle, data = ctypes.CDLL("libcmap.so.4"), Handle(), value.encode() * 16000
    insist(cmap.cmap_initialize, ctypes.byref(handle))
    with timed("libcmap: a shared key of 16 KB", n):
        for i in range(n):
            insist(cmap.cmap_set, handle, b"shared.key%d" % i, data, ctypes.c_size_t(len(data)),
                   CMAP_BINARY)


def service(n: int, address: str, key: str, directory: str) -> None:
    async def gather() -> None:
        async with coronet.AsyncClient(address, key_file=key) as client:
            with timed("Python: a call in `gather()`", n):
                await asyncio.gather(*map(client.call, [REQUEST] * n))

    coronet = importlib.import_module("coronet")
    with coronet.Client(address, key_file=key, connect_timeout=60) as client:
        with timed("Python: `call()`", n // 20):
            for _ in range(n // 20):
                client.call(REQUEST)
        with timed("Python: `submit()`", n):
            for request in [client.submit(REQUEST) for _ in range(n)]:
                request.result()
        with timed("Python: a write in `follow()`", n):
            for _ in itertools.islice(client.follow(), n):
                pass
    asyncio.run(gather())
    copy = shutil.copytree(directory, f"{directory}-copy")  # the replica locks its own
    for command in ("verify", "dump"):
        tool(f"`coronet replica {command}`: a write", 2 * n, "coronet", "replica", command, copy)


if __name__ == "__main__":
    plays: dict[str, Any] = {f.__name__: f for f in (message, groups, keys, shared_keys, service)}
    plays[sys.argv[1]](int(sys.argv[2]), *sys.argv[3:])
    print(json.dumps(figures))
