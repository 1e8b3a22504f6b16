#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# format.sh [ROOT [FILE...]]
#
# Every C file is as clang-format leaves it, with the .clang-format of the tree.
# The reference is version 14; later ones check all but the few layouts that they have changed.
# To repair one: clang-format -i FILE
set -eu

root=${1:-$(cd "$(dirname "$0")/../.." && pwd)}
cd "$root"
if ! command -v clang-format >/dev/null; then
	echo "clang-format is not installed"
	exit 77
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

[ $# = 0 ] || shift
[ $# != 0 ] || set -- apps controlplane dataplane ipc-shm perf rings tests
for d in "$@"; do
	[ ! -e "$d" ] || find "$d" -path '*/bad/*' -prune -o -name '*.[ch]' -print
done >"$tmp/list"
status=0
xargs -r -n 20 -P "$(nproc)" clang-format --style=file --dry-run -Werror \
	<"$tmp/list" 2>"$tmp/errors" || status=$?
awk -F: '/^[^ ]*:[0-9]*:[0-9]*: error:/ { n[$1]++ } END { for (f in n) print f, n[f] }' \
	"$tmp/errors" | sort >"$tmp/differ"
if [ "$status" != 0 ] && [ ! -s "$tmp/differ" ]; then
	cat "$tmp/errors"
	exit 1
fi

# Removes the layout on which versions disagree: macro definitions, `} * member`, `(type) ~`.
common_layout()
{
	sed -e 's/} \* /} */' -e '/} \*/s/  */ /g' -e 's/) ~/)~/g' \
		-e '/^#define/{' -e ':join' -e '/\\$/{N;s/\\\n//;b join' -e '}' \
		-e 's/[ \t]//g' -e '}'
}

version=$(clang-format --version | sed 's/.*version \([0-9]*\).*/\1/')
status=0 tolerated=0
while read -r file places; do
	if [ "$version" != 14 ] && [ "$(common_layout <"$file")" = \
		"$(clang-format --style=file "$file" | common_layout)" ]; then
		tolerated=$((tolerated + 1))
	else
		echo "$file: $places places"
		status=1
	fi
done <"$tmp/differ"
if [ "$status" != 0 ]; then
	echo "format: run clang-format -i on these"
	exit 1
fi
echo "format: $(wc -l <"$tmp/list") files"
[ "$tolerated" = 0 ] ||
	echo "format: in $tolerated of them clang-format $version would lay out macros," \
		"casts or \`} * member\` otherwise; only version 14 judges those"
