#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints vectors.txt: one datagram for each cipher, hash and key length, made by the openssl
command and Python's hmac. Byte i of a key is 7i + 1; the packet is PACKET."""

import hmac
import subprocess

PACKET = b"a packet of three AES blocks, nearly"
IV = bytes(range(16))

for cipher, bits in enumerate((0, 128, 192, 256)):
    for number, name in enumerate(("md5", "sha1", "sha256", "sha384", "sha512"), 1):
        for length in (128, 131, 4096):
            key = bytes((7 * i + 1) % 256 for i in range(length))
            body = PACKET
            if bits:
                body = IV + subprocess.check_output(
                    ["openssl", "enc", f"-aes-{bits}-cbc", "-K", key[:bits // 8].hex(),
                     "-iv", IV.hex()], input=PACKET)
            print(cipher, number, length, (body + hmac.digest(key, body, name)).hex())
