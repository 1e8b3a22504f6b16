#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The Debian packages as a user meets them: built from a clone of this repository's HEAD, and
installed on fresh hosts that run systemd.

The steps follow docs/tutorial.md, docs/install.md and docs/migration.md. Each continues where the
one before has left the hosts, so the first failure ends the run. Needs root.
"""

import argparse
import contextlib
import os
import re
import shlex
import sys
import tempfile
import time

import archive
import containers
import rolling_upgrade
import tutorial
import vsrun
from archive import APT, PREFIX, STACK, USE_ARCHIVE
from checks import expect, expect_equal

ADDRESSES = {"alpha": "10.77.0.1", "beta": "10.77.0.2"}
DEVICE = "\\n".join(("device {", "model: net", "votes: 1", "net {", f"host: {ADDRESSES['beta']}",
                     "algorithm: ffsplit", "tls: off", "}", "}"))
# What must survive a swap: these files as they are, and a ring id.
KEPT = "md5sum /etc/corosync/corosync.conf /etc/corosync/authkey /var/lib/corosync/witness; " \
       "ls /var/lib/corosync/ringid_*"
DANGLING = "find /etc/systemd /etc/ld.so.conf.d /usr/local /usr/lib/systemd /usr/sbin /usr/bin " \
           "/var/lib -xtype l -name 'coro*' -o -xtype l -lname '*coro*'"
# Like Proxmox VE's pmxcfs, this client outlives the daemon and connects again and again.
RETRYING_CLIENT = """
import ctypes, pathlib, time
cpg, handle = ctypes.CDLL("libcpg.so.4"), ctypes.c_uint64()
while True:
    if cpg.cpg_initialize(ctypes.byref(handle), None) == 1:
        pathlib.Path("/run/connected").touch()
        cpg.cpg_finalize(handle)
    time.sleep(0.5)
"""
UNITS = "/etc/systemd/system"


def daemon_pid(host, unit="coronetd"):
    """The unit's main process; "0" if it does not run."""
    return host.run(f"systemctl show -P MainPID {unit}")


def wait_for_ring(*hosts):
    """Waits until Corosync's tool, or ours under its name, shows both nodes."""
    for host in hosts:
        host.wait_for("{ corosync-quorumtool -s || coronet status; } 2>&1 | "
                      "grep -Eq '^(Nodes|members): +2'")


def check_daemon(host, name, running=True, unit=None):
    """This daemon (None: neither) starts with the host, and the libraries are its own."""
    unit = unit or name
    enabled = host.run("ls /etc/systemd/system/multi-user.target.wants")
    expect_equal("enabled units",
                 re.findall(r"^(corosync|coronetd)\.service$", enabled, re.M),
                 [unit] if unit else [])
    expect_equal("dangling links", host.run(DANGLING), "")
    if name is None:
        return
    if running:
        expect_equal("the running daemon",
                     host.run(f"basename $(readlink /proc/{daemon_pid(host, unit)}/exe)"),
                     name)
    library = host.run("ldconfig -p | grep -m 1 libcpg.so.4")
    expect_equal(f"libcpg is Coronet's ({library})", "/coronet/" in library, name == "coronetd")


def apt(host, words, *said):
    """Runs apt, which must print each of the texts, and leave no package half-configured."""
    output = host.run(f"{APT} {words}")
    if missing := [text for text in said if text not in output]:
        daemons = host.run("grep -sxE 'corosync|coronetd' /proc/[0-9]*/comm || true")
        raise vsrun.Failed(f"apt does not say {missing}:\n{output}\nrunning daemons: {daemons}\n"
                           + host.journal())
    expect_equal(f"dpkg's audit after {words}", host.run("dpkg --audit"), "")


def check_no_daemon(host):
    """Neither daemon runs."""
    expect_equal("a daemon runs", host.holds("pgrep -x 'corosync|coronetd'"), False)


def check_resource(host):
    """Pacemaker, which a swap stops, starts and runs the resource."""
    host.run("systemctl start pacemaker")
    host.wait_for(f"crm_resource --locate -r dummy | grep -q 'running on: {host.name}'")
    for command in ("pcs status", "crm status"):
        text = host.run(command)
        if not re.search(rf"dummy\b.*Started {host.name}", text):
            raise vsrun.Failed(f"{command} does not show the resource:\n{text}")


class Trial:
    """The steps, for one release of Debian."""

    def __init__(self, cache, release, cleanup):
        self.cleanup = cleanup
        self.archive = archive.Archive(os.path.join(cache, release), release)
        self.folder = cleanup.enter_context(tempfile.TemporaryDirectory(dir=self.archive.home))
        self.alpha = self.beta = self.kept = None

    def build(self):
        """dpkg-buildpackage and lintian; then `meson install`, after which the clone is deleted."""
        self.archive.build(self.folder)

    def newcomer(self):
        """The tutorial runs as written, for an ordinary user on a fresh host."""
        with contextlib.closing(containers.Host("newcomer", self.archive.base, self.folder,
                                                self.archive.binds)) as host:
            host.wait_for_boot()
            host.run(f"""{USE_ARCHIVE}{APT} install sudo; useradd -m reader
                echo 'reader ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/reader
                echo 127.0.0.1 localhost newcomer >/etc/hosts
                cp /srv/packages/*coronet*.deb ~reader""")
            steps = tutorial.steps()
            tutorial.check(steps, host.run(
                "cd ~reader; runuser -u reader -- env PATH=/usr/bin "
                f"timeout {containers.PATIENCE} bash -c {shlex.quote(tutorial.script(steps))} "
                ">/run/said 2>&1 || echo status $? >>/run/said; cat /run/said"))
            # Without the tutorial's LD_LIBRARY_PATH, the package must find the library itself.
            said = host.run("""! python3 -c 'import coronet
coronet.Client("127.0.0.1:1", cleartext=True, connect_timeout=0.1)'""")
            expect("Unavailable" in said, said)
            check_daemon(host, None)
            host.run(f"{APT} purge python3-coronet; ! ls /usr/lib/python3/dist-packages/coronet")

    def from_previous(self):
        """A Pacemaker cluster keeps quorum through an upgrade from the previous release."""
        rolling_upgrade.run(self.archive, self.folder)

    def install(self):
        """Installing starts nothing, and brings neither Corosync nor DPDK."""
        for name in ADDRESSES:
            host = containers.Host(name, self.archive.base, self.folder, self.archive.binds)
            self.cleanup.callback(host.close)
            setattr(self, name, host)
            host.wait_for_boot()
            host.run(f"{USE_ARCHIVE}{APT} purge procps; {APT} install coronet")
            expect_equal("coronetd's process", daemon_pid(host), "0")
            expect_equal("packages", host.run("dpkg -l | grep -E 'corosync|librte' || true"), "")
            check_daemon(host, None)
        containers.connect({getattr(self, name): address for name, address in ADDRESSES.items()})

    def first_ring(self):
        """`coronet init`, a start and a reload."""
        self.alpha.run("coronet init " + " ".join(f"{n}={a}" for n, a in ADDRESSES.items()))
        files = self.alpha.run("tar -C /etc/corosync -c corosync.conf authkey | base64")
        self.beta.run(f"echo '{files}' | base64 -d | tar -C /etc/corosync -x")
        for host in (self.alpha, self.beta):
            host.run("systemctl enable --now coronetd")
        wait_for_ring(self.alpha, self.beta)
        self.alpha.wait_for("coronet status | grep -q '^quorum: yes'")
        self.alpha.run("systemctl reload coronetd")
        self.alpha.run(f"grep -q libjemalloc /proc/{daemon_pid(self.alpha)}/maps")
        self.kept = self.alpha.run(f"echo state >/var/lib/corosync/witness; {KEPT}")

    def serve(self):
        """The unit of `coronet serve` can read the daemon's status."""
        self.beta.run("systemctl enable --now coronet-serve")
        self.beta.wait_for("""bash -c 'exec 3<>/dev/tcp/127.0.0.1/9405
            printf "GET /metrics HTTP/1.0\\r\\n\\r\\n" >&3; grep -q "^coronet_quorate.* 1$" <&3'""")

    def prefix(self):
        """What `meson install` has left joins the ring."""
        self.beta.run(f"systemctl stop coronetd; systemd-run -u prefix {PREFIX}/sbin/coronetd -f")
        self.beta.wait_for(f"{PREFIX}/bin/coronet status | grep -q '^members: 2'")
        maps = self.beta.run("cat /proc/$(systemctl show -P MainPID prefix)/maps")
        expect_equal("its engines", set(re.findall(r" (/\w+)/\S*coronet\S*\.so", maps)), {"/opt"})
        self.beta.run("systemctl stop prefix; systemctl start coronetd")

    def disk(self):
        """The unit of the replicated disk starts twice, and ends with its package."""
        for host in (self.alpha, self.beta):
            host.run(f"""{APT} install coronet-disk
                echo 'OPTIONS="size=64M replicas=2"' >/etc/default/coronet-disk-data
                systemctl enable --now coronet-disk@data""")
        self.beta.wait_for("test -s /var/lib/coronet-disk/data/index")
        self.beta.run("systemctl restart coronet-disk@data; test -S /run/coronet-disk/data/socket")
        for host in (self.alpha, self.beta):
            host.run(f"{APT} purge coronet-disk; test -s /var/lib/coronet-disk/data/volume")
            expect_equal("nbdkit's process", daemon_pid(host, "coronet-disk@data"), "0")
            host.run("rm -r /var/lib/coronet-disk")  # a purge keeps the volumes

    def modules(self):
        """The transports load, and the example builds with the development files."""
        expect_equal("transports without their packages",
                     self.beta.run("coronetd -v | grep -E '^transport (dpdk|rdma): yes' || true"),
                     "")
        self.beta.run(f"{APT} install coronet-dpdk coronet-rdma coronet-dev")
        expect_equal("transports with their packages",
                     self.beta.run("coronetd -v | grep -cE '^transport (dpdk|rdma): yes'"), "2")
        self.archive.builder.run("""cd /tmp; for name in coronet coronet-dev; do
                dpkg -x /srv/packages/${name}_*.deb .
            done
            export PKG_CONFIG_PATH=$(echo /tmp/usr/lib/*/coronet/pkgconfig)
            cc usr/share/doc/coronet/examples/hello_cpg.c \
                $(pkg-config --define-variable=prefix=/tmp/usr --cflags --libs libcpg)""",
                                 self.archive.packages)

    def pacemaker(self):
        """The cluster software installs and runs without Corosync."""
        host = self.alpha
        host.run(f"{APT} install coronet-corosync logrotate {STACK}")
        host.run("systemctl disable sbd; systemctl restart coronetd")
        expect_equal("Corosync is installed", host.holds("dpkg -s corosync"), False)
        check_daemon(host, "coronetd")
        wait_for_ring(host)
        host.run("systemctl start pacemaker")
        host.wait_for("crm_mon -1 | grep -q 'Current DC: alpha'")
        host.run("pcs property set stonith-enabled=false startup-fencing=false")
        host.run("pcs resource create dummy ocf:pacemaker:Dummy")
        check_resource(host)
        host.run("""pcs quorum status; pcs status corosync; crm corosync status
            corosync -v | head -n 1 | grep -q "^[^0-9]*version '3"; pgrep -x corosync
            pcs cluster stop --force; test "$(systemctl is-active coronetd)" = inactive
            pcs cluster start; systemctl is-active coronetd""")
        check_resource(host)
        expect("apt-get install corosync" in host.run("! coronet disable"), "a refusal")

    def sbd(self):
        """sbd watches the ring and Pacemaker."""
        # It gets no watchdog, and a container cannot reset the machine.
        self.alpha.run("""systemctl stop coronetd
            printf 'SBD_WATCHDOG_DEV=/dev/null\\nSBD_MOVE_TO_ROOT_CGROUP=no\\n' >>/etc/default/sbd
            echo SBD_WATCHDOG_TIMEOUT=300 >>/etc/default/sbd
            systemctl enable sbd""")
        check_resource(self.alpha)
        for servant in ("cluster", "pcmk"):
            self.alpha.wait_for(f"journalctl -t sbd | grep -q 'Servant {servant} is healthy'")
        self.alpha.run("systemctl stop pacemaker coronetd; systemctl disable sbd")

    def quorum_device(self):
        """corosync-qdevice gets a vote from corosync-qnetd."""
        conf = "/etc/corosync/corosync.conf"
        self.beta.run(f"{APT} install corosync-qnetd")
        for host in (self.alpha, self.beta):
            host.run(f"sed -i.kept -e /two_node/d -e 's/provider:.*/&\\n{DEVICE}/' {conf}")
        self.beta.run("systemctl stop coronetd")
        self.alpha.run("systemctl reset-failed; systemctl start corosync-qdevice")
        self.alpha.wait_for("corosync-quorumtool -s | grep -q '^Flags: *Quorate Qdevice'")
        self.alpha.run("systemctl stop coronetd; systemctl disable corosync-qdevice")
        for host in (self.alpha, self.beta):
            host.run(f"mv {conf}.kept {conf}; systemctl start coronetd")
        check_resource(self.alpha)

    def upgrade(self):
        """An upgrade of our packages restarts nothing."""
        pids = "systemctl show -P MainPID coronetd pacemaker"
        before = self.alpha.run(pids)
        said = self.alpha.run(f"{APT} reinstall coronet coronet-corosync")
        expect_equal("the processes", self.alpha.run(pids), before)
        expect("systemctl restart coronetd" in said, "apt says what to do")
        check_daemon(self.alpha, "coronetd")

    def swap(self, words, daemon, *said):
        """Runs apt on alpha, which must then be in the ring with this daemon and all its files."""
        apt(self.alpha, words, *said)
        check_daemon(self.alpha, daemon)
        expect_equal(f"configuration, key and state after {words}", self.alpha.run(KEPT), self.kept)
        self.alpha.run("test -d /var/log/corosync; logrotate --debug /etc/logrotate.conf")
        wait_for_ring(self.alpha)

    def back_to_corosync(self):
        """Corosync takes over, and a purge of coronet-corosync leaves it alone."""
        self.swap("install corosync", "corosync")
        self.swap("purge coronet-corosync", "corosync")
        check_resource(self.alpha)

    def from_corosync(self):
        """Coronet takes over, and a purge of Corosync, later or at once, leaves it alone."""
        self.swap("install coronet-corosync", "coronetd")
        self.swap("install corosync", "corosync")
        self.swap("install coronet-corosync", "coronetd")
        self.swap("purge corosync", "coronetd")
        self.alpha.run("systemctl restart coronetd")
        self.swap("install corosync", "corosync")
        self.swap("install --purge coronet-corosync", "coronetd")
        check_resource(self.alpha)

    def running_client(self):
        """Each swap names a client that needs a restart."""
        connects = "rm -f /run/connected; sleep 1; test -e /run/connected"
        self.alpha.run(f"systemd-run -u retrying python3 -c '{RETRYING_CLIENT}'")
        self.alpha.wait_for(connects)
        for package, daemon in (("corosync", "corosync"), ("coronet-corosync", "coronetd")):
            self.swap(f"install {package}", daemon, "until you restart them", "retrying.service")
            expect_equal("it connects without a restart", self.alpha.holds(connects), False)
            self.alpha.run("systemctl restart retrying")
            self.alpha.wait_for(connects)
        self.alpha.run("systemctl stop retrying")

    def dependents(self):
        """Each swap names a service that has stopped with the daemon, and obeys a drop-in."""
        self.alpha.run(f"""cd {UNITS}; mkdir -p corosync.service.d
            printf '%s\\n' [Unit] Requires=corosync.service [Service] 'ExecStart=sleep 1d' \\
                [Install] WantedBy=multi-user.target >voter.service
            printf '%s\\n' [Service] ExecStart= 'ExecStart=env LOCAL=1 /usr/sbin/corosync -f' \\
                >corosync.service.d/10-local.conf
            systemctl daemon-reload; systemctl enable voter""")
        for package, daemon in (("corosync", "corosync"), ("coronet-corosync", "coronetd")):
            self.alpha.run("systemctl start voter")
            self.swap(f"install {package}", daemon, "need the daemon", "voter.service")
            self.alpha.run(f"grep -q LOCAL=1 /proc/{daemon_pid(self.alpha, daemon)}/environ")
        self.alpha.run(f"""systemctl disable voter; cd {UNITS}
            rm voter.service corosync.service.d/10-local.conf; systemctl daemon-reload""")

    def leave(self):
        """All our packages go at once."""
        self.swap("install corosync", "corosync")
        self.swap("install coronet-corosync", "coronetd")
        self.swap("install --purge corosync coronet-", "corosync")
        expect_equal("what is left",
                     self.alpha.run("dpkg-divert --list 'coro*'; find /var/lib -name 'coronet*'"),
                     "/var/lib/coronet")
        check_resource(self.alpha)

    def beside_corosync(self):
        """With `coronet enable`, Corosync's upgrade leaves coronetd running."""
        host = self.beta
        host.run(f"{APT} install corosync")
        check_daemon(host, "corosync")
        host.run("systemctl stop corosync; coronet enable; systemctl start coronetd")
        ours, theirs = "/srv/packages/coronet_*.deb", "/srv/packages/corosync_*.deb"
        for upgrade in (f"{APT} reinstall corosync",
                        f"dpkg -i {ours} {theirs}",
                        f"dpkg --unpack {theirs}; dpkg --configure corosync",
                        # The run that installs dpkg's hook does not obey it yet.
                        "rm /etc/dpkg/dpkg.cfg.d/coronet\n"
                        f"dpkg --force-confmiss -i {ours} {theirs}"):
            before = daemon_pid(host)
            said = host.run(upgrade)
            expect("Operation refused" in said, f"Corosync asks for a restart ({said})")
            expect_equal("coronetd's process", daemon_pid(host), before)
            host.run("systemctl reset-failed; systemctl restart coronetd")
        # A library that an upgrade adds must get into the linker's cache.
        host.run(f"rm /etc/ld.so.cache; dpkg -i {ours}")
        host.run("systemctl restart coronetd")
        check_daemon(host, "coronetd")
        for package, daemon in (("coronet-corosync", "coronetd"), ("corosync", "corosync")):
            host.run(f"{APT} install {package}")
            check_daemon(host, daemon)
        host.run("systemctl stop corosync; coronet enable; systemctl start coronetd")
        host.run(f"{APT} remove coronet")
        check_daemon(host, "corosync", running=False)

    def disabled(self):
        """A swap neither enables nor starts a daemon that is disabled."""
        host = self.beta
        host.run("systemctl disable corosync")
        for package in ("coronet-corosync", "corosync"):
            host.run(f"{APT} install {package}")
            check_daemon(host, None)
            check_no_daemon(host)
        host.run(f"{APT} install coronet-corosync; systemctl enable --now corosync")
        check_daemon(host, "coronetd")
        host.run(f"{APT} remove coronet-corosync")
        expect_equal("without coronet-corosync",
                     host.run("systemctl is-enabled coronetd"), "enabled")
        host.run(f"{APT} remove coronet")
        check_daemon(host, None)

    def own_unit(self):
        """An edited copy of Corosync's unit stays in charge, and runs Coronet."""
        host = self.beta
        apt(host, "install corosync")
        host.run(f"""cp /lib/systemd/system/corosync.service {UNITS}
            dpkg-divert --local --no-rename /etc/default/corosync
            systemctl daemon-reload; systemctl enable --now corosync""")
        apt(host, "install coronet-corosync", "your own corosync.service")
        check_daemon(host, "coronetd", unit="corosync")
        wait_for_ring(host)
        apt(host, "purge corosync")
        check_daemon(host, "coronetd", unit="corosync")
        apt(host, "reinstall coronet coronet-corosync", "systemctl restart corosync")
        host.run("systemctl restart corosync")
        check_daemon(host, "coronetd", unit="corosync")
        host.run("dpkg-divert --local --no-rename --remove /etc/default/corosync")
        apt(host, "install corosync")
        check_daemon(host, "corosync")
        host.run(f"systemctl stop corosync; rm {UNITS}/corosync.service; systemctl daemon-reload")

    def masked(self):
        """A mask of either name keeps the node out, and fails no swap or upgrade."""
        host = self.beta
        for unit in ("corosync", "coronetd"):
            host.run(f"systemctl stop corosync; systemctl mask {unit}")
            for words in ("install coronet-corosync", "reinstall coronet coronet-corosync"):
                apt(host, words, f"systemctl unmask {unit}")
                host.run("systemctl start multi-user.target")  # as at a boot
                check_no_daemon(host)
            host.run(f"systemctl unmask {unit}; systemctl start multi-user.target")
            check_daemon(host, "coronetd")
            host.run(f"systemctl stop coronetd; systemctl mask {unit}")
            apt(host, "install corosync")
            host.run(f"systemctl unmask {unit}; systemctl start multi-user.target")
            check_daemon(host, "corosync")

    def unstoppable(self):
        """Where policy forbids apt to stop a daemon, both swaps finish and say what is left."""
        host = self.beta
        # Corosync exits if it has to store a ring id just while preinst moves its state directory.
        wait_for_ring(host)
        host.run("printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d")
        for package, daemon in (("coronet-corosync", "coronetd"), ("corosync", "corosync")):
            apt(host, f"install {package}", "was not stopped and still runs")
            host.run("systemctl stop corosync coronetd; systemctl start corosync")
            check_daemon(host, daemon)
        host.run("rm /usr/sbin/policy-rc.d")

    def no_cluster(self):
        """Without corosync.conf the unit fails, except on Proxmox VE, which has hosts like that."""
        host = self.beta
        apt(host, "install coronet-corosync")
        host.run("systemctl stop coronetd; rm /etc/corosync/corosync.conf")
        expect_equal("a start without the file", host.holds("systemctl start corosync"), False)
        host.run("systemctl reset-failed; touch /usr/bin/pmxcfs; systemctl start corosync")
        expect_equal("the unit", host.run("systemctl show -P ActiveState corosync"), "inactive")

    def pcs_setup(self):
        """pcs sets up a cluster of its own making."""
        self.alpha.run(f"""{APT} install coronet-corosync
            echo hacluster:secret | chpasswd
            systemctl start pcsd""")
        self.alpha.wait_for(f"pcs host auth alpha addr={ADDRESSES['alpha']} -u hacluster -p secret")
        self.alpha.run(f"pcs cluster setup fresh alpha addr={ADDRESSES['alpha']} --force --start")
        self.alpha.wait_for("pcs status | grep -q 'Online:.* alpha'")
        self.alpha.run("coronet status")

    STEPS = (build, newcomer, from_previous, install, first_ring, serve, prefix, disk, modules,
             pacemaker, sbd, quorum_device, upgrade, back_to_corosync, from_corosync,
             running_client, dependents, leave, beside_corosync, disabled, own_unit, masked,
             unstoppable, no_cluster, pcs_setup)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cache", help="keeps the roots and the packages between runs")
    parser.add_argument("release", choices=("bookworm", "trixie"))
    parser.add_argument("--no-build", action="store_true", help="use the last run's packages")
    args = parser.parse_args()
    containers.enter()
    with contextlib.ExitStack() as cleanup:
        trial = Trial(os.path.abspath(args.cache), args.release, cleanup)
        for step in Trial.STEPS[args.no_build:]:
            started = time.monotonic()
            try:
                step(trial)
            except vsrun.Failed as e:
                print(f"FAILED  {step.__name__}: {e}")
                return 1
            print(f"ok      {step.__name__} ({time.monotonic() - started:.0f} s): {step.__doc__}",
                  flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
