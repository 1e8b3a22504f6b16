#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The steps of docs/disk.md as they are written there, with the installed files. The nodes have no
systemd, so `systemctl` is played here from the installed unit."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading

import harness
import netns
import vsrun
from checks import expect, expect_equal, expect_safe
from disk_site import ADDRESS, KEYS, NODES, Site, installed, section
from nbd_client import Client
from nbd_disk import loop_device

sys.path.append(os.path.join(harness.ROOT, "tests", "interop"))
import machines  # noqa: E402

GIB = 1 << 30


def the_unit(args):
    if not shutil.which("systemd-analyze"):
        raise vsrun.NotRun("needs systemd-analyze")
    unit = next(installed(args.build).rglob("coronet-disk@.service"))
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", unit], text=True,
                          capture_output=True, check=False)
    expect(done.returncode == 0 and "coronet-disk" not in done.stderr, done.stderr)


def starting_and_growing(args):
    with Site(args, (*NODES, 4)) as site:
        site.start_daemons()
        for heading in ("Starting a disk", "Adding a node", "Enlarging a disk"):
            site.follow(heading)
        site.client(3).write(19 * GIB, b"grown")
        site.stop_unit(4, signal.SIGKILL)
        site.start_unit(4)  # whose file still has the first size
        for node in site.kinds:
            site.client(node).expect(0, b"\7" * 4096)
            expect_equal("the size", site.client(node).size, 20 * GIB)
            site.client(node).expect(19 * GIB, b"grown")


def adopting(args):
    data = os.urandom(1 << 20)
    with Site(args) as site:
        site.start_daemons()
        with open(site.path(1, "/srv/data.img"), "wb") as f:
            f.seek(10 * GIB - len(data))
            f.write(data)
        site.follow("Adopting an image")
        site.stop_unit(1, signal.SIGKILL)
        site.client(2).write(0, b"written")
        site.start_unit(1)
        for node in NODES:
            site.client(node).expect(10 * GIB - len(data), data)
            site.client(node).expect(0, b"written")


def backup(args):
    """A writer puts a rising number at the start of the data, and then at its end."""
    def write():
        while not ended.is_set():
            counts.append(counts[-1] + 1)
            for offset in 0, length:
                client.write(offset, counts[-1].to_bytes(8, "big"))

    length, counts, ended = 24 << 20, [0], threading.Event()
    with Site(args) as site:
        site.start_daemons()
        site.follow("Starting a disk")
        client = site.client(1)
        client.write(4096, os.urandom(length - 4096))
        writer = threading.Thread(target=write)
        writer.start()
        try:
            for _ in range(3):
                vsrun.wait_for(lambda n=len(counts): len(counts) > n + 1, 60, "no writes")
                returned = counts[-2]
                site.follow("Taking a backup")
                with open(site.path(3, "/srv/data.img"), "rb") as f:
                    first, last = (int.from_bytes(os.pread(f.fileno(), 8, offset), "big")
                                   for offset in (0, length))
                expect_safe(returned <= last <= first <= last + 1,
                            f"the backup has {first} and {last}; {returned} had returned")
        finally:
            ended.set()
            writer.join()


def block_device(args):
    with contextlib.ExitStack() as stack, Site(args) as site:
        site.start_daemons()
        for node in NODES:
            device = stack.enter_context(loop_device(f"{site.cluster.dir}/lv{node}", GIB + 2**20))
            site.shell(node, f"""cp -a /dev/null {device} /srv
                mount -t tmpfs none /dev
                mkdir /dev/vg0
                cp -a /srv/null /dev
                cp -a /srv/loop* /dev/vg0/data""")
        site.follow("On a block device")
        site.client(1).write(GIB - 7, b"written")
        for node in NODES:
            site.client(node).expect(GIB - 7, b"written")
            # A part of a block reaches the device only with the next checkpoint.
            vsrun.wait_for(lambda n=node: site.shell(n, "tail -c 7 /dev/vg0/data") == "written", 60,
                           "the device's end lacks the write")


def without_the_package(args):
    """Node 1 runs the commands a second time."""
    with Site(args) as site:
        site.start_daemons()
        prefix = site.find("sbin").parent
        script = "\n".join(re.findall(r"(?m)^    (.*)$", section("Without the package")))
        for theirs, ours in (("/usr/share", prefix / "share"), ("nbdkit", "exec nbdkit"),
                             ("/usr/lib/x86_64-linux-gnu/coronet", site.find("pkgconfig").parent),
                             ("pkg-config", f"pkg-config --define-variable=prefix={prefix}")):
            script = script.replace(theirs, str(ours))

        def serve(node):
            server = site.cluster.popen(node, ["sh", "-ec", f"cd /srv\n{script}"])
            vsrun.wait_for(lambda: "/run/disk.sock" in site.shell(node, "ss -xl"), 120,
                           "nbdkit does not listen")
            return server

        first, *_ = map(serve, NODES)
        Client(site.path(2, "/run/disk.sock")).write(0, b"written")
        first.terminate()
        expect_equal("nbdkit's status", first.wait(60), 0)
        serve(1)
        Client(site.path(1, "/run/disk.sock")).expect(0, b"written")


@contextlib.contextmanager
def under_pacemaker(args):
    """Node 4 is the client's host, and runs no daemon."""
    if not os.path.exists("/usr/lib/ocf/resource.d/heartbeat/IPaddr2") or \
            not os.path.exists(machines.PACEMAKERD):
        raise vsrun.NotRun("needs pacemaker and resource-agents")
    try:
        machines.check_user()
    except netns.NetnsError as e:
        raise vsrun.NotRun(str(e)) from e
    with Site(args, (*NODES, 4), [p for p in machines.DISK if "/var/lib" not in p]) as site:
        agents = shutil.copytree("/usr/lib/ocf/resource.d", f"{site.cluster.dir}/agents",
                                 ignore_dangling_symlinks=True, symlinks=True)
        shutil.copytree(site.find("disk-export").parent, f"{agents}/coronet", dirs_exist_ok=True)
        for node in NODES:
            site.shell(node, f"mount --bind {agents} /usr/lib/ocf/resource.d")
            site.cluster.nodes[node].own.append("/var/lib/pacemaker")  # as a part of /var/lib
            conf = pathlib.Path(site.cluster.nodes[node].conf).read_text(encoding="utf-8")
            site.cluster.set_conf(node, re.sub(r"node {[^}]*nodeid: 4[^}]*}", "", conf))
        hosts = machines.Machines(NODES, existing=site.cluster)
        hosts.boot(*NODES)
        vsrun.wait_for(lambda: len((hosts.crm_mon(1) or [()])[0]) == 3, 120,
                       lambda: hosts.log_tail(1))
        yield site, hosts


class Load:
    """fio on node 4. It cannot connect again, so the manual's client does that for it."""

    def __init__(self, site):
        options = re.search(r"(?m)^    qemu-io (.*)$", section("Failover under Pacemaker"))[1]
        site.shell(4, re.search(r"(?m)^    (sysctl .*)$", section("Failover under Pacemaker"))[1])
        self.site, self.socket, self.n_jobs = site, f"{site.cluster.dir}/load", 0
        site.cluster.popen(4, ["qemu-nbd", "-t", "-k", self.socket, *options.split()])
        vsrun.wait_for(lambda: os.path.exists(self.socket), 60, "qemu-nbd does not listen")

    def fio(self, job, *options):
        return subprocess.Popen(
            ["fio", "--name=disk", "--ioengine=nbd", f"--uri=nbd+unix://?socket={self.socket}",
             "--rw=randwrite", "--bs=16k", "--iodepth=8", "--verify=crc32c", "--verify_fatal=1",
             "--verify_state_save=0", "--minimal", f"--offset={job * 8}m", "--size=8m", *options],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    @staticmethod
    def finish(job):
        out = job.communicate(timeout=400)[0]
        expect_safe(job.returncode == 0, f"fio: {out[:600]}")

    @contextlib.contextmanager
    def running(self, node):
        """Writes and verifies a new range, and then all earlier ones. `node` shows the start."""
        def used():
            return self.site.path(node, "/var/lib/coronet-disk/data/volume").stat().st_blocks

        before, job = used(), self.fio(self.n_jobs, "--rate=,4m")
        vsrun.wait_for(lambda: used() > before or job.poll() is not None, 120, "fio does not write")
        expect(job.poll() is None, "fio has ended before the fault")
        yield
        self.finish(job)
        for earlier in range(self.n_jobs):
            self.finish(self.fio(earlier, "--verify_only"))
        self.n_jobs += 1


def restart_behind_the_export(args):
    def agent(action, address=ADDRESS):
        return site.agent(action, ip=address, psk_file=f"{KEYS}/keys.psk").returncode

    with Site(args, (*NODES, 4)) as site:
        site.start_daemons()
        for node in NODES:
            site.shell(node, "echo 'OPTIONS=\"size=1G\"' >" + site.unit["EnvironmentFile"])
            site.start_unit(node)
        site.make_keys()
        expect_equal("a start without the address", agent("start"), 1)
        site.shell(1, f"ip addr add {ADDRESS}/24 dev eth0")
        expect_equal("the agent's start", agent("start"), 0)
        load = Load(site)
        for how in signal.SIGTERM, signal.SIGKILL:
            with load.running(2):
                site.stop_unit(1, how)
                expect_equal("the monitor without the service", agent("monitor"), 1)
                site.start_unit(1)
            expect_equal("the monitor", agent("monitor"), 0)
        expect_equal("the stop", [agent("stop"), agent("stop"), agent("monitor")], [0, 0, 7])
        vsrun.wait_for(lambda: "10809" not in site.shell(1, "ss -tn state established"), 60,
                       "a client's connection outlives the export")
        site.shell(1, f"""sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0
            ip addr add fe80::1/64 dev eth0 nodad && ip addr add fd00::1/64 dev eth0 nodad
            printf 'fd00::1 six\\n{ADDRESS} four\\n' > /run/hosts
            mount --bind /run/hosts /etc/hosts""")
        for address in "four", "six", "fd00::1", "fe80::1%eth0":
            expect_equal(f"the agent at {address}",
                         [agent(action, address) for action in ("start", "stop")], [0, 0])


def failover(args):
    """One client lives through a restart and the end of a disk service, a move, and the end of a
    whole node."""
    def exporter():
        found = []
        vsrun.wait_for(lambda: found.extend((hosts.crm_mon(1) or [(), {}])[1].get("export", ()))
                       or found, 120, lambda: hosts.log_tail(1))
        return int(found[0].removeprefix("node"))

    with under_pacemaker(args) as (site, hosts):
        site.follow("Failover under Pacemaker")
        exporter()
        command = re.search(r"(?m)^    (qemu-io .*)$", section("Failover under Pacemaker"))[1]
        site.shell(4, f"{command} -c 'write 1G 4k'")
        load = Load(site)
        with load.running(node := exporter()):
            site.stop_unit(node)
            site.start_unit(node)
        site.shell(node, "crm_resource --cleanup")
        with load.running(node := exporter()):
            site.stop_unit(node, signal.SIGKILL)
        site.start_unit(node)
        site.shell(node, "crm_resource --cleanup")
        with load.running(node := exporter()):
            site.shell(node, "crm_resource --move --resource data")
        site.shell(node, "crm_resource --clear --resource data")
        vsrun.wait_for(lambda: exporter() != node, 120, "the export does not move")
        with load.running(node := exporter()):
            site.cluster.cable(node, 0, False)
            hosts.crash(node)


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [(part.__name__.replace("_", " "), part) for part in (
        starting_and_growing, adopting, without_the_package, restart_behind_the_export,
        *[the_unit, backup, block_device, failover] * args.full)])


if __name__ == "__main__":
    main()
