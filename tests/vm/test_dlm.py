#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What coronetd has to do with the kernel, in the guest: Debian's dlm_controld on it, for the
kernel's lock manager knows no namespaces, a watchdog, and a control group. Their modules are not
the machine's to load. What happens there is in dlm.py, watchdog.py and hugetlb.py."""

import vmtest
from vmtest import inside

# More than the daemon of hugetlb.py and its client ask for.
HUGEPAGES = 64


def main():
    args = vmtest.arguments(__doc__)
    vmtest.need_or_skip("dlm_controld", "dlm-controld")
    vmtest.need_or_skip("corosync-quorumtool", "corosync")
    modules = ("configfs", "dlm", "bridge", "veth")
    with vmtest.boot_or_skip(modules=modules, hugepages=HUGEPAGES) as g:
        g.run(["sh", "-c", "mountpoint -q /sys/kernel/config || "
               "mount -t configfs configfs /sys/kernel/config"])
        vmtest.parts(g, args, [("lockspace", lambda: inside(g, "dlm.py", args.build)),
                               ("watchdog", lambda: inside(g, "watchdog.py", args.build)),
                               ("no hugepages", lambda: inside(g, "hugetlb.py", args.build))])


if __name__ == "__main__":
    main()
