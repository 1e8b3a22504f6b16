# SPDX-License-Identifier: BSD-3-Clause
"""A QEMU guest with Debian's own kernel: real network drivers, an IOMMU, hugepages, soft RoCE,
where the machine has none. Used by tests/vm/run and by the tests of the transports.

    import guest
    with guest.Guest(nics=["vmxnet3"] * 3, iommu=True, hugepages=256) as g:
        g.run(["vmctl", "bind", "vfio-pci"])
        daemon = g.popen(["coronetd", "-f", "-c", "/run/share/coronet.conf"])
        g.link("n1", False)                 # pulls the cable of the second NIC
        daemon.signal(signal.SIGKILL)

The guest runs without KVM (TCG), so the same everywhere, and several times slower than the machine.
Its root is the machine's own root: every program and library is there under the same path, read by
9p; what is written in the guest goes to its memory and is lost. The folder /run/share is the one
exception: it is share_dir on this side, for both to write. Commands run as root.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

import kernel
from kernel import HERE, Unavailable

# Slot of the first NIC on the PCI bus; the next ones follow.
FIRST_SLOT = 0x10
MAX_NICS = 14
# Names that are easier to remember than QEMU's. A virtio device behind an IOMMU has to know it.
MODELS = {"virtio": "virtio-net-pci,disable-legacy=on,iommu_platform=on"}
# These features are slow to emulate. With erms and fsrm, for one, memory is copied byte by byte.
CPU = "max,-erms,-fsrm,-la57,-smap,-pku,-pks,-mpx"
MEMORY_MIB = 2048
BOOT_SECONDS = 400  # 100 where others leave little of the processors


class GuestError(Exception):
    """The guest did not come up, died, or did not do what was asked of it."""


class TimeLimit(GuestError):
    """Something took longer than it was allowed to."""


class Process:
    """A command in the guest, of Guest.popen(). output: what it has written so far [bytes].
    signalled: when it was sent a signal last, by the guest's monotonic clock [s]; None: never."""

    def __init__(self, guest, number, argv, on_output):
        self.guest, self.number, self.argv = guest, number, argv
        self.on_output = on_output
        self.chunks = []
        self.status = None
        self.signalled = None

    @property
    def output(self):
        """Standard output and standard error, as they came."""
        return b"".join(self.chunks)

    @property
    def text(self):
        """The same as text."""
        return self.output.decode(errors="replace")

    def poll(self):
        """Exit status, 128 + N after signal N; None while it runs."""
        return self.status

    def wait(self, timeout=None):
        """Waits for the end and returns the exit status. TimeLimit after timeout seconds, which
        kills nothing; GuestError if the guest ends first."""
        with self.guest.changed:
            self.guest.wait_for(lambda: self.status is not None, timeout, " ".join(self.argv))
        return self.status

    def write(self, text):
        """A short text for the input of a command that has one."""
        self.guest.tell({"input": text, "to": self.number})

    def ask(self, line, timeout=120):
        """Writes a line, and returns the line that the command answers."""
        known = len(self.chunks)
        self.write(line + "\n")
        with self.guest.changed:
            self.guest.wait_for(lambda: b"\n" in b"".join(self.chunks[known:]), timeout, line)
        return b"".join(self.chunks[known:]).decode()

    def signal(self, signum):
        """Sends a signal to the command and to what it has started (its process group)."""
        self.guest.tell({"signal": int(signum), "to": self.number})


class Guest:
    """A running guest. Use it as a context manager, or close() it."""

    def __init__(self, memory=MEMORY_MIB, cpus=2, nics=(), hugepages=0, iommu=False, modules=(),
                 share_dir=None, append="", qemu_args=(), nice=0):
        """memory: [MiB]. nics: a list of "MODEL" or "MODEL@SEGMENT", MODEL a device of QEMU or
        "virtio", NICs of one SEGMENT (default 0) hear each other; they become n0, n1... hugepages:
        pages of 2 MiB. iommu: an Intel IOMMU, for vfio. modules: loaded before anything runs.
        append: to the kernel's command line. nice: of the agent and the commands of run().
        Unavailable if a guest cannot be had here, GuestError if it does not come up."""
        self.memory, self.nice = memory, nice
        self.changed = threading.Condition()
        self.processes = {}
        self.n_started = 0
        self.pulled = set()  # the NICs without a cable
        self.ended = None   # why the guest is no longer there
        self.was_mourned = False
        self.ready = None
        self.dir = tempfile.mkdtemp(prefix="coronet-vm-")
        self.share_dir = os.path.abspath(share_dir or os.path.join(self.dir, "share"))
        self.console = os.path.join(self.dir, "console.log")
        self.qemu = None
        started = time.monotonic()
        try:
            os.makedirs(self.share_dir, exist_ok=True)
            image = kernel.prepare()
            self._launch(image, _machine(memory, cpus, hugepages, iommu) + _nic_args(nics)
                         + list(qemu_args), _kernel_line(hugepages, iommu, append))
            self.tell({"setup": {"modules": list(modules), "modules_dir": image.modules,
                                 "tools": os.path.join(HERE, "vmctl"), "nice": nice}})
            with self.changed:
                self.wait_for(lambda: self.ready is not None, BOOT_SECONDS, "the boot")
            self._check_ready(hugepages)
        except BaseException:
            self.close()
            raise
        self.boot_seconds = time.monotonic() - started

    def __enter__(self):
        return self

    def __exit__(self, *exc):
        self.close()

    # --- commands ------------------------------------------------------------------------------

    def popen(self, argv, env=None, cwd=None, on_output=None, has_input=False, nice=0):
        """Starts a command; returns its Process. env: variables on top of the guest's own few. cwd:
        default /run/share. on_output: called with each piece of output, from another thread, which
        must not wait for the guest. has_input: for Process.write(); else it reads /dev/null."""
        with self.changed:
            self.n_started += 1
            process = Process(self, self.n_started, [str(a) for a in argv], on_output)
            self.processes[process.number] = process
        self.tell({"start": process.number, "argv": process.argv, "env": dict(env or {}),
                   "cwd": cwd or "/run/share", "has_input": has_input, "nice": nice})
        return process

    def run(self, argv, timeout=120, check=True, **kw):
        """Runs a command to its end and returns its Process. A time limit kills it and raises
        TimeLimit; with check a status other than 0 raises GuestError."""
        process = self.popen(argv, nice=self.nice, **kw)
        try:
            process.wait(timeout)
        except TimeLimit as e:
            process.signal(signal.SIGKILL)
            raise TimeLimit(f"{e}\n{process.text}") from None
        if check and process.status != 0:
            raise GuestError(f"{' '.join(process.argv)}: status {process.status}\n{process.text}")
        return process

    # --- the machine ---------------------------------------------------------------------------

    def link(self, name, is_up):
        """Plugs the cable of a NIC (n0, n1...) in, or pulls it."""
        self.qmp("set_link", name=name, up=bool(is_up))
        self.pulled = self.pulled - {name} if is_up else self.pulled | {name}

    def qmp(self, command, **arguments):
        """A command of QEMU's monitor; returns its answer."""
        request = {"execute": command, **({"arguments": arguments} if arguments else {})}
        with self.qmp_lock:
            try:
                self.qmp_file.write(json.dumps(request).encode() + b"\n")
                self.qmp_file.flush()
                answer = {}
                while "return" not in answer and "error" not in answer:
                    answer = json.loads(self.qmp_file.readline())  # others are events
            except (OSError, ValueError):
                with self.changed:
                    self.wait_for(lambda: False, 5, command)
        if "error" in answer:
            raise GuestError(f"{command}: {answer['error']['desc']}")
        return answer["return"]

    def console_tail(self, lines=40):
        """What the kernel said last."""
        try:
            with open(self.console, encoding="utf-8", errors="replace") as f:
                return "\n".join(f.read().replace("\r", "").splitlines()[-lines:])
        except FileNotFoundError:
            return ""

    def close(self):
        """Ends the guest at once and removes what is temporary. May be called twice."""
        if self.qemu is not None:
            self.qemu.kill()
            self.qemu.wait()
            self.reader.join()
            for end in (self.agent, self.qmp_file, self.qmp_socket):
                with contextlib.suppress(OSError):  # what was to be written still
                    end.close()
            self.qemu = None
        shutil.rmtree(self.dir, ignore_errors=True)

    # --- for Process and the code below --------------------------------------------------------

    def wait_for(self, condition, timeout, what):
        """Called with self.changed held: waits until the condition holds. TimeLimit or GuestError,
        each with the console's end, if it does not come to that."""
        if not self.changed.wait_for(lambda: condition() or self.ended, timeout):
            raise TimeLimit(f"{what}: no end within {timeout:.0f} s; the console ends:\n"
                            f"{self.console_tail()}")
        if not condition():
            raise GuestError(f"{what}: {self._last_words()}")

    def tell(self, message):
        """A line to the agent."""
        try:
            self.agent.sendall(json.dumps(message).encode() + b"\n")
        except OSError as e:
            raise GuestError(self._last_words()) from e

    def _last_words(self):
        """Why the guest has ended; the console's end with it, but once only."""
        with self.changed:
            self.changed.wait_for(lambda: self.ended, 5)
        if self.was_mourned:
            return "the guest has ended before"
        self.was_mourned = True
        return f"the guest has ended ({self.ended}); its console ends:\n{self.console_tail()}"

    def _launch(self, image, machine, line):
        """Starts QEMU, connected to us by two socket pairs; it is killed when this thread ends."""
        binary = kernel.need("qemu-system-x86_64", "qemu-system-x86")
        setpriv = kernel.need("setpriv", "util-linux")
        self.agent, agent_end = socket.socketpair()
        self.qmp_socket, qmp_end = socket.socketpair()
        self.qmp_file, self.qmp_lock = self.qmp_socket.makefile("rwb"), threading.Lock()
        argv = [setpriv, "--pdeathsig", "KILL", binary, *machine,
                "-display", "none", "-no-reboot", "-nodefaults", "-serial", f"file:{self.console}",
                "-kernel", image.vmlinuz, "-initrd", image.initrd, "-append", line,
                "-virtfs", "local,path=/,mount_tag=root,security_model=none,readonly=on,"
                           "multidevs=remap",
                "-virtfs", f"local,path={_comma(self.share_dir)},mount_tag=share,"
                           "security_model=none,multidevs=remap",
                "-device", "virtio-serial-pci",
                "-chardev", f"socket,id=agent,fd={agent_end.fileno()}",
                "-device", "virtserialport,chardev=agent,name=agent",
                "-chardev", f"socket,id=qmp,fd={qmp_end.fileno()}",
                "-mon", "chardev=qmp,mode=control"]
        with agent_end, qmp_end, open(os.path.join(self.dir, "qemu.log"), "wb") as log:
            self.qemu = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                         pass_fds=(agent_end.fileno(), qmp_end.fileno()))
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()
        self.qmp_file.readline()
        self.qmp("qmp_capabilities")

    def _check_ready(self, hugepages):
        if self.ready["failed"]:
            raise GuestError(f"modules that did not load: {' '.join(self.ready['failed'])}")
        if self.ready["hugepages"] < hugepages:
            raise GuestError(f"{self.ready['hugepages']} hugepages of {hugepages}: more memory")

    def _read(self):
        """The reader thread: everything that the agent says, until QEMU ends."""
        with self.agent.makefile("rb") as lines:
            try:
                for line in lines:
                    self._on_line(json.loads(line))
            except (OSError, ValueError):
                pass
        said = self._qemu_said()
        with self.changed:
            self.ended = f"QEMU's status {self.qemu.wait()}{', it said: ' if said else ''}{said}"
            self.changed.notify_all()

    def _qemu_said(self):
        self.qemu.wait()
        with open(os.path.join(self.dir, "qemu.log"), encoding="utf-8", errors="replace") as f:
            return "; ".join(line for line in f.read().splitlines()
                             if line.startswith("qemu-system") and "warning" not in line)[-2000:]

    def _on_line(self, message):
        """One line of the agent."""
        if "ask" in message:
            self._answer(message)
            return
        process = self.processes.get(message.get("id"))
        if "out" in message:
            data = message["out"].encode("latin-1")
            process.chunks.append(data)
            if process.on_output:
                process.on_output(data)
        with self.changed:
            if "ready" in message:
                self.ready = message["ready"]
            elif "signalled" in message:
                process.signalled = message["signalled"]
            elif "status" in message:
                process.status = message["status"]
            self.changed.notify_all()

    def _answer(self, message):
        """The guest itself asks for a cable to be pulled or plugged in."""
        error = None
        try:
            self.link(message["link"], message["up"])
        except (GuestError, KeyError) as e:
            error = str(e)
        self.tell({"answer": message["ask"], "error": error})


def _comma(path):
    """A path in a list of QEMU's options."""
    return path.replace(",", ",,")


def _machine(memory, cpus, hugepages, iommu):
    """The machine without its NICs."""
    if hugepages * 2 + 512 > memory:
        raise GuestError(f"{hugepages} hugepages need more memory than {memory} MiB")
    args = ["-machine", "q35", "-accel", "tcg,thread=multi", "-cpu", CPU, "-smp", str(cpus),
            "-m", f"{memory}M"]
    if iommu:
        args += ["-device", "intel-iommu,intremap=on,caching-mode=on"]
    return args


def _tsc_option():
    """The guest reads the host's time stamp counter. Under load its own measurement of the rate can
    be many times too low, and all its timers then end early."""
    with open("/proc/cpuinfo", encoding="ascii") as f:
        found = re.search(r"(?m)^bogomips\s*: ([\d.]+)", f.read())  # on x86, two for each cycle
    return f"tsc_early_khz={float(found[1]) * 500:.0f}" if found else ""


def _kernel_line(hugepages, iommu, append):
    """The kernel's command line. Without tsc=reliable the clock falls back to a slow one under
    load."""
    # On a busy host the timer's first ticks are late, and the kernel's check of them panics.
    # Without random addresses, QEMU's caches of translated code serve all processes of a program.
    return " ".join(["no_timer_check norandmaps init_on_alloc=0 cryptomgr.notests",
                     "console=ttyS0 quiet panic=-1 mitigations=off audit=0 random.trust_cpu=on "
                     "tsc=reliable net.ifnames=0", _tsc_option(),
                     f"hugepages={hugepages}" if hugepages else "",
                     "intel_iommu=on" if iommu else "", append])


def _nic_args(nics):
    """QEMU's arguments for the NICs: number i is n<i>, at PCI slot FIRST_SLOT + i, with the MAC
    address 02:00:00:00:05:<i>, on the hub of its segment."""
    if len(nics) > MAX_NICS:
        raise GuestError(f"{len(nics)} NICs, at most {MAX_NICS}")
    args = []
    for i, nic in enumerate(nics):
        match = re.fullmatch(r"([\w,=.-]+?)(?:@(\d+))?", nic)
        if not match:
            raise GuestError(f"{nic}: not MODEL or MODEL@SEGMENT")
        model = MODELS.get(match.group(1), match.group(1))
        args += ["-netdev", f"hubport,id=h{i},hubid={match.group(2) or 0}",
                 "-device", f"{model},netdev=h{i},id=n{i},mac={nic_mac(i)},bus=pcie.0,"
                            f"addr={FIRST_SLOT + i:#x}"]
    return args


def nic_mac(i):
    """MAC address of NIC n<i>."""
    return f"02:00:00:00:05:{i:02x}"


def nic_address(i):
    """PCI address of NIC n<i> in the guest."""
    return f"0000:00:{FIRST_SLOT + i:02x}.0"
