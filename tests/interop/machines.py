# SPDX-License-Identifier: BSD-3-Clause
"""Nodes on which more runs than an engine: Debian's own cluster programs, unmodified, each node
with folders and a host name of its own. Used by the tests of Pacemaker and of the quorum device.

    with machines.Machines(kinds, extra=...) as m:
        m.boot(1, 2, 3)         # the engine, then Pacemaker
        m.crash(2)              # every process of it, at one blow; what is in /run is lost
        m.shut_down(3)          # in order: Pacemaker, then the engine
"""

import grp
import os
import pwd
import re
import shutil
import signal
import subprocess
import time
import xml.etree.ElementTree

import netns
import vsrun

USER, GROUP = "hacluster", "haclient"
PACEMAKERD = "/usr/sbin/pacemakerd"
# What Debian's packages keep on a machine's disk: it outlives a crash, so each node has its own.
DISK = ("/var/lib/pacemaker", "/var/log/pacemaker", "/etc/corosync")
# The node's own copy of the client libraries, where programs of other users can read them.
LIBRARIES = "/run/libraries"
# What the packages' tmpfiles make in /run at a boot.
FOLDERS = {"resource-agents": 0o1755, "corosync-qdevice": 0o770, "corosync-qnetd": 0o770}
# What a cluster that is just put together would wait for its first node's peers.
CIB = """<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.8">
<configuration>
<crm_config><cluster_property_set id="options">
<nvpair id="options-1" name="stonith-enabled" value="false"/>
<nvpair id="options-2" name="dc-deadtime" value="5s"/>
</cluster_property_set></crm_config>
<nodes/><resources/><constraints/></configuration><status/></cib>
"""


class Machines:
    """A cluster of such nodes; a context manager."""

    def __init__(self, kinds, own=DISK, existing=None, **cluster):
        """kinds, cluster: as of netns.Cluster. existing: a Cluster to use instead of a new one."""
        self.cluster = existing or netns.Cluster(kinds, own=own, **cluster)
        self.ids = list(kinds)
        self.pacemakers = {}
        for i in self.ids:
            self._format(i)

    def __enter__(self):
        return self

    def __exit__(self, *exc):
        self.cluster.close()

    # --- one node ------------------------------------------------------------------------------

    def env(self, nodeid):
        """Variables of the node's programs: the engine's libraries, found by any user."""
        kind = self.cluster.nodes[nodeid].kind
        if kind.name == "corosync":
            return {}
        return {"LD_LIBRARY_PATH": LIBRARIES, "CORONET_RUNTIME_DIR": "/run"}

    def run(self, nodeid, argv, **kw):
        """As netns.Cluster.run, with the node's variables."""
        return self.cluster.run(nodeid, argv, env=self.env(nodeid), **kw)

    def start_engine(self, *nodeids):
        """Starts the engine and waits until programs can ask it."""
        for i in nodeids:
            self.prepare(i)
        self.cluster.start(*nodeids)
        for i in nodeids:
            vsrun.wait_for(lambda i=i: self.run(i, ["corosync-cmapctl", "-g", "totem.version"],
                                                check=False).returncode == 0,
                           60, lambda i=i: f"node {i}: no answer\n{self.cluster.log_text(i)}")

    def spawn(self, nodeid, argv, **env):
        """Starts a program whose output goes to a file of its name in the node's folder."""
        path = os.path.join(self.cluster.nodes[nodeid].dir, os.path.basename(argv[0]) + ".out")
        with open(path, "ab") as out:
            return self.cluster.popen(nodeid, argv, {**self.env(nodeid), **env},
                                      stdout=out, stderr=out)

    def boot(self, *nodeids):
        """Starts the engine, then Pacemaker."""
        self.start_engine(*nodeids)
        for i in nodeids:
            self.pacemakers[i] = self.spawn(i, [PACEMAKERD], PCMK_logfacility="none")

    def crash(self, nodeid):
        """Ends every process of the node at once, as a loss of power does. The disk stays."""
        engine = self.cluster.nodes[nodeid].daemon
        # It must not serve or say good-bye any more; its clients must not see its end.
        engine.send_signal(signal.SIGSTOP)
        until = time.monotonic() + 20
        while left := [p for p in self.cluster.processes_of(nodeid) if p != engine.pid]:
            if time.monotonic() > until:
                raise vsrun.Failed(f"node {nodeid}: {left} do not end")
            for pid in left:
                try:
                    os.kill(pid, signal.SIGKILL)
                except ProcessLookupError:
                    pass
            pacemaker = self.pacemakers.get(nodeid)
            if pacemaker is not None:
                pacemaker.poll()
        self.cluster.kill(nodeid)
        self._empty_run(nodeid)

    def shut_down(self, nodeid, timeout=60):
        """Pacemaker ends in order, which moves its resources elsewhere; then the engine."""
        pacemaker = self.pacemakers.pop(nodeid)
        pacemaker.send_signal(signal.SIGTERM)
        try:
            status = pacemaker.wait(timeout)
        except subprocess.TimeoutExpired as e:
            raise vsrun.Failed(f"node {nodeid}: Pacemaker does not end within {timeout} s:\n"
                               + self.log_tail(nodeid)) from e
        if status != 0:
            raise vsrun.Failed(f"node {nodeid}: Pacemaker ended with {status}:\n"
                               + self.log_tail(nodeid))
        ended = self.cluster.stop(nodeid)
        if ended != {nodeid: 0}:
            raise vsrun.Failed(f"node {nodeid}: the engine ended with {ended}")
        self._empty_run(nodeid)

    def log_tail(self, nodeid, lines=25):
        """The ends of the node's logs: the engine's and Pacemaker's."""
        text = "\n".join(self.cluster.log_text(nodeid).splitlines()[-lines:])
        path = os.path.join(self.cluster.nodes[nodeid].dir, "own", "var/log/pacemaker",
                            "pacemaker.log")
        if os.path.exists(path):
            with open(path, encoding="utf-8", errors="replace") as f:
                text += "\n" + "".join(f.readlines()[-lines:])
        return text

    # --- what the programs say -----------------------------------------------------------------

    def crm_mon(self, nodeid):
        """(names of the nodes that are online, {resource: [nodes where it is started]}) as crm_mon
        on this node tells it; None while it cannot tell."""
        done = self.run(nodeid, ["crm_mon", "-1", "--output-as=xml"], check=False)
        try:
            root = xml.etree.ElementTree.fromstring(done.stdout)
        except xml.etree.ElementTree.ParseError:
            return None
        if done.returncode != 0:
            return None
        online = {n.get("name") for n in root.findall("./nodes/node")
                  if n.get("online") == "true" and n.get("pending") == "false"}
        resources = {}
        for r in root.findall(".//resource"):
            started = [n.get("name") for n in r.findall("node")] if r.get("role") == "Started" \
                and r.get("failed") == "false" else []
            resources.setdefault(r.get("id"), []).extend(started)
        return online, resources

    def quorum(self, nodeid):
        """What corosync-quorumtool says of the ring and the votes on this node; None if it cannot.
        The line of the time and the mark of the own node are left out."""
        done = self.run(nodeid, ["corosync-quorumtool", "-s", "-p"], check=False)
        keep = [re.sub(r" \(local\)", "", line).rstrip() for line in done.stdout.splitlines()
                if not line.startswith(("Date:", "Node ID:"))]
        return "\n".join(keep) if "Ring ID:" in done.stdout else None

    def prepare(self, nodeid):
        """What a boot makes in /run, and the libraries."""
        node = self.cluster.nodes[nodeid]
        os.chmod(node.run_dir, 0o755)
        for name, mode in FOLDERS.items():
            path = os.path.join(node.run_dir, name)
            os.makedirs(path, exist_ok=True)
            os.chmod(path, mode)
        target = os.path.join(node.run_dir, os.path.basename(LIBRARIES))
        if node.kind.name == "corosync" or os.path.isdir(target):
            return  # a file that programs have mapped must not be written to
        os.makedirs(target)
        for folder in node.kind.libdir.split(":"):
            for name in os.listdir(folder):
                if re.fullmatch(r"lib\w+\.so\.\d+", name):
                    shutil.copy(os.path.join(folder, name), target)

    # --- helpers -------------------------------------------------------------------------------

    def _format(self, nodeid):
        """Puts on the node's disk what the packages bring."""
        node = self.cluster.nodes[nodeid]
        own = os.path.join(node.dir, "own")
        if "/var/lib/pacemaker" in node.own:
            _format_pacemaker(own)
        shutil.copy(node.conf, os.path.join(own, "etc/corosync/corosync.conf"))

    def _empty_run(self, nodeid):
        """/run and /dev/shm are memory: a machine that boots finds them empty."""
        node = self.cluster.nodes[nodeid]
        for name in os.listdir(node.run_dir):
            path = os.path.join(node.run_dir, name)
            if os.path.isdir(path) and not os.path.islink(path):
                shutil.rmtree(path)
            else:
                os.unlink(path)
        self.cluster.run(nodeid, ["sh", "-c", "rm -rf /dev/shm/*"])


def _format_pacemaker(own):
    """Its folders, and the first state of the cluster."""
    uid, gid = pwd.getpwnam(USER).pw_uid, grp.getgrnam(GROUP).gr_gid
    state = os.path.join(own, "var/lib/pacemaker")
    for path in (state, *(os.path.join(state, d) for d in ("cib", "pengine", "cores",
                                                            "blackbox")),
                 os.path.join(own, "var/log/pacemaker")):
        os.makedirs(path, exist_ok=True)
        os.chown(path, uid, gid)
    cib = os.path.join(state, "cib", "cib.xml")
    with open(cib, "w", encoding="ascii") as f:
        f.write(CIB)
    os.chown(cib, uid, gid)
    os.chmod(cib, 0o600)


def check_user():
    """NetnsError in a user namespace that knows only one user: what an ordinary user gets."""
    with open("/proc/self/uid_map", encoding="ascii") as f:
        if int(f.read().split()[2]) == 1:
            raise netns.NetnsError("needs to run as root: the daemons change their user")
