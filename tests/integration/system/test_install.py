#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What is installed is complete: the daemon finds its engines, programs and engines build against
the installed headers, the bench finds its library, and nothing lands where Corosync's packages have
theirs.

The build is installed into a directory that is then mounted over the build's prefix, so that every
path is the real one.
"""

import os
import pathlib
import re
import shutil
import subprocess
import time

import harness
import isolate
import netns
import vsrun
from checks import expect
from installed import ETC, LOCAL, PACEMAKER, Tree, make_host, run

ROOT = harness.ROOT
# Of these names Corosync's packages install some in the same folders.
CLASHING = re.compile(r"/lib(cpg|corosync_common|cmap|quorum|votequorum|cfg|sam)\.so"
                      r"|/corosync/[a-z]+\.h$|/(lib[a-z]+|corosync)\.pc$"
                      r"|/corosync-[a-z]+(\.8)?$")
SYSTEMD = "/lib/systemd/systemd"
BOOT = ETC + "/multi-user.target.wants"
UNIT = "lib/systemd/system/coronetd.service"  # below the prefix

# A program that has its handles in a table of Corosync's, by the header that brings it.
HANDLES = r"""
#include <corosync/cmap.h>
DECLARE_HDB_DATABASE(table, NULL);
int main(void)
{
	hdb_handle_t h = 0;
	void *there = NULL;
	struct hdb_handle_database *all = &table;
	if (hdb_handle_create(all, 8, &h) != 0 || hdb_handle_get(all, h, &there) != 0) {
		return 1;
	}
	hdb_handle_put(all, h);
	return there == NULL || hdb_handle_destroy(all, h) != 0;
}
"""


def files(tree):
    """Everything that must be there is, and is apart from Corosync's."""
    wanted = list(tree.bin.values())
    wanted.append(os.path.join(os.path.dirname(tree.bin["coronetd"]), "coronet-watch"))
    wanted += [os.path.join(tree.lib, f) for f in ("libcpg.so.4", "libcorosync_common.so.4",
                                                   "engines/cpg.so", "pkgconfig/libcpg.pc",
                                                   "pkgconfig/corosync.pc",
                                                   "pkgconfig/coronet-engine.pc")]
    wanted += [os.path.join(tree.man, f) for f in ("man8/coronetd.8", "man8/coronet.8",
                                                   "man1/coronet-bench.1", "man3/libsam.3",
                                                   "man3/libcorosync_common.3",
                                                   "man5/coronet.conf.5",
                                                   "man7/coronet_libraries.7")]
    wanted += [os.path.join(tree.prefix, "share/bash-completion/completions", name)
               for name in tree.bin]
    missing = [f for f in wanted if not os.path.exists(f)]
    if missing:
        raise vsrun.Failed(f"not installed: {missing}")
    if tree.lib not in run(["env", "-i", "ldd", tree.tools + "/corosync-quorumtool"]):
        raise vsrun.Failed("corosync-quorumtool does not find the installed libraries")
    version = run([tree.bin["coronetd"], "--version"])
    for module in (f for f in tree.files if "/coronet/transports/" in f):
        if f": {module}\n" not in version:
            raise vsrun.Failed(f"the daemon does not load {module}:\n{version}")
    if "transport dpdk: yes" in version:
        key, conf = (pathlib.Path(isolate.directory(), name) for name in ("key", "dpdk.conf"))
        key.write_bytes(os.urandom(256))
        example = pathlib.Path(tree.examples, "dpdk.conf").read_text(encoding="utf-8")
        conf.write_text(example.replace("/etc/corosync/authkey", str(key)), encoding="utf-8")
        run([tree.bin["coronet"], "conf", "check", "-n", "1", str(conf)])
    astray = [f for f in tree.files if not f.startswith(tree.prefix + "/")]
    clash = [f for f in tree.files if CLASHING.search(f) and "/coronet/" not in f]
    if astray or clash:
        raise vsrun.Failed(f"outside the prefix: {astray}; in Corosync's place: {clash}")


def function_pages(tree):
    """`man NAME` finds every function of libcoronet and libcoronet-node."""
    for library in ("libcoronet.so", "libcoronet-node.so"):
        symbols = run(["nm", "-D", "--defined-only", os.path.join(tree.lib, library)])
        names = re.findall(r" T (coronet_\w+)", symbols)
        expect(names, f"{library} has no functions")
        for name in names:
            path = os.path.join(tree.man, "man3", f"{name}.3")
            expect(os.path.exists(path), f"{name}() has no manual page")
            with open(path, encoding="utf-8") as f:
                link = re.fullmatch(r"\.so (\S+)\s*", f.read())
            page = os.path.join(tree.man, link[1]) if link else path
            with open(page, encoding="utf-8") as f:
                expect(f".It Fn {name}\n" in f.read(), f"{page} does not describe {name}()")


def build_engine(tree, folder):
    """The example of an engine, built outside the tree as its first lines say, into the engine
    directory."""
    where = tree.pkg_config("--variable=enginedir", "coronet-engine")[0]
    run(["cc", "-std=gnu17", "-shared", "-fPIC", "-fvisibility=hidden",
         *tree.pkg_config("--cflags", "coronet-engine"), os.path.join(tree.examples, "notice.c"),
         "-o", os.path.join(where, "notice.so")], cwd=folder)


def notices(tree):
    """That engine on a ring: what one node writes all show, those that join later too, until it
    has left."""
    kind = netns.Coronet(tree.bin["coronetd"], tree.lib)
    with netns.Cluster({1: kind, 2: kind, 3: kind}, totem=vsrun.QUICK) as cluster:
        def now(node):
            out = cluster.run(node, ["corosync-cmapctl", "runtime.notice."], check=False).stdout
            return dict(re.findall(r"^runtime\.notice\.(\d+) \(str\) = (.*)$", out, re.M))

        def shown(wanted, *nodes):
            vsrun.wait_for(lambda: all(now(n) == wanted for n in nodes), 60,
                           lambda: f"not {wanted}, but {[now(n) for n in nodes]}")

        cluster.start(1, 2)
        cluster.wait_ring([1, 2])
        cluster.run(1, ["corosync-cmapctl", "-s", "notice.text", "str", "open all day"])
        shown({"1": "open all day"}, 1, 2)
        cluster.start(3)
        cluster.wait_ring([1, 2, 3])
        cluster.run(3, ["corosync-cmapctl", "-s", "notice.text", "str", "new here"])
        shown({"1": "open all day", "3": "new here"}, 1, 2, 3)
        cluster.run(3, ["corosync-cmapctl", "-d", "notice.text"])
        shown({"1": "open all day"}, 1, 2, 3)
        cluster.kill(1)
        cluster.wait_ring([2, 3])
        shown({}, 2, 3)


def build_program(tree, folder):
    """A client, by pkg-config's words alone. Returns its path."""
    out = os.path.join(folder, "hello")
    run(["cc", os.path.join(ROOT, "apps", "examples", "hello_cpg.c"), "-o", out,
         *tree.pkg_config("--cflags", "--libs", "libcpg")], cwd=folder)
    return out


def build_examples(tree, folder):
    """The installed examples that have a command in their first lines build by that command."""
    work = shutil.copytree(tree.examples, os.path.join(folder, "examples"))
    env = {**os.environ, "PKG_CONFIG_PATH": os.path.join(tree.lib, "pkgconfig"),
           "LD_LIBRARY_PATH": tree.lib}
    for name in ("text_log", "order_book", "block_store"):
        with open(os.path.join(work, name + ".c"), encoding="utf-8") as f:
            command = re.search(r"^ \* +(cc .*)$", f.read(), re.M)[1]
        run(["sh", "-c", command + " -Wall -Wextra -Werror"], cwd=work, env=env)
        usage = subprocess.run([os.path.join(work, name)], env=env, capture_output=True, text=True,
                               check=False)
        if usage.returncode != 2 or "usage: " + name not in usage.stderr:
            raise vsrun.Failed(f"{name}, built outside the tree, does not start: {usage}")


def embedded_node(tree, folder, conf, env):
    """An application links by pkg-config alone, and the library finds the installed engines."""
    out = os.path.join(folder, "embedded_node")
    run(["cc", os.path.join(harness.FOLDER, "programs", "embedded_node.c"), "-o", out,
         *tree.pkg_config("--cflags", "--libs", "libcoronet-node")], cwd=folder)
    run([tree.bin["coronet-bench"], "suite", "--help"])
    if "not found" in run(["env", "-i", "ldd", tree.tools + "/bench-suite/durable-writes"]):
        raise vsrun.Failed("the suite's durable-writes does not find its libraries")
    run([tree.bin["coronet-bench"], "latency", "-n", "100", "--warmup", "0", "--api=embedded",
         "--config", conf], env=env)


def check_libraries(root, tree, ours):
    """Whether Corosync's programs on that host load our libraries, whatever their environment."""
    text = run(["chroot", root, "env", "-i", "ldd", "/usr/sbin/corosync-quorumtool"])
    found = re.findall(r"lib(?:cmap|cfg|quorum|votequorum|corosync_common)\.so\S* => (\S+)/", text)
    if len(found) != 5 or any((folder == tree.lib) != ours for folder in found):
        raise vsrun.Failed(f"libraries {'not ' if ours else ''}from {tree.lib}:\n{text}")


def loaded(root, service):
    """The units that systemd loads to start a service on that host: {name: lines}. It starts
    nothing, and does this for ordinary users only."""
    for path in (ETC, "/usr/local"):
        run(["mount", "--bind", root + path, path])
    try:
        text = run(["unshare", "--user", "--map-user=65534", "env", "-i", "XDG_RUNTIME_DIR=/tmp",
                    SYSTEMD, "--test", "--system", "--no-pager", f"--unit={service}"])
    finally:
        run(["umount", ETC, "/usr/local"])
    units = re.split(r"^\t-> Unit (.*):$", text, flags=re.MULTILINE)
    return {name: [line.strip() for line in lines.splitlines()]
            for name, lines in zip(units[1::2], units[2::2])}


def check_loaded(root):
    """Pacemaker's unit wants corosync.service, and gets coronetd."""
    units = loaded(root, "pacemaker.service")
    daemon, pacemaker = units.get("coronetd.service", []), units.get("pacemaker.service", [])
    wanted = [(daemon, "Unit Load State: loaded"), (daemon, "Alias: corosync.service"),
              (daemon, "Action: coronetd.service -> start"),
              (pacemaker, "Requires: coronetd.service (origin-file)")]
    missing = [line for lines, line in wanted if line not in lines]
    if missing or "corosync.service" in units:
        raise vsrun.Failed(f"systemd does not see {missing} in {daemon} and {pacemaker}")


def links(root):
    """What leads systemd to other units than their packages do: {name: target}."""
    paths = [os.path.join(d, f) for top in (ETC, LOCAL) for d, _, names in os.walk(root + top)
             for f in names]
    return {path[len(root):]: os.readlink(path) for path in paths if os.path.islink(path)}


def far_prefix(tree, folder):
    """The command of a build whose prefix systemd does not search: the names are the same."""
    root, units = os.path.join(folder, "far"), os.path.join(folder, "opt", "units")
    source, exe = os.path.join(folder, "enable.c"), os.path.join(folder, "enable")
    for path in (units, root + units):  # seen from this host, and from that one
        os.makedirs(path)
        shutil.copy(os.path.join(tree.prefix, UNIT), path)
    with open(source, "w", encoding="ascii") as f:
        f.write('#include "apps/coronet/cmd.h"\n#include <string.h>\n'
                "int main(int n, char **v)\n{\n\treturn strcmp(v[1], \"enable\") == 0 ? "
                "cn_cmd_enable(n - 1, v + 1) : cn_cmd_disable(n - 1, v + 1);\n}\n")
    run(["cc", "-std=gnu17", "-D_GNU_SOURCE", "-I", ROOT, f'-DCN_UNIT_DIR="{units}"',
         f'-DCN_SHARE_DIR="{tree.prefix}/share/coronet"', source,
         os.path.join(ROOT, "controlplane", "storage", "durable_file.c"),
         os.path.join(ROOT, "apps", "coronet", "args.c"),
         os.path.join(ROOT, "apps", "coronet", "setup", "cmd_enable.c"), "-o", exe])
    run([exe, "enable", "--root", root])
    os.makedirs(root + ETC, exist_ok=True)
    if os.access(SYSTEMD, os.X_OK) and os.path.exists(PACEMAKER):
        check_loaded(root)
    check_systemctl(root, links(root), os.path.join(units, "coronetd.service"))
    run([exe, "disable", "--root", root])
    if links(root):
        raise vsrun.Failed(f"coronet disable leaves {links(root)}")


def build_handles(tree, folder):
    """What programs find by the name of the whole engine, and what comes with libcmap's header."""
    out = os.path.join(folder, "handles")
    run(["cc", "-x", "c", "-", "-o", out, *tree.pkg_config("--cflags", "--libs", "corosync")],
        cwd=folder, input=HANDLES)
    run([out])
    for name in ("corosysconfdir", "logdir"):
        if not tree.pkg_config(f"--variable={name}", "corosync"):
            raise vsrun.Failed(f"corosync.pc does not say {name}")


def check_systemctl(root, enabled, unit):
    """`systemctl enable` and `disable` take both names, and change only what starts with the
    host."""
    for on, off in (("coronetd", "corosync"), ("corosync", "coronetd")):
        for verb, name, boots in (("enable", on, True), ("enable", off, True),
                                  ("disable", off, False), ("enable", on, True),
                                  ("disable", on, False)):
            run(["systemctl", "--root", root, verb, name])
            now = links(root)
            now.pop(f"{ETC}/coronetd.service", None)  # systemctl's own, to a unit far away
            if now.pop(f"{BOOT}/coronetd.service", None) != (unit if boots else None) or \
                    now != enabled:
                raise vsrun.Failed(f"systemctl {verb} {name} leaves {links(root)}")


def check_refused(coronet, root):
    """An administrator's own unit of that name stays, and nothing else is made."""
    before = links(root)
    with open(f"{root}{ETC}/corosync.service", "w", encoding="ascii"):
        pass
    refused = subprocess.run([coronet, "enable", "--root", root], capture_output=True, text=True,
                             check=False)
    if refused.returncode != 2 or "was not created by coronet enable" not in refused.stderr:
        raise vsrun.Failed(f"enable over another's unit: {refused}")
    if links(root) != before:
        raise vsrun.Failed(f"an enable that was refused leaves {links(root)}")


def check_unit(tree, unit):
    """The unit suits the daemon, and systemd."""
    with open(unit, encoding="utf-8") as f:
        text = f.read()
    if tree.bin["coronetd"] not in text:
        raise vsrun.Failed(f"{unit} does not name the daemon:\n{text}")
    if shutil.which("systemd-analyze"):
        said = subprocess.run(["systemd-analyze", "verify", "--man=no", unit], text=True,
                              capture_output=True, check=False)
        if "coronetd.service:" in said.stderr:
            raise vsrun.Failed(f"systemd-analyze: {said.stderr}")


def switch(tree, folder):
    """`coronet enable` and `disable`: links that systemd and the dynamic linker follow, made once
    and taken back."""
    root = os.path.join(folder, "host")
    make_host(tree, root)
    unit = os.path.join(tree.prefix, UNIT)
    coronet = tree.bin["coronet"]
    check_unit(tree, unit)
    # Corosync starts with the host, and an earlier version of ours has left links.
    corosync = {f"{BOOT}/corosync.service": "/lib/systemd/system/corosync.service"}
    old = {f"{ETC}/dlm.service.d/coronet.conf": f"{tree.prefix}/share/coronet/systemd/coronet.conf",
           f"{ETC}/corosync.service": unit}
    alias = {f"{LOCAL}/corosync.service": unit}
    for name, target in {**corosync, **old}.items():
        os.makedirs(os.path.dirname(root + name), exist_ok=True)
        os.symlink(target, root + name)
    for _ in range(2):
        run([coronet, "enable", "--root", root])
        if links(root) != {**alias, f"{BOOT}/coronetd.service": unit}:
            raise vsrun.Failed(f"coronet enable makes {links(root)}")
        check_libraries(root, tree, ours=True)
    if os.access(SYSTEMD, os.X_OK) and os.path.exists(PACEMAKER):
        check_loaded(root)
    check_systemctl(root, alias, unit)
    run(["systemctl", "--root", root, "enable", "corosync"])
    for _ in range(2):
        run([coronet, "disable", "--root", root])
        if links(root) != corosync:
            raise vsrun.Failed(f"coronet disable leaves {links(root)}")
        check_libraries(root, tree, ours=False)
    check_refused(coronet, root)


def alone(tree, folder):
    """On a host without Corosync the daemon goes on starting with the host."""
    root = os.path.join(folder, "alone")
    boot = {f"{BOOT}/coronetd.service": os.path.join(tree.prefix, UNIT)}
    os.makedirs(root + BOOT)
    os.symlink(boot[f"{BOOT}/coronetd.service"], f"{root}{BOOT}/coronetd.service")
    for word in ("enable", "disable"):
        run([tree.bin["coronet"], word, "--root", root])
    if links(root) != boot:
        raise vsrun.Failed(f"coronet disable leaves {links(root)} without Corosync")


def install(args):
    if vsrun.sanitized(args.build):
        raise vsrun.NotRun("sanitized libraries do not stand alone")
    folder = isolate.directory()
    tree = Tree(args.build)
    files(tree)
    function_pages(tree)
    switch(tree, folder)
    alone(tree, folder)
    far_prefix(tree, folder)
    build_engine(tree, folder)
    hello = build_program(tree, folder)
    build_examples(tree, folder)
    build_handles(tree, folder)
    run(["ip", "link", "set", "lo", "up"])
    conf = os.path.join(folder, "corosync.conf")
    with open(conf, "w", encoding="ascii") as f:
        f.write(netns.conf_text({1: "127.0.0.1"}, system={"state_dir": folder}))
    env = {k: v for k, v in os.environ.items() if k != "LD_LIBRARY_PATH"}
    env["CORONET_RUNTIME_DIR"] = os.path.join(folder, "run")
    log = os.path.join(folder, "daemon.log")
    with open(log, "w", encoding="utf-8") as f:
        daemon = subprocess.Popen([tree.bin["coronetd"], "-f", "-c", conf], env=env, stderr=f,
                                  stdout=f)
    until = time.monotonic() + 60
    while "ready to provide service" not in pathlib.Path(log).read_text(encoding="utf-8"):
        if time.monotonic() > until or daemon.poll() is not None:
            break
        time.sleep(0.05)
    try:
        said = run([tree.bin["coronet-bench"], "throughput", "-n", "1000", "-d", "10"], env=env)
        said += run([hello, "installed"], env={**env, "LD_LIBRARY_PATH": tree.lib},
                    stdin=subprocess.DEVNULL)
        said += run([tree.bin["coronet"], "status"], env=env)
        engines = run([tree.bin["coronet"], "engines"], env=env)
        for engine in ("cpg (service 2, data plane)", "cmap (service 0, control plane)",
                       "cfg (service 1, control plane)", "notice (service 20, control plane)"):
            if engine not in engines:
                raise vsrun.Failed(f"coronet engines does not list {engine}:\n{engines}")
    except vsrun.Failed as e:
        with open(log, encoding="utf-8") as f:
            raise vsrun.Failed(f"{e}\nthe daemon's log:\n{f.read()}") from e
    finally:
        daemon.terminate()
        status = daemon.wait(60)
    with open(log, encoding="utf-8") as f:
        text = f.read()
    for what in ("verdict: +good", "says installed"):
        if not re.search(what, said):
            raise vsrun.Failed(f"no {what!r}: {said}\n{text}")
    if status != 0:
        raise vsrun.Failed(f"the daemon ended with {status}: {text}")
    embedded_node(tree, folder, conf, env)
    notices(tree)
    return f"{len(tree.files)} files"


def main():
    args = vsrun.arguments(__doc__)
    vsrun.parts(args, [("installed below its prefix", install)])


if __name__ == "__main__":
    main()
