#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Replicas and clients keep to the cipher suites and groups of their host's openssl.cnf."""

import hashlib
import pathlib
import re
import subprocess

import harness  # noqa: F401
import pki
import vsrun
from certified import Certified
from chain import PATIENCE
from checks import expect, expect_equal, run_parts

AES128, CHACHA, AES256 = ("TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256",
                          "TLS_AES_256_GCM_SHA384")
STRICT = f"Ciphersuites = {AES256}\nGroups = P-384"


def agreed(g, *options):
    """The suite and the group that `openssl s_client` gets; None if it is refused."""
    said = subprocess.run(["openssl", "s_client", "-brief", "-connect", g.addresses(),
                           *map(str, options)], input="", capture_output=True, text=True,
                          timeout=PATIENCE, check=False).stderr
    found = re.search(r"Ciphersuite: (\w+).*(?:Temp Key: (?:ECDH, )?|group: )(\w+)", said, re.S)
    return found and found.groups()


def certified(g, *options):
    return agreed(g, "-cert", g.gateway.cert_file, "-key", g.gateway.key_file, *options)


def both_work(g, settings):
    g.connect(env=g.openssl_conf(settings)).works().close()
    g.connect(env=g.openssl_conf(settings), **g.files(g.gateway)).works().close()


def usual_replica(g):
    g.begin()
    secret = pathlib.Path(g.key).read_text().strip().split(":")[1]
    identity = hashlib.sha256(bytes.fromhex(secret)).hexdigest()[:16]
    expect_equal("with a key", agreed(g, "-psk", secret, "-psk_identity", identity, "-groups",
                                      "X25519"), (AES128, "X25519"))
    for options, outcome in ((("-groups", "X25519"), (AES128, "X25519")),
                             (("-ciphersuites", AES256, "-groups", "P-384"), (AES256, "secp384r1")),
                             (("-ciphersuites", CHACHA, "-groups", "ffdhe8192:P-256"),
                              (CHACHA, "prime256v1")),
                             (("-groups", "ffdhe8192:P-521:X448"), None),
                             (("-ciphersuites", "TLS_AES_128_CCM_8_SHA256"), None)):
        expect_equal(f"with {options}", certified(g, *options), outcome)
    both_work(g, STRICT)


def cheapest_group(g):
    """The host's list allows groups, but does not rank them."""
    g.replica_env = g.openssl_conf("Groups = P-384:X25519")
    g.begin()
    expect_equal("a client", certified(g, "-groups", "P-521:P-384:X25519"), (AES128, "X25519"))


def strict_replica(g):
    g.replica_env = g.openssl_conf(STRICT)
    g.begin()
    expect_equal("a usual client", certified(g), (AES256, "secp384r1"))
    for options in (("-ciphersuites", AES128), ("-groups", "X25519:P-256")):
        expect_equal(f"with {options}", certified(g, *options), None)
    g.logs("no cipher suite or no group")
    for settings in ("", STRICT):
        both_work(g, settings)
    second = g.secret("two", "".join(pathlib.Path(path).read_text()
                                     for path in (g.keygen("stale"), g.key)))
    g.connect(key=second).works().close()
    g.connect(key=g.read_key, read_only=1).close()
    g.refuses("CS_ERR_SECURITY", "another key", key=g.dir / "stale")
    g.refuses("CS_ERR_SECURITY", "Ciphersuites", env=g.openssl_conf(f"Ciphersuites = {AES128}"))


def strict_client(g):
    """It does not fall back to what its host forbids."""
    g.replica_env = g.openssl_conf(f"Ciphersuites = {AES128}\nGroups = X25519")
    g.begin()
    both_work(g, "")
    for settings in (f"Ciphersuites = {AES256}", "Groups = P-384"):
        for files in ({}, g.files(g.gateway)):
            g.refuses("CS_ERR_SECURITY", env=g.openssl_conf(settings), **files)


def nothing_allowed(g):
    for settings in ("Ciphersuites = TLS_AES_128_CCM_SHA256", "Groups = ffdhe2048",
                     "MaxProtocol = TLSv1.2"):
        g.replica_env = g.openssl_conf(settings)
        g.begin()
        g.warns("replica_tls", "Ciphersuites, Groups and SECLEVEL in its openssl.cnf.")
        g.probes(1, 503)
        g.refuses("CS_ERR_SECURITY", "his host's OpenSSL", env=g.replica_env)


def other_settings(g):
    """The groups do not limit the curves of certificates."""
    own = g.issue("replica", usages=(pki.SERVER,), hosts=(g.ip(1),), key="p521")
    g.begin(cert=own.cert_file, private_key=own.key_file)
    g.connect(**g.files(g.issue("gateway", key="p521"))).works().close()
    for settings in (f"Ciphersuites = {CHACHA}", "Groups = P-521:ffdhe2048:P-384",
                     "CipherString = DEFAULT@SECLEVEL=4",
                     f"CipherString = DEFAULT@SECLEVEL=4\nCiphersuites = {AES128}:{AES256}"):
        g.connect(env=g.openssl_conf(settings)).works().close()
    g.replica_env = g.openssl_conf("SignatureAlgorithms = rsa_pss_rsae_sha256")
    g.begin(key=None, read_key=None)
    g.warns("replica_certificate", "SignatureAlgorithms")
    g.probes(1, 503)


def post_quantum(g):
    g.begin()
    both_work(g, "Groups = X25519MLKEM768")
    expect(certified(g, "-groups", "X25519MLKEM768"), "openssl is refused")


def main():
    def run(part):
        g.replica_env = {}
        return part(g)

    args = vsrun.arguments(__doc__)
    parts = [usual_replica, cheapest_group, strict_replica]
    if args.full:
        parts += [nothing_allowed, strict_client, other_settings]
    if b"X25519MLKEM768" in pki.openssl("list", "-kem-algorithms"):  # from OpenSSL 3.5 on
        parts.append(post_quantum)
    with Certified(args) as g:
        run_parts([(part.__name__, lambda part=part: run(part)) for part in parts], args.only)


if __name__ == "__main__":
    main()
