#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The guest that other tests rely on: what runs in it ends as it should and all that it says comes
out; time limits; NICs and their cables, hugepages, DPDK's drivers on vfio, soft RoCE."""

import contextlib
import hashlib
import io
import os
import re
import signal
import subprocess
import sys
import time

import guest
import leftovers
import vmtest
from vmtest import Failed

HERE = os.path.dirname(os.path.abspath(__file__))
RUN = os.path.join(HERE, "run")
# Four that hear each other, and one that is alone. The first three are DPDK's in one part, the
# fourth, which stays with the kernel, talks to them.
NICS = ["vmxnet3", "e1000e", "virtio", "virtio", "e1000@1"]
PMDS = ["net_vmxnet3", "net_e1000_em", "net_virtio"]
HUGEPAGES = 128


def check(holds, said):
    """A check that must be able to fail."""
    if not holds:
        raise Failed(said)


def statuses(g):
    """Exit statuses come back, those of signals and of what is not there too."""
    cases = [("exit 0", 0), ("exit 7", 7), ("kill -9 $$", 137), ("exec nowhere-to-be-found", 127)]
    for command, want in cases:
        got = g.run(["sh", "-c", command], check=False).status
        check(got == want, f"{command}: status {got}, not {want}")
    missing = g.run(["nowhere-to-be-found"], check=False)
    check(missing.status == 127 and "No such file" in missing.text, missing.text)
    try:
        g.run(["sh", "-c", "echo why; exit 3"])
    except guest.GuestError as e:
        check("status 3" in str(e) and "why" in str(e), str(e))
    else:
        raise Failed("a status of 3 raised nothing")
    return f"{len(cases) + 2} cases"


def output(g):
    """Every byte arrives, in order, those of standard error and of many writers too."""
    got = g.run(["sh", "-c", "echo one; echo two >&2; echo three"]).text
    check(got == "one\ntwo\nthree\n", repr(got))
    script = ("import sys, random; random.seed(1); d = random.randbytes(3000000); "
              "sys.stdout.buffer.write(d)")
    at_once = [g.popen(["python3", "-c", script]) for _ in range(2)]
    here = subprocess.run([sys.executable, "-c", script], stdout=subprocess.PIPE, check=True).stdout
    want = hashlib.sha256(here).hexdigest()
    for process in at_once:
        process.wait(60)
        check(hashlib.sha256(process.output).hexdigest() == want,
              f"{len(process.output)} bytes of output, not the {len(here)} that were written")
    background = g.run(["sh", "-c", "(sleep 1; echo late) & echo early"])
    check(background.text == "early\n", "the status did not come with the end of the command: "
          + background.text)
    return "3 MB twice"


def files(g):
    """The shared folder is for both; the rest of the machine is out of the guest's reach."""
    with open(os.path.join(g.share_dir, "in"), "w", encoding="ascii") as f:
        f.write("from outside")
    g.run(["sh", "-c", "cat in > out && echo, >> out || true; echo x > " + HERE + "/written"])
    with open(os.path.join(g.share_dir, "out"), encoding="ascii") as f:
        got = f.read()
    check(got == "from outside", got)
    check(not os.path.exists(os.path.join(HERE, "written")), "the guest wrote to the machine")
    g.run(["test", "-e", HERE + "/written"])


def limits(g):
    """A command that does not end is killed, with its children; what it said is not lost."""
    try:
        g.run(["sh", "-c", "echo said before; sleep 1234 & sleep 1234"], timeout=2)
    except guest.TimeLimit as e:
        check("said before" in str(e), str(e))
    else:
        raise Failed("no time limit")
    deadline = time.monotonic() + 30
    while True:
        left = g.run(["pgrep", "-f", "sleep 1234"], check=False)
        if left.status == 1 or time.monotonic() > deadline:
            break
    check(left.status == 1, f"still there: {left.text}")
    process = g.popen(["sleep", "1234"])
    process.signal(signal.SIGTERM)
    check(process.wait(60) == 128 + signal.SIGTERM, f"status {process.status} after SIGTERM")


def failed_part(g):
    """What a failed part has started, written and unplugged is undone, and a crash is printed.
    What was there before stays."""
    earlier = g.popen(["sleep", "1234"])
    g.run(["touch", "/run/earlier"])
    printed = io.StringIO()
    with contextlib.suppress(Failed), contextlib.redirect_stdout(printed), \
            leftovers.cleared_on_failure(g):
        daemon = g.popen(["sleep", "1234"])
        g.run(["mkdir", "-p", "/run/part/state", "/run/share/part"])
        g.run(["sh", "-c", "echo $((6 * 7)) is the cause; kill -ABRT $$"], check=False)
        g.link("n4", False)
        raise Failed("a consequence")
    check("42 is the cause" in printed.getvalue(), f"it has printed {printed.getvalue()!r}")
    check(daemon.poll() is not None and earlier.poll() is None,
          f"statuses {daemon.poll()} and {earlier.poll()}")
    check(not g.pulled, f"without a cable: {g.pulled}")
    g.run(["sh", "-c", "mkdir /run/part /run/share/part && rm /run/earlier"])
    earlier.signal(signal.SIGKILL)


def machine(g):
    """Processors, hugepages, and the NICs at the addresses that guest.py states."""
    check(g.run(["nproc"]).text == "2\n", "not 2 processors")
    memory = g.run(["grep", "HugePages_Total", "/proc/meminfo"]).text.split()[1]
    check(int(memory) == HUGEPAGES, f"{memory} hugepages")
    g.run(["mountpoint", "-q", "/dev/hugepages"])
    rows = [line.split() for line in g.run(["vmctl", "nics"]).text.splitlines()]
    want = [[f"n{i}", guest.nic_address(i), guest.nic_mac(i)] for i in range(len(NICS))]
    check([r[:3] for r in rows] == want, f"{rows}, not {want}")
    return " ".join(r[3] for r in rows)


def cables(g, full):
    """A cable is pulled and plugged in, from here and from within. What is sent is then heard by
    those, and only those, that are on the segment with their cables in."""
    g.run(["vmctl", "bind", "kernel"])
    names = [line.split()[-1] for line in g.run(["vmctl", "nics"]).text.splitlines()]
    for name in names:
        g.run(["ip", "link", "set", name, "up"])
        _wait_carrier(g, name, True)
    pull = (lambda i, up: g.link(f"n{i}", up),
            lambda i, up: g.run(["vmctl", "link", f"n{i}", "up" if up else "down"]))
    segment = names[:-1]  # the last one has a segment of its own
    _check_heard(g, names, segment)
    pulled = names if full else names[:2]
    for i, name in enumerate(pulled):
        pull[i % 2](i, False)
        if NICS[i] != "e1000e":  # QEMU 7.2 does not tell its driver
            _wait_carrier(g, name, False)
        _check_heard(g, names, [n for n in segment if n != name])
        pull[(i + 1) % 2](i, True)
        _wait_carrier(g, name, True)
    _check_heard(g, names, segment)
    wrong = g.run(["vmctl", "link", "n9", "down"], check=False)
    check(wrong.status == 1 and "n9" in wrong.text, wrong.text)
    return f"{len(pulled)} of {len(names)} NICs"


def _check_heard(g, names, segment):
    """Each device of the segment is heard by the others of it, the rest by nobody."""
    rows = [line.split() for line in g.run([f"{HERE}/heard.py", *names]).text.splitlines()]
    want = [[n] + sorted(o for o in segment if o != n and n in segment) for n in names]
    check(rows == want, f"heard: {rows}, not {want}")


def _wait_carrier(g, name, want):
    """Waits until the kernel says that the cable is in, or out."""
    script = (f"for i in $(seq 100); do [ $(cat /sys/class/net/{name}/carrier) = {int(want)} ] && "
              "exit 0; sleep 0.1; done; exit 1")
    check(g.run(["sh", "-c", script], check=False).status == 0,
          f"{name}: the cable is {'in' if want else 'out'} and the driver does not see it")


def poll_mode(g, driver):
    """DPDK's own drivers: each comes up, receives what the kernel's NIC sends, and answers it."""
    names = [f"n{i}" for i in range(len(PMDS))]
    bound = g.run(["vmctl", "bind", driver, *names]).text.split()
    check(bound == [guest.nic_address(i) for i in range(len(PMDS))], str(bound))
    g.run(["vmctl", "bind", "kernel", f"n{len(PMDS)}"])
    other = g.run(["vmctl", "nics"]).text.splitlines()[len(PMDS)].split()
    g.run(["ip", "link", "set", other[-1], "up"])
    commands = ["set promisc all off", "set fwd mac"]
    commands += [f"set eth-peer {i} {other[2]}" for i in range(len(PMDS))]
    commands += [f"show port info {i}" for i in range(len(PMDS))] + ["start"]
    with open(os.path.join(g.share_dir, "testpmd"), "w", encoding="ascii") as f:
        f.write("\n".join(commands) + "\n")
    allow = " ".join(f"-a {address}" for address in bound)
    pmd = g.popen(["sh", "-c", "{ cat testpmd; while ! [ -e end ]; do sleep 0.1; done; "
                   "echo stop; echo quit; } | "
                   f"dpdk-testpmd -l 0,1 --in-memory --no-telemetry {allow} -- -i --nb-cores=1 "
                   "--total-num-mbufs=8192 --port-topology=loop --burst=4"])
    # On a slow host testpmd takes longer to load its drivers than heard.py waits for answers.
    deadline = time.monotonic() + 300
    while "testpmd> start" not in pmd.text:
        check(pmd.poll() is None and time.monotonic() < deadline,
              f"testpmd does not start:\n{pmd.text}")
        time.sleep(0.2)
    heard = g.run([f"{HERE}/heard.py", "--answers", other[-1],
                   *(guest.nic_mac(i) for i in range(len(PMDS)))], check=False)
    g.run(["touch", "end"])
    pmd.wait(60)
    g.run(["rm", "end"])
    found = re.findall(r"Driver name: (\w+)", pmd.text)
    check(pmd.status == 0 and found == PMDS, f"status {pmd.status}, {found}\n{pmd.text}")
    check(heard.status == 0, f"{heard.text}\n{pmd.text}")
    return ", ".join(found)


def uio():
    """The same without an IOMMU, in a guest of its own; vfio-pci cannot be there."""
    with guest.Guest(nics=NICS, hugepages=HUGEPAGES) as g:
        without = g.run(["vmctl", "bind", "vfio-pci", "n0"], check=False)
        check(without.status != 0, "vfio-pci without an IOMMU")
        return poll_mode(g, "uio_pci_generic")


def soft_roce(g):
    """Three nodes of soft RoCE: their devices, rdma_cm between each two, latency of verbs."""
    g.run(["vmctl", "rxe", "3"])
    devices = re.findall(r"hca_id:\s+(\w+)|state:\s+(\w+)", g.run(["ibv_devinfo"]).text)
    check(devices == [p for i in range(3) for p in ((f"rxe{i}", ""), ("", "PORT_ACTIVE"))],
          str(devices))
    for a, b in ((0, 1), (1, 2), (2, 0)):
        server = g.popen(["rping", "-s", "-a", f"10.9.0.1{a}", "-C", "10"])
        _wait_listener(g, "rdma res show cm_id | grep -q LISTEN")
        client = g.run(["rping", "-c", "-v", "-C", "10", "-a", f"10.9.0.1{a}",
                        "-I", f"10.9.0.1{b}"], timeout=60)
        check(client.text.count("ping data:") == 10, client.text)
        check(server.wait(60) == 0, server.text)
    server = g.popen(["ib_send_lat", "-d", "rxe0", "-x", "1", "-n", "1000", "-s", "128"])
    _wait_listener(g, "ss -Hltn sport = :18515 | grep -q LISTEN")
    client = g.run(["ib_send_lat", "-d", "rxe1", "-x", "1", "-n", "1000", "-s", "128", "10.9.0.10"],
                   timeout=60)
    check(server.wait(60) == 0, server.text)
    row = re.search(r"^ *128 +1000 +\S+ +\S+ +(\S+)", client.text, re.MULTILINE)
    check(row is not None, client.text)
    return f"ib_send_lat of 128 bytes: {row.group(1)} us"


def _wait_listener(g, test):
    """Waits until a server listens, which says nothing when it does."""
    script = f"for i in $(seq 200); do {test} && exit 0; sleep 0.1; done; exit 1"
    g.run(["sh", "-c", script])


def hung(g):
    """A guest that has stopped answers nobody; that is told, and it goes on afterwards."""
    g.qmp("stop")
    process = g.popen(["true"])
    try:
        process.wait(2)
    except guest.TimeLimit as e:
        check("console" in str(e), str(e))
    else:
        raise Failed("a guest that stands still ran a command")
    g.qmp("cont")
    check(process.wait(30) == 0, f"status {process.status}")


def panic(g):
    """A kernel that dies is told at once, with what it said last."""
    try:
        g.run(["sh", "-c", "echo c > /proc/sysrq-trigger"], timeout=60)
    except guest.TimeLimit as e:
        raise Failed(f"a panic was not seen: {e}") from e
    except guest.GuestError as e:
        check("sysrq" in str(e), str(e))
    else:
        raise Failed("a panic ended well")


def command_line():
    """tests/vm/run: output, status, time limit, and the reason where no guest can be."""
    def call(*argv, **env):
        return subprocess.run([sys.executable, RUN, *argv], capture_output=True, text=True,
                              env={**os.environ, **env}, timeout=300, check=False)

    done = call("--timeout", "15", "--modules", "dlm,nf_tables", "--",
                "sh", "-c", "grep -c '^dlm\\|^nf_tables' /proc/modules; pwd; sleep 1000")
    check(done.returncode == 124 and done.stdout == f"2\n{os.getcwd()}\n"
          and "no end within 15 s" in done.stderr, str(done))
    done = call("--", "true", PATH="/nowhere", CORONET_VM_CACHE="/nowhere")
    check(done.returncode == 77 and "not installed" in done.stderr, str(done))
    done = call("--nic", "no-such-nic", "--", "true")
    check(done.returncode == 125 and "no-such-nic" in done.stderr, str(done))


def main():
    args = vmtest.arguments(__doc__)
    vmtest.need_or_skip("dpdk-testpmd", "dpdk-dev")
    vmtest.need_or_skip("rping", "rdmacm-utils")
    vmtest.need_or_skip("ib_send_lat", "perftest")
    with vmtest.boot_or_skip(nics=NICS, hugepages=HUGEPAGES, iommu=True) as g:
        vmtest.parts(g, args, [
            ("statuses", lambda: statuses(g)),
            ("output", lambda: output(g)),
            ("files", lambda: files(g)),
            ("limits", lambda: limits(g)),
            ("a failed part", lambda: failed_part(g)),
            ("machine", lambda: machine(g)),
            ("cables", lambda: cables(g, args.full)),
            ("vfio-pci", lambda: poll_mode(g, "vfio-pci")),
            ("soft RoCE", lambda: soft_roce(g)),
            ("hung", lambda: hung(g)),
            ("panic", lambda: panic(g)),
            ("command line", command_line)]
            + ([("uio_pci_generic", uio)] if args.full else []))


if __name__ == "__main__":
    main()
