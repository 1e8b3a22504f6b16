#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# el9.sh CACHE [JOBS]
#
# Builds the RPM packages of the last commit with the versions of gcc, glibc and kernel headers that
# Enterprise Linux 9 has, which come from conda-forge. All other libraries are the host's. meson is
# the host's too, and fails at a feature that is newer than the project's meson_version.
set -eu
tree=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/systems/debian.sh
. "$tree/tests/systems/debian.sh"

cache=$(realpath -m "${1:?usage: el9.sh CACHE [JOBS]}")
gcc=$cache/tools/bin/x86_64-conda-linux-gnu-gcc
sysroot=$cache/tools/x86_64-conda-linux-gnu/sysroot
top=$cache/rpm
host=/usr/lib/x86_64-linux-gnu
need micromamba rpmbuild cpio
[ -x "$gcc" ] || micromamba create --yes --prefix "$cache/tools" --channel conda-forge \
	gcc_impl_linux-64=11 sysroot_linux-64=2.34

# The host's headers, without those of its glibc and kernel.
rm -rf "$top"
mkdir -p "$top/SOURCES" "$top/root"
cp -rs /usr/include "$top"
dpkg --listfiles libc6-dev linux-libc-dev | sed -n 's|^/usr/\(include/.*\.h\)$|\1|p' |
	(cd "$top" && xargs rm -f)
CC="$gcc -idirafter $top/include -idirafter $top/include/x86_64-linux-gnu"
export CC="$CC -L$sysroot/usr/lib64 -L$host"
export CPATH="$sysroot/usr/include" # for clang, which compiles the XDP program

git -C "$tree" archive --prefix=coronet/ -o "$top/SOURCES/coronet.tar.gz" HEAD
rpmbuild -tb --nodeps --with disk --with dpdk --with rdma --define "_topdir $top" \
	--define "_smp_mflags -j${2:-$(nproc)}" --define "optflags -O0" --define "_lib lib64" \
	--define "build_ldflags -Wl,--allow-shlib-undefined,--build-id" \
	--define "meson_options --werror --fatal-meson-warnings" "$top/SOURCES/coronet.tar.gz"

set -x
cd "$top/root"
set -- ../RPMS/*/*.rpm
grep -q "meson_version: '>=0.63" "$tree/meson.build"
test "$(rpm -qp --requires "$@" | grep -o 'GLIBC_[0-9.]*' | sort -V | tail -n 1)" = GLIBC_2.34
rpm -qp --provides "$@" | grep -q '^corosync = 3'
test -z "$(rpm -qp --provides --requires "$@" | grep libcpg)"
for package; do
	rpm2cpio "$package" | cpio --extract --make-directories --quiet
done
test -z "$(find . -xtype l)"
export LD_LIBRARY_PATH=usr/lib64/coronet
usr/sbin/corosync -v | grep -F "$(rpm -qp --queryformat '%{VERSION}' "$1")"
usr/bin/coronet --version
"$tree/tests/systems/rpm_swap.sh" "$top/swap" ../RPMS/*/coronet-corosync-[0-9]*.rpm
