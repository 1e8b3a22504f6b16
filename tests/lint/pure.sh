#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# pure.sh ARCHIVE...
#
# The protocol code runs in the simulator as it runs in the daemon, so it may call nobody: what
# these static libraries leave undefined, all together, may only be memcpy and its kin,
# cn_assert_fail, and what the compiler puts in (stack protector, sanitizers). Reads what nm says.
set -eu

# object  symbol   reason
exceptions='
cpg.c.o       calloc    the engine takes its memory when it starts, on the control thread
cpg.c.o       malloc    same
cpg.c.o       free      same
cpg_copy.c.o  calloc    the copy that answers questions lives on the control thread
cpg_copy.c.o  malloc    same
cpg_copy.c.o  realloc   same
cpg_copy.c.o  free      same
cpg_copy.c.o  snprintf  same
knet_endpoint.c.o  calloc  cn_knet_open() takes all memory, on the control thread
knet_endpoint.c.o  free    same
history.c.o   cn_entry_seal     entry.c of the store only computes, with libxxhash
recover.c.o   cn_entry_seal     same
wire.c.o      cn_entry_at       same
log.c.o       cn_entry_follows  same
catch_up.c.o  cn_entry_follows  same
client_input.c.o  cn_entry_at       same
client_input.c.o  cn_entry_follows  same
image.c.o     XXH3_64bits  it only computes
sessions.c.o  XXH3_64bits_withSeed  same
timers.c.o    XXH3_64bits_withSeed  same
buffer.c.o    malloc    the memory of a service grows with its clients
buffer.c.o    free      same
sessions.c.o  calloc    same
sessions.c.o  free      same
'
# What a knet endpoint is given to work with: keys, frames, decoders, and the lengths of probes.
knet_uses='^cn_(crypto|keyring|gcm|pool|decompress|mtu_search)_'

allowed='^(memcpy|memmove|memset|memcmp|cn_assert_fail|__mem(cpy|move|set)_chk)$'
compiler='^(__stack_chk_fail|_GLOBAL_OFFSET_TABLE_|__popcountdi2|__odr_asan.*)$'
compiler="$compiler|^__(asan|ubsan|tsan|sanitizer|sancov|gcov)_"

[ $# -gt 0 ] || { echo "usage: pure.sh ARCHIVE..."; exit 2; }
for archive in "$@"; do
	[ -r "$archive" ] || { echo "pure: $archive: not there"; exit 2; }
done
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

nm --defined-only "$@" 2>/dev/null | awk 'NF == 3 { print $3 }' >"$tmp/defined"
# "libx.a:y.c.o:   U symbol"; thin archives say "libx.a:path/y.c.o:".
nm -A -u "$@" 2>/dev/null | awk 'NF > 1 && $(NF - 1) == "U" {
	sub(/:$/, "", $1); n = split($1, part, /[:\/]/); print part[n], $NF
}' >"$tmp/undefined"
[ -s "$tmp/defined" ] || { echo "pure: nothing in these archives"; exit 2; }
echo "$exceptions" >"$tmp/exceptions"

awk -v allowed="$allowed" -v compiler="$compiler" -v knet_uses="$knet_uses" -v archives=$# '
FILENAME ~ /defined$/ && FILENAME !~ /undefined$/ { defined[$1] = 1; next }
FILENAME ~ /exceptions$/ { if (NF) exempt[$1, $2] = 1; next }
{ n++ }
$2 ~ allowed || $2 ~ compiler || ($2 in defined) || (($1, $2) in exempt) { next }
$1 ~ /^knet_/ && $2 ~ knet_uses { next }
{ print "pure: " $1 " calls " $2; bad = 1 }
END {
	if (!bad) print "pure: " archives " archives call nobody (" n " symbols looked at)"
	exit bad
}' "$tmp/defined" "$tmp/exceptions" "$tmp/undefined"
