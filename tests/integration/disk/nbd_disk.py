# SPDX-License-Identifier: BSD-3-Clause
"""The replicated disk on a cluster of three, for its tests and its benchmark."""

import contextlib
import glob
import os
import pathlib
import shutil
import subprocess

import harness
import nbd_client as nbd
import netns
import vsrun
from checks import expect

NODES = (1, 2, 3)
RELEASE = "f5a253e8"  # 0.9.0


class Disk:
    """A cluster whose nodes each serve the disk at a socket; a context manager."""

    def __init__(self, build, size, folder=None, **cluster):
        # The plugin as one file. test_disk_manual.py runs the other.
        self.plugin = os.path.join(build, "apps", "examples", "replicated_disk.so")
        for tool in ("nbdkit", "nbdcopy", "qemu-io", "fio"):
            if shutil.which(tool) is None or not os.path.exists(self.plugin):
                raise vsrun.NotRun(f"needs {tool}, and a build with nbdkit-plugin-dev")
        kind = netns.Coronet.of_build(build)
        self.cluster = netns.Cluster({n: kind for n in NODES}, **cluster)
        self.size, self.folder, self.servers = size, folder or self.cluster.dir, {}
        # By node: another plugin, more parameters, and a command that runs nbdkit.
        self.plugins, self.parameters, self.prefixes = {}, {}, {}
        self.has_several_writers = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.close()

    def dir(self, node):
        return os.path.join(self.folder, f"disk{node}")

    def file(self, node, name):
        """A path in the node's directory, also if the node has mounted a file system there."""
        root = f"/proc/{self.cluster.nodes[node].holder.pid}/root"
        return pathlib.Path(root + self.dir(node), name)

    def socket(self, node):
        return os.path.join(self.cluster.dir, f"nbd{node}")

    def uri(self, node, export=""):
        return f"nbd+unix:///{export}?socket={self.socket(node)}"

    def command(self, node, size=None):
        plugin = self.plugins.get(node, self.plugin)
        # The plugin of 0.9.0 allows several writers by default.
        writers = ["exclusive=false"] * (self.has_several_writers and plugin == self.plugin)
        return [*self.prefixes.get(node, ()), "nbdkit", "-f", "-U", self.socket(node), plugin,
                f"dir={self.dir(node)}", f"size={size or self.size}", *writers,
                *self.parameters.get(node, ())]

    def errors(self, node):
        """What the node's servers have written to standard error."""
        with open(self.socket(node) + ".log", "a+", encoding="utf-8") as f:
            f.seek(0)
            return f.read()

    def launch(self, node):
        """Starts the node's server, and does not wait for its socket."""
        os.makedirs(self.dir(node), exist_ok=True)
        with open(self.socket(node) + ".log", "ab") as log:
            self.servers[node] = self.cluster.popen(
                node, self.command(node), self.cluster.nodes[node].kind.load_env(), stderr=log)

    def start(self, *nodes):
        """Starts the nodes' daemons unless they run, and their servers."""
        self.cluster.start()
        self.cluster.wait_ring(list(NODES))
        for node in nodes:
            self.launch(node)
        for node in nodes:
            vsrun.wait_for(lambda n=node: os.path.exists(self.socket(n))
                           or self.servers[n].poll() is not None, 60, "nbdkit is not up")

    def kill(self, *nodes):
        """SIGKILL for the nodes' servers and daemons."""
        for node in nodes:
            self.servers[node].kill()
        self.cluster.kill(*nodes)
        self.kill_servers(*nodes)

    def kill_servers(self, *nodes):
        """The daemons go on."""
        for node in nodes:
            self.servers[node].kill()
            self.servers.pop(node).wait()
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self.socket(node))


@contextlib.contextmanager
def loop_device(path, size, block_size=512, which="--find"):
    """Yields the name of a block device that is backed by a new, sparse file."""
    if not os.access("/dev/loop-control", os.W_OK):
        raise vsrun.NotRun("loop devices need root")
    with open(path, "wb") as f:
        f.truncate(size)
    name = subprocess.check_output(["losetup", "--show", which, path], text=True).strip()
    try:
        if subprocess.run(["losetup", f"--sector-size={block_size}", name], capture_output=True,
                          check=False).returncode != 0:
            raise vsrun.NotRun(f"this kernel has no devices with blocks of {block_size} bytes")
        yield name
    finally:
        subprocess.run(["losetup", "--detach", name], check=True)


def released_plugin(disk, args):
    """Builds it from the git history, with today's library."""
    folder = os.path.join(disk.cluster.dir, RELEASE)
    archive = subprocess.run(["git", "-C", harness.ROOT, "archive", RELEASE, "apps/disk"],
                             capture_output=True, check=False)
    if archive.returncode != 0:
        raise vsrun.NotRun(f"commit {RELEASE} is not in the git history; use a full clone")
    os.mkdir(folder)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", f"-I{folder}",
                    f"-I{harness.ROOT}/ipc-shm/include", *glob.glob(f"{folder}/apps/disk/*.c"),
                    "-o", f"{folder}/plugin.so", f"-L{args.build}/ipc-shm/lib/coronet",
                    "-lcoronet"], check=True)
    return f"{folder}/plugin.so"


def several_writers(function):
    """Marks a part whose disk has exclusive=false."""
    function.has_several_writers = True
    return function


def part(function, size, start=NODES, **cluster):
    """Makes function(disk, args) a part for vsrun.parts(), with servers on the nodes `start`."""
    def run(args):
        with Disk(args.build, size, **cluster) as disk:
            disk.has_several_writers = hasattr(function, "has_several_writers")
            disk.start(*start)
            try:
                return function(disk, args)
            except (subprocess.TimeoutExpired, OSError, vsrun.Failed) as e:
                groups = [os.path.join(args.build, "apps", "coronet", "coronet"), "groups"]
                told = disk.cluster.run(min(disk.servers, default=1), groups, check=False).stdout
                errors = "".join(disk.errors(node)[-1000:] for node in NODES)
                raise vsrun.Failed(f"{e}\n{told}{errors}") from e
    return function.__name__.replace("_", " "), run


def connect(disk, node, export=b""):
    return nbd.Client(disk.socket(node), export)


def everywhere(disk, offset, data):
    for node in disk.servers:
        connect(disk, node, b"readonly").expect(offset, data)


def coronet(disk, *words, node=1):
    """Runs `coronet` on a node, whatever its status."""
    path = os.path.join(os.path.dirname(os.path.dirname(disk.plugin)), "coronet", "coronet")
    return disk.cluster.run(node, [path, *words], check=False)


def expect_end(disk, node, says):
    status = disk.servers[node].wait(60)
    expect(status != 0 and says in disk.errors(node).splitlines()[-1],
           f"node {node} has ended with {status}, expected {says!r}")
    disk.kill_servers(node)


def start_on(disk, *mount):
    for node in NODES:
        os.mkdir(disk.dir(node))
        disk.cluster.run(node, ["mount", *mount, "none", disk.dir(node)])
    disk.start(*NODES)
    return connect(disk, 1)
