# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coronet replica` and replays on directories, and makes sound and damaged ones for them."""

import json
import os
import pathlib
import shutil
import subprocess

import harness  # noqa: F401
import isolate
from checks import expect

ROOT = pathlib.Path(__file__).resolve().parents[3]


def sample(version=1):
    """A fresh copy."""
    path = pathlib.Path(isolate.directory(), "copy")
    shutil.rmtree(path, ignore_errors=True)
    return shutil.copytree(ROOT / f"tests/data/replica/v{version}", path)


def contents(path):
    return {file.name: file.read_bytes() for file in path.iterdir()}


def replica(args, *argv, status=0, says="", answer="no\n"):
    """Runs the command, which must end with this status and mention `says`. Returns its output."""
    done = subprocess.run([f"{args.build}/apps/coronet/coronet", "replica", *map(str, argv)],
                          input=answer, capture_output=True, text=True, check=False,
                          env={**os.environ, "TZ": "CET-1"})
    expect(done.returncode == status and says in (done.stderr if status else done.stdout),
           f"{argv}: expected status {status} and {says!r}, got {done}")
    return done.stdout


def dump(args, *argv, **wanted):
    return [json.loads(line) for line in replica(args, "dump", *argv, **wanted).splitlines()]


def flip(file, offset):
    data = bytearray(file.read_bytes())
    data[offset] ^= 1
    file.write_bytes(data)
