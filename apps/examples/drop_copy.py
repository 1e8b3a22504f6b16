#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""A drop copy of order_book.c, on any host: prints all that the gateways do, live and in order.

A line begins with its index in the log, which is also an order's id. With --position, a restart
goes on behind the last write, or fails if the group has lost that.
"""
import argparse
import asyncio
import sys
from datetime import datetime, timezone
from pathlib import Path

import coronet

PRICES = 10000  # as in order_book.c


def describe(write: coronet.Write) -> str:
    """A request, a timer or a session's end."""
    if write.kind is coronet.Kind.TIMER:
        return f"the lifetime of order {write.tag // PRICES} is over"
    if write.cause:
        return f"session {write.session} ends: {write.cause.name.lower()}"
    return f"session {write.session} sends {write.data.decode(errors='replace')!r}"


async def main() -> None:
    """Runs until it is interrupted."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("addresses", help="HOST:PORT,HOST:PORT,...")
    parser.add_argument("key_file", help="the key that only reads is enough")
    parser.add_argument("start", nargs="?", type=int, default=coronet.OLDEST, help="an index")
    parser.add_argument("--position", type=Path, help="a file that keeps the last write's position")
    args = parser.parse_args()
    after = args.position.read_text() if args.position and args.position.exists() else None
    async with coronet.AsyncClient(args.addresses, key_file=args.key_file, read_only=True,
                                   connect_timeout=30) as client:
        async for write in client.follow(coronet.OLDEST if after else args.start, after=after):
            if write.kind is not coronet.Kind.PLAIN:
                time = datetime.fromtimestamp(write.time_ns / 1e9, timezone.utc)
                print(f"{write.index} {time:%H:%M:%S.%f} {describe(write)}", flush=True)
            if args.position:
                Path(f"{args.position}.new").write_text(write.position)
                Path(f"{args.position}.new").replace(args.position)


if __name__ == "__main__":
    try:
        asyncio.run(main())
    except coronet.Error as failure:
        sys.exit(f"drop_copy: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
