# SPDX-License-Identifier: BSD-3-Clause
"""Our six tools beside Debian's: each shell line runs twice against the same daemon, with either
set first in PATH, and must give the same output, errors and exit status. The differences that
docs/reference/tools.md lists are checked one by one. Parts of test_tools.py; without --full, only
every third row of a table runs."""

import os
import re
import subprocess
import sys

import isolate
import netns
import vsrun
from cfg_ring import CALLS, PATIENCE, until

TOOLS = ("blackbox", "cfgtool", "cmapctl", "cpgtool", "keygen", "quorumtool")
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
HOSTS = "10.77.0.1 first.test\n10.77.0.2 second.test alias\n10.77.1.1 spare.test\n"

# Registers a quorum device, which outlives the program. Given the ring ID, the device votes.
DEVICE = """
import ctypes as c, sys
class Ring(c.Structure):
    _fields_ = [("nodeid", c.c_uint32), ("seq", c.c_uint64)]
lib, h = c.CDLL("libvotequorum.so.8"), c.c_uint64()
assert lib.votequorum_initialize(c.byref(h), None) == 1
assert lib.votequorum_qdevice_register(h, b"arbiter") == 1
if sys.argv[1:]:
    ring = Ring(*(int(part, 16) for part in sys.argv[1].split(".")))
    assert lib.votequorum_qdevice_master_wins(h, b"arbiter", 1) == 1
    assert lib.votequorum_qdevice_poll(h, b"arbiter", 1, ring) == 1
"""

QUORUM_VIEWS = ("|-s|-lp|-l|-sH|-lH|-p|-si|-li|-la|-lai|-l -o a|-l -o i|-l -o n|-li -o n|-n 2 -s|"
                "-s -l|-l -s stray")
LINK_VIEWS = "-n|--nodes|-nb|-s -n|-a 1|--address 2|-a 3|-a 99"
STATUS_VIEWS = "-s|--status --brief|-n -s stray|-sb|-s -i 5|-s -i x"
BAD_OPTIONS = {
    "quorumtool": "-h|-V|-z|-v|-o x|-o name|-n x|-n 0|-n 0x2|-n 4294967296|-v -1|-v x|-e 0|-e x",
    "cfgtool": "|-h|-z|-b|--force|stray|-a|-a 0|-a x|-k|-k 0|-k x|-k 4294967296",
    "cmapctl": "-h|-z|-g|-s|-d|-D|-t|-T|-p|-C|-C x|-m x|-s t.n i8 -1",
    "cpgtool": "-h|-z|-d",
    "keygen": "-h|-z|-k|-s 127|-s 4097|-s x",
}
NEED_A_DAEMON = {"quorumtool": "|-l|-m|-e 1|-v 1|-f", "cfgtool": "-s|-n|-R|-L|-k 1|-a 1|-H",
                 "cmapctl": "|-g a.b|-s a.b u8 1|-C all|-T a.", "cpgtool": "|-n"}

SEED = "^^t.\nt.a u8 1\nt.b i16 -2\nt.s str word\nt.x.1 flt 1.5\nt.x.2 dbl 1e30\n"
LIMITS = {f"{sign}{bits}": (-2 ** (bits - 1), 2 ** (bits - 1) - 1) if sign == "i"
          else (0, 2 ** bits - 1) for sign in "iu" for bits in (8, 16, 32, 64)}
KEY_READS = ("t.|-b t.|-q t.|-bq t.|none|t.s none t.x|-g t.a t.bin|-g t.a none t.s|-qg t.s|"
             "-bg t.bin|-g a|-m default t.s|-m icmap t.s|nodelist.|totem.|-t t.a|"
             "-m stats -g stats.none|-m stats stats.srp.mtt_rx_token stats.pg | cut -d= -f1")
KEY_WRITES = [
    *(f"-s -- t.n {name} {value}" for name, limits in LIMITS.items() for value in limits),
    *(f"-s -- t.n {name} {value}" for name in ("i8", "u16", "i32", "u32")
      for value in (LIMITS[name][0] - 1, LIMITS[name][1] + 1)),
    *("-s t.n u8 x|-s t.n u8 ''|-s t.n u8 010|-s t.n flt x|-s t.n dbl 0.1|-s t.n str ''|"
      "-s t.a str 'a \"b\\'|-s t.n none 1|-s t.n u8|-s t.n u8 1 2|-s a u8 1|"
      "-s runtime.config.x u8 1|-s t.n bin bytes|-s t.n bin - <bytes|-s t.n bin /dev/null|"
      "-s t.n bin none|-s t.n bin /bin/sh|-d t.a t.s|-d t.a none t.s|-g -d t.a|"
      "-d runtime.config.totem.token|-D t.x t.s|-D none|-D runtime.config.totem.token|"
      "-m stats -s t.n u8 1|-C knet|-C ipc|-C totem|-C schedmiss|-C all stray|-p none").split("|"),
]
KEY_FILES = ("# c\\n\\n  t.n  str  two words \\n^t.a u8 1\\n^none\\n^^t.x\\nt.m u8 3",
             "t.n u8 1\\nt.m\\tu8\\t3\\nt.o u8 2\\n", "t.n str\\n", "t.n none 1\\nt.o u8 2\\n")


def quorum(lines=""):
    return f"quorum {{\n\tprovider: corosync_votequorum\n{lines}}}\n"


class Pair:
    """A cluster, not yet started, on whose nodes both sets of tools run."""

    def __init__(self, args, kind, n_nodes, **settings):
        self.paths = {"Debian's": SYSTEM_PATH,
                      "ours": f"{args.build}/apps/corosync-tools:{SYSTEM_PATH}"}
        self.kind = kind
        self.stride = 1 if args.full else 3
        self.n_compared = 0
        self.cluster = netns.Cluster({i + 1: kind for i in range(n_nodes)},
                                     totem={"token": 3000}, **settings)
        self.helps = {}

    def __enter__(self):
        for side, path in self.paths.items():
            folder = re.escape(path.split(":")[0]) if side == "ours" else "/usr"
            self.expect("; ".join(f"command -v corosync-{tool}" for tool in TOOLS),
                        rf"^({folder}/.*\n){{{len(TOOLS)}}}$", 0, side)
        return self

    def __exit__(self, *exc):
        self.cluster.close()

    def learn_helps(self):
        """From now on, the help texts of both sides compare as equal."""
        for side in self.paths:
            self.helps[side] = [self.run(f"corosync-{t} -h", side)[1] for t in TOOLS[1:]]

    def edit(self, change):
        for node in self.cluster.nodes.values():
            with open(node.conf, encoding="utf-8") as f:
                self.cluster.set_conf(node.id, change(f.read()))

    def popen(self, line, side, node=1, **kw):
        # Entering the node's mount namespace changes the directory to /.
        line = f"cd {self.cluster.nodes[node].dir} || exit; {line}"
        return self.cluster.popen(node, ["sh", "-c", line], stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, encoding="latin-1",
                                  env={**self.kind.load_env(), "PATH": self.paths[side]}, **kw)

    def end(self, proc, side, begun="", typed=None):
        """(status, output, errors) of a process, without the date and the side's own help."""
        try:
            out, err = proc.communicate(typed, timeout=PATIENCE)
        except subprocess.TimeoutExpired as e:
            raise vsrun.Failed(f"{side}: {proc.args[-1]} does not end") from e
        out = re.sub(r"(?m)^(Date: {13})\w{3} \w{3} [ \d]\d [\d:]{8} \d{4}$", r"\1", begun + out)
        return proc.returncode, "(help)" if out in self.helps.get(side, ()) else out, err

    def run(self, line, side="ours", node=1):
        return self.end(self.popen(line, side, node), side)

    def equal(self, what, results):
        theirs, ours = results
        if theirs != ours:
            raise vsrun.Failed(f"{what}\n  Debian's: {theirs!r}\n  ours:     {ours!r}")
        self.n_compared += 1

    def same(self, line, node=1):
        self.equal(line, [self.run(line, side, node) for side in self.paths])

    def table(self, tool, rows, node=1, then=""):
        """rows: the arguments of each run, with | between them."""
        for arguments in re.split(r"(?<! )\|", rows)[::self.stride]:
            self.same(f"corosync-{tool} {arguments}{then}", node)

    def expect(self, line, pattern, status=0, side="ours"):
        got = self.run(line, side)
        if got[0] != status or not re.search(pattern, got[1] + got[2]):
            raise vsrun.Failed(f"{side}: {line}: not {status} and {pattern!r}, but {got!r}")

    def wait(self, line, pattern, node=1):
        until(f"{pattern!r} from {line}",
              lambda: re.search(pattern, self.run(line, "Debian's", node)[1]))

    def summary(self):
        return f"{self.n_compared} lines compared"


def own_resolver():
    """Host names come from HOSTS alone, in this test's mount namespace."""
    for path, text in (("/etc/hosts", HOSTS), ("/etc/nsswitch.conf", "hosts: files\n")):
        own = os.path.join(isolate.directory(), os.path.basename(path))
        if not os.path.exists(own):
            with open(own, "w", encoding="ascii") as f:
                f.write(text)
            subprocess.run(["mount", "--bind", own, path], check=True)


def without_daemon(args, kind):
    with Pair(args, kind, 1) as p:
        p.learn_helps()
        for tables in (BAD_OPTIONS, NEED_A_DAEMON):
            for tool, rows in tables.items():
                p.table(tool, rows)
        p.same("mkdir -p none && mount --bind none /var/lib/corosync && corosync-blackbox")
        for tool in TOOLS:
            p.expect(f"corosync-{tool} --help >/dev/full", "output cannot be written", 1)
        keygen(p)
        return p.summary()


def keygen(p):
    show = "; echo $?; stat -c '%a %s' key*; rm -f key"
    p.table("keygen", "-r /dev/urandom -k key|-r /dev/urandom -l -s 128 -k key stray|"
            "--random-file /dev/zero --less-secure --size=4096 --key-file key && cksum key|"
            "-r missing -k key|-r /dev/zero -k none/none/key", then=show)
    p.same("echo old >key; ln -sf key link; corosync-keygen -r /dev/zero -k link; cksum key link")
    p.expect("corosync-keygen -k key && cp key first && corosync-keygen -k key && "
             "! cmp -s key first && stat -c '%a %s' key*", r"\n400 256\n$")
    p.expect("cp key second; corosync-keygen -r /dev/null -k key || cmp key second",
             "gave 0 of 256 bytes")
    p.expect("mkfifo pipe; corosync-keygen -k pipe", "Not a regular file", 2)
    # A link that the kernel does not follow to a file is neither followed nor replaced.
    for target, error in (("absent", "does not exist"), ("link", "Too many levels")):
        p.expect(f"ln -sfn {target} link; corosync-keygen -k link; echo $?; readlink link",
                 rf"\n2\n{target}\n.*{error}")


def keys(p):
    seed = "corosync-cmapctl -p seed"
    p.run(f"printf '{SEED}' >seed; printf 'a\\\\b\\1\\0\\377 ~\\177' >bytes; {seed}; "
          "corosync-cmapctl -s t.bin bin bytes")
    p.expect("corosync-cmapctl -g t.b", r"^t\.b \(i16\) = -2\n$", side="Debian's")
    p.table("cmapctl", KEY_READS)
    lines = [f"corosync-cmapctl {arguments}" for arguments in KEY_WRITES]
    lines += [f"printf '{text}' >file; corosync-cmapctl -p file" for text in KEY_FILES]
    for line in lines[::p.stride]:
        p.same(f"{seed}; {line}; echo $?; /usr/sbin/corosync-cmapctl -b t.")
    for value in ("u8 1x", "u8 0x10", "u64 -1", f"u64 {2 ** 64}", f"i64 {2 ** 63}", "dbl 1,5"):
        p.expect(f"corosync-cmapctl -s -- t.n {value}", "is not valid", 1)


def trackers(p, arguments):
    """Both sides' corosync-cmapctl, tracking by now: (side, process, output so far)."""
    procs = [(side, p.popen(f"exec stdbuf -oL corosync-cmapctl {arguments}", side,
                            stdin=subprocess.PIPE)) for side in p.paths]
    return [(side, proc, vsrun.read_until(proc, "to finish\n")) for side, proc in procs]


def tracking(p):
    for arguments in ("-T u.", "-b -t u.a u.end", "-q -T u."):
        both = trackers(p, arguments)
        p.run("printf 'u.a u8 1\\nu.b u8 1\\nu.a str x\\nu.a bin bytes\\n^^u.\\nu.end str end\\n'"
              ">file; corosync-cmapctl -p file")
        p.equal(arguments, [p.end(proc, side, begun + vsrun.read_until(proc, "end\n"), "q\n")
                            for side, proc, begun in both])
        p.run("corosync-cmapctl -D u.")


def groups(p, joiner, names):
    p.table("cpgtool", "|-n|-d :")
    one, two = joiner(p, 1, names), joiner(p, 2, names)
    p.wait("corosync-cpgtool -d : | wc -l", rf"^{1 + 2 * len(names)}\n")
    p.table("cpgtool", "|stray|-e|-n|-ne|-d :|-ed :|-nd ';'|-d abc|-d ''")
    one.end()
    two.end()


def without_provider(args, kind, joiner, names):
    """Keys, groups and the management of nodes, on two of three nodes."""
    with Pair(args, kind, 3) as p:
        p.cluster.start(1, 3)
        p.cluster.wait_ring([1, 3])
        p.table("quorumtool", "|-l|-lp|-m|-v 1|-e 1|-f")
        p.table("cfgtool", f"{LINK_VIEWS}|-L|-R|--reopen|--reload|-k 2|--kill 99")
        # Debian's prints the address of another node as the local one.
        p.table("cfgtool", f"{STATUS_VIEWS}|-s -i 0", then=" | sed 's/= 10.77.0.[13]$/= address/'")
        p.expect("corosync-cfgtool -s", r"\taddr\t= 10\.77\.0\.1\n")
        keys(p)
        tracking(p)
        p.expect("corosync-blackbox", r"(?m)/n1/state/fdata\n(.*\n)*(notice|info) ")
        p.cluster.start(2)
        p.cluster.wait_ring([1, 2, 3])
        groups(p, joiner, names)
        ends(p)
        return p.summary()


def ends(p):
    c = p.cluster
    objector = c.popen(1, [sys.executable, "-S", CALLS, "tracker", "0"], env=p.kind.load_env(),
                       stdout=subprocess.PIPE)
    objector.stdout.readline()
    p.same("corosync-cfgtool -H")
    c.set_conf(1, "totem {")
    p.same("corosync-cfgtool -R")
    p.expect("corosync-cfgtool -R", "CS_ERR_INVALID_PARAM", 7)
    both = trackers(p, "-T u.")
    p.expect("corosync-cfgtool -k 2", r"^Killing node 2\n$")
    c.wait_ring([1, 3])
    p.expect("corosync-cfgtool --shutdown --force", r"^Shutting down corosync\n$")
    p.equal("-H", [(0, "Shutting down corosync\n", ""), p.run("corosync-cfgtool -H", node=3)])
    statuses = [c.nodes[i].daemon.wait(PATIENCE) for i in (1, 2, 3)]
    if statuses != [0, 255, 0]:
        raise vsrun.Failed(f"the daemons end with {statuses}")
    for _, proc, _ in both:
        proc.wait(PATIENCE)
    p.equal("-T without its daemon", [p.end(proc, side, begun) for side, proc, begun in both])


def votes(args, kind):
    """Node IDs, names and addresses each have another order; node 2 has no name."""
    own_resolver()
    device = "\tdevice {\n\t\tmodel: net\n\t\tvotes: 2\n\t\ttimeout: 600000\n\t}\n"
    with Pair(args, kind, 3, extra=quorum(device)) as p:
        p.edit(lambda t: t.replace("name: node1", "name: zed").replace("\t\tname: node2\n", "")
               .replace("nodeid: 3", "nodeid: 26").replace("10.77.0.2", "alias"))
        p.cluster.start(1, 2)
        p.wait("corosync-quorumtool", r"Total votes: +2\n")
        p.table("quorumtool", f"{QUORUM_VIEWS}|-f|-v 1 -n 77|-e 1")
        p.expect("corosync-quorumtool", r"Activity blocked(.*\n)*.* second\.test\n", 2)
        ring = re.search(r"Ring ID: +(\S+)", p.run("corosync-quorumtool")[1])[1]
        for arguments, state in (([], "NA,NV,NMW"), ([ring], "A,V,MW")):
            p.cluster.run(1, [sys.executable, "-c", DEVICE, *arguments], env=kind.load_env())
            for node in (1, 2):
                p.wait("corosync-quorumtool", state, node)
                p.table("quorumtool", "-s|-lH|-lp", node)
        p.expect("corosync-quorumtool -f", "^$")
        p.wait("corosync-quorumtool -lp", r"1 +NR zed")
        return p.summary()


def changes(args, kind):
    """Flags, votes that are set, and -m from a change of the members to the end of the daemon."""
    flags = "\twait_for_all: 1\n\tlast_man_standing: 1\n\tallow_downscale: 1\n\ttwo_node: 1\n"
    with Pair(args, kind, 2, extra=quorum(flags)) as p:
        p.cluster.start(1)
        p.cluster.wait_ring([1])
        p.wait("corosync-quorumtool", r"Total votes: +1\n")
        p.table("quorumtool", "-s|-l")
        both = [(side, p.popen("exec stdbuf -oL corosync-quorumtool -m", side)) for side in p.paths]
        first = [vsrun.read_until(proc, "(local)\n\n") for _, proc in both]
        p.cluster.start(2)
        for _, proc in both:
            if "node2\n\n" not in vsrun.read_until(proc, "node2\n\n"):
                raise vsrun.Failed("-m does not show the node that has joined")
        p.wait("corosync-quorumtool", r"Total votes: +2\n")
        for arguments, shown in (("-v 2", r"2 node1"), ("-v 1 -n 1", r"1 node1"),
                                 ("-e 3", r"Expected votes: +3")):
            p.expect(f"corosync-quorumtool {arguments}", "^$")
            p.wait("corosync-quorumtool", shown)
        p.table("quorumtool", "-s")
        p.cluster.kill(1)
        # How often it reports, and which call meets the daemon's end, depends on when it runs.
        p.equal("-m", [(p.end(proc, side)[0], re.sub("Date:.*", "", text))
                       for text, (side, proc) in zip(first, both)])
        return p.summary()


class WithoutNodeId(netns.Kind):
    """A kind of node whose daemon finds itself in the node list."""

    def __init__(self, kind):
        self.kind = kind

    def argv(self, node):
        argv = self.kind.argv(node)
        at = argv.index("-n") if "-n" in argv else len(argv)
        return argv[:at] + argv[at + 2:]

    def env(self, node):
        return self.kind.env(node)


def derived_ids(args, kind):
    """By multicast, with node IDs that come from the addresses."""
    with Pair(args, kind, 2, transport="udp", extra=quorum()) as p:
        p.edit(lambda t: re.sub(r"\t\tnodeid: \d\n", "", t))
        for node in p.cluster.nodes.values():
            node.kind = WithoutNodeId(kind)
        p.cluster.start()
        p.wait("corosync-quorumtool", r"Total votes: +2\n")
        p.table("quorumtool", "-s|-sH")
        p.table("cfgtool", "-s|-sb|-n", then=" | sed 's/= 10.77.0.[12]$/= address/'")
        return p.summary()


def knet(args, kind):
    """Links 0 and 2 of three nodes: one is down, and one loses a link."""
    own_resolver()
    with Pair(args, kind, 3, transport="knet", extra=quorum("\tauto_tie_breaker: 1\n")) as p:
        p.edit(lambda t: re.sub(r"ring0_addr: 10\.77\.0\.(\d)",
                                r"\g<0>\n\t\tring2_addr: 10.77.1.\1", t))
        for node in p.cluster.nodes.values():
            node.ip("addr", "add", f"10.77.1.{node.id}/24", "dev", "eth0")
        p.cluster.start(1, 2)
        for node in (1, 2):
            p.wait("corosync-quorumtool", r"Total votes: +2\n", node)
            p.wait("corosync-cfgtool -sb", r"(?s)(= (n31|3n1)\n.*){2}", node)
            p.table("cfgtool", STATUS_VIEWS, node)
            # Path MTU discovery goes on meanwhile.
            p.table("cfgtool", LINK_VIEWS, node, then=" | sed 's/mtu: [0-9][0-9]*$/mtu/'")
        p.table("quorumtool", QUORUM_VIEWS)
        p.same("corosync-cmapctl -m stats stats.knet. | cut -d= -f1")
        for link in ("2", "10.77.1.1"):
            p.expect(f"corosync-cfgtool -sb -i {link}",
                     r"knet\nLINK ID 2 udp\n\taddr\t= 10\.77\.1\.1\n\tstatus\t= n31\n$")
        p.cluster.nodes[2].ip("addr", "del", "10.77.1.2/24", "dev", "eth0")
        p.wait("corosync-cfgtool -sb", "= n11")
        p.table("cfgtool", "-s|-sb|-n | sed 's/mtu: [0-9][0-9]*$/mtu/'")
        return p.summary()
