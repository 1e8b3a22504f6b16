#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# headers.sh [ROOT [HEADER...]]
#
# Each header compiles as the only include of a file, so that none leans on what happened to come
# before it: all of ours in C; in C++ the installed ones and rings/, which benchmarks include.
# No two share an include guard: a file that includes both would silently lose the second.
set -eu

root=${1:-$(cd "$(dirname "$0")/../.." && pwd)}
cd "$root"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# DPDK's own headers: as the build sees them; what includes them is left out where they are not.
dpdk=$(pkg-config --cflags libdpdk 2>/dev/null | sed 's/-I/-isystem /g') || dpdk=
flags="$dpdk -fsyntax-only -Wall -Wextra -Werror -D_GNU_SOURCE -I. -Iipc-shm/include"
dirs=""
for d in apps controlplane dataplane ipc-shm perf rings tests; do
	[ ! -d "$d" ] || dirs="$dirs $d"
done

# usage: compile LANGUAGE COMPILER STANDARD < list of headers
compile()
{
	while read -r header; do
		name=$(echo "$header" | tr / _)
		printf '#include "%s"\n' "$header" >"$tmp/$name.$1"
		echo "$tmp/$name.$1"
	done | xargs -r -n 8 -P "$(nproc)" "$2" "$3" $flags 2>>"$tmp/errors" ||
		echo "$1" >>"$tmp/failed"
}

# Headers below tests/ lean on cmocka or on the folder of their own; they are not of this list.
find $dirs -path '*/bad/*' -prune -o -path 'tests/*' -prune -o -name '*.h' -print | sort |
	while read -r header; do
		[ -z "$dpdk" ] && grep -q '<rte_\|dpdk/dpdk.h"' "$header" || echo "$header"
	done >"$tmp/c"

for guard in $(xargs grep -h -m 1 '^#ifndef ' <"$tmp/c" | cut -d ' ' -f 2 | sort | uniq -d); do
	echo "the guard $guard is used by:" $(xargs grep -l "^#ifndef $guard\$" <"$tmp/c")
	touch "$tmp/clash"
done

# The guards of all are compared, but only the named headers are compiled.
if [ $# -gt 1 ]; then
	shift
	printf '%s\n' "$@" | grep -Fxf "$tmp/c" >"$tmp/named" || true
	mv "$tmp/named" "$tmp/c"
fi
grep -E '^(ipc-shm/include|rings)/' "$tmp/c" >"$tmp/cxx" || true

touch "$tmp/errors"
compile c "${CC:-gcc}" -std=gnu17 <"$tmp/c"
compile cc "${CXX:-g++}" -std=gnu++17 <"$tmp/cxx"
if [ -s "$tmp/failed" ]; then
	grep -E 'error|from' "$tmp/errors" | sed "s|$tmp/||" | head -60
	echo "headers: some do not compile alone"
	exit 1
fi
[ ! -e "$tmp/clash" ] || exit 1
echo "headers: $(wc -l <"$tmp/c") alone in C, $(wc -l <"$tmp/cxx") in C++"
