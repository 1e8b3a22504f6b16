#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A ring with a Corosync node that compresses: coronetd reads each of knet's seven methods."""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "integration/lib"))

import netns  # noqa: E402
import vsrun  # noqa: E402

METHODS = ("zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd")
# The clients' bytes are random, but the headers of many short messages in a frame compress.
COUNT = 1000


def compressed(method):
    def part(args):
        kinds = {1: netns.Corosync(), 2: netns.Coronet.of_build(args.build)}
        totem = {"knet_compression_model": method, "knet_compression_level": 1}
        with vsrun.Run(args.build, 2, totem, quick=False, seed=args.seed, kind=kinds,
                       transport=netns.Knet(crypto="openssl")) as run:
            run.up()
            for n in run.nodes:
                run.client(n, "--max", 300, "--rate", 0, "--count", COUNT, "--await", 2)
            run.clients_have(2 * COUNT, 120)
            run.finish()
            text = run.verdict(least=4 * COUNT)
            vsrun.wait_for(lambda: run.figures(2)["knet.rx_decompressed"], 60,
                           "coronetd has decompressed nothing")
            figures = run.figures(2)
            if figures["knet.rx_drop_compressed"]:
                raise vsrun.Failed(f"{figures['knet.rx_drop_compressed']} messages were not read")
            run.stop()
            return f"{figures['knet.rx_decompressed']} frames decompressed; {text}"
    return part


def main():
    args = vsrun.arguments(__doc__)
    vsrun.need_corosync()
    methods = METHODS if args.full or args.only else ("zlib",)
    vsrun.parts(args, [(method, compressed(method)) for method in methods])


if __name__ == "__main__":
    main()
