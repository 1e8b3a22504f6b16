#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Direction of #include: apps -> controlplane -> {dataplane, ipc-shm} -> rings, and finer. The
picture is in docs/internals/architecture.md. A folder that is not in LAYERS may include nothing of
ours, so a new folder starts by being entered here."""

import posixpath
import re
import sys

import tree

# Includable by everybody.
BASE = "rings/base"

# folder: folders (with all below them) whose headers it may include, besides itself and BASE.
LAYERS = {
    "rings/base": [],
    "rings/ring": [],
    "rings/arena": ["rings/process"],
    "rings/wake": [],
    "rings/process": [],
    "dataplane/totem": [],
    "dataplane/detector": ["dataplane/totem"],
    "dataplane/transport": ["rings/process", "rings/ring"],
    "dataplane/transport/udp": ["dataplane/transport", "rings/ring"],
    "dataplane/transport/knet": ["dataplane/transport", "rings/ring"],
    "dataplane/transport/dpdk": ["dataplane/transport", "rings/process", "rings/ring",
                                 "rings/wake"],
    "dataplane/transport/rdma": ["dataplane/transport", "rings/ring", "rings/arena",
                                 "rings/wake"],
    "dataplane/core": ["dataplane/detector", "dataplane/totem", "dataplane/transport", "rings/ring",
                       "rings/arena", "rings/wake"],
    "dataplane/sync": ["dataplane/totem"],
    "dataplane/cpg": ["dataplane/sync", "dataplane/totem", "ipc-shm/proto"],
    "controlplane/membership": ["dataplane/detector", "dataplane/totem"],
    "controlplane/config": ["dataplane/transport/crypto", "rings/process", "rings/wake"],
    "controlplane/cmap": ["controlplane/config"],
    "controlplane/preflight": ["controlplane/cmap", "controlplane/config", "controlplane/engines",
                               "controlplane/log", "dataplane/transport"],
    "controlplane/storage": ["rings/wake"],
    "controlplane/engines": ["dataplane/sync", "rings/ring", "rings/wake"],
    "controlplane/engines/cmap": ["controlplane/engines", "ipc-shm/proto"],
    "controlplane/engines/cfg": ["controlplane/engines", "ipc-shm/proto"],
    "controlplane/engines/quorum": ["controlplane/engines", "ipc-shm/proto"],
    "controlplane/engines/votequorum": ["controlplane/engines", "controlplane/storage",
                                        "ipc-shm/proto"],
    "controlplane/engines/keys": ["controlplane/engines", "controlplane/storage", "rings/wake"],
    "controlplane/engines/mon": ["controlplane/engines"],
    "controlplane/engines/wd": ["controlplane/engines"],
    "controlplane/engine_runtime": ["controlplane/engines", "dataplane/sync", "dataplane/totem",
                                    "ipc-shm/proto", "ipc-shm/server", "rings"],
    "controlplane/log": ["controlplane/config", "controlplane/engines", "controlplane/membership",
                         "controlplane/storage", "dataplane/core", "dataplane/totem", "rings"],
    "controlplane/status": ["controlplane/config", "controlplane/engines", "controlplane/log",
                            "controlplane/membership", "dataplane/core", "dataplane/detector",
                            "controlplane/storage", "dataplane/totem", "ipc-shm/proto"],
    "controlplane/host/health": ["dataplane/sync", "rings/wake"],
    "controlplane/host/rekey": ["controlplane/config", "controlplane/engines", "controlplane/log",
                                "dataplane/transport/crypto"],
    "controlplane/host/reload": ["controlplane/cmap", "controlplane/config", "controlplane/engines",
                                 "controlplane/log", "dataplane/sync", "dataplane/totem",
                                 "ipc-shm/proto"],
    "controlplane/host/setup": ["controlplane/config", "controlplane/engine_runtime",
                                "controlplane/engines", "controlplane/log", "dataplane/sync",
                                "dataplane", "ipc-shm/proto", "ipc-shm/server", "rings"],
    "controlplane/host/watcher": ["dataplane/core", "dataplane/transport/crypto",
                                  "controlplane/config", "controlplane/host/rekey",
                                  "controlplane/log", "controlplane/status", "dataplane/detector",
                                  "dataplane/transport/knet"],
    "controlplane/host": ["controlplane/host",
                          "controlplane/cmap", "controlplane/config", "controlplane/engines",
                          "controlplane/engine_runtime", "controlplane/log", "controlplane/status",
                          "controlplane/membership", "dataplane/sync", "dataplane/core",
                          "dataplane/totem", "dataplane/transport", "ipc-shm/proto",
                          "controlplane/storage", "ipc-shm/server", "rings"],
    "controlplane/embedded": ["controlplane/config", "controlplane/engines", "controlplane/host",
                              "controlplane/log", "controlplane/preflight", "dataplane/core",
                              "controlplane/storage", "rings/process", "rings/wake"],
    "ipc-shm/include": ["ipc-shm/include"],
    "ipc-shm/proto": ["rings/ring", "rings/wake"],
    "ipc-shm/server": ["ipc-shm/proto", "rings"],
    "ipc-shm/client": ["ipc-shm/proto", "rings"],
    "ipc-shm/replication/memory": [],
    "ipc-shm/replication/disk_log": ["rings/process", "rings/wake"],
    "ipc-shm/replication/sessions": [],
    "ipc-shm/replication/consensus": ["ipc-shm/replication/sessions"],
    "ipc-shm/replication/service": ["ipc-shm/replication/sessions"],
    "ipc-shm/lib": ["ipc-shm/replication", "ipc-shm/proto", "ipc-shm/client", "ipc-shm/lib",
                    "rings"],
    "apps": ["apps", "controlplane", "dataplane", "ipc-shm", "rings"],
    "apps/bench": ["rings/base"],  # runs against anybody's libcpg: nothing of ours but that API
    "apps/corosync-tools": ["apps"],  # the public client libraries only
    "apps/disk": [],  # libcoronet only: it also builds outside the tree
    "apps/examples": ["controlplane/engines"],  # one is an engine
    "perf": ["perf", "apps", "controlplane", "dataplane", "ipc-shm", "rings"],
    "tests": ["tests", "perf", "apps", "controlplane", "dataplane", "ipc-shm", "rings"],
}

# (folder, header, why it is right that this folder knows this header all the same)
EXCEPTIONS = [
    ("controlplane/embedded", "dataplane/transport/crypto/secret.h",
     "the application may fork, and its children must not inherit the key"),
    ("controlplane/engines", "ipc-shm/proto/service.h",
     "service numbers are one enumeration for clients, engines and the wire"),
    ("controlplane/engines", "ipc-shm/proto/codes.h", "same, and the errors clients are told"),
    ("controlplane/config/parse", "dataplane/transport/dpdk/eal_args.h",
     "what dpdk.eal_args is read into; needs no DPDK"),
    ("controlplane/config/apply", "dataplane/transport/dpdk/device_name.h",
     "one reading of dpdk.port.device; needs no DPDK"),
    ("controlplane/cmap", "controlplane/engines/map.h",
     "the maps are those that engines see, by the table that they fill"),
    ("controlplane/storage", "controlplane/engines/map.h", "same"),
    ("apps/corosync-tools", "controlplane/storage/staged_file.h", "keygen writes the key"),
    ("controlplane/status", "dataplane/transport/links.h",
     "the report on knet's links that the poll thread publishes; no code"),
    ("dataplane/sync", "ipc-shm/proto/replica_report.h",
     "the cpg engine's table hands the replicas' reports to the daemon"),
    ("dataplane/sync", "controlplane/engines/engine.h",
     "sync calls the engines' hooks, by the table that they fill"),
    ("dataplane/cpg", "controlplane/engines/engine.h",
     "the engine ABI, whose installed path is fixed"),
    ("dataplane/transport", "dataplane/transport/udp/udp_ops.h",
     "the registry and the entry point of a module name the transports"),
    ("dataplane/transport", "dataplane/transport/knet/kernel_ops.h", "same"),
    ("dataplane/transport", "dataplane/transport/dpdk/dpdk_ops.h", "same"),
    ("dataplane/transport", "dataplane/transport/rdma/rdma_ops.h", "same"),
    ("dataplane/transport", "dataplane/transport/dpdk/dpdk_conf.h",
     "a module must agree with the daemon on the size of its settings"),
    ("dataplane/transport", "dataplane/transport/rdma/rdma_conf.h", "same"),
    ("dataplane/transport/knet", "dataplane/detector/path_mtu/mtu_search.h",
     "one way to choose the lengths of probes; it knows nothing of the detector"),
    ("dataplane/transport/rdma", "dataplane/detector/path_mtu/mtu_search.h", "same"),
    ("controlplane/embedded", "ipc-shm/client/local_node.h",
     "libcoronet calls the node by the table that it fills"),
    ("ipc-shm/replication/consensus", "ipc-shm/replication/disk_log/entry.h",
     "the layout of entries; pure"),
    ("ipc-shm/replication/consensus", "ipc-shm/replication/disk_log/request.h",
     "what it asks of its directory; no code"),
    ("ipc-shm/replication/consensus", "ipc-shm/proto/replica_report.h",
     "replicas read each other's reports; pure"),
    ("ipc-shm/replication/sessions", "ipc-shm/replication/disk_log/entry.h",
     "the layout of entries; pure"),
    ("ipc-shm/replication/sessions", "ipc-shm/replication/disk_log/request.h",
     "the header of a snapshot; no code"),
    ("ipc-shm/replication/service", "ipc-shm/replication/disk_log/request.h",
     "a mirror gets a snapshot's description; no code"),
    ("ipc-shm/replication/service", "ipc-shm/proto/commit_point.h",
     "a client recognises the successor of its group; pure"),
    ("ipc-shm/replication/service", "ipc-shm/replication/consensus/service.h",
     "all that the server may ask of its replica"),
    ("ipc-shm/replication/service", "ipc-shm/replication/consensus/queue.h",
     "the queue of entries, for followers"),
    ("perf", "tests/unit/dpdk/segment.h", "frames from a second station, as the tests build them"),
    ("perf", "tests/unit/support/large_conf.h", "the configuration whose cost a test counts"),
    ("perf", "tests/unit/support/ring_defaults.h", "the settings of a ring without a file"),
    ("perf", "tests/unit/rdma/fabric.h", "connections without a device, as the tests make them"),
]

PURE = ("rings/base", "dataplane/totem", "controlplane/membership", "dataplane/sync",
        "dataplane/cpg", "dataplane/detector", "dataplane/transport/knet",
        "ipc-shm/replication/consensus", "ipc-shm/replication/sessions",
        "ipc-shm/replication/service")
# Files in those folders that do the I/O for the rest, by the start of their path.
PURE_DRIVERS = ("dataplane/transport/knet/kernel", "dataplane/transport/knet/decoders",
                "dataplane/transport/knet/decompress.c")
PURE_SYSTEM = {"stdint.h", "stddef.h", "stdbool.h", "string.h", "limits.h", "inttypes.h"}
# (file, system header, reason)
PURE_EXCEPTIONS = [
    ("ipc-shm/replication/consensus/host.h", "coronet/replica.h",
     "the program's settings and callbacks, and the group's members"),
    ("ipc-shm/replication/sessions/op.h", "coronet/client.h", "the writes and events of programs"),
    ("ipc-shm/replication/sessions/buffer.c", "stdlib.h", "memory grows with the clients"),
    ("ipc-shm/replication/sessions/sessions.c", "stdlib.h", "same"),
    ("ipc-shm/replication/sessions/image.c", "xxhash.h", "it only computes"),
    ("ipc-shm/replication/sessions/sessions.c", "xxhash.h", "same"),
    ("ipc-shm/replication/sessions/timers.c", "xxhash.h", "same"),
    ("rings/base/clock.h", "time.h", "the one clock; pure.sh refuses protocol code that reads it"),
    ("rings/base/descriptor.h", "unistd.h", "pure.sh refuses protocol code that closes one"),
    ("rings/base/prefault.h", "sys/mman.h", "pure.sh refuses protocol code that maps pages"),
    ("rings/base/prefault.h", "unistd.h", "same"),
    ("rings/base/pipe_read.h", "errno.h", "pure.sh refuses protocol code that reads a file"),
    ("rings/base/pipe_read.h", "poll.h", "same"),
    ("rings/base/pipe_read.h", "unistd.h", "same"),
    ("rings/base/key_name.h", "stdarg.h", "only the control plane and clients name keys"),
    ("rings/base/key_name.h", "stdio.h", "same"),
    ("dataplane/transport/knet/endpoint.c", "errno.h", "its settings are refused with -errno"),
    ("dataplane/transport/knet/endpoint.c", "stdlib.h", "memory is taken when it opens"),
    ("dataplane/transport/knet/endpoint.h", "sys/uio.h", "struct iovec, for its driver"),
    ("dataplane/transport/knet/wire.c", "endian.h", "macros only"),
    ("dataplane/cpg/cpg.c", "errno.h", "the engine interface returns -errno"),
    ("dataplane/cpg/cpg_clients.c", "errno.h", "same"),
    ("dataplane/cpg/cpg.c", "stdlib.h", "memory is taken at the start of the engine"),
    ("dataplane/cpg/cpg_copy.c", "stdlib.h", "the copy for questions: control thread"),
    ("dataplane/cpg/cpg_copy.c", "stdio.h", "same"),
    ("dataplane/cpg/cpg_copy.c", "syslog.h", "same"),
]

INCLUDE = re.compile(r'(?m)^[ \t]*#[ \t]*include[ \t]*(?:"([^"]+)"|<([^>]+)>)')


def below(folder, top):
    """True if folder is top or lies below it."""
    return folder == top or folder.startswith(top + "/")


def layer(folder):
    """The longest entry of LAYERS that holds a folder, or None."""
    tops = [k for k in LAYERS if below(folder, k)]
    return max(tops, key=len) if tops else None


def check_own(path, header, used):
    """The problem with one #include "..." of ours, or None."""
    folder, target = posixpath.dirname(path), posixpath.dirname(header)
    mine = layer(folder)
    if mine is None:
        return f"{path}: its folder is in no layer"
    if target == "" or "/" not in header:
        alone = below(folder, "tests") or folder == "apps/examples"  # these build outside the tree
        return None if alone else f"{path}: {header}: not by its full path"
    if target == folder or target == BASE or below(target, mine) and layer(target) == mine:
        return None
    if any(below(target, top) and layer(target) is not None for top in LAYERS[mine]):
        return None
    for entry in EXCEPTIONS:
        if folder == entry[0] and header == entry[1]:
            used.add(entry)
            return None
    return f"{path}: {header}: {mine} does not know {target}"


def check(root):
    """Problems of the whole tree, and the number of includes."""
    problems, used, n = [], set(), 0
    for path in tree.files(root, (".c", ".h")):
        folder = posixpath.dirname(path)
        pure = any(below(folder, p) for p in PURE) and not path.startswith(PURE_DRIVERS)
        for own, system in INCLUDE.findall(tree.read(root, path)):
            n += 1
            if own:
                problem = check_own(path, own, used)
                if problem:
                    problems.append(problem)
            elif pure and system not in PURE_SYSTEM:
                entry = next((e for e in PURE_EXCEPTIONS if e[:2] == (path, system)), None)
                if entry:
                    used.add(entry)
                else:
                    problems.append(f"{path}: <{system}>: not in pure code")
    return problems, used, n


def main():
    """Exit status 1 if an include points the wrong way, or an exception is not needed any more."""
    parser = tree.root_option("direction of #include")
    parser.add_argument("--keep-unused", action="store_true", help="for skeletons: all exceptions")
    args = parser.parse_args()
    problems, used, n = check(args.root)
    if not args.keep_unused:
        for entry in EXCEPTIONS + PURE_EXCEPTIONS:
            if entry not in used:
                problems.append(f"layers.py: {entry[0]}, {entry[1]}: exception not needed any more")
    return tree.finish("layers", problems, f"{n} includes")


if __name__ == "__main__":
    sys.exit(main())
