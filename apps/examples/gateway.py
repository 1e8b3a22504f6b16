#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""A gateway of order_book.c, on any host: sends each line of its input, and prints each reply.

Its orders are cancelled when it ends or dies. It has no code for failover, and needs none.
"""
import argparse
import sys
import threading

import coronet


def show(text: bytes) -> None:
    """One write for a line, since two threads print."""
    sys.stdout.buffer.write(text.rstrip() + b"\n")
    sys.stdout.buffer.flush()


def show_reports(client: coronet.Client) -> None:
    """Replies come in the order of the log, and fills and expiries at any time."""
    try:
        for reply in client.replies():
            show(reply.data)
    except coronet.Error as error:
        print(f"gateway: {error}", file=sys.stderr)


def main() -> None:
    """Orders do not wait for each other."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("addresses", help="HOST:PORT,HOST:PORT,...")
    parser.add_argument("key_file")
    args = parser.parse_args()
    with coronet.Client(args.addresses, key_file=args.key_file, connect_timeout=30) as client:
        threading.Thread(target=show_reports, args=(client,)).start()
        for line in map(bytes.strip, sys.stdin.buffer):
            try:
                if line.startswith(b"book"):
                    show(client.query(line))
                else:
                    client.send(line)
            except (coronet.QueryRefused, coronet.InvalidArgument) as error:
                show(f"rejected: {error}".encode())


if __name__ == "__main__":
    try:
        main()
    except coronet.Error as failure:
        sys.exit(f"gateway: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
