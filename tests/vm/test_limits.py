#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""For each limit of a process, `coronet doctor` and the daemon's start agree: the hugepages, CPUs
and CPU time of its control group, its locked memory, its capabilities and its device files.
The same guest has two NUMA nodes, for the parts of numa.py.

--full has more cases, and runs the manual's containers under Podman, on AF_XDP and on vfio.
"""

import dataclasses
import functools
import os
import re
import shlex
import signal
import time

import vmtest  # first, because it puts tests/integration/lib on the import path
import guest
import netns
import numa
from checks import expect

CARD, VIRTIO = guest.nic_address(0), guest.nic_address(1)
MEMORY_MIB = 64
GUEST_MIB = 6144  # an aligned GiB must be free; QEMU takes only what the guest touches
GIB_POOL = "/sys/kernel/mm/hugepages/hugepages-1048576kB/nr_hugepages"
GROUPS = "/sys/fs/cgroup"
RUNS = "A new membership"
PATIENCE_S = 180
NOBODY = "setpriv --reuid=nobody --regid=nogroup --clear-groups"
MANUAL = os.path.join(vmtest.HERE, "..", "..", "docs", "reference", "containers.md")


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    under: str  # shell commands, whose last one runs the program that follows
    doctor: str  # a pattern for one line of its findings
    log: str  # a pattern for the daemon's output
    starts: bool = True
    device: str = "e0"  # empty: kernel sockets
    hugepages: str = "auto"
    eal_args: str = ""
    totem: dict = dataclasses.field(default_factory=dict)
    system: dict = dataclasses.field(default_factory=dict)
    short: bool = False  # it also runs without --full


def in_group(name, **limits):
    """The limits are those of the group above the process's own."""
    writes = "".join(f"echo {value} > {key.replace('_', '.')}; " for key, value in limits.items())
    return (f"mkdir -p {GROUPS}/{name}/inner; cd {GROUPS}/{name}; {writes}"
            "echo $$ > inner/cgroup.procs; cd /; exec")


def as_nobody(memlock_mib):
    return (f"chown nobody /dev/vfio/[0-9]* /run/limits; "
            f"exec prlimit --memlock={memlock_mib << 20} {NOBODY}")


NO_PAGES = r"leaves this process 0 MiB .*hugetlb\.2MB\.max"
# A container sees only its own group, and not the limit of the one above.
HIDDEN = (f"{in_group('pod', hugetlb_2MB_max=32 << 20)} unshare --cgroup --mount sh -c "
          f"'umount {GROUPS} && mount -t cgroup2 none {GROUPS} && exec \"$0\" \"$@\"'")
CASES = (
    Case("no hugepages in the group", in_group("auto", hugetlb_2MB_max=0),
         f"^note .*normal pages, because .*{NO_PAGES}", f"use normal pages.*{NO_PAGES}",
         short=True),
    Case("no hugepages in the group, which needs them", in_group("yes", hugetlb_2MB_max=0),
         f"^FIX .*{NO_PAGES}", f"hugepages is yes.*{NO_PAGES}", starts=False, hugepages="yes"),
    Case("too few hugepages in a hidden group", HIDDEN,
         "^note .*the kernel refuses this process 64 MiB", "use normal pages.*the kernel refuses"),
    Case("only pages of 1 GiB in the group, and their mount",
         f"echo 1 > {GIB_POOL}; mkdir -p /run/gib; "
         "mount -t hugetlbfs -o pagesize=1G none /run/gib; "
         + in_group("gib", hugetlb_2MB_max=0), "^ok +hugepages: 1024 MiB free", "KiB of hugepages",
         hugepages="yes", eal_args="--huge-dir /run/gib"),
    Case("a card whose device file is root's", f"chown nobody /run/limits; exec {NOBODY}",
         r"^FIX .*cannot open /dev/vfio/\d+", r"cannot open /dev/vfio/\d+", starts=False,
         device=CARD),
    Case("a card, with too little locked memory", as_nobody(8),
         "^FIX .*may lock only 8192 KiB", "may lock only 8192 KiB", starts=False, device=CARD,
         short=True),
    Case("a card, with enough locked memory", as_nobody(MEMORY_MIB + 1),
         f"^ok +device {CARD}: vfio-pci", "KiB of hugepages", device=CARD),
    Case("a card, on normal pages", in_group("card", hugetlb_2MB_max=0),
         "^note .*normal pages, because", "use normal pages", device=CARD),
    Case("AF_XDP, with too little locked memory",
         "exec prlimit --memlock=1048576 setpriv --bounding-set=-ipc_lock,-sys_resource",
         "^FIX .*AF_XDP pins .* may lock 1024 KiB", "gets no AF_XDP socket"),
    Case("a CPU outside the cpuset", in_group("cpuset", cpuset_cpus=0),
         "^FIX +CPU 1: .*cpuset", "Cannot pin the poll thread to CPU 1", device="",
         totem={"poll_core": 1}, short=True),
    Case("NUMA: a node outside the cpuset", in_group("mems", cpuset_mems=0), "CPU 1",
         "Cannot prefer the poll thread's NUMA node 1", device="", totem={"poll_core": 1}),
    Case("a CPU quota", in_group("quota", cpu_max="'100000 100000'"),
         r"^FIX +CPU quota: .*cpu\.max", r"will be throttled: .*cpu\.max", device="",
         totem={"idle": "yield"}, short=True),
    Case("no CAP_SYS_NICE", "exec prlimit --rtprio=0 setpriv --bounding-set=-sys_nice",
         "^FIX +real-time: .*CAP_SYS_NICE", "not allowed .*CAP_SYS_NICE",
         device="", system={"sched_rr": "yes"}, short=True),
)
# What doctor says of a limit that would keep the daemon from starting.
FATAL = r"^FIX +(hugepages:|device \S+ (this process cannot open|the card pins))"


def write_conf(g, case):
    text = netns.conf_text({1: "10.77.0.1"}, "dpdk" if case.device else "udpu", case.totem,
                           {"state_dir": "/run/limits"} | case.system)
    with open(f"{g.share_dir}/conf", "w", encoding="utf-8") as f:
        f.write(f"{text}ipc {{\nhugepages: no\n}}\n")
        if case.device:
            f.write(f"dpdk {{\nmemory: {MEMORY_MIB}\nhugepages: {case.hugepages}\n"
                    + (f"eal_args: {case.eal_args}\n" if case.eal_args else "") +
                    f"port {{\ndevice: {case.device}\naddress: 10.77.0.1/24\n}}\n}}\n")


def doctor_argv(build):
    return [f"{build}/apps/coronet/coronet", "doctor", "-n", "1", "/run/share/conf"]


def daemon_argv(build):
    return [netns.Coronet.of_build(build).daemon, "-f", "-n", "1", "-c", "/run/share/conf", "-E",
            "/run/share/engines"]


def run_daemon(g, argv, env, log, client=()):
    """Returns its output once it has ended, or has a ring and has logged that pattern. The client
    must then succeed."""
    daemon = g.popen(argv, env=env)
    deadline = time.monotonic() + PATIENCE_S
    while daemon.poll() is None and time.monotonic() < deadline and not (
            RUNS in daemon.text and re.search(log, daemon.text)):
        time.sleep(0.1)
    try:
        if client and RUNS in daemon.text:
            g.run(client, timeout=PATIENCE_S)
    finally:
        if daemon.poll() is None:
            daemon.signal(signal.SIGTERM)
        daemon.wait(60)
    return daemon.text


def agree(g, build, case):
    def command(*argv):
        return ["sh", "-c", f"rm -rf /run/limits; mkdir /run/limits; {case.under} "
                            + shlex.join(argv)]

    def clear():
        g.run(["sh", "-c", f"rmdir {GROUPS}/*/inner {GROUPS}/*/; echo 0 > {GIB_POOL}"])

    env = {"CORONET_RUNTIME_DIR": "/run/limits"}
    write_conf(g, case)
    found = g.run(command(*doctor_argv(build)), env=env, check=False).text
    clear()
    log = run_daemon(g, command(*daemon_argv(build)), env, case.log)
    clear()
    expect(re.search(case.doctor, found, re.M), f"doctor says:\n{found}")
    expect(re.search(case.log, log) and (RUNS in log) == case.starts, f"the daemon says:\n{log}")
    expect(bool(re.search(FATAL, found, re.M)) != case.starts, f"doctor disagrees:\n{found}\n{log}")


def container(g, build, device):
    """Runs doctor and the daemon with the options that the manual gives for this kind of device.
    A client of the host uses that daemon."""
    with open(MANUAL, encoding="utf-8") as f:
        commands = re.findall(r"^    podman run ((?:.*\\\n)*.*) IMAGE coronetd ", f.read(), re.M)
    (options,) = (text for text in commands if ("/dev/vfio" in text) == (device == CARD))
    group = os.path.basename(g.run(["readlink", f"/sys/bus/pci/devices/{CARD}/iommu_group"]).text)
    podman = ["podman", "--cgroup-manager=cgroupfs", "--storage-driver=vfs", "--root=/run/podman",
              "--events-backend=none", "run", "--rm", "--no-hosts", "-v", "/run/share:/run/share",
              "-v", f"{build}:{build}", "--tmpfs=/run/limits",
              *shlex.split(options.replace("\\\n", " ").replace("/dev/vfio/42", "/dev/vfio/"
                                                                + group.strip())),
              "--rootfs", "/run/image"]
    g.run(["sh", "-c", "mkdir -p /run/image /etc/corosync /var/lib/coronet /run/coronet; "
                       "mountpoint -q /run/image || mount --bind / /run/image"])
    write_conf(g, Case("", "", "", "", device=device, hugepages="yes", system={"sched_rr": "yes"}))
    found = g.run([*podman, *doctor_argv(build)], check=False, timeout=PATIENCE_S).text
    log = run_daemon(g, [*podman, *daemon_argv(build)], {}, RUNS,
                     ["env", f"LD_LIBRARY_PATH={netns.Coronet.of_build(build).libdir}",
                      f"{build}/apps/bench/coronet-bench", "latency", "-n", "100"])
    expect(re.search("^ok +hugepages", found, re.M)
           and not re.search(f"{FATAL}|this process|through the kernel", found, re.M), found)
    expect(RUNS in log and "KiB of hugepages" in log and not re.search(
        "not locked|not allowed|through the kernel|no AF_XDP|EAL:", log), log)


def far_hugepages(g, build):
    """virtio allocates on its card's NUMA node when it is probed, and that has no hugepages."""
    g.run(["sh", "-c", f"echo 1 > /sys/bus/pci/devices/{VIRTIO}/numa_node"])
    numa.reserve(g, (MEMORY_MIB, 0))
    write_conf(g, Case("", "", "", "", device=VIRTIO, hugepages="yes"))
    found = g.run(doctor_argv(build), check=False, timeout=PATIENCE_S).text
    expect(re.search("^FIX +device .* NUMA node 1 has no hugepages", found, re.M), found)
    log = run_daemon(g, daemon_argv(build), {}, RUNS)
    expect("NUMA node 1 has no free hugepages" in log, log)


def main():
    args = vmtest.arguments(__doc__)
    named = [(case.name, functools.partial(agree, case=case)) for case in CASES
             if case.short or args.full or args.only]
    if args.full or args.only:
        vmtest.need_or_skip("podman", "podman")
        named += [(f"a container, on {name}", functools.partial(container, device=device))
                  for name, device in (("AF_XDP", "e0"), ("a card", CARD))]
    # These come last, because they change the guest's hugepages.
    named += [(f"NUMA: {case.name}", functools.partial(numa.check, case=case))
              for case in numa.cases(CARD) if case.short or args.full or args.only]
    named += [("NUMA: no hugepages at the card", far_hugepages)] * bool(args.full or args.only)
    # At a random address the kernel can lie in the only GiB that is free for a hugepage.
    with vmtest.boot_or_skip(nics=["vmxnet3", "virtio"], iommu=True, hugepages=MEMORY_MIB,
                             memory=GUEST_MIB, qemu_args=numa.qemu_args(GUEST_MIB),
                             modules=("veth",), append="nokaslr") as g:
        os.chmod(g.share_dir, 0o755)
        os.mkdir(f"{g.share_dir}/engines")
        for engine in netns.Coronet.of_build(args.build).engines:
            os.symlink(engine, f"{g.share_dir}/engines/{os.path.basename(engine)}")
        g.run(["vmctl", "bind", "vfio-pci"])
        g.run(["sh", "-ec", f"mount -t cgroup2 none {GROUPS}; "
               f"echo +hugetlb +cpu +cpuset +pids +memory > {GROUPS}/cgroup.subtree_control; "
               "ip link add e0 type veth peer e1; ip address add 10.77.0.1/24 dev e0; "
               "ip link set e0 up; ip link set e1 up"])
        vmtest.parts(g, args,
                     [(name, functools.partial(part, g, args.build)) for name, part in named])


if __name__ == "__main__":
    main()
