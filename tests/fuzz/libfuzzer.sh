#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# libfuzzer.sh PROGRAM CORPUS RUNS
#
# Runs a libFuzzer target on a fixed number of inputs with a fixed seed; 20 times as many with
# CORONET_TEST_FULL=1. An input that fails is saved beside PROGRAM.
set -eu

program=$1 corpus=$2 runs=$3
[ "${CORONET_TEST_FULL:-}" != 1 ] || runs=$((runs * 20))

# libFuzzer adds new inputs to the first directory and only reads the others.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# Its own status for a crash is 77, which meson takes for a skipped test.
"$program" -seed=1 -runs="$runs" -reload=0 -error_exitcode=1 -artifact_prefix="$program-" \
	"$scratch" "$corpus"
