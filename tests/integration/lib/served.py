# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coronet serve` for a test, on the loopback interface of the test's own namespace."""

import http.client
import json
import os
import pathlib
import re
import subprocess
import tempfile

import isolate
import vsrun
from checks import expect
from paced_member import Member

# Hostile to HTML, JSON and Prometheus alike. The daemon shows the last two bytes as "?".
GROUP = 'Zürich台帳<script>alert("\\")</script>\n\x7f'
GROUP_SHOWN = 'Zürich台帳<script>alert("\\")</script>??'
# A reader counts as slow after little data, and is never disconnected.
SLOW_READERS = "ipc {\n\tclient_patience: 600000\n\tclient_backlog: 16\n}\n"
VOTEQUORUM = "quorum {\n\tprovider: corosync_votequorum\n}\n"
SAMPLE = re.compile(r"^(coronet_\w+(?:\{.*\})?) (\S+)$", re.M)
ROOT = os.path.abspath(f"{__file__}/../../../..")
NAME = b'<b>"\\\xe9'  # the last byte is no UTF-8
NAME_SHOWN = '<b>"\\?'


def program(build):
    return os.path.join(build, "apps/coronet/coronet")


def cluster(args, nodes=3, **more):
    """A cluster with votequorum, whose token timeout no loaded machine reaches."""
    return vsrun.Run(args.build, nodes, totem={"token": 3000}, seed=args.seed,
                     extra=VOTEQUORUM + SLOW_READERS, **more)


def rename(run, nodeid, name):
    """Gives a node another name, of any bytes, in every configuration. Before the start."""
    for node in run.cluster.nodes.values():
        conf = pathlib.Path(node.conf)
        conf.write_bytes(conf.read_bytes().replace(b" node%d\n" % nodeid, b" %s\n" % name))


def start_slow_reader(run, node):
    """Floods GROUP, which has a member that reads nothing."""
    reader, sender = Member(run, node, GROUP), Member(run, node, GROUP)
    reader.ask("read 0")
    sender.ask("send 800 16000")


class Server:
    """One process; a context manager."""

    def __init__(self, build, run_dir, listen="127.0.0.1:0"):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        os.chmod(isolate.directory(), 0o755)  # root may turn into nobody
        self.errors = tempfile.TemporaryFile()
        self.proc = subprocess.Popen(
            [program(build), "serve", "--listen", listen], stdout=subprocess.PIPE,
            stderr=self.errors, env={**os.environ, "CORONET_RUNTIME_DIR": run_dir})
        said = re.match(r"Serving (http://\[?(.*?)\]?:(\d+)/)", vsrun.read_until(self.proc, "\n"))
        expect(said, f"coronet serve does not start: {self.log()}")
        self.url, self.address = said[1], (said[2], int(said[3]))

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        self.proc.terminate()
        status = self.proc.wait(60)
        expect(failure or status == 0, f"coronet serve ends with {status}: {self.log()}")

    def log(self):
        return os.pread(self.errors.fileno(), 1 << 20, 0).decode(errors="replace")

    def get(self, path):
        """(response, body). A loaded machine can make the test itself a slow client."""
        for _ in range(5):
            connection = http.client.HTTPConnection(*self.address, timeout=60)
            try:
                connection.request("GET", path)
                response = connection.getresponse()
                if response.status != 408:
                    return response, response.read().decode()
            finally:
                connection.close()
        raise vsrun.Failed(f"{path}: the request keeps timing out")

    def json(self, path="/status.json"):
        return json.loads(self.get(path)[1])

    def metrics(self):
        """{name with labels: value}"""
        return {name: float(value) for name, value in SAMPLE.findall(self.get("/metrics")[1])}

    def wait_metrics(self, wanted):
        """Waits until each of these series has its value, or one that a function accepts."""
        def wrong():
            got = self.metrics()
            return {name: got.get(name) for name, value in wanted.items()
                    if not (value(got.get(name, 0)) if callable(value) else got.get(name) == value)}
        vsrun.wait_for(lambda: not wrong(), 60, lambda: f"wrong metrics: {wrong()}\n{self.log()}")
