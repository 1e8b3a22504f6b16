# SPDX-License-Identifier: BSD-3-Clause
"""Clusters of real daemons on one machine: a network namespace a node, joined by a bridge.

Used by the integration and interop tests and by perf/compare. A node runs Coronet or Debian's
Corosync, so a cluster may mix them. Faults come from nftables (loss, partition, deafness) and
from signals (kill, pause). Call isolate.enter() first: everything made here lives in namespaces of
that process and ends with it; every file lives in its temporary directory.

    import isolate, netns
    isolate.enter_or_skip()
    kind = netns.Coronet.of_build("build")
    with netns.Cluster({1: kind, 2: kind, 3: kind}) as c:
        c.start()
        c.wait_ring([1, 2, 3])
        c.loss(5)
        c.run(1, ["coronet-bench", "throughput"])
"""

import ast
import ctypes
import ipaddress
import os
import re
import shutil
import signal
import subprocess
import sys
import time

import build_files
import isolate
from checks import NotRun, need_programs
from clusterconf import Knet, conf_text
from netns_errors import Crashed, NetnsError as NetnsError, NotInstalled

PREFIX = "10.77.0"
PREFIX6 = "fd77:77"
BRIDGE = "cnbr0"
# Of link 1, where a node has one: its interface, its outer end, its network, its bridge.
SECOND = "10.77.1"
SECOND6 = "fd77:78"
BRIDGE2 = "cnbr1"
# Of nodes behind a router: their network, their bridge. The router is the last address of both.
ROUTED = "10.77.2"
BRIDGE3 = "cnbr2"
ROUTER = 254
HERE = os.path.dirname(os.path.abspath(__file__))


class Kind:
    """What runs on a node: how its daemon is called and what its clients need. Subclassed below."""

    name = ""
    # The kernel's network stack of the node's namespace stays out of it.
    bypass = False
    # The kernel has the node's address, but its packet filter does not see the ring.
    xdp = False
    # Interfaces of a node: eth0, eth1.
    links = 1

    def conf(self, _node, text):
        """The configuration file of the node, made of the cluster's."""
        return text

    def argv(self, node):
        """Command line of the daemon of the node, which stays in the foreground."""
        raise NotImplementedError

    def env(self, node):
        """Variables that the daemon and its clients get, on top of our own environment."""
        raise NotImplementedError

    def load_env(self):
        """More variables for a program that is not ours and loads a client library itself."""
        return {}


class Corosync(Kind):
    """Debian's corosync with its own libraries."""

    name = "corosync"

    def __init__(self):
        self.daemon, self.libdir = build_files.real_corosync()

    def argv(self, node):
        return [self.daemon, "-f", "-c", node.conf]

    def env(self, node):
        # Set even though it is the default: the bench may carry a run path into its build tree.
        return {"LD_LIBRARY_PATH": self.libdir}


class Coronet(Kind):
    """A coronetd with the client libraries and engines of its build, or installed ones.

    libdir: folders of the libraries, joined by ':'. engines: files of the engine modules; none: the
    daemon's own default directory. args: more arguments for the daemon."""

    name = "coronet"

    def __init__(self, daemon, libdir, engines=(), args=()):
        self.daemon = os.path.abspath(daemon)
        self.libdir = ":".join(os.path.abspath(d) for d in libdir.split(":"))
        self.engines = [os.path.abspath(e) for e in engines]
        self.args = list(args)
        if not os.access(self.daemon, os.X_OK):
            raise NetnsError(f"{self.daemon}: not there, or not executable")

    @classmethod
    def of_build(cls, build, args=()):
        """What a meson build folder holds."""
        libdirs = build_files.library_folders(build)
        engines = build_files.engines(build)
        if not libdirs or not engines:
            raise NetnsError(f"{build}: no client libraries or no engines are built there")
        if build_files.sanitizer(libdirs):
            # A sanitizer intercepts dlopen(), which then ignores its caller's run path.
            libdirs = [*libdirs, f"{build}/controlplane/embedded", f"{build}/dataplane/transport"]
        return cls(os.path.join(build, "apps", "coronetd", "coronetd"), ":".join(libdirs),
                   engines, args)

    def argv(self, node):
        argv = [self.daemon, "-f", "-c", node.conf, "-n", str(node.id), *self.args]
        if self.engines:
            argv += ["-E", self.engine_dir(node)]
        return argv

    def engine_dir(self, node):
        """A folder of the node with all the engines."""
        folder = os.path.join(node.dir, "engines")
        os.makedirs(folder, exist_ok=True)
        for engine in self.engines:
            link = os.path.join(folder, os.path.basename(engine))
            if os.path.islink(link) and os.readlink(link) != str(engine):
                os.unlink(link)  # the node has run another build
            if not os.path.lexists(link):
                os.symlink(engine, link)
        return folder

    def env(self, node):
        return {"LD_LIBRARY_PATH": self.libdir, "CORONET_RUNTIME_DIR": node.run_dir}

    def load_env(self):
        # A library that is built with a sanitizer wants the sanitizer's to be there first.
        sanitizer = build_files.sanitizer(self.libdir.split(":"))
        # An interpreter's own leaks are not the question.
        return {"LD_PRELOAD": sanitizer, "ASAN_OPTIONS": "detect_leaks=0"} if sanitizer else {}

    def preload(self, library):
        """The argument of env that preloads the library, after the sanitizer if there is one."""
        return "LD_PRELOAD=" + f"{self.load_env().get('LD_PRELOAD', '')} {library}".strip()


class CoronetDpdk(Coronet):
    """A coronetd whose port is the node's interface itself, by a packet socket of DPDK's. port and
    dpdk: more directives of those sections, {key: value}; second: those of the port of link 1,
    where links is 2. leaking: functions and libraries in which LeakSanitizer ignores a leak."""

    name = "coronet-dpdk"
    bypass = True
    device = "net_af_packet0,iface=eth0"

    def __init__(self, *args, **kw):
        super().__init__(*args, **kw)
        self.port, self.dpdk, self.second = {}, {}, {}
        self.leaking = ["rte_kvargs_parse"]  # DPDK's bond does not always free its arguments

    def env(self, node):
        path = os.path.join(node.dir, "leaks")
        if not os.path.exists(path):
            with open(path, "w", encoding="ascii") as f:
                f.writelines(f"leak:{name}\n" for name in self.leaking)
        return {**super().env(node), "LSAN_OPTIONS": f"suppressions={path}"}

    def conf(self, node, text):
        form = next((f for f in ("udp", "knet") if f"\ttransport: {f}\n" in text), "udpu")
        text = text.replace(f"\ttransport: {form}\n", "\ttransport: dpdk\n")
        bits = 64 if ":" in node.addr else 24
        port = {"linknumber": 0, "device": self.device,
                **({"address": f"{node.addr}/{bits}"} if self.bypass or not self.xdp else {}),
                **({"gateway": node.gateway} if node.gateway else {}), **self.port}
        dpdk = {"form": form, "memory": 64, "hugepages": "no", **self.dpdk}
        lines = "".join(f"\t{k}: {v}\n" for k, v in dpdk.items())
        ports = [port]
        if self.links > 1 and "ring1_addr" not in text:
            text = re.sub(rf"(\t+)ring0_addr: {re.escape(PREFIX)}\.(\d+)\n",
                          rf"\g<0>\1ring1_addr: {SECOND}.\2\n", text)
        if "ring1_addr" in text:
            ports.append({"linknumber": 1, "device": self.device.replace("0", "1"),
                          "address": f"{SECOND}.{node.id}/24", **self.second})
        for p in ports:
            items = "".join(f"\t\t{k}: {v}\n" for k, v in p.items())
            lines += f"\tport {{\n{items}\t}}\n"
        return text + f"dpdk {{\n{lines}}}\n"


class CoronetXdp(CoronetDpdk):
    """A coronetd that shares the node's interface and address with the kernel, through AF_XDP."""

    name = "coronet-xdp"
    bypass = False
    xdp = True
    device = "eth0"

    def __init__(self, *args, **kw):
        super().__init__(*args, **kw)
        self.dpdk["memory"] = 96

    @classmethod
    def of_build(cls, build, args=()):
        if not os.path.exists(os.path.join(build, "dataplane/transport/dpdk/xdp/filter.bpf.o")):
            raise NotRun("this build has no XDP program")
        with open("/proc/self/uid_map", encoding="ascii") as f:
            if f.read().split() != ["0", "0", str(2**32 - 1)]:
                raise NotRun("loading an XDP program needs root")
        return super().of_build(build, args)


class Node:
    """One node: its namespaces, its directory, its daemon. Made by Cluster only."""

    def __init__(self, nodeid, kind, directory, family=4, network=PREFIX, own=()):
        self.id = nodeid
        self.name = f"node{nodeid}"
        self.kind = kind
        self.addr = f"{network}.{nodeid}" if family == 4 else f"{PREFIX6}::{nodeid}"
        # By link; Cluster adds that of link 1 for knet.
        self.addrs = {0: self.addr}
        self.bridge = BRIDGE3 if network == ROUTED else BRIDGE
        # Of clusters with a router, and nodes that bypass the kernel.
        self.gateway = None
        self.dir = directory
        self.run_dir = os.path.join(directory, "run")
        self.state_dir = os.path.join(directory, "state")
        self.conf = os.path.join(directory, "corosync.conf")
        self.log = os.path.join(directory, "daemon.log")
        self.own = list(own)
        self.holder = None
        self.daemon = None
        self.loss_ppm = 0
        self.cut_from = set()
        self.is_deaf = False
        self.is_mute = False
        # Beside nodes that bypass the kernel: whose devices do not sum up what it left to its.
        self.is_mixed = False

    @property
    def links(self):
        """How many interfaces it has."""
        return max(self.kind.links, len(self.addrs))

    def enter_argv(self, argv):
        if os.sep not in str(argv[0]):
            need_programs(argv[0])
        return ["nsenter", "-t", str(self.holder.pid), "-m", "-n", "-i", "-u", "--", *argv]

    def make(self):
        """Creates the namespaces, held open by a process that sleeps."""
        for d in (self.run_dir, self.state_dir):
            os.makedirs(d)
        script = f"mount -t tmpfs tmpfs /dev/shm && mount --bind {self.run_dir} /run && "
        for path in self.own:
            mine = os.path.join(self.dir, "own", path.strip("/"))
            os.makedirs(mine)
            script += f"mount --bind {mine} {path} && "
        script += (f"hostname {self.name} && ip link set lo up && echo ready && "
                   "exec sleep infinity")
        self.holder = subprocess.Popen(["unshare", "-m", "-n", "-i", "-u", "sh", "-c", script],
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        if self.holder.stdout.readline() != "ready\n":
            raise NetnsError(f"node {self.id}: cannot make its namespaces")
        self._plug()
        if self.kind.bypass or self.is_mixed:
            _run(self.enter_argv(["ethtool", "-K", "eth0", "tx", "off"]))
        if self.links > 1:
            _ip("link", "add", f"cnw{self.id}", "type", "veth", "peer", "name", "eth1",
                "netns", str(self.holder.pid))
            _ip("link", "set", f"cnw{self.id}", "master", BRIDGE2, "up")
            if self.kind.bypass or self.is_mixed:
                _run(self.enter_argv(["ethtool", "-K", "eth1", "tx", "off"]))
            self.ip("link", "set", "eth1", "up")
        if self.kind.bypass:
            self.ip("link", "set", "eth0", "up")
            return
        for link in self.addrs:
            self._address(link)

    def _plug(self):
        _ip("link", "add", f"cnv{self.id}", "type", "veth", "peer", "name", "eth0",
            "netns", str(self.holder.pid))
        _ip("link", "set", f"cnv{self.id}", "master", self.bridge, "up")

    def replug(self, same_station):
        """Deletes the interface and makes it again with the same address, as when a network card is
        replaced, or a VLAN is made anew and keeps its station."""
        shown = subprocess.run(self.enter_argv(["ip", "link", "show", "eth0"]), check=True,
                               capture_output=True, text=True).stdout
        station = shown.split("link/ether ")[1].split()[0]
        _ip("link", "del", f"cnv{self.id}")
        self._plug()
        if same_station:
            self.ip("link", "set", "eth0", "address", station)
        self._address()

    def _address(self, link=0):
        addr, device = self.addrs[link], f"eth{link}"
        if ":" in addr:
            # Without duplicate detection, which makes an address unusable for its first second.
            self.ip("addr", "add", f"{addr}/64", "dev", device, "nodad")
        else:
            self.ip("addr", "add", f"{addr}/24", "dev", device)
        self.ip("link", "set", device, "up")

    def ip(self, *args):
        _run(self.enter_argv(["ip", *args]))

    def rules_apply(self):
        """Writes the node's packet filter anew from its fault settings."""
        rules_in, rules_out = [], []
        for family in ("ip", "ip6"):
            if cut := sorted(a for a in self.cut_from if (":" in a) == (family == "ip6")):
                rules_in.append(f"{family} saddr {{ {', '.join(cut)} }} drop")
        if self.is_deaf:
            rules_in.append("meta l4proto udp drop")
        if self.loss_ppm:
            rules_in.append(f"meta l4proto udp numgen random mod 1000000 < {self.loss_ppm} drop")
        if self.is_mute:
            # Who brings a host of its own must notice it by whatever the link carries.
            rules_out.append("drop" if self.kind.bypass else "meta l4proto udp drop")
        if self.kind.bypass or self.kind.xdp:
            self.rules_apply_outside(rules_in, rules_out)
            return
        chains = ""
        for hook, where, rules in (("input", "iifname", rules_in),
                                   ("output", "oifname", rules_out)):
            lines = "".join(f"    {where} \"eth{link}\" {r}\n" for link in self.addrs
                            for r in rules)
            chains += (f"  chain {hook} {{\n    type filter hook {hook} priority 0; "
                       f"policy accept;\n{lines}  }}\n")
        text = ("table inet faults\ndelete table inet faults\n"
                f"table inet faults {{\n{chains}}}\n")
        _run(self.enter_argv(["nft", "-f", "-"]), input=text)

    def rules_apply_outside(self, rules_in, rules_out):
        """The same at the bridge: a packet socket sees what comes before any filter of the node."""
        lines = "".join(f"    {where} \"cn{'vw'[link]}{self.id}\" {r}\n" for link in self.addrs
                        for where, rules in (("oifname", rules_in), ("iifname", rules_out))
                        for r in rules)
        text = (f"table bridge faults{self.id}\ndelete table bridge faults{self.id}\n"
                f"table bridge faults{self.id} {{\n  chain forward {{\n"
                f"    type filter hook forward priority 0; policy accept;\n{lines}  }}\n}}\n")
        _run(["nft", "-f", "-"], input=text)


class Cluster:
    """Nodes on one bridge. Nothing runs until start(); use it as a context manager."""

    def __init__(self, kinds, transport="udpu", conf=None, totem=None, system=None, mtu=1500,
                 family=4, extra="", behind=(), own=()):
        """kinds: {nodeid: Kind}, nodeid 1..254. conf: a whole corosync.conf as text, else one is
        made by conf_text() from transport, totem, system, extra. set_conf() changes one node's.
        transport: its name, or a Knet. family: 4 or 6, of the nodes' addresses. behind: nodes of
        another network, behind a router; for kinds that bypass the kernel, IPv4. own: folders of
        the machine instead of which each node has one of its own, empty at first."""
        need_programs("hostname", "nft", "nsenter", "unshare")
        self.dir = os.path.join(isolate.directory(), f"c{time.monotonic_ns():x}")
        os.mkdir(self.dir)
        self.nodes = {i: Node(i, k, os.path.join(self.dir, f"n{i}"), family,
                              ROUTED if i in behind else PREFIX, own)
                      for i, k in kinds.items()}
        self.router = None
        self.processes = []
        self.mtu = mtu
        self.keyfile = os.path.join(self.dir, "authkey")
        if isinstance(transport, Knet):
            transport, totem = "knet", {**self._prepare_knet(transport, family), **(totem or {})}
        if conf is None:
            addrs = {n.id: n.addrs for n in self.nodes.values()}
            self.conf = lambda n: conf_text(addrs, transport, totem,
                                            {"state_dir": n.state_dir, **(system or {})}, extra)
        else:
            self.conf = lambda n: conf
        try:
            self._build()
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *exc):
        self.close()

    def fix_neighbours(self):
        """Makes the ARP entries permanent: by default, all namespaces together may learn 1,024."""
        macs = {node: f"02:00:00:00:00:{node.id:02x}" for node in self.nodes.values()}
        for node, mac in macs.items():
            script = f"link set eth0 address {mac}\n" + "".join(
                f"neigh replace {peer.addr} lladdr {macs[peer]} dev eth0 nud permanent\n"
                for peer in macs if peer is not node)
            subprocess.run(node.enter_argv(["ip", "-batch", "-"]), input=script, text=True,
                           check=True)

    @staticmethod
    def unfilter_bridge():
        """Spares each packet br_netfilter, if that is loaded. It holds for this namespace alone."""
        setting = "/proc/sys/net/bridge/bridge-nf-call-iptables"
        if os.access(setting, os.W_OK):
            _write(setting, "0")

    # --- daemons -------------------------------------------------------------------------------

    def set_conf(self, nodeid, text):
        """Gives one node another configuration file; it is read at the node's next start."""
        _write(self.nodes[nodeid].conf, text)

    def start(self, *nodeids, prefix=()):
        """Starts the daemons of these nodes (default: of all that do not run)."""
        for node in self._pick(nodeids):
            if self.alive(node.id):
                continue
            with open(node.log, "ab") as log:
                node.daemon = subprocess.Popen(
                    node.enter_argv([*prefix, *node.kind.argv(node)]), stdin=subprocess.DEVNULL,
                    stdout=log, stderr=log, env=self.env(node.id), cwd=node.dir)

    def start_paused(self):
        """Prepares a start of all daemons at one moment, by resume(). Otherwise the first of many
        would take the CPUs from the launch of the others."""
        self.start(prefix=["sh", "-c", 'kill -STOP $$ && exec "$@"', "sh"])
        for node in self.nodes.values():
            os.waitid(os.P_PID, node.daemon.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def stop(self, *nodeids, timeout=30):
        """SIGTERM, then waits for the end; SIGKILL and NetnsError if that takes longer than
        timeout. Returns {nodeid: exit status}."""
        picked = [n for n in self._pick(nodeids) if n.daemon is not None]
        for node in picked:
            self._signal(node, signal.SIGCONT)
            self._signal(node, signal.SIGTERM)
        result, late = {}, []
        for node in picked:
            try:
                result[node.id] = node.daemon.wait(timeout)
            except subprocess.TimeoutExpired:
                node.daemon.kill()
                node.daemon.wait()
                late.append(str(node.id))
            node.daemon = None
        if late:
            raise NetnsError(f"node {', '.join(late)}: did not end within {timeout} s of SIGTERM")
        return result

    def kill(self, *nodeids):
        """SIGKILL; returns when the daemons are gone. Their state directory stays."""
        for node in self._pick(nodeids):
            if node.daemon is not None:
                node.daemon.kill()
                node.daemon.wait()
                node.daemon = None

    def pause(self, *nodeids):
        """SIGSTOP."""
        for node in self._pick(nodeids):
            self._signal(node, signal.SIGSTOP)

    def resume(self, *nodeids):
        """SIGCONT."""
        for node in self._pick(nodeids):
            self._signal(node, signal.SIGCONT)

    def forget(self, *nodeids):
        """Empties the state directory of nodes that do not run: their stable storage is lost."""
        for node in self._pick(nodeids):
            shutil.rmtree(node.state_dir)
            os.mkdir(node.state_dir)

    def alive(self, nodeid):
        """True while the node's daemon runs (or is paused)."""
        daemon = self.nodes[nodeid].daemon
        return daemon is not None and daemon.poll() is None

    def log_text(self, nodeid):
        """What the node's daemon has written to stderr and stdout, over all its starts."""
        try:
            with open(self.nodes[nodeid].log, encoding="utf-8", errors="replace") as f:
                return f.read()
        except FileNotFoundError:
            return ""

    def wait_log(self, nodeid, pattern, seconds=60):
        """Waits until the node's daemon has logged this (a regular expression): its log is written
        a moment after what it tells of."""
        until = time.monotonic() + seconds
        while not re.search(pattern, self.log_text(nodeid)):
            if time.monotonic() > until:
                tail = "\n".join(self.log_text(nodeid).splitlines()[-8:])
                raise NetnsError(f"node {nodeid} does not say {pattern!r}; its log ends:\n{tail}")
            time.sleep(0.02)

    def wait_ring(self, members, nodeids=None, timeout=60):
        """Waits until each of nodeids (default: the members) is in a ring of exactly these
        members. Returns {nodeid: {"rep", "seq", "members"}}; NetnsError with the logs' ends if it
        does not come to that, at once if one of their daemons has ended."""
        probe = os.path.join(HERE, "ringprobe.py")
        text = ",".join(str(m) for m in members)
        # -S: importing the site's packages can take half of a probe's CPU time.
        procs = {i: self.popen(i, [sys.executable, "-S", probe, str(timeout), text],
                               self.nodes[i].kind.load_env(), stdout=subprocess.PIPE, text=True)
                 for i in (nodeids or members)}
        while any(p.poll() is None for p in procs.values()):
            if not all(self.alive(i) for i in procs):
                for proc in procs.values():
                    proc.kill()
                break
            time.sleep(0.01)
        result, bad = {}, []
        for i, proc in procs.items():
            out = proc.communicate()[0]
            if not self.alive(i):
                tail = "\n".join(self.log_text(i).splitlines()[-8:])
                bad.append(f"node {i}: its daemon has ended; its log ends:\n{tail}")
            elif proc.returncode != 0:
                tail = "\n".join(self.log_text(i).splitlines()[-8:])
                bad.append(f"node {i}: ring is {out.strip()}, not {text}; its log ends:\n{tail}")
            else:
                result[i] = ast.literal_eval(out)
        if bad:
            raise (NetnsError if all(map(self.alive, procs)) else Crashed)("\n".join(bad))
        return result

    # --- clients -------------------------------------------------------------------------------

    def env(self, nodeid):
        """Environment of the node's daemon and clients."""
        node = self.nodes[nodeid]
        env = {k: v for k, v in os.environ.items() if k != "LD_LIBRARY_PATH"}
        env.update(node.kind.env(node))
        return env

    def popen(self, nodeid, argv, env=None, **kw):
        """Starts a client in a node; as subprocess.Popen. env: variables on top of the node's. The
        process has the pid of the client itself; close() kills what is left."""
        node = self.nodes[nodeid]
        full = self.env(nodeid)
        full.update(env or {})
        argv = [os.path.abspath(argv[0]) if os.sep in str(argv[0]) else need_programs(argv[0])[0],
                *argv[1:]]
        kw.setdefault("stdin", subprocess.DEVNULL)
        kw.setdefault("cwd", node.dir)
        proc = subprocess.Popen(node.enter_argv(argv), env=full, **kw)
        self.processes = [p for p in self.processes if p.poll() is None] + [proc]
        return proc

    def run(self, nodeid, argv, timeout=120, env=None, check=True):
        """Runs a client in a node to its end. Returns subprocess.CompletedProcess with text;
        NetnsError on a timeout or, if check, on a status other than 0."""
        proc = self.popen(nodeid, argv, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True)
        try:
            out, err = proc.communicate(timeout=timeout)
        except subprocess.TimeoutExpired:
            proc.kill()
            out, err = proc.communicate()
            raise NetnsError(f"node {nodeid}: {argv}: no end within {timeout} s\n{out}{err}")
        if check and proc.returncode != 0:
            raise NetnsError(f"node {nodeid}: {argv}: status {proc.returncode}\n{out}{err}")
        return subprocess.CompletedProcess(argv, proc.returncode, out, err)

    # --- faults --------------------------------------------------------------------------------

    def loss(self, percent, *nodeids):
        """Drops this share of the UDP datagrams that come in at these nodes (default: all), each
        by its own throw. Segmentation offload is off meanwhile, or one throw would take a batch."""
        for node in self._pick(nodeids):
            node.loss_ppm = int(percent * 10000)
            node.rules_apply()
        lossy = any(n.loss_ppm for n in self.nodes.values())
        for node in self.nodes.values():
            for link in node.addrs:
                node.ip("link", "set", f"eth{link}", "gso_max_segs", "1" if lossy else "65535")

    def rate(self, rate):
        """No node sends more than rate, such as "1gbit", as if its link carried no more."""
        for node in self.nodes.values():
            for link in node.addrs:
                _run(node.enter_argv(["tc", "qdisc", "replace", "dev", f"eth{link}", "root", "tbf",
                                      "rate", rate, "burst", "20kb", "latency", "200ms"]))

    def partition(self, *groups):
        """Cuts the network into these groups of nodeids; nodes not named are alone."""
        for node in self.nodes.values():
            mine = next((g for g in groups if node.id in g), [node.id])
            node.cut_from = {a for n in self.nodes.values() if n.id not in mine
                             for a in n.addrs.values()}
            node.rules_apply()

    def cable(self, nodeid, link, plugged):
        """Pulls the cable of a node's link, 0 or 1, or plugs it in again."""
        _ip("link", "set", f"cn{'vw'[link]}{nodeid}", "up" if plugged else "down")

    def silence(self, nodeid, link, on=True):
        """Nothing passes a node's link, 0 or 1, although its interface keeps the carrier."""
        _ip("link", "set", f"cn{'vw'[link]}{nodeid}",
            *(["nomaster"] if on else ["master", (self.nodes[nodeid].bridge, BRIDGE2)[link]]))

    def merge(self):
        """Ends all partitions and one-way cuts."""
        self.partition(list(self.nodes))

    def cut(self, source, target):
        """The target no longer hears the source; the other direction stays. Ended by merge()."""
        self.nodes[target].cut_from.update(self.nodes[source].addrs.values())
        self.nodes[target].rules_apply()

    def deaf(self, nodeid, on=True):
        """The node hears nobody (but itself); the others hear it."""
        self.nodes[nodeid].is_deaf = on
        self.nodes[nodeid].rules_apply()

    def mute(self, nodeid, on=True):
        """Nobody hears the node; it hears the others."""
        self.nodes[nodeid].is_mute = on
        self.nodes[nodeid].rules_apply()

    def heal(self):
        """Ends every fault of the network (not pauses)."""
        for node in self.nodes.values():
            node.is_deaf = node.is_mute = False
            node.cut_from = set()
        self.loss(0)

    # --- figures -------------------------------------------------------------------------------

    def cpu_seconds(self, *nodeids):
        """User and system time that the daemons have used, summed. By their processor clocks: the
        ticks of /proc/PID/stat are too coarse for daemons that rest."""
        seconds = 0.0
        clock = ctypes.c_int()
        for node in self._pick(nodeids):
            if self.alive(node.id):
                ctypes.CDLL(None).clock_getcpuclockid(node.daemon.pid, ctypes.byref(clock))
                seconds += time.clock_gettime(clock.value)
        return seconds

    def processes_of(self, nodeid):
        """Ids of all processes in the node's namespaces, but for the one that holds them open."""
        holder = self.nodes[nodeid].holder.pid
        inside = os.readlink(f"/proc/{holder}/ns/uts")
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                if os.readlink(f"/proc/{pid}/ns/uts") == inside and int(pid) != holder:
                    found.append(int(pid))
            except OSError:
                pass  # it has ended meanwhile
        return found

    def memory(self, nodeid, kinds=("VmRSS:", "HugetlbPages:")):
        """Resident memory of the node's daemon, huge pages included [bytes]."""
        total = 0
        with open(f"/proc/{self.nodes[nodeid].daemon.pid}/status", encoding="ascii") as f:
            for line in f:
                if line.startswith(kinds):
                    total += int(line.split()[1]) * 1024
        return total

    def hugepages(self, nodeid):
        """The part of memory() that is hugepages [bytes]."""
        return self.memory(nodeid, "HugetlbPages:")

    def budgeted(self, nodeid, before):
        """How much of the growth of hugepages() the default ipc.hugepage_budget allows [bytes]."""
        return min(self.hugepages(nodeid) - before, 64 << 20)

    # --- end -----------------------------------------------------------------------------------

    def close(self):
        """Kills every daemon and client of the cluster and takes its network down. NetnsError if a
        sanitizer has ended a daemon: a test that kills daemons may not have noticed."""
        for proc in self.processes:
            if proc.poll() is None:
                proc.kill()
                proc.wait()
        self.processes = []
        for node in self.nodes.values():
            for proc in (node.daemon, node.holder):
                if proc is not None and proc.poll() is None:
                    proc.kill()
                    proc.wait()
            if node.holder is not None:
                node.holder.stdout.close()
            node.daemon = node.holder = None
            # The port would go with its namespace, but only some time after this call.
            for port in "vw"[:node.links]:
                subprocess.run(["ip", "link", "del", f"cn{port}{node.id}"], check=False,
                               stderr=subprocess.DEVNULL)
        if self.router is not None:
            self.router.kill()
            self.router.wait()
            self.router.stdout.close()
            self.router = None
        for bridge in (BRIDGE, BRIDGE2, BRIDGE3):
            subprocess.run(["ip", "link", "del", bridge], check=False, stderr=subprocess.DEVNULL)
        for nodeid in self.nodes:
            report = re.search(r"^.*((WARNING|ERROR): \w+Sanitizer|runtime error:)(.*\n){0,30}",
                               self.log_text(nodeid), re.M)
            if report:
                raise Crashed(f"node {nodeid}: {report[0]}")

    # --- helpers -------------------------------------------------------------------------------

    def _prepare_knet(self, knet, family):
        """Makes the key file and the addresses of link 1. Returns the keys of the totem section."""
        with open(os.open(self.keyfile, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as f:
            f.write(os.urandom(256))
        for node in self.nodes.values() if knet.links > 1 else ():
            node.addrs[1] = (f"{SECOND}.{node.id}" if (knet.second_family or family) == 4
                             else f"{SECOND6}::{node.id}")
        return knet.totem(self.keyfile)

    def _build(self):
        _ip("link", "add", BRIDGE, "type", "bridge", "mcast_snooping", "0")
        _ip("link", "set", BRIDGE, "up")
        if any(n.links > 1 for n in self.nodes.values()):
            _ip("link", "add", BRIDGE2, "type", "bridge", "mcast_snooping", "0")
            _ip("link", "set", BRIDGE2, "up")
        if any(n.bridge == BRIDGE3 for n in self.nodes.values()):
            self._build_router()
        for node in self.nodes.values():
            ipaddress.ip_address(node.addr)
            os.mkdir(node.dir)
            node.is_mixed = any(n.kind.bypass for n in self.nodes.values())
            node.make()
            for link in node.addrs if self.mtu != 1500 else ():
                _ip("link", "set", f"cn{'vw'[link]}{node.id}", "mtu", str(self.mtu))
                node.ip("link", "set", f"eth{link}", "mtu", str(self.mtu))
            _write(node.conf, node.kind.conf(node, self.conf(node)))
            if "/etc/corosync" in node.own and os.path.exists(self.keyfile):
                shutil.copy(self.keyfile, os.path.join(node.dir, "own/etc/corosync"))

    def _build_router(self):
        """A host with an interface in both networks, which forwards."""
        _ip("link", "add", BRIDGE3, "type", "bridge", "mcast_snooping", "0")
        _ip("link", "set", BRIDGE3, "up")
        self.router = subprocess.Popen(
            ["unshare", "-n", "sh", "-c", "echo ready && exec sleep infinity"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.router.stdout.readline()
        enter = ["nsenter", "-t", str(self.router.pid), "-n", "--"]
        for network, bridge, name in ((PREFIX, BRIDGE, "cnx0"), (ROUTED, BRIDGE3, "cnx1")):
            _ip("link", "add", name, "type", "veth", "peer", "name", name, "netns",
                str(self.router.pid))
            _ip("link", "set", name, "master", bridge, "up")
            _run([*enter, "ip", "addr", "add", f"{network}.{ROUTER}/24", "dev", name])
            _run([*enter, "ip", "link", "set", name, "up"])
        _run([*enter, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"])
        for node in self.nodes.values():
            node.gateway = f"{node.addr.rpartition('.')[0]}.{ROUTER}"

    def _pick(self, nodeids):
        return [self.nodes[i] for i in (nodeids or self.nodes)]

    @staticmethod
    def _signal(node, signum):
        if node.daemon is not None and node.daemon.poll() is None:
            node.daemon.send_signal(signum)


def _run(argv, **kw):
    try:
        subprocess.run(argv, check=True, capture_output=True, text=True, **kw)
    except FileNotFoundError as e:
        raise NotInstalled(f"not installed: {argv[0]}") from e
    except subprocess.CalledProcessError as e:
        raise NetnsError(f"{' '.join(argv)}: {e.stderr.strip()}") from e


def _ip(*args):
    _run(["ip", *args])


def _write(path, text):
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)
