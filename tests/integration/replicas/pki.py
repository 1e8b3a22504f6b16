# SPDX-License-Identifier: BSD-3-Clause
"""Certificates for tests. They are encoded here, since `openssl req` refuses hostile names and
past dates; the command only makes the keys and signs."""

import base64
import ipaddress
import os
import pathlib
import subprocess
import tempfile
import time

KEYS = {"ec": ("EC", "ec_paramgen_curve:P-256"), "p384": ("EC", "ec_paramgen_curve:P-384"),
        "p521": ("EC", "ec_paramgen_curve:P-521"), "rsa": ("RSA", "rsa_keygen_bits:2048")}
SERVER, CLIENT = "2b06010505070301", "2b06010505070302"
UTF8_STRING, BMP_STRING, DAY = 0x0C, 0x1E, 86400


def der(tag: int, *parts: bytes) -> bytes:
    body = b"".join(parts)
    size = len(body).to_bytes(1 + (len(body) > 255), "big")
    return bytes([tag]) + (bytes([0x80 + len(size)]) if len(body) > 127 else b"") + size + body


def oid(digits: str) -> bytes:
    return der(6, bytes.fromhex(digits))


def extension(digits: str, *parts: bytes) -> bytes:
    return der(0x30, oid(digits), der(4, der(0x30, *parts)))


def host_name(host: str) -> bytes:
    try:
        return der(0x87, ipaddress.ip_address(host).packed)
    except ValueError:
        return der(0x82, host.encode())


def openssl(*argv: object, data: bytes | None = None) -> bytes:
    return subprocess.run(["openssl", *map(str, argv)], input=data, capture_output=True,
                          check=True).stdout


class Certificate:
    """Without an issuer it is a root CA. names: common names, as text or as encoded strings.
    days: from and until when it is valid. renews: a certificate whose key it has.
    `chain` has it with its intermediates, in PEM."""

    def __init__(self, folder: pathlib.Path, *names: str | bytes,
                 issuer: "Certificate | None" = None, is_ca: bool = False, key: str = "ec",
                 usages: tuple[str, ...] = (CLIENT,), hosts: tuple[str, ...] = (),
                 days: tuple[float, float] = (-1, 365),
                 renews: "Certificate | None" = None) -> None:
        self.dir = pathlib.Path(tempfile.mkdtemp(dir=folder))
        self.key_file, self.cert_file = self.dir / "key.pem", self.dir / "cert.pem"
        if renews:
            self.key_file = renews.key_file
        else:
            openssl("genpkey", "-algorithm", KEYS[key][0], "-pkeyopt", KEYS[key][1], "-out",
                    self.key_file)
        self.algorithm: bytes = (der(0x30, oid("2a864886f70d01010b"), der(5)) if key == "rsa"
                                 else der(0x30, oid("2a8648ce3d040302")))
        fields = [("55040a", der(UTF8_STRING, b"test")), *(
            ("550403", der(UTF8_STRING, n.encode()) if isinstance(n, str) else n) for n in names)]
        self.subject: bytes = der(0x30, *(der(0x31, der(0x30, oid(o), v)) for o, v in fields))
        signer = issuer or self
        extensions = [extension("551d13", *[der(1, b"\xff")] * (is_ca or not issuer))]
        if issuer and not is_ca and usages:
            extensions.append(extension("551d25", *map(oid, usages)))
        if hosts:
            extensions.append(extension("551d11", *map(host_name, hosts)))
        since, self.until = (int(time.time() + d * DAY) for d in days)
        times = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(t)) for t in (since, self.until))
        body = der(0x30, der(0xA0, der(2, b"\2")), der(2, b"\1" + os.urandom(8)), signer.algorithm,
                   signer.subject, der(0x30, *(der(0x17, t.encode()) for t in times)), self.subject,
                   openssl("pkey", "-in", self.key_file, "-pubout", "-outform", "DER"),
                   der(0xA3, der(0x30, *extensions)))
        signature = openssl("dgst", "-sha256", "-sign", signer.key_file, data=body)
        self.der = der(0x30, body, signer.algorithm, der(3, b"\0", signature))
        text = base64.b64encode(self.der).decode()
        self.pem = "\n".join(["-----BEGIN CERTIFICATE-----",
                              *(text[at:at + 64] for at in range(0, len(text), 64)),
                              "-----END CERTIFICATE-----\n"])
        self.chain: str = self.pem + issuer.chain if issuer else ""
        self.cert_file.write_text(self.chain or self.pem)


def mount(folder: pathlib.Path, **files: str) -> None:
    """Puts files into a folder as Kubernetes does: each is a link through the link `..data`, which
    is replaced. Files that are not named keep their content."""
    folder.mkdir(exist_ok=True)
    kept = {path.name: path.read_text() for path in folder.glob("..data/*")}
    version = pathlib.Path(tempfile.mkdtemp(dir=folder, prefix=".."))
    for name, content in {**kept, **files}.items():
        (version / name).touch(0o600)
        (version / name).write_text(content)
        if name not in kept:
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..new").symlink_to(version.name)
    (folder / "..new").replace(folder / "..data")
