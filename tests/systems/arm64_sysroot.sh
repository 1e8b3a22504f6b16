#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# arm64_sysroot.sh CACHE
#
# Unpacks Debian's arm64 libraries into CACHE/sysroot and writes CACHE/cross.ini, with which meson
# compiles for arm64 and runs the tests under qemu-user. apt gets a state of its own below CACHE,
# so this needs no root and leaves the host's package database alone.
set -eu
tree=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/systems/debian.sh
. "$tree/tests/systems/debian.sh"

cache=$(realpath -m "${1:?usage: arm64_sysroot.sh CACHE}")
sysroot=$cache/sysroot
need aarch64-linux-gnu-gcc aarch64-linux-gnu-g++ qemu-aarch64
find_mirror
libraries=$(awk '($1 == "build" || $1 == "test") && $2 ~ /^z?lib/ && $3 != "amd64" { print $2 }' \
	"$tree/tests/packages.txt")

apt_arm64()
{
	apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 \
		-o Dir::State="$cache/apt" -o Dir::State::status=/dev/null \
		-o Dir::Cache="$cache/apt" -o Dir::Etc::SourceList="$cache/apt/sources.list" \
		-o Dir::Etc::SourceParts=/dev/null -o Debug::NoLocking=true "$@"
}

if [ "$(cat "$sysroot/libraries" 2>/dev/null)" != "$libraries" ]; then
	rm -rf "$sysroot" "$cache/apt"
	mkdir -p "$sysroot" "$cache/apt/lists/partial" "$cache/apt/archives/partial"
	echo "deb $mirror $release main" >"$cache/apt/sources.list"
	apt_arm64 update
	# shellcheck disable=SC2086 # one word per package
	apt_arm64 install --download-only --no-install-recommends --yes $libraries
	find "$cache/apt/archives" -name '*.deb' -print0 |
		xargs -0 -P "$(nproc)" -I {} dpkg-deb --extract {} "$sysroot"
	# An absolute link would lead to the host's file.
	find "$sysroot" -lname '/*' | while read -r link; do
		ln -sfn "$sysroot$(readlink "$link")" "$link"
	done
	[ -e "$sysroot/lib" ] || ln -s usr/lib "$sysroot/lib"
	rm -rf "$cache/apt"
	echo "$libraries" >"$sysroot/libraries"
fi

cat >"$cache/cross.ini" <<END
[binaries]
c = ['aarch64-linux-gnu-gcc', '--sysroot=$sysroot']
cpp = ['aarch64-linux-gnu-g++', '--sysroot=$sysroot']
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'
pkg-config = 'pkg-config'
exe_wrapper = ['qemu-aarch64', '-L', '$sysroot']

[properties]
sys_root = '$sysroot'
pkg_config_libdir = ['$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig', '$sysroot/usr/share/pkgconfig']

[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'armv8-a'
endian = 'little'
END
