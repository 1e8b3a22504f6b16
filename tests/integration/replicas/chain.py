# SPDX-License-Identifier: BSD-3-Clause
"""Replicas of chain_service.c on a cluster, and clients on hosts outside it."""

import json
import os
import pathlib
import signal
import subprocess

import harness  # noqa: F401
import chain_check
import netns
import vsrun
from checks import expect, expect_kept, expect_safe
from console import final_states
from ledger import Ledgers

PORT, FIRST_HOST, PATIENCE = 7100, 11, 60


class Chain(Ledgers):
    """hosts: how many there are for clients. client: NAME=VALUE of chain_client.c for all."""

    def __init__(self, args, hosts=1, client=None, **settings):
        super().__init__(args, **{"rate": 5, **settings})
        self.program = f"{self.build}/tests/integration/chain_service"
        self.client_program = f"{self.build}/tests/integration/chain_client"
        self.dir = pathlib.Path(self.cluster.dir)
        self.hosts = tuple(range(FIRST_HOST, FIRST_HOST + hosts))
        self.clients, self.client_options = {}, {host: dict(client or {}) for host in self.hosts}
        kind = netns.Coronet.of_build(self.build)
        for host in self.hosts:
            self.cluster.nodes[host] = netns.Node(host, kind, str(self.dir / f"n{host}"))
            self.cluster.nodes[host].is_mixed = self.cluster.nodes[1].kind.xdp
            self.cluster.nodes[host].make()
        for node in self.nodes:
            if self.cluster.nodes[node].kind.bypass:
                self.cluster.nodes[node].ip("addr", "add", f"{self.ip(node)}/24", "dev", "eth0")
        self.key, self.read_key = self.keygen("key"), self.keygen("read_key")
        self.options = {"listen": f":{PORT}", "key": self.key, "read_key": self.read_key,
                        **self.options}

    def keygen(self, name):
        self.admin(1, "keygen", str(self.dir / name))
        return str(self.dir / name)

    def ip(self, node):
        """Beside a daemon that bypasses the kernel, the kernel needs an address of its own."""
        return f"{netns.PREFIX}.{node + 100 * self.cluster.nodes[node].kind.bypass}"

    def addresses(self, *nodes):
        return ",".join(f"{self.ip(node)}:{PORT}" for node in nodes or self.nodes)

    def launch(self, node, **options):
        return super().launch(node, trace=self.dir / f"replica{node}.trace", **options)

    def traces(self, pattern):
        return [chain_check.parse(path.read_text()) for path in self.dir.glob(f"{pattern}.trace")]

    def model(self):
        return chain_check.Model(self.traces("replica*"))

    def last_write(self, name):
        """The index of the last write in a trace."""
        lines = reversed((self.dir / f"{name}.trace").read_text().splitlines())
        return next((int(line.split()[1]) for line in lines
                     if line.startswith("write") and line.endswith(".")), 0)

    def shown(self, node=1):
        """The replicas, as `coronet groups --json` has them."""
        groups = json.loads(self.coronet(node, "groups", "--json").stdout)["replica_groups"]
        return groups[0]["replicas"] if groups else []

    def _client_argv(self, **options):
        options = {"to": self.addresses(), "key": self.key, "connect_ms": 1000 * PATIENCE,
                   "timeout_ms": 2000 * PATIENCE, **options}
        return [self.client_program,
                *(f"{name}={value}" for name, value in options.items() if value is not None)]

    def call(self, check=True, **options):
        """Runs a client with `count` requests to its end."""
        return self.cluster.run(FIRST_HOST, self._client_argv(
            **{"count": 1, "trace": self.dir / "client.trace", **options}), check=check)

    def start_clients(self, *hosts):
        """Each prefers another replica, and follows on from where its last process was."""
        for host in hosts or self.hosts:
            trace, first = self.dir / f"client{host}.trace", host % len(self.nodes)
            trace.touch()
            last = self.last_write(f"client{host}")
            options = {"to": self.addresses(*self.nodes[first:], *self.nodes[:first]),
                       "pause_ms": 100, "follow": last and last + 1, **self.client_options[host]}
            self.clients[host] = self.cluster.popen(
                host, self._client_argv(name=f"host{host}", trace=trace, **options),
                stderr=subprocess.PIPE, text=True)

    def signal_clients(self, number, *hosts):
        for host in hosts or list(self.clients):
            self._expect_alive(host)
            self.clients[host].send_signal(number)
            if number == signal.SIGKILL:
                self.clients.pop(host).communicate()

    def _expect_alive(self, host):
        client = self.clients[host]
        expect(client.poll() is None,
               lambda: f"client {host} has ended with {client.returncode}: {client.stderr.read()}")

    def _await(self, word, count):
        """Waits until each client has traced so many more lines with this word."""
        def has_traced(host, start):
            self._expect_alive(host)
            with open(self.dir / f"client{host}.trace", "rb") as f:
                f.seek(start)
                return f.read().count(word.encode()) >= count

        starts = {host: os.path.getsize(self.dir / f"client{host}.trace") for host in self.clients}
        for host, start in starts.items():
            vsrun.wait_for(lambda h=host, s=start: has_traced(h, s), PATIENCE,
                           f"client {host} does not get {word}")

    def working(self, *_nodes, writes=1):
        """Waits until each client has had more requests done, through whichever replica."""
        for _ in range(2):  # the first may have been under way
            self._await("done", writes)

    def rest(self):
        """Ends load and clients. Returns the index and the hash that all replicas then have."""
        for console in self.running.values():
            console.ask("load 0")
        self.signal_clients(signal.SIGUSR1)
        self._await("idle", 1)
        self.signal_clients(signal.SIGTERM)
        while self.clients:
            host, client = self.clients.popitem()
            errors = client.communicate(timeout=PATIENCE)[1]
            expect(client.returncode == 0, f"client {host}: status {client.returncode}: {errors}")
        states = final_states(list(self.running.values()), "state")
        expect_kept("the replicas' states", set(states), {states[0]})
        return tuple(map(int, states[0].split()))

    def verdict(self, least=10):
        index, digest = self.rest()
        traces = self.traces("replica*")
        model = chain_check.Model(traces)
        expect_kept("the final hash", digest, model.hashes[index])
        expect(sum(map(len, model.requests.values())) >= least, "too few requests went through")
        expect_safe(not any("VIOLATION" in self.errors(n) for n in self.nodes), "a violation")
        first = min(model.requests)
        restores = sum(word == "restored" and numbers[0] > first
                       for trace in traces for word, numbers in trace)
        figures = chain_check.check(model, self.traces("client*"))
        return f"{figures}, {restores} snapshots with sessions restored"
