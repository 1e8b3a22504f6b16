#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An embedded node with the transport modules: on a virtual device of DPDK, and without an RDMA
device. The parts are those of test_embedded.py."""

import harness  # noqa: F401
import test_embedded
import vsrun

if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), test_embedded.BYPASS_PARTS)
