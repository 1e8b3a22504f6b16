# SPDX-License-Identifier: BSD-3-Clause
"""Lines of the section totem that ask for encryption in vain, and lines that do not."""

import netns

KEYFILE = "keyfile: /etc/corosync/authkey"
NONE = "crypto_cipher: none\ncrypto_hash: none"
SECRET = "k" * 128
# The remedy that keeps a ring in the clear; else the first line is to be removed.
OFF, NO_CIPHER, REMOVE = "secauth: off", "crypto_cipher: none", None

# Transport, lines, remedy.
REFUSED = [
    *(("knet", f"secauth: {word}", OFF)
      for word in ("yes", "true", "1", "On", '"on"', "on # safe", "on;", "required")),
    ("udpu", "secauth: yes", OFF),
    ("knet", "secauth: yes\ncrypto_hash: sha1", OFF),
    ("knet", f"secauth: on\n{NONE}", OFF),
    ("udp", f"secauth: on\n{NONE}", OFF),
    *((transport, line, NO_CIPHER) for transport in ("knet", "udpu", "udp")
      for line in (KEYFILE, f"key: {SECRET}", "crypto_model: openssl")),
    ("knet", "SecAuth: on", REMOVE),
    ("knet", f"sec_auth: on\n{NONE}", REMOVE),
    ("knet", "crypto-cipher: aes256\ncrypto_hash: sha256", REMOVE),
    ("knet", "Crypto_Hash: sha256", REMOVE),
    ("knet", "key_file: /etc/corosync/authkey", REMOVE),
    ("knet", f"crypto_cipher: aes256\n{NONE}", REMOVE),
    ("knet", "crypto_gcm: yes", REMOVE)]

# Transport, lines, the cipher and hash that they come to.
ACCEPTED = [
    ("knet", "", "none none"),
    ("udpu", "", "none none"),
    ("knet", "secauth: no", "none none"),
    ("knet", f"{KEYFILE}\nsecauth: none", "none none"),
    ("knet", f"{KEYFILE}\n{NONE}", "none none"),
    ("udpu", f"{KEYFILE}\nsecauth: off", "none none"),
    ("knet", f"{KEYFILE}\ncrypto_hash: sha1", "none sha1"),
    ("knet", "secauth: on\ncrypto_cipher: none", "none sha256"),
    ("knet", "secauth: on", "aes256 sha256"),
    ("knet", "secauth: yes\ncrypto_cipher: aes128\ncrypto_hash: sha1", "aes128 sha1")]


def with_lines(text: str, lines: str) -> str:
    """The file with these lines in place of its own on encryption, from line 2 on."""
    text = text.replace("\tcrypto_cipher: none\n\tcrypto_hash: none\n", "")
    return text.replace("totem {\n", f"totem {{\n{lines}\n", 1)


def kept_clear(lines: str, remedy: str | None) -> str:
    rest = lines.partition("\n")[2]
    return {OFF: f"{OFF}\n{rest}", NO_CIPHER: f"{lines}\n{NO_CIPHER}", REMOVE: rest}[remedy]


def keyed_cluster(kinds: dict[int, netns.Kind], own: tuple[str, ...] = ("/etc/corosync",)
                  ) -> netns.Cluster:
    """Each node has the key at its default path."""
    return netns.Cluster(kinds, transport=netns.Knet(crypto="openssl"), own=own)


def configure(cluster: netns.Cluster, node: int, transport: str, lines: str) -> None:
    text = netns.conf_text({n.id: n.addr for n in cluster.nodes.values()}, transport,
                           system={"state_dir": cluster.nodes[node].state_dir})
    cluster.set_conf(node, with_lines(text, lines))
