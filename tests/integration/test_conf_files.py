#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Configuration files as tools write them and as people type them, read by `coronet conf`."""

import os
import re
import subprocess

import harness  # noqa: F401
import isolate
import vsrun
from conf_host import judge

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
CORPUS = os.path.join(ROOT, "tests", "fuzz", "corpus", "conf")
with open(os.path.join(ROOT, "tests", "data", "conf", "udpu.conf"), encoding="utf-8") as example:
    EXAMPLE = example.read()
CLEAN = EXAMPLE.replace("votequorum\n", "votequorum\n\twait_for_all: 1\n")


def conf(args, verb, data=None, path=None):
    """Status, output and messages of `coronet conf` for a text, or bytes, or a path."""
    if path is None:
        path = os.path.join(isolate.directory(), "corosync.conf")
        with open(path, "wb") as f:
            f.write(data if isinstance(data, bytes) else data.encode())
    # With strict checks, AddressSanitizer measures the rest of a long file at each word.
    lenient = ":strict_string_checks=0" if len(data or "") > 100000 else ""
    env = {**os.environ, "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + lenient}
    done = subprocess.run([os.path.join(args.build, "apps/coronet/coronet"), "conf", verb, "-n",
                           "1", path], capture_output=True, text=True, errors="replace",
                          env=env, timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


def sub(pattern, replacement):
    """The clean file with a change, which must apply."""
    text, n = re.subn(pattern, replacement, CLEAN, flags=re.M)
    assert n > 0, pattern
    return text


def totem(line):
    """The clean file with another line in its totem section, as line 4."""
    return sub(r"^\tversion: 2\n", f"\\g<0>\t{line}\n")


def unless(result, status, pattern):
    """None if the status is that and the messages are one line that matches; else the result."""
    right = result[0] == status and re.search(pattern, result[2]) and result[2].count("\n") == 1
    return None if right else (result[0], result[2])


def same_result(args):
    """Forms that Corosync refuses, or reads as meant, give the clean result and no message."""
    strict = r"^(\t+(?:version|transport|token|nodeid|ring0_addr|provider|to_syslog)): (.*)"
    variants = {
        "CRLF": CLEAN.replace("\n", "\r\n"),
        "CR": CLEAN.replace("\n", "\r"),
        "CR CR LF": CLEAN.replace("\n", "\r\r\n"),
        "no final newline": CLEAN.rstrip(),
        "end-of-file mark": CLEAN + "\x1a",
        "brace on the next line": sub(r" \{$", "\n{"),
        "colon, comment, then the brace": sub(r" \{$", ": # here\n\n# it comes\n  {"),
        "comments after braces": sub(r"[{}]$", r"\g<0> # end: {x}"),
        "one line a node": sub(r"\n\t\t|\n\t(?=\})", " "),
        "one line a node, semicolons": sub(r"\n\t\t(.*)", r" \1;"),
        "one line": re.sub(r"\s+", " ", sub(r"#.*", "")),
        "no blanks": sub(r": | (?=\{)", lambda m: m[0].strip()),
        "no-break spaces": sub(r"[ \t]", "\u00a0"),
        "no-break spaces after colons": sub(r": ", ":\u00a0"),
        "no-break spaces in Latin-1": sub(r"[ \t]", "\u00a0").encode("latin-1"),
        "zero-width spaces": sub(r"$", "\u200b"),
        "other spaces": sub(r"\t", "\u2003\u202f\u3000\f"),
        "upper case": sub(r"^.*", lambda m: m[0].split(":")[0].upper() + "".join(
            m[0].partition(":")[1:])),
        "capitals, and a comment": "# totem, version 2\n" + sub("^totem", "Totem"),
        "capitals, and a longer name": sub("version: 2", "Version: 2\nip_version: ipv6-4"),
        "upper-case values": sub(strict, lambda m: f"{m[1]}: {m[2].upper()}"),
        "trailing comments": sub(strict, r"\1: \2   # was 3"),
        "quotes": sub(strict, r'\1: "\2"'),
        "typographic quotes": sub(strict, "\\1: \u201c\\2\u201d"),
        "semicolons": sub(strict, r"\1: \2;"),
        "other comment marks": sub(r"#", "//") + "; the end: here\n",
        "secauth: No": totem("secauth: No # for now"),
    }
    for word in ("Yes", "true", "ON", "1"):
        variants[word] = sub(r"(to_syslog|wait_for_all): .*", rf"\1: {word}")
    for encoding in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"):
        variants[encoding] = CLEAN.encode(encoding)
        variants[encoding + " with a mark"] = ("\ufeff" + variants["CRLF"]).encode(encoding)
        variants[encoding + " with emoji"] = ("# \U0001f451 \U0001f451\n" + CLEAN).encode(encoding)
    clean = conf(args, "print", CLEAN)
    if clean[0] != 0 or clean[2] or "totem.transport: udpu\n" not in clean[1]:
        raise vsrun.Failed(f"the clean file gives {clean}")
    results = {name: conf(args, "print", data) for name, data in variants.items()}
    return judge({name: None if r == clean else (r[0], r[2]) for name, r in results.items()})


def corosync_reading(args):
    """Where Corosync accepts a line and reads it otherwise, that holds, with a warning."""
    cases = [
        (sub("example$", "example # prod"), "cluster_name: example # prod\n", r":4: .*comment"),
        (sub("example$", '"example"'), 'cluster_name: "example"\n', r":4: .*quotation mark"),
        (sub("example$", "example;"), "cluster_name: example;\n", r":4: .*semicolon"),
        (sub("node2$", "node2\u00a0"), "name: node2\u00a0\n", r"invisible character U\+00A0"),
        (totem("clear_node_high_bit: on"), "clear_node_high_bit: no\n",
         r':4: .*default "no".*"clear_node_high_bit: yes"'),
        (totem("clear_node_high_bit: yes # safe"), "clear_node_high_bit: no\n",
         r'default "no".*comment'),
        (totem("block_unlisted_ips: No"), "block_unlisted_ips: yes\n", r'default "yes"'),
        (sub("token: 1000", "TOKEN: 1000"), "token: 3650 ms\n", r'case-sensitive.*"token"'),
        (sub("^logging", "Logging"), "to_syslog: yes\n", r'case-sensitive.*"logging"'),
        (totem("interface {\nringnumber: 1\nmcastport: 5407\n}"), "0.mcastport: 5407\n",
         r"ringnumber is 1.*link 0"),
    ]
    results = {}
    for text, value, warning in cases:
        result = conf(args, "print", text)
        results[warning] = unless(result, 0, warning) if value in result[1] else f"no {value}"
    return judge(results)


def refusals(args):
    """What cannot be read is refused with its line and its cause."""
    cases = [
        (sub("token: ", "token = "), r':7: "=" .*colon'),
        (sub("token: ", "token\uff1a"), r":7: .*U\+FF1A"),
        (totem("ip_version: ipv4\u20136"), r":4: .*U\+2013"),
        (sub(r"node3\n(.*)\n\t\}", r"node3\n\1 }"), r":24: the closing brace is .* the value"),
        (CLEAN.rstrip()[:-1], r"section of line 33: a closing brace is missing"),
        (CLEAN.encode("utf-16")[:-1], r"UTF-16.*save the file as UTF-8"),
        (("# \ud83d\n" + CLEAN).encode("utf-16", "surrogatepass"), r"nor valid UTF-16"),
        ("# nothing\n", r"the file is empty"),
        (CLEAN + "uidgid {\ngid: root#ops\n}\n", r'"root#ops"'),
        (totem("ip_dscp: 64"), r":4: .*0 to 63.*af11"),
    ]
    results = {why: unless(conf(args, "check", text), 8, why) for text, why in cases}
    results["provider commented out"] = unless(
        conf(args, "check", sub("provider: ", "provider: # ")), 20, r":29: quorum.provider")
    many = conf(args, "check", "abc: 1\n" * 300 + totem("join: soon"))
    results["error after 300 warnings"] = None if "totem.join" in many[2] else many[2][-200:]
    return judge(results)


def written_by_tools(args):
    """No warning for the keys of pcs, crmsh and Proxmox VE; SCTP and nozzle get one line each."""
    def read(name, verb):
        return conf(args, verb, path=os.path.join(CORPUS, name))

    results = {name: read(name, "print") for name in ("pcs-udp", "crmsh-udpu")}
    results = {name: None if r[0] == 0 and not r[2] else r[2] for name, r in results.items()}
    results["pcs-knet"] = unless(read("pcs-knet", "check"), 8, r":23: .*sctp.*only udp")
    knet = sub("transport: udpu", "transport: knet\ncrypto_cipher: none")  # the host may have a key
    results["nozzle"] = unless(conf(args, "check", knet + "nozzle {\nname: n\n}\n"),
                               0, "no nozzle device is created")
    results["two rings"] = unless(read("crmsh-two-rings", "check"), 8,
                                  "transport: knet, link_mode instead of rrp_mode")
    return judge(results)


def limits(args):
    """Files above a limit, and things that are not files."""
    folder = isolate.directory()
    fifo, huge, users = (os.path.join(folder, name) for name in ("fifo", "huge", "uidgid.d"))
    os.mkfifo(fifo)
    with open(huge, "wb") as f:
        f.truncate(1 << 40)
    results = {
        "device": unless(conf(args, "check", path="/dev/zero"), 8, "not a regular file"),
        "FIFO": unless(conf(args, "check", path=fifo), 8, "not a regular file"),
        "directory": unless(conf(args, "check", path=folder), 8, "Is a directory"),
        "size": unless(conf(args, "check", path=huge), 8, "at most 2 MiB"),
        "line": unless(conf(args, "check", "x" * (1 << 20)), 8, ":1: line too long: 510"),
        "nesting": unless(conf(args, "check", "a {\n" * 100000), 8, ":128: .*nested too deep"),
    }
    note = "  # " + "c" * 100 + "\n"
    nodes = "".join(f"node {{\nnodeid: {n}{note}" + "".join(
        f"ring{link}_addr: 10.{link}.{n // 200}.{n % 200 + 1}{note}" for link in range(8)) + "}\n"
        for n in range(1, 385))
    results["384 nodes, 8 links, comments"] = unless(conf(args, "check", (
        "totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\n" + nodes + "}\n")), 8, "link 1 is")
    os.mkdir(users)
    for name in "ab":
        with open(os.path.join(users, name), "w", encoding="ascii") as f:
            f.write(("#" * 500 + "\n") * 2500)
    results["uidgid.d, bytes"] = unless(conf(args, "check", CLEAN), 8, "b: .*together.*2 MiB")
    for i in range(4095):
        os.link(fifo, os.path.join(users, str(i)))
    results["uidgid.d, files"] = unless(conf(args, "check", CLEAN), 8, "at most 4096")
    os.rename(users, users + ".done")
    return judge(results)


def main():
    vsrun.parts(vsrun.arguments(__doc__), [
        ("same result", same_result), ("Corosync's reading", corosync_reading),
        ("refusals", refusals), ("written by tools", written_by_tools), ("limits", limits)])


if __name__ == "__main__":
    main()
