#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An embedded node with the transport modules: on a virtual device of DPDK, and without an RDMA
device. The parts are those of embedded_nodes.py."""

import harness  # noqa: F401
import embedded_nodes
import vsrun

if __name__ == "__main__":
    vsrun.parts(vsrun.arguments(__doc__), embedded_nodes.BYPASS_PARTS)
