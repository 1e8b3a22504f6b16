#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""One replica with certificates and an access file: who gets in, who is refused and how that is
logged, and the files as people save and replace them.

--full adds hostile names, and bad, saved and long files.
"""

import asyncio
import contextlib
import ctypes
import json
import pathlib
import re
import socket
import subprocess

import harness
import coronet
import pki
import vsrun
from certified import RULES, Certified
from chain import PATIENCE, PORT
from checks import expect, expect_equal, run_parts
from commands import Command
from late_pipe import late_pipe

UNLISTED = "not in the replica's access file"
HOSTILE = '<b x="1">\\ \'%s # é'


def refusals(g):
    """Each is clear at the client, and logged once with its address, however often it happens."""
    g.begin()
    cases = [
        (g.files(g.issue("gateway", days=(-2, -1))), "SECURITY", "has expired", '"gateway"'),
        (g.files(g.issue("gateway", issuer=pki.Certificate(g.dir, "root"))), "SECURITY",
         "is from no CA in", '"gateway"'),
        (g.files(g.issue("stranger")), "ACCESS", UNLISTED, '"stranger"'),
        (g.files(g.auditor), "ACCESS", "only reads", '"auditor"'),
        ({"key": g.keygen("wrong")}, "SECURITY", "key", "its pre-shared key is not in")]
    if g.full:
        cases += [
            (g.files(g.issue("gateway", days=(1, 2))), "SECURITY", "not valid yet", '"gateway"'),
            (g.files(g.own), "SECURITY", "clientAuth", '"replica"'),
            (g.files(g.gateway, ca=g.auditor.cert_file), "SECURITY", "is from no CA in",
             "it refuses the replica's certificate")]
    for settings, error, cause, _ in cases:
        g.refuses(f"CS_ERR_{error}", cause, **settings)
    for _, _, cause, logged in cases:
        g.logs("refused", ".200:", cause, logged)
    vsrun.wait_for(lambda: g.shown()[0]["service"]["refused"] >= 3 * len(cases), PATIENCE,
                   "refusals are not counted")
    expect(re.search(r"refused \d+ from \S+\.200:\d+: ", g.coronet(1, "groups").stdout),
           "coronet groups shows no refusal")
    expect(g.log().count("stranger") < 3, f"a line for each refusal: {g.log()}")
    g.connect(**g.files(g.auditor), read_only=1).close()


def pipes(g):
    """Certificates and keys come through named pipes that are written later."""
    def piped(name, path):
        with open(path, "rb") as f:
            return late_pipe(g.dir / f"{name}.pipe", f.read())

    g.begin(cert=piped("cert", g.own.cert_file), private_key=piped("key", g.own.key_file))
    files = {name: path and piped(f"client-{name}", path)
             for name, path in g.files(g.gateway).items()}
    g.connect(**files).works().close()


def posing(g):
    """A replica with a gateway's certificate gets no client, and a certificate that would pass as
    the replica's is no client's."""
    both = (pki.CLIENT, pki.SERVER)
    elsewhere = g.issue("gateway", usages=both, hosts=("gateway.test",))
    g.begin()
    g.connect(**g.files(elsewhere)).works().close()
    for usages in (both, ()):
        g.refuses("CS_ERR_ACCESS", "would pass as the replica's",
                  **g.files(g.issue("gateway", usages=usages, hosts=(g.ip(1),))))
    g.refuses("CS_ERR_ACCESS", "is a CA", **g.files(g.issue("gateway", is_ca=True)))
    g.logs(f"would pass as the replica's for {g.ip(1)};")
    g.logs("its certificate is a CA")
    for impostor, cause in ((elsewhere, "is not for this host"),
                            (g.issue(g.ip(1), usages=()), "is not for this host"),
                            (g.issue("gateway", hosts=(g.ip(1),)), "is not for servers")):
        g.begin(cert=impostor.cert_file, private_key=impostor.key_file)
        g.refuses("CS_ERR_SECURITY", cause, **g.files(g.gateway))


def identities(g):
    """apply() knows who a session is, also at its end and in a replay; no other can resume it."""
    longest = "n" * 64
    quoted = HOSTILE.replace("\\", "\\\\").replace('"', '\\"')
    g.begin(f'{RULES}write "{quoted}"\nwrite {longest}\n', who=g.dir / "who")
    first = g.connect(**g.files(g.gateway), name="orders").works()
    for other in (g.files(g.issue("other")), {}):
        g.refuses("CS_ERR_ACCESS", "another identity", name="orders", resume=1, **other)
    first.works()
    second = g.connect(**g.files(g.issue("gateway")), name="orders", resume=1).works()
    first.says("another client has resumed").close()
    clients = [second, g.connect(name="\x1b[2J").works(),
               *(g.connect(**g.files(g.issue(name))).works() for name in (HOSTILE, longest))]
    listed = g.sessions()[-4:]
    names = ["gateway", None, HOSTILE, longest]
    expect_equal("the identities", [row["identity"] for row in listed], names)
    text = g.admin(1, "sessions", "ledger")
    expect(re.fullmatch(r"[ -~\n]*", text) and '"\\x1b[2J"' in text and ".200:" in text, text)
    for row, client in zip(listed, clients):
        g.admin(1, "end-session", "ledger", str(row["session"]))
        client.says("CS_ERR_NOT_EXIST", "revoked").close()
    again = g.coronet(1, "replica", "end-session", "ledger", str(listed[0]["session"]))
    expect(again.returncode != 0 and "there is no session" in again.stderr, str(again))
    g.kill(1)
    for line in g.admin(1, "dump", g.directory(1)).splitlines():
        json.loads(line)
    g.cluster.run(1, [g.program, "-", "-", "0", "replay=1", f"dir={g.directory(1)}",
                      f"trace={g.dir}/replayed", f"who={g.dir}/who_replayed"])
    for path in ("who", "who_replayed"):
        lines = (g.dir / path).read_text().splitlines()
        for row, name in zip(listed, names):
            expect_equal(f"{path} of {name}",
                         {line for line in lines if line.startswith(f"{row['session']} ")},
                         {f"{row['session']} {cause} {name or ''}" for cause in (0, 4)})


def hosts(g):
    """A replica is known by a name or an IPv6 address in its subjectAltName, never by its common
    name. These clients run on the replica's host."""
    def outcome(address):
        settings = {**g.files(g.gateway), "to": f"{address}:{PORT}", "connect_ms": 1000 * PATIENCE}
        argv = [g.probe_program, *(f"{k}={v}" for k, v in settings.items() if v is not None)]
        return g.cluster.popen(1, argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               text=True).communicate(timeout=2 * PATIENCE)[0]

    for names, words in ((("localhost", "::1"), "success"), ((), "is not for this host")):
        own = g.issue("localhost", usages=(pki.SERVER,), hosts=names)
        g.begin(cert=own.cert_file, private_key=own.key_file)
        for address in ("localhost", "[::1]"):
            expect(words in (text := outcome(address)), f"{address} for {names}: {text}")
    g.logs("from [::1]:", "it refuses the replica's certificate")


def hostile_names(g):
    """None becomes a listed identity, and each stays text."""
    g.begin(f"{RULES}write {'n' * 64}\n")
    cases = [(("gateway\0x",), '"gateway\\x00x"'), (("n" * 65,), 'nnn"...'),
             (("gateway\n\x1b",), '"gateway\\x0a\\x1b"'), (("gateway", "other"), "not the only"),
             (("gateway\0",), '"gateway\\x00"'), ((), "is missing")]
    unlisted = [("Gateway", '"Gateway"'), ("gateway ", '"gateway "'),
                ("g\u0430teway", '"g\\xd0\\xb0teway"'),
                (HOSTILE, '"<b x=\\"1\\">\\\\ \'%s # \\xc3\\xa9"')]
    for names, _ in cases:
        g.refuses("CS_ERR_ACCESS", "exactly one common name", **g.files(g.issue(*names)))
    for name, _ in unlisted:
        g.refuses("CS_ERR_ACCESS", "access file", **g.files(g.issue(name)))
    g.connect(**g.files(g.issue(pki.der(pki.BMP_STRING, "gateway".encode("utf-16-be"))))).close()
    for _, logged in cases + unlisted:
        g.logs("refused", logged)
    for text in (g.coronet(1, "groups").stdout, g.log(),
                 *(line["text"] for line in g.shown()[0]["refusals"])):
        expect(re.fullmatch(r"[ -~\n]*", text), f"{text!r} is not plain text")


def access_changes(g):
    g.begin()
    writer, demoted = g.connect(**g.files(g.gateway)), g.connect(**g.files(g.issue("other")))
    reader = g.connect(**g.files(g.auditor), read_only=1)
    absent = g.connect(**g.files(g.issue("other")), name="absent")
    absent.process.kill()
    g.secret("access", "write gateway\nwrite other auditor\n")
    g.logs("The earlier rules stay in use", "line 2 has more than one name")
    g.warns("replica_access_file")
    demoted.works()
    g.secret("access", "write gateway\nread other\n")
    demoted.says("CS_ERR_NOT_EXIST", "revoked").close()
    reader.explains(UNLISTED)
    vsrun.wait_for(lambda: "other" not in [row["identity"] for row in g.sessions()], PATIENCE,
                   "the session without a connection stays")
    writer.works().close()
    reader.close()


def bad_files(g):
    """The replica keeps its certificate while a pair is half replaced, or the new one is bad."""
    def serves(holder):
        shown = subprocess.run(["openssl", "s_client", "-connect", g.addresses()], input="",
                               capture_output=True, text=True, check=False).stdout
        expect(holder.pem in shown, f"another certificate is in use: {shown}")

    new, expired = (g.issue("replica", usages=(pki.SERVER,), hosts=(g.ip(1),), days=days)
                    for days in ((-1, 1), (-2, -1)))
    g.begin(cert=g.secret("cert", g.own.chain), ca=g.secret("ca", g.ca.pem),
            private_key=g.secret("private", g.own.key_file.read_text()))
    for files, words, holder in (
            ({"cert": new.chain}, "does not belong to the private key", g.own),
            ({"private": new.key_file.read_text()}, "", new),
            ({"cert": expired.chain, "private": expired.key_file.read_text()}, "has expired", new),
            ({"cert": new.chain, "private": new.key_file.read_text(), "ca": g.ca.pem[:200]},
             "cut short", new)):
        for name, content in files.items():
            g.secret(name, content)
        g.warns("replica_certificate" if words else "none", words)
        serves(holder)
        g.connect(**g.files(g.gateway)).works().close()
    g.running.pop(1).close()  # so that a sanitizer reports what the readings have leaked
    g.begin(cert=expired.cert_file, private_key=expired.key_file)
    g.warns("replica_certificate", "has expired")
    g.refuses("CS_ERR_SECURITY", "the replica's certificate has expired", **g.files(g.gateway))
    for access in ("", "missing"):
        g.kill(1)
        g.secret("access", "")
        replica = g.launch(1, access=g.dir / (access or "access"))
        expect(replica.process.wait(PATIENCE) != 0, "it runs without rules")
        expect(("cannot be read" if access else "is empty") in g.errors(1), g.errors(1))
        g.begin()


def saved_files(g):
    """Chains, bundles and kinds of key; PEM files as people save them."""
    root = pki.Certificate(g.dir, "second root", key="rsa")
    middle = g.issue("middle", issuer=root, is_ca=True, key="p384")
    own = g.issue("replica", issuer=middle, key="rsa", usages=(pki.SERVER,), hosts=(g.ip(1),))
    bundle = g.secret("bundle", f"# two\n{g.ca.pem}\n{root.pem}")
    g.begin(cert=own.cert_file, private_key=own.key_file, ca=bundle, key=None, read_key=None)
    holder = g.issue("gateway", issuer=middle, key="p384")
    key = holder.key_file.read_text()

    def saved(**contents):
        return g.files(holder, **{"ca": bundle, **{name: g.secret(f"saved_{name}", content)
                                                   for name, content in contents.items()}})

    for good in ({}, {"ca": middle.pem}, {"cert": middle.pem + holder.pem},
                 {"cert": key + holder.chain, "private_key": holder.chain + key},
                 {"cert": "\ufeff" + holder.chain.replace("\n", "\r\n")},
                 {"private_key": pki.openssl("ec", "-in", holder.key_file)}):
        g.connect(**saved(**good)).works().close()
    g.connect(**g.files(g.issue("gateway", key="rsa"), ca=bundle)).works().close()
    locked = pki.openssl("pkey", "-in", holder.key_file, "-aes128", "-passout", "pass:secret")
    for bad, cause in (({"cert": holder.pem}, "without its intermediate"),
                       ({"cert": holder.der}, "convert DER"), ({"ca": key}, "has no block"),
                       ({"ca": root.pem + g.ca.pem[5:]}, "damaged"),
                       ({"ca": g.ca.pem.strip() + root.pem}, "damaged"),
                       ({"private_key": locked}, "has a password"),
                       ({"private_key": holder.pem}, "has no block")):
        g.refuses(cause, **saved(**bad))
    holder.key_file.chmod(0o644)
    g.refuses("CS_ERR_ACCESS", "open to all users", **saved())
    g.refuses("CS_ERR_INVALID_PARAM", "go together", **g.files(g.gateway, ca=None))
    g.refuses("CS_ERR_SECURITY", "only certificates")
    g.logs("takes only certificates")
    g.begin(cert=None, private_key=None, ca=None, access=None)
    g.refuses("CS_ERR_SECURITY", "takes no certificates", **g.files(g.gateway))
    g.logs("it has shown no pre-shared key")


def long_files(g):
    """OpenSSL takes seconds for thousands of certificates, which the replica's poll has not."""
    g.begin(ca=g.secret("ca", g.ca.pem * 500))
    g.secret("ca", g.ca.pem * 501)
    g.warns("replica_certificate", "has more than 500 certificates")
    g.refuses("CS_ERR_ACCESS", "has more than 10 certificates",
              **g.files(g.gateway, cert=g.secret("long", g.gateway.pem + g.ca.pem * 10)))
    subprocess.run(["openssl", "s_client", "-connect", g.addresses(), "-cert", g.gateway.cert_file,
                    "-key", g.gateway.key_file, "-cert_chain", g.secret("long", g.ca.pem * 150),
                    "-ign_eof"], input=b"", capture_output=True, check=False, timeout=PATIENCE)
    g.logs("no usable certificate", "excessive message size")


def import_library(g):
    """By their sonames, the Python package then gets the build's libraries."""
    for library in ("common/libcorosync_common.so.4", "coronet/libcoronet.so.1"):
        ctypes.CDLL(f"{g.build}/ipc-shm/lib/{library}")


def python(g):
    async def call(settings):
        async with coronet.AsyncClient(g.addresses(), **settings) as client:
            return await client.call(b"8 bytes.")

    def settings_of(holder):
        return {"cert_file": holder.cert_file, "private_key_file": holder.key_file,
                "ca_file": g.ca.cert_file, "connect_timeout": PATIENCE}

    import_library(g)
    g.begin()
    with coronet.Client(g.addresses(), session_timeout=PATIENCE,
                        **settings_of(g.gateway)) as client:
        expect(client.call(b"8 bytes.") and asyncio.run(call(settings_of(g.gateway))), "no reply")
    revoked = g.connect(**g.files(g.gateway))
    session = g.sessions()[-1]["session"]
    g.admin(1, "end-session", "ledger", str(session))
    revoked.close()
    with coronet.Client(g.addresses(), read_only=True, **settings_of(g.auditor)) as client:
        end = next(write for write in client.follow() if write.cause and write.session == session)
        expect_equal("the end's cause", end.cause, coronet.Cause.REVOKED)
    try:
        asyncio.run(call(settings_of(g.auditor)))
        expect(False, "a reader has written")
    except coronet.AccessDenied as error:
        expect("only reads" in str(error), str(error))


def mirror_and_dump(g):
    g.begin()
    g.connect(**g.files(g.gateway)).works().close()
    auditor = ("--cert", g.auditor.cert_file, "--private-key", g.auditor.key_file, "--ca",
               g.ca.cert_file)
    Command(g, "mirror", g.dir / "mirror", "--once", credentials=auditor).ends(0)
    Command(g, "dump", "--follow", credentials=auditor).says("session_end").kill()


def removed_followers(g):
    """Each says why, and ends by itself."""
    import_library(g)
    g.begin()
    g.connect(**g.files(g.gateway)).works().close()
    files = g.files(g.auditor)
    options = ("--cert", files["cert"], "--private-key", files["private_key"], "--ca", files["ca"])
    commands = [Command(g, "mirror", g.dir / "removed", credentials=options),
                Command(g, "dump", "--follow", credentials=options)]
    probe = g.connect(**files, read_only=1, timeout_ms=3000)
    probe.ask("follow")
    outcome = "the stream ends in silence"
    with contextlib.suppress(coronet.AccessDenied), coronet.Client(  # close() may raise it too
            g.addresses(), read_only=True, session_timeout=3, connect_timeout=PATIENCE,
            cert_file=files["cert"], private_key_file=files["private_key"],
            ca_file=files["ca"]) as client:
        writes = client.follow()
        next(writes)
        vsrun.wait_for(lambda: [r.get("service", {}).get("followers") for r in g.shown()] == [4],
                       PATIENCE, lambda: str(g.shown()))
        g.secret("access", "write gateway\n")
        try:
            list(writes)
        except coronet.AccessDenied as error:
            outcome = str(error)
    expect(UNLISTED in outcome, outcome)
    while "CS_ERR" not in (line := probe.next_line("its end")):
        pass
    expect("CS_ERR_ACCESS" in line and UNLISTED in line, line)
    probe.close()
    for command in commands:
        command.ends(2, UNLISTED)


def many_sessions(g):
    """More than one page of the list; and a connection that never speaks is logged too."""
    import_library(g)
    g.begin()
    with socket.create_connection((g.ip(1), PORT)):
        clients = [coronet.Client(g.addresses(), key_file=g.key, name=f"many{i}",
                                  session_timeout=PATIENCE).__enter__() for i in range(260)]
        expect_equal("the list", [row["session"] for row in g.sessions()
                                  if (row["name"] or "").startswith("many")],
                     [client.status().session for client in clients])
        for client in clients:
            client.close()
        g.logs(".200:", "has not greeted in time")


def manual(g):
    """The commands of the manual, as they stand, with the hosts of this test."""
    page = pathlib.Path(harness.ROOT, "docs", "service-security.md").read_text()
    blocks = re.findall(r"```sh\n(.*?)```", page, re.DOTALL)
    folder = g.dir / "manual"
    folder.mkdir()
    subprocess.run(["sh", "-e"], input="".join(blocks).replace("10.0.0.1", g.ip(1)), cwd=folder,
                   text=True, capture_output=True, check=True)
    g.begin(cert=folder / "replica1.pem", private_key=folder / "replica1.key", ca=folder / "ca.pem",
            access=folder / "access")
    g.connect(key=None, cert=folder / "gateway-1.pem", private_key=folder / "gateway-1.key",
              ca=folder / "ca.pem").works().close()


def main():
    args = vsrun.arguments(__doc__)
    parts = [refusals, pipes, posing, identities, access_changes, python, mirror_and_dump, manual]
    if args.full:
        parts += [hosts, hostile_names, bad_files, saved_files, long_files, removed_followers,
                  many_sessions]
    if vsrun.sanitized(args.build):  # this interpreter cannot load the build's libraries
        parts = [part for part in parts if part not in (python, removed_followers, many_sessions)]
    with Certified(args) as g:
        run_parts([(part.__name__, lambda part=part: part(g)) for part in parts], args.only)


if __name__ == "__main__":
    main()
