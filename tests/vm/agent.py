# SPDX-License-Identifier: BSD-3-Clause
"""The first process of the guest: sets it up, runs commands for the host, carries their output.

Copied into the initramfs by kernel.py; never called on a machine. It talks to guest.py over a
virtio port, one JSON object a line. From the host:
    {"setup": {...}}                           once; answered by {"ready": {...}}
    {"start": ID, "argv", "env", "cwd", ...}   answered by {"id": ID, "out": text}..., then
                                               {"id": ID, "status": N}, N as a shell has it
    {"input": text, "to": ID}                  for a command that was started with "has_input"
    {"signal": N, "to": ID}                    to the whole process group
    {"answer": KEY, ...}                       to a request of the guest's own
Programs in the guest ask the host for something (inside.py) through the socket /run/host.sock: the
line that they write goes to the host as {"ask": KEY, ...}, the answer comes back on the same
connection. Output is passed on until the last holder of the pipe has closed it; the status is sent
when the command itself has ended and everything that it had written has gone.
"""

import fcntl
import json
import os
import resource
import selectors
import signal
import socket
import subprocess
import sys
import time

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CHUNK = 65536


def open_port():
    """The virtio port to the host; it appears a moment after its driver."""
    folder = "/sys/class/virtio-ports"
    for _ in range(500):
        for name in os.listdir(folder) if os.path.isdir(folder) else ():
            with open(f"{folder}/{name}/name", encoding="ascii") as f:
                if f.read().strip() == "agent" and os.path.exists(f"/dev/{name}"):
                    return os.open(f"/dev/{name}", os.O_RDWR)
        time.sleep(0.01)
    sys.exit("guest: no port to the host")


class Command:
    """A command that was started: its number, the end of the pipe that its output comes from,
    and that of the pipe to its input, if it has one."""

    def __init__(self, number, reader, feeder):
        self.number, self.reader, self.feeder = number, reader, feeder


class Agent:
    """The loop and what it looks after."""

    def __init__(self, port):
        self.port = port
        self.partial = b""
        self.selector = selectors.DefaultSelector()
        self.commands = {}  # of pid
        self.asking = {}    # connections, of key
        self.n_asked = 0
        self.env = {"PATH": PATH, "HOME": "/root", "LC_ALL": "C.UTF-8"}

    def run(self):
        """Does not return."""
        reader, writer = os.pipe()
        os.set_blocking(writer, False)
        signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        listener.bind("/run/host.sock")
        listener.listen(16)
        for what, then in ((reader, lambda: (os.read(reader, CHUNK), self.reap())),
                           (self.port, self.on_port),
                           (listener, lambda: self.on_connect(listener))):
            self.selector.register(what, selectors.EVENT_READ, then)
        while True:
            for key, _ in self.selector.select():
                key.data()

    def send(self, message):
        """One line to the host; waits while it does not read."""
        data = json.dumps(message).encode() + b"\n"
        while data:
            data = data[os.write(self.port, data):]

    def on_port(self):
        """Lines from the host."""
        data = os.read(self.port, CHUNK)
        if not data:
            time.sleep(0.05)  # the host has not opened its end yet, or is about to end us
            return
        *lines, self.partial = (self.partial + data).split(b"\n")
        for line in lines:
            self.obey(json.loads(line))

    def obey(self, message):
        """One line from the host."""
        if "start" in message:
            self.start(message)
        elif "input" in message:
            for command in self.commands.values():
                if command.number == message["to"]:
                    try:
                        os.write(command.feeder, message["input"].encode())
                    except BrokenPipeError:
                        pass  # its status follows
        elif "signal" in message:
            for pid, command in self.commands.items():
                if command.number == message["to"]:
                    at = time.monotonic()
                    os.killpg(pid, message["signal"])  # not reaped, so it is there
                    self.send({"id": command.number, "signalled": at})
        elif "answer" in message:
            connection = self.asking.pop(message["answer"], None)
            if connection is not None:
                self.selector.unregister(connection)
                try:
                    connection.sendall(json.dumps(message).encode() + b"\n")
                except OSError:
                    pass  # it did not wait
                connection.close()
        elif "setup" in message:
            self.send({"ready": self.setup(message["setup"])})

    def setup(self, wish):
        """Modules, names, limits. Returns what has come of it."""
        up = float(open("/proc/uptime", encoding="ascii").read().split()[0])
        version = os.uname().release
        folder = f"/lib/modules/{version}"
        if os.path.realpath(folder) != wish["modules_dir"]:
            os.makedirs("/lib/modules", exist_ok=True)
            subprocess.run(["/bin/rm", "-rf", folder], check=False)
            os.symlink(wish["modules_dir"], folder)
        os.makedirs("/usr/local/bin", exist_ok=True)
        subprocess.run(["/bin/ln", "-sf", wish["tools"], "/usr/local/bin/vmctl"], check=False)
        if not os.path.lexists("/var/lock"):
            os.symlink("/run/lock", "/var/lock")
        socket.sethostname("guest")
        unlimited = resource.RLIM_INFINITY
        resource.setrlimit(resource.RLIMIT_MEMLOCK, (unlimited, unlimited))
        os.nice(wish["nice"])
        _lo_up()
        failed = [m for m in wish["modules"] if subprocess.run(
            ["/sbin/modprobe", m], env=self.env, check=False).returncode != 0]
        with open("/proc/sys/vm/nr_hugepages", encoding="ascii") as f:
            pages = int(f.read())
        return {"failed": failed, "hugepages": pages, "uptime": up}

    def start(self, message):
        """Starts a command in a process group of its own."""
        reader, writer = os.pipe()
        source, feeder = (os.pipe() if message["has_input"]
                          else (os.open("/dev/null", os.O_RDONLY), None))
        pid = os.fork()
        if pid == 0:
            _become(message, source, writer, {**self.env, **message["env"]})
        try:
            os.setpgid(pid, pid)  # the child does it too: whoever is first
        except OSError:
            pass
        os.close(source)
        os.close(writer)
        os.set_blocking(reader, False)
        command = self.commands[pid] = Command(message["start"], reader, feeder)
        self.selector.register(reader, selectors.EVENT_READ, lambda: self.on_output(command))

    def on_output(self, command):
        """Passes on what a command has written; False when there is no more for now."""
        if command.reader is None:
            return False
        try:
            data = os.read(command.reader, CHUNK)
        except BlockingIOError:
            return False
        if data:
            self.send({"id": command.number, "out": data.decode("latin-1")})
            return True
        self.selector.unregister(command.reader)
        os.close(command.reader)
        command.reader = None
        return False

    def reap(self):
        """Ended children: our commands, and whatever was left to the first process."""
        while True:
            try:
                pid, status = os.waitpid(-1, os.WNOHANG)
            except ChildProcessError:
                return
            if pid == 0:
                return
            command = self.commands.pop(pid, None)
            if command is not None:
                while self.on_output(command):
                    pass
                if command.feeder is not None:
                    os.close(command.feeder)
                code = os.waitstatus_to_exitcode(status)
                self.send({"id": command.number, "status": code if code >= 0 else 128 - code})

    def on_connect(self, listener):
        """A program in the guest wants something of the host."""
        connection, _ = listener.accept()
        connection.settimeout(5)
        self.n_asked += 1
        key = self.n_asked
        try:
            request = json.loads(connection.makefile("rb").readline())
        except (OSError, ValueError):
            connection.close()
            return
        self.asking[key] = connection
        self.selector.register(connection, selectors.EVENT_READ, lambda: self.on_leave(key))
        self.send({"ask": key, **request})

    def on_leave(self, key):
        """It has gone, or says more than one line, before its answer came."""
        connection = self.asking.pop(key, None)
        if connection is None:
            return
        self.selector.unregister(connection)
        connection.close()


def _lo_up():
    """The loopback device of the guest."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        up_and_running = 0x41
        flags = up_and_running.to_bytes(2, "little").ljust(24, b"\0")
        fcntl.ioctl(s, 0x8914, b"lo".ljust(16, b"\0") + flags)  # SIOCSIFFLAGS


def _become(message, source, writer, env):
    """In the child: the command, or a line that says why not and status 127."""
    try:
        os.setpgid(0, 0)
        os.setpriority(os.PRIO_PROCESS, 0, message["nice"])
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        for fd, of in ((0, source), (1, writer), (2, writer)):
            os.dup2(of, fd)
        os.closerange(3, 1024)
        os.chdir(message["cwd"])
        os.execvpe(message["argv"][0], message["argv"], env)
    except OSError as e:
        os.write(2, f"{message['argv'][0]}: {e}\n".encode())
    os._exit(127)


if __name__ == "__main__":
    Agent(open_port()).run()
