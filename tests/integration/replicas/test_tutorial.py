#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""docs/tutorial.md runs as written, with the build in place of the packages that it installs."""

import os
import subprocess
import tempfile

import harness
import installed
import isolate
import tutorial
import vsrun


def follow_page(args):
    tree = installed.Tree(args.build)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    env = {"PATH": f"{tree.prefix}/bin:{tree.prefix}/sbin:/usr/bin", "LD_LIBRARY_PATH": tree.lib,
           "PKG_CONFIG_PATH": f"{tree.lib}/pkgconfig", "PYTHONDONTWRITEBYTECODE": "1",
           "PYTHONPATH": os.path.join(harness.ROOT, "python")}
    steps = [step for step in tutorial.steps() if step.section != "Install"]
    # Not a pipe, which the background jobs of a failed run would hold open.
    with tempfile.TemporaryFile("a+") as said:
        subprocess.run(["timeout", "120", "bash", "-c", tutorial.script(steps)], env=env,
                       cwd=isolate.directory(), stdin=subprocess.DEVNULL, stdout=said, stderr=said,
                       check=False)
        said.seek(0)
        return tutorial.check(steps, said.read())


if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), [("tutorial", follow_page)])
