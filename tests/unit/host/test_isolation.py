#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""meson starts its tests through isolate_program.py, so the host's /run is hidden from this one.
tests/integration/test_host_files.py tests what else that hides."""

import os
import subprocess
import sys

NOT_RUN = 77
PROBE = ["unshare", *(["--map-root-user"] if os.geteuid() != 0 else []), "--mount", "--net",
         "--ipc", "mount", "-t", "tmpfs", "none", "/run"]


def main() -> int:
    # The targets of links such as /etc/resolv.conf are kept, but no daemon's files.
    own = os.stat("/run").st_dev != os.stat("/").st_dev and not any(
        os.path.exists(f"/run/{name}") for name in ("lock", "coronet", "systemd/system"))
    if own:
        return 0
    if subprocess.run(PROBE, check=False).returncode != 0:
        print("this host allows no namespaces with capabilities")
        return NOT_RUN
    print(f"the host's /run is visible: {os.listdir('/run')}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
