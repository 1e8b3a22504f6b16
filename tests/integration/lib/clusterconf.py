# SPDX-License-Identifier: BSD-3-Clause
"""The corosync.conf of a test cluster. Tests reach both names through netns.py."""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Knet:
    """A form of knet, to be passed as a cluster's transport.

    links: 1 or 2. crypto: the crypto_model of aes256 and sha256 with the cluster's key file; None:
    in the clear. mode: link_mode. second_family: 4 or 6, of link 1; None: as of link 0."""

    links: int = 1
    crypto: str | None = None
    mode: str = "passive"
    second_family: int | None = None

    def __str__(self):
        links = "1 link" if self.links == 1 else f"{self.links} links {self.mode}"
        return f"knet, {links}, {self.crypto or 'clear'}"

    def totem(self, keyfile):
        """Its keys of the totem section."""
        keys = {"link_mode": self.mode}
        if self.crypto:
            keys.update(crypto_model=self.crypto, crypto_cipher="aes256", crypto_hash="sha256",
                        keyfile=keyfile)
        return keys


# Settings for every file of this run, unless a part has its own. A script's --hot sets them.
TOTEM_OF_RUN = {}
# For `totem`, in a test of what a file without that key does.
DEFAULT_PATIENCE = {"patience": None}


def conf_text(nodes, transport="udpu", totem=None, system=None, extra=""):
    """Text of a corosync.conf that both daemons read.

    nodes: {nodeid: address, or {link: address}}. totem, system: {key: value}, added to (or
    replacing) what stands there already; None as a value leaves the key out, and a list of
    {key: value} makes subsections. extra: more sections, as text. Neither
    daemon gets a real-time priority unless `system` says so: sched_rr no, nice level 0. The
    patience is short, so that a kill costs no timeout; DEFAULT_PATIENCE leaves that key out."""
    t = {"version": 2, "cluster_name": "netns", "patience": "short", "transport": transport}
    if transport == "knet":
        t.update(crypto_cipher="none", crypto_hash="none")
    t.update({**TOTEM_OF_RUN, **(totem or {})})
    s = {"sched_rr": "no", "priority": "0", "move_to_root_cgroup": "no"}
    s.update(system or {})
    out = [_section("totem", t), _section("system", s),
           _section("logging", {"to_stderr": "yes", "to_syslog": "no", "to_logfile": "no",
                                "timestamp": "hires", "debug": "off"})]
    out.append("nodelist {\n")
    for nodeid, addr in sorted(nodes.items()):
        links = addr if isinstance(addr, dict) else {0: addr}
        out.append(_section("node", {**{f"ring{k}_addr": a for k, a in links.items()},
                                     "nodeid": nodeid, "name": f"node{nodeid}"}, "\t"))
    out.append("}\n")
    return "".join(out) + extra


def _section(name, items, indent=""):
    lines = "".join("".join(_section(k, sub, indent + "\t") for sub in v) if isinstance(v, list)
                    else f"{indent}\t{k}: {v}\n" for k, v in items.items() if v is not None)
    return f"{indent}{name} {{\n{lines}{indent}}}\n"
