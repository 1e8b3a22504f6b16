#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""embed.py OBJECT: prints the compiled XDP program as the C array that program.c declares."""

import sys
from pathlib import Path

numbers = ",".join(map(str, Path(sys.argv[1]).read_bytes()))
print("#include <stddef.h>\n"
      f"const unsigned char cn_xdp_object[] = {{{numbers}}};\n"
      "const size_t cn_xdp_object_len = sizeof cn_xdp_object;")
