# SPDX-License-Identifier: BSD-3-Clause
"""A step of test_packages.py: three hosts run Pacemaker on the previous release's packages, and
are upgraded and restarted one at a time. Three, because two nodes keep quorum whatever happens.
"""

import contextlib

import containers
import vsrun
from archive import APT, PREVIOUS_VERSION, USE_ARCHIVE

ADDRESSES = {"one": "10.77.1.1", "two": "10.77.1.2", "three": "10.77.1.3"}
LOSSES = "journalctl -t pacemaker-controld | grep -c 'Quorum lost' || true"
PIDS = "systemctl show -P MainPID coronetd pacemaker"


def wait_for_cluster(hosts):
    """Waits until each host sees quorum, all nodes online, and the resource running."""
    for host in hosts:
        host.wait_for("test $(crm_mon -1 | grep -cE "
                      "'partition with quorum|Online: . one three two .|dummy.*Started') = 3")


def runs_version(host, version):
    """Whether the running daemon, not the installed one, has this version."""
    return host.holds(f"coronet status | grep -qF 'Coronet {version}'")


def set_up(hosts):
    """Starts the cluster on the previous release."""
    for host in hosts:
        host.wait_for_boot()
        host.run(f"{USE_ARCHIVE}{APT} install /srv/previous/coronet_*.deb "
                 "/srv/previous/coronet-corosync_*.deb pacemaker pacemaker-cli-utils")
    containers.connect({host: ADDRESSES[host.name] for host in hosts})
    hosts[0].run("coronet init " + " ".join(f"{n}={a}" for n, a in ADDRESSES.items()))
    files = hosts[0].run("tar -C /etc/corosync -c corosync.conf authkey | base64")
    for host in hosts:
        host.run(f"""echo '{files}' | base64 -d | tar -C /etc/corosync -x
            systemctl reset-failed; systemctl enable --now coronetd; systemctl restart pacemaker""")
    hosts[0].wait_for("crm_mon -1 | grep -q 'partition with quorum'")
    hosts[0].run("""crm_attribute -n stonith-enabled -v false
        cibadmin -C -o resources \
            -X '<primitive id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>'""")
    wait_for_cluster(hosts)


def upgrade(host, hosts):
    """Upgrades and restarts one host, during which the others must keep quorum and processes."""
    def observe():
        return {other.name: other.run(f"{LOSSES}; {PIDS}") for other in hosts if other is not host}

    before, pids = observe(), host.run(PIDS)
    if not runs_version(host, PREVIOUS_VERSION):
        raise vsrun.Failed(f"{host.name} does not run {PREVIOUS_VERSION}")
    # Until the next release, the new packages have the version of the previous ones.
    host.run(f"{APT} install --reinstall coronet coronet-corosync")
    if host.run(PIDS) != pids:
        raise vsrun.Failed(f"apt has restarted a service on {host.name}")
    wait_for_cluster([host])  # new libraries, old daemon
    host.run("systemctl restart coronetd")
    wait_for_cluster(hosts)
    if not runs_version(host, host.run("dpkg-query -W -f '${Version}' coronet")):
        raise vsrun.Failed(f"{host.name} does not run the installed version")
    if observe() != before:
        raise vsrun.Failed(f"during the upgrade of {host.name}, the others' losses of quorum and "
                           f"processes went from {before} to {observe()}")


def run(archive, folder):
    """The whole step, on hosts of its own."""
    with contextlib.ExitStack() as cleanup:
        hosts = []
        for name in ADDRESSES:
            hosts.append(containers.Host(name, archive.base, folder, archive.binds))
            cleanup.callback(hosts[-1].close)
        set_up(hosts)
        for host in hosts:
            upgrade(host, hosts)
        # The counter can see a loss of quorum.
        losses = hosts[0].run(LOSSES)
        for host in hosts[1:]:
            host.run("systemctl stop coronetd")
        hosts[0].wait_for(f"test $({LOSSES}) -gt {losses}")
