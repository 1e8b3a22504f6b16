#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A configuration at the daemon's start: refusals, addresses, DSCP, state directory and name."""

import contextlib
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile

import harness  # noqa: F401
import vsrun
from checks import expect, expect_safe
from conf_host import TWO, Host, judge
from late_pipe import late_pipe

VOTES = "quorum {\nprovider: corosync_votequorum\n%s\n}\n"
DEVICE = "device {\nmodel: net\n%s\n}"
LOG = "logging {\nto_logfile: yes\nlogfile: %s\n}\n"


def one_refusal(args):
    """The start, -t and `conf check` refuse the same files alike, and create nothing."""
    host = Host(args)
    dangling = f"{tempfile.mkdtemp(prefix='c')}/link"
    os.symlink("nowhere/target", dangling)
    cases = [
        (7, "logfile: /", "No such file", {"extra": LOG % dangling}),
        (16, "state_dir", "No such file", {"system": {"state_dir": dangling}}),
        (7, "logfile: /nowhere/log", "create its directory", {"extra": LOG % "/nowhere/log"}),
        (7, "logfile: /proc", "Is a directory", {"extra": LOG % "/proc"}),
        (7, "logfile: /nowhere/log", "No such file", {
            "extra": "logging {\nlogger_subsys {\nsubsys: CPG\nto_logfile: yes\n"
                     "logfile: /nowhere/log\n}\n}\n"}),
        (16, "state_dir", "Not a directory", {"system": {"state_dir": f"{host.conf}/state"}}),
        (16, "state_dir", "state directory", {"system": {"state_dir": "/proc/a/b"}}),
        (20, "provider", "expected corosync_votequorum",
         {"extra": "quorum {\nprovider: votequorum\n}\n"}),
        (20, "two_node", "exclude each other", {"extra": VOTES % f"two_node: 1\n{DEVICE % ''}"}),
        (20, "allow_downscale", "device excludes",
         {"extra": VOTES % f"allow_downscale: 1\n{DEVICE % ''}"}),
        (20, "model", "device.votes is needed",
         {"extra": VOTES % f"expected_votes: 3\n{DEVICE % ''}"}),
        (20, "expected_votes", "votes by at least 2",
         {"extra": VOTES % f"expected_votes: 2\n{DEVICE % 'votes: 1'}"}),
        (20, "last_man_standing", "needs wait_for_all", {
            "nodes": {**TWO, 3: "127.0.0.3"},
            "extra": VOTES % "auto_tie_breaker: 1\nlast_man_standing: 1"}),
        (8, "uid: no-such-user", "names of users", {"extra": "uidgid {\nuid: no-such-user\n}\n"}),
        (8, "0.0.0.0", "unspecified address", {"nodes": {**TWO, 1: "0.0.0.0"}}),
        (8, "::1", "totem.ip_version", {"nodes": {**TWO, 2: "::1"}}),
    ]
    results = {}
    for i, (status, culprit, cause, settings) in enumerate(cases):
        text = host.write(**settings)
        line = text.count("\n", 0, text.index(culprit)) + 1
        got = [host.run(*host.argv, "-t"),
               host.run(host.coronet, "conf", "check", "-n1", host.conf)]
        if got[0][0] != 0:
            got.append(host.run(*host.argv, "-f"))
        right = all(s == status and re.search(f"conf:{line}: .*{cause}", out) for s, out in got)
        results[f"{i}, {cause}"] = None if right else got
    host.write(system={"state_dir": f"{host.dir}/new/state"}, extra=LOG % f"{host.dir}/new/log")
    got = host.run(*host.argv, "-t")
    results["directories that the start makes"] = None if got == (0, "") else got
    os.unlink(f"{host.dir}/engines/mon.so")
    got = host.run(*host.argv, "-t")
    results["engines"] = None if got[0] == 20 and "needs engine mon" in got[1] else got
    left = sorted(os.listdir(host.dir))
    results["side effects"] = None if left == ["corosync.conf", "engines"] else left
    return judge(results)


def unusable_state(args):
    """-t has the start's status for state that cannot be used; doctor checks hugepages."""
    results = {}
    for name, status in (("", 21), ("ringid_1", 21), ("starts_1", 21), ("shared_keys_1", 20),
                         ("ev_tracking", 20)):
        host = Host(args)
        host.write(extra=VOTES % "expected_votes_tracking: 1",
                   system={} if name else {"state_dir": f"{host.run_dir}/state"})
        path = f"{host.run_dir}/state/{name}".rstrip("/")
        os.makedirs(path)
        if not name:
            # A writable ring id file is not enough: it is replaced by a rename.
            subprocess.run(["sh", "-ec", "mount -t tmpfs none $0; touch $0/ringid_1 $1;"
                            "mount --bind $1 $0/ringid_1; mount -o remount,bind,ro $0",
                            path, f"{host.dir}/ringid"], check=True)
        got = [host.run(*host.argv, option) for option in ("-t", "-f")]
        if not name:
            subprocess.run(["umount", "-R", path], check=True)
        right = path in got[0][1] and all(s == status for s, _ in got)
        results[name or "read-only"] = None if right else got
    host.write(extra="ipc {\nhugepages: yes\n}\n")
    got = host.run(host.coronet, "doctor", "-n1", host.conf)[1]
    results["hugepages"] = None if re.search("hugepages: .* 32 MiB needed", got) else got
    return judge(results)


def reload_refuses(args):
    """A reload refuses what the next start would; -t leaves the running daemon alone."""
    host = Host(args)
    host.write(extra=VOTES % "two_node: Yes", totem={"transport": "UDPU # unicast"})
    cmapctl = ["corosync-cmapctl", "-g"]
    with host.daemon():
        for key, value in (("totem.transport", "(str) = udpu"), ("quorum.two_node", "(u8) = 1")):
            got = host.run(*cmapctl, key)[1]
            expect(got == f"{key} {value}\n", f"cmap has {got}")
        expect(host.run(*host.argv, "-t") == (0, ""), "-t fails beside the daemon")
        for extra, cause in ((VOTES % f"two_node: 1\n{DEVICE % ''}", "exclude each other"),
                             (LOG % "/nowhere/log", "/nowhere/log")):
            host.write(extra=extra)
            expect(host.run("corosync-cfgtool", "-R")[0] != 0, f"reloaded despite {cause}")
            got = host.run(*cmapctl, "config.reload_error_message")[1]
            expect(cause in got, f"config.reload_error_message: {got}")
        host.write(extra=VOTES % "two_node: 1")
        expect(host.run("corosync-cfgtool", "-R")[0] == 0, "a good file is refused")
        expect(host.run(*cmapctl, "config.reload_error_message")[0] != 0, "the error stays")
    return "two files refused, one taken"


def addresses(args):
    """-t, doctor and the log name each address that cannot work, and no other."""
    host = Host(args)
    hosts = f"{host.dir}/hosts"
    with open(hosts, "w", encoding="ascii") as f:
        f.write("127.0.0.1 localhost\n127.0.1.1 alpha\n10.77.0.2 beta\n")
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
    subprocess.run(["ip", "addr", "add", "fe80::1/64", "dev", "lo", "nodad"], check=True)
    own = "10.77.0.1"
    cases = [
        ({1: own, 2: "127.0.0.2", 3: "10.77.0.3"}, "node 2 is a loopback address"),
        ({1: own, 2: "10.77.0.2", 3: "beta"}, r"node 3 is the address of another .*node 2"),
        ({1: own, 2: "0.0.0.0"}, "unspecified"),
        ({1: own, 2: "239.1.1.1"}, "multicast"),
        ({1: own, 2: "255.255.255.255"}, "broadcast"),
        ({1: own, 2: "10.77.0.255"}, "broadcast address of a local network"),
        ({1: own, 2: "10.77.0.0"}, "is the address of a local network"),
        ({1: "fd00::1", 2: "::ffff:10.77.0.2"}, "IPv4-mapped"),
        ({1: "fe80::1", 2: "fe80::2"}, "no scope.*%eth0"),
        ({1: "fe80::1%lo", 2: "fe80::2"}, None),
        ({1: "127.0.0.1", 2: own}, None),
        (TWO, None),
        ({1: "alpha", 2: "beta"}, r'"alpha" \(127.0.1.1\) of node 1 is a loopback .*/etc/hosts'),
    ]
    results = {}
    for nodes, cause in cases:
        host.write(nodes)
        check = host.run(*host.argv, "-t")
        doctor = host.run(host.coronet, "doctor", "-n1", host.conf)
        if cause is None:
            right = check == (0, "") and "ring0_addr" not in doctor[1]
        else:
            right = (check[0] == 0 and re.search(rf"conf:\d+: .*{cause}", check[1]) and
                     doctor[0] == 2 and re.search(f"FIX .*{cause}", doctor[1]))
        results[str(nodes)] = None if right else (check, doctor)
    with host.daemon():
        pass
    results["log"] = None if re.search(f"MAIN.*{cause}", host.logged()) else host.logged()
    return judge(results)


def dscp(args):
    """Packets carry totem.ip_dscp, given as a name or a number."""
    host = Host(args)
    for family, nodes, written, want in (
            (socket.AF_INET, TWO, "ef", 46), (socket.AF_INET, TWO, "AF41", 34),
            (socket.AF_INET6, {1: "fd00::1", 2: "::1"}, "cs6", 48), (socket.AF_INET, TWO, 5, 5)):
        with socket.socket(family, socket.SOCK_DGRAM) as peer:
            peer.setsockopt(*((socket.IPPROTO_IP, socket.IP_RECVTOS) if family == socket.AF_INET
                              else (socket.IPPROTO_IPV6, socket.IPV6_RECVTCLASS)), 1)
            peer.bind((nodes[2], 5405))
            peer.settimeout(60)
            host.write(nodes, totem={"ip_dscp": written})
            with host.daemon():
                tos = int.from_bytes(peer.recvmsg(65536, 64)[1][0][2], sys.byteorder)
        expect(tos == want << 2, f"ip_dscp: {written} gives the TOS byte {tos:#x}")
    return "IPv4 and IPv6"


def state_directory(args):
    """STATE_DIRECTORY is used, and gets what the built-in directory holds."""
    host = Host(args)
    old, new = f"{host.run_dir}/state", f"{host.dir}/passed"

    def ring_id(folder, name="ringid_1"):
        with contextlib.suppress(FileNotFoundError), open(f"{folder}/{name}", "rb") as f:
            return int.from_bytes(f.read(), sys.byteorder)
        return 0

    host.write({1: "127.0.0.1"})
    os.makedirs(old)
    with open(f"{old}/ringid_1", "wb") as f:
        f.write((1 << 20).to_bytes(8, sys.byteorder))
    with host.daemon():
        status = host.run("corosync-cmapctl", "-s", "shared.colour", "str", "blue")
        expect(status[0] == 0, f"no shared key: {status}")
    before = ring_id(old)
    with host.daemon(STATE_DIRECTORY=f"{new}:{host.dir}/second"):
        vsrun.wait_for(lambda: ring_id(new) > before, 30, "no higher ring id in STATE_DIRECTORY")
        got = host.run("corosync-cmapctl", "-g", "shared.colour")[1]
        expect_safe("blue" in got, f"the shared key is lost: {got}")
    expect(ring_id(new, "starts_1") == 2, "the count of starts begins again")
    expect(ring_id(old) == before, "the built-in directory has changed")
    host.write({1: "127.0.0.1"}, system={"state_dir": f"{host.dir}/written"})
    with host.daemon(STATE_DIRECTORY=f"{host.dir}/unused"):
        vsrun.wait_for(lambda: ring_id(f"{host.dir}/written"), 30, "system.state_dir is not used")
    return "ring id and shared key carried over"


def unused_key(args):
    """A key that only authenticates is warned of, by -t and at the start, unless the file says
    that it wants no cipher."""
    host = Host(args)
    with open(f"{host.dir}/key", "wb") as f:
        f.write(os.urandom(256))
    warning = "there is a key but no crypto_cipher"
    for key, totem, warned, logged in (
            ("key", {"crypto_hash": "sha1"}, True, "none, crypto_hash sha1"),
            ("key", {"crypto_cipher": "none"}, False, "none, crypto_hash none"),
            ("key", {"secauth": "on"}, False, "aes256, crypto_hash sha256"),
            ("absent", {"secauth": "off"}, False, "none, crypto_hash none")):
        host.write(totem={"transport": "knet", "keyfile": f"{host.dir}/{key}", **totem})
        status, said = host.run(*host.argv, "-t")
        expect(status == 0 and (warning in said) == warned, f"-t with {totem}: {status}, {said}")
        with host.daemon():
            vsrun.wait_for(lambda text=logged: f"Encryption: crypto_cipher {text}" in host.logged(),
                           60, host.logged)
        expect((warning in host.logged()) == warned, f"with {totem}: {host.logged()}")
    with open(host.conf, "a", encoding="utf-8") as f:
        f.write("coronet {\n\tcrypto_gcm: yes\n}\n")
    status, said = host.run(*host.argv, "-t")
    expect(status == 0 and "crypto_gcm has no effect without a cipher" in said, said)


def piped_key(args):
    """The start waits for the key. A check and a reload open no pipe."""
    host = Host(args)
    totem = {"transport": "knet", "secauth": "on"}
    key = late_pipe(f"{host.dir}/key", os.urandom(128), os.urandom(128))
    host.write(totem={**totem, "keyfile": key})
    expect(host.run(*host.argv, "-t")[0] == 0, "-t refuses the pipe")
    with host.daemon():
        vsrun.wait_for(lambda: "ready to provide service" in host.logged(), 60, host.logged)
        expect(host.run("corosync-cfgtool", "-R")[0] == 0, "a reload fails")
        os.mkfifo(f"{host.dir}/unwritten")
        host.write(totem={**totem, "keyfile": f"{host.dir}/unwritten"})
        expect(host.run("corosync-cfgtool", "-R")[0] not in (0, None), "a reload takes a new pipe")
        said = host.run("corosync-cmapctl", "-g", "config.reload_error_message")[1]
        expect("only a start reads" in said, said)
    expect("Key change" not in host.logged(), host.logged())


def encryption_library(args):
    """IPsec-MB is not used if the file says so, or if the C library finds AVX unusable."""
    host = Host(args)
    with open(f"{host.dir}/key", "wb") as f:
        f.write(os.urandom(256))
    for extra, env in (("coronet {\ncrypto_ipsec_mb: no\n}\n", {}),
                       ("", {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-AVX,-AVX2,-AVX512F"})):
        host.write(totem={"transport": "knet", "keyfile": f"{host.dir}/key", "secauth": "on"},
                   extra=extra)
        with host.daemon(**env):
            vsrun.wait_for(lambda: "Encryption library:" in host.logged(), 60, host.logged)
        expect("Encryption library: OpenSSL." in host.logged(), f"{extra}{env}: {host.logged()}")


def escape_sequences(args):
    """Those in the names of nodes and of client processes do not reach a terminal."""
    host = Host(args)
    text = host.write().replace("name: node1", "name: node\x1b[2Jone")
    with open(host.conf, "w", encoding="utf-8") as f:
        f.write(text)
    client = f"{host.dir}/tool\x1b[2J"
    os.symlink(shutil.which("corosync-cmapctl"), client)
    host.env.update(host.preload)
    with host.daemon():
        for argv, shown in (([host.coronet, "status"], "node?[2Jone"),
                            ([client, "-m", "stats"], "tool?[2J")):
            vsrun.wait_for(lambda a=argv, s=shown: s in host.run(*a)[1], 60,
                           lambda a=argv: repr(host.run(*a)))
            expect("\x1b" not in host.run(*argv)[1], f"{argv!r} prints an escape sequence")


def name_and_pid_file(args):
    """Started as corosync, or by a unit with that alias, the daemon is found as Corosync is."""
    host = Host(args)
    host.write()
    alias, pid_file = f"{host.dir}/corosync.service", "/run/corosync.pid"

    def is_found(proc):
        found = [host.run(*argv)[1] for argv in (["pgrep", "-x", "corosync"],
                                                 ["pidof", "corosync"], ["cat", pid_file])]
        return [text == f"{proc.pid}\n" for text in found]

    with host.daemon(name="/usr/sbin/corosync") as proc:
        expect(all(is_found(proc)), f"by argv[0]: {is_found(proc)}")
        expect(os.path.exists(f"{host.run_dir}/coronetd.pid"), "coronetd.pid is missing")
    # pcs takes the first number for Corosync's version.
    said = subprocess.run(["corosync", "-v"], executable=host.argv[0], capture_output=True,
                          text=True, check=True).stdout
    expect(re.search(r"\d+\.\d+", said)[0] == "3.1", f"corosync -v: {said}")
    expect(not os.path.exists(pid_file), "the pid file outlives the daemon")
    with host.daemon("-l", f"{host.dir}/lock", CORONET_UNIT_ALIAS=alias) as proc:
        expect(not any(is_found(proc)), "renamed without the alias")
        expect(host.run("cat", f"{host.dir}/lock")[1] == f"{proc.pid}\n", "-l is not used")
    os.symlink("/lib/systemd/system/coronetd.service", alias)
    with host.daemon(CORONET_UNIT_ALIAS=alias) as proc:
        expect(all(is_found(proc)), f"by the alias: {is_found(proc)}")
    return "pgrep, pidof and the pid file"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    for command in ("ip link set lo up", "ip address add fd00::1/128 dev lo",
                    "ip link add eth0 type veth", "ip address add 10.77.0.1/24 dev eth0"):
        subprocess.run(command.split(), check=True)
    vsrun.parts(args, [
        ("one refusal", one_refusal), ("unusable state", unusable_state),
        ("reload", reload_refuses), ("addresses", addresses), ("DSCP", dscp),
        ("state directory", state_directory), ("unused key", unused_key),
        ("encryption library", encryption_library), ("piped key", piped_key),
        ("escape sequences", escape_sequences), ("name", name_and_pid_file)])


if __name__ == "__main__":
    main()
