# SPDX-License-Identifier: BSD-3-Clause
"""Drives a headless Chromium through the DevTools protocol, over a pair of pipes."""

import base64
import json
import os
import select
import shutil
import subprocess
import tempfile

import isolate
import vsrun

FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--hide-scrollbars",
         "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--no-proxy-server", "--remote-debugging-pipe")


class Page:
    """A browser with one tab; a context manager. `events` has all that the tab has reported."""

    def __init__(self, url):
        browser = shutil.which("chromium")
        if browser is None:
            raise vsrun.NotRun("chromium is not installed")
        flags = [*FLAGS, f"--user-data-dir={tempfile.mkdtemp(dir=isolate.directory())}"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # it refuses to start as root otherwise
        # It reads commands from descriptor 3 and answers on 4.
        self.proc = subprocess.Popen(
            ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "sh", browser, *flags],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.received, self.events, self.calls, self.tab = b"", [], 0, {}
        target = self.call("Target.createTarget", url="about:blank")
        self.tab = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in ("Log", "Network", "Page", "Runtime"):
            self.call(f"{domain}.enable")
        vsrun.wait_for(lambda: self._load(url), 90, "the network keeps changing")

    def _load(self, url):
        """Chromium drops its requests when an interface gets an address, as those of a new cluster
        do for a few seconds. Returns whether the page and its scripts have escaped that."""
        self.events.clear()
        outcome = self.call("Page.navigate", url=url)
        vsrun.wait_for(lambda: self.evaluate("document.URL != 'about:blank' && "
                                             "document.readyState == 'complete'"), 90,
                       "the page does not load")
        return "ERR_NETWORK_CHANGED" not in json.dumps([outcome, self.events])

    def __enter__(self):
        return self

    def __exit__(self, *exc):
        self.proc.terminate()
        self.proc.wait(60)

    def _receive(self):
        while b"\0" not in self.received:
            ready = select.select([self.proc.stdout], [], [], 120)[0]
            more = self.proc.stdout.read(1 << 20) if ready else b""
            if not more:
                raise vsrun.Failed("chromium does not answer")
            self.received += more
        message, self.received = self.received.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **params):
        self.calls += 1
        command = {"id": self.calls, "method": method, "params": params, **self.tab}
        self.proc.stdin.write(json.dumps(command).encode() + b"\0")
        while (message := self._receive()).get("id") != self.calls:
            self.events.append(message)
        if "error" in message:
            raise vsrun.Failed(f"{method}: {message['error']}")
        return message["result"]

    def evaluate(self, script):
        return self.call("Runtime.evaluate", expression=script,
                         returnByValue=True)["result"].get("value")

    def texts(self, selector):
        """The text of each element that matches."""
        return self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})]"
                             ".map((element) => element.textContent)") or []

    def wait_text(self, selector, text):
        """Waits until an element that matches contains the text."""
        vsrun.wait_for(lambda: any(text in found for found in self.texts(selector)), 90,
                       lambda: f"no {text!r} in {selector}: {self.texts(selector)}")

    def screenshot(self, path, width=1280, scheme="light"):
        """Writes the whole page as PNG."""
        def resize(height):
            self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                      deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])
        resize(100)
        resize(self.evaluate("document.documentElement.scrollHeight"))
        with open(path, "wb") as f:
            f.write(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
