#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# tidy.sh BUILD [REGEX [STEPS]]
#
# clang-tidy over all C files of a build that was configured with CC=clang (the flags that only gcc
# knows are errors to it), with the .clang-tidy of the tree; REGEX limits it to some paths.
# STEPS limits the static analyzer in each function.
set -eu

[ $# -ge 1 ] || { echo "usage: tidy.sh BUILD [REGEX [STEPS]]"; exit 2; }
build=$1
files=${2:-.*}
if ! command -v run-clang-tidy >/dev/null; then
	echo "clang-tidy is not installed"
	exit 77
fi
if ! grep -q '"command": "[^"]*clang' "$build/compile_commands.json"; then
	echo "$build was not configured with CC=clang"
	exit 77
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# Each file once, though several programs may have it: the second time in one process clang-tidy 14
# finds each va_list uninitialised.
python3 -c 'import json, sys
commands = {c["file"]: c for c in json.load(sys.stdin)}
json.dump(list(commands.values()), sys.stdout)' \
	<"$build/compile_commands.json" >"$tmp/compile_commands.json"
if ! run-clang-tidy -quiet -p "$tmp" -j "$(nproc)" "$files" -extra-arg=-Xclang \
	-extra-arg=-analyzer-config -extra-arg=-Xclang -extra-arg="max-nodes=${3:-225000}" \
	>"$tmp/out" 2>&1; then
	grep -E '(error|warning):' "$tmp/out" | sort -u | head -200
	echo "tidy: $(grep -E '(error|warning):' "$tmp/out" | sort -u | wc -l) findings"
	exit 1
fi
echo "tidy: $(grep -c '^clang-tidy' "$tmp/out" || true) files"
