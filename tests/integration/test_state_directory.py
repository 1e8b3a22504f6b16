#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Where a node keeps its ring id and shared keys if its file names no directory: they survive a
purge of the package corosync, the end of a container, and a reboot."""

import os
import re
import shutil
import sys
from pathlib import Path

import harness  # noqa: F401
import netns
import vsrun
from checks import expect, expect_equal, expect_kept
from keys_ring import OK, Ring

BLUE = b"blue".hex()


class Unconfigured(netns.Coronet):
    """A node without system.state_dir, and with these variables in place of a runtime directory."""

    variables = {}

    def conf(self, _node, text):
        return re.sub(r"\tstate_dir: .*\n", "", text)

    def env(self, _node):
        return {"LD_LIBRARY_PATH": self.libdir, **self.variables}


class Host(Ring):
    """One node with a /var/lib and a /run of its own."""

    def __init__(self, args, **variables):
        self.kind = Unconfigured.of_build(args.build)
        self.kind.variables = variables
        super().__init__(args, kinds={1: self.kind}, own=("/var/lib",))

    def path(self, inside):
        return Path(f"/proc/{self.nodes[1].holder.pid}/root{inside}")

    def ring_id(self, folder):
        return int.from_bytes(self.path(f"{folder}/ringid_1").read_bytes(), sys.byteorder)

    def up(self):
        """Starts the node, and returns its ring's number."""
        self.start()
        return self.wait_ring([1])[1]["seq"]

    def paint(self, colour="blue"):
        expect_equal("set", self.must(1, "set", "shared.colour", colour), OK)

    def resumes(self, ring, colour=BLUE):
        """Starts the node, which must have its key and a higher ring number. Returns that."""
        now = self.up()
        expect_kept("the shared key is there", colour in self.dump(1), True)
        expect_kept(f"ring {now} follows ring {ring}", now > ring, True)
        return now


def unit_directory(args):
    """What systemd passes to the daemon of the package coronet."""
    unit = Path(args.build, "apps/coronetd/coronetd.service").read_text("utf-8")
    return "/var/lib/" + re.search(r"(?m)^StateDirectory=(\S+)", unit)[1]


def purge(args, **variables):
    """The state begins in Corosync's directory, whose package is then purged under the daemon."""
    with Host(args, STATE_DIRECTORY="/var/lib/corosync") as h:
        ring = h.up()
        h.paint()
        h.stop()
        h.kind.variables = variables
        ring = h.resumes(ring)
        h.kill(1)
        expect(h.ring_id("/var/lib/corosync") >= ring, "Corosync would reuse a ring id")
        ring = h.resumes(ring)
        shutil.rmtree(h.path("/var/lib/corosync"))
        h.stop()
        ring = h.resumes(ring)
        shutil.rmtree(h.path("/var/lib/corosync"))
        h.stop()
        expect_equal("Corosync's files", sorted(os.listdir(h.path("/var/lib/corosync"))),
                     ["ringid_1"])
        expect(h.ring_id("/var/lib/corosync") >= ring, "Corosync would reuse a ring id")
        h.resumes(ring)
        h.run(1, [f"{args.build}/apps/corosync-tools/corosync-cmapctl", "-s",
                  "runtime.blackbox.dump_flight_data", "str", "now"])
        vsrun.wait_for(h.path("/var/lib/corosync/fdata").is_symlink, 60, "no link to the dump")
        expect_equal("what corosync-blackbox reads", os.readlink(h.path("/var/lib/corosync/fdata")),
                     "/var/lib/coronet/blackbox-1")


def back_and_forth(args):
    """Corosync runs in between, in the directory from which the keys were imported."""
    with Host(args, STATE_DIRECTORY="/var/lib/corosync") as h:
        ring = h.up()
        h.paint()
        h.stop()
        h.kind.variables = {}
        h.resumes(ring)
        h.paint("green")
        h.stop()
        expect_kept("an earlier release would find the current keys",
                    os.readlink(h.path("/var/lib/corosync/shared_keys_1")),
                    "/var/lib/coronet/shared_keys_1")
        ring = h.ring_id("/var/lib/corosync") + 5000
        h.path("/var/lib/corosync/ringid_1").write_bytes(ring.to_bytes(8, sys.byteorder))
        h.resumes(ring, b"green".hex())


def back_over_the_link(args):
    """The unit of 0.9.0 names Corosync's directory again, whose copy of the ring id lags."""
    with Host(args, STATE_DIRECTORY="/var/lib/corosync") as h:
        ring = h.up()
        h.paint()
        h.stop()
        h.kind.variables = {}
        ring = h.resumes(ring)
        h.stop()
        h.path("/var/lib/corosync/ringid_1").write_bytes((1).to_bytes(8, sys.byteorder))
        h.kind.variables = {"STATE_DIRECTORY": "/var/lib/corosync"}
        h.resumes(ring)


def container(args, command=("mount", "--bind"), **variables):
    """Only /var/lib/corosync is a volume. A package or systemd has made an empty directory, and a
    sandbox a mount point of that."""
    with Host(args, **variables) as h:
        h.path("/var/lib/coronet").mkdir()
        if command[0] == "mount":
            h.path("/var/lib/corosync").mkdir()
        h.run(1, [*command, h.nodes[1].state_dir, "/var/lib/corosync"])
        h.run(1, ["mount", "--bind", "/var/lib/coronet", "/var/lib/coronet"])
        ring = h.up()
        h.paint()
        h.stop()
        h.run(1, ["umount", "/var/lib/coronet"])
        shutil.rmtree(h.path("/var/lib/coronet"))
        h.resumes(ring)


def two_volumes(args, lasting, other):
    """The other volume ends with the container. Corosync's is in use before the second comes."""
    def mount(name):
        h.run(1, ["sh", "-ec", 'mkdir -p "$0"; mount -t tmpfs tmpfs "$0"', f"/var/lib/{name}"])

    with Host(args) as h:
        mount(lasting)
        if lasting == "corosync":
            h.up()
            h.stop()
        mount(other)
        ring = h.up()
        h.paint()
        h.stop()
        mount(other)
        h.resumes(ring)


def later_volume(args):
    """Once the state is in /var/lib/coronet, a volume at /var/lib/corosync does not hide it."""
    with Host(args) as h:
        ring = h.up()
        h.paint()
        h.stop()
        h.run(1, ["sh", "-ec", "cd /var/lib; rm -rf corosync; mkdir old; ln -s old corosync"])
        h.resumes(ring)


def other_directory(args, returns=False):
    """Two former directories have a ring id. Corosync's has no keys, or after a return there the
    newer ones."""
    with Host(args) as h:
        ring = h.up()
        h.paint("green" if returns else "blue")
        h.stop()
        if returns:
            h.kind.variables = {"STATE_DIRECTORY": "/var/lib/corosync"}
            ring = h.up()
            h.paint()
            h.stop()
        h.kind.variables = {"STATE_DIRECTORY": "/var/lib/other"}
        h.resumes(ring)


def full_disk(args):
    """The first start finds no room for its copies. A later one takes what has changed since."""
    with Host(args, STATE_DIRECTORY="/var/lib/corosync") as h:
        h.run(1, ["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", "/var/lib"])
        ring = h.up()
        h.paint()
        h.stop()
        h.run(1, ["cp", "/dev/zero", "/var/lib/fill"], check=False)
        h.kind.variables = {"STATE_DIRECTORY": unit_directory(args)}
        ring = h.resumes(ring)
        h.wait_log(1, "The state stays in /var/lib/corosync")
        h.path("/var/lib/fill").unlink()
        vsrun.wait_for(lambda: h.must(1, "set", "shared.colour", "green") == OK, 60, "no write")
        h.stop()
        ring = h.resumes(ring, b"green".hex())
        expect(h.ring_id("/var/lib/coronet") >= ring, "the state has not moved")


def package_swap(args):
    """The scripts of coronet-corosync meet a link to the keys, and a newer but lower ring id."""
    script = Path(__file__).parents[2] / "debian/local/swap.sh"
    with Host(args, STATE_DIRECTORY="/var/lib/corosync") as h:
        ring = h.up()
        h.paint()
        h.stop()
        h.kind.variables = {}
        ring = h.resumes(ring)
        h.stop()
        h.path("/var/lib/corosync/ringid_1").write_bytes((1).to_bytes(8, sys.byteorder))
        for function in "protect", "unprotect":
            h.run(1, ["sh", "-ec", f'. "$0"; divert() {{ :; }}; {function}', str(script)])
            ring = h.resumes(ring)
            h.stop()


def reboot(args, is_embedded=True, **variables):
    """The runtime directory lies in /run, and at first holds the state too."""
    with Host(args, CORONET_RUNTIME_DIR="/run/orders", **variables) as h:
        if is_embedded:
            h.kind.daemon = os.path.join(args.build, "tests", "integration", "embedded_node")
        conf = h.conf(h.nodes[1])
        h.set_conf(1, conf.replace(h.nodes[1].state_dir, "/run/orders/state"))
        ring = h.up()
        h.paint()
        h.stop()
        h.set_conf(1, h.kind.conf(h.nodes[1], conf))
        ring = h.resumes(ring)
        h.stop()
        shutil.rmtree(h.path("/run/orders"))
        h.resumes(ring)
        return re.search(r"Copied the state in \S+ to (\S+)\.", h.log_text(1))[1]


def check_of_a_read_only_default(args):
    """`coronetd -t` accepts it exactly while the start would stay in the old directory."""
    def check():
        return h.run(1, [h.kind.daemon, "-t", "-c", h.nodes[1].conf], check=False).returncode

    with Host(args) as h:
        h.run(1, ["sh", "-ec", "cd /var/lib; mkdir coronet empty; mount -o bind,ro empty coronet"])
        expect_equal("the check of an unused default", check(), 0)
        h.run(1, ["sh", "-ec", "cd /var/lib; mkdir corosync; mount -o bind,ro empty corosync"])
        expect(check() != 0, "a node without any writable directory is accepted")
        h.run(1, ["umount", "/var/lib/corosync"])
        h.path("/var/lib/empty/ringid_1").write_bytes(bytes(8))
        expect(check() != 0, "a default with a ring id is accepted")


def read_only(args):
    """Root's embedded node under ProtectSystem=strict: without a StateDirectory, with one and a
    reboot, and at last unconfined."""
    with Host(args, CORONET_RUNTIME_DIR="/run/orders") as h:
        h.kind.daemon = os.path.join(args.build, "tests", "integration", "embedded_node")
        h.run(1, ["sh", "-ec", "cd /var/lib; mkdir orders; mount -t tmpfs tmpfs orders; "
                  "mount -o remount,bind,ro /var/lib"])
        ring = h.up()
        h.paint()
        h.stop()
        h.kind.variables["STATE_DIRECTORY"] = "/var/lib/orders"
        ring = h.resumes(ring)
        h.stop()
        shutil.rmtree(h.path("/run/orders"))
        ring = h.resumes(ring)
        h.stop()
        h.run(1, ["mount", "-o", "remount,bind,rw", "/var/lib"])
        h.resumes(ring)


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [
        ("purge, by the unit", lambda args: purge(args, STATE_DIRECTORY=unit_directory(args))),
        ("purge, by hand", purge), ("back and forth", back_and_forth), ("container", container),
        ("container with a link", lambda args: container(args, ("ln", "-s"))),
        ("container with the unit",
         lambda args: container(args, STATE_DIRECTORY=unit_directory(args))),
        ("two volumes, ours lasts", lambda args: two_volumes(args, "coronet", "corosync")),
        ("two volumes, Corosync's lasts", lambda args: two_volumes(args, "corosync", "coronet")),
        ("later volume", later_volume), ("full disk", full_disk),
        ("other directory", other_directory),
        ("other directory after a return", lambda args: other_directory(args, True)),
        ("back over the link", back_over_the_link), ("package swap", package_swap),
        ("reboot, embedded", reboot), ("reboot, a daemon", lambda args: reboot(args, False)),
        ("read-only /var/lib", read_only), ("read-only default", check_of_a_read_only_default),
        ("reboot, in a unit", lambda args: reboot(args, STATE_DIRECTORY="/var/lib/orders"))])
