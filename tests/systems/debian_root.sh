#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# debian_root.sh RELEASE ROOT
#
# Creates ROOT, a minimal Debian that boots with systemd, from this host's mirror. Needs root.
set -eu
# shellcheck source=tests/systems/debian.sh
. "$(dirname "$0")/debian.sh"

find_mirror
partial=$2.partial
rm -rf --one-file-system "$partial"
mkdir -p "$partial/etc/dpkg/dpkg.cfg.d"
echo force-unsafe-io >"$partial/etc/dpkg/dpkg.cfg.d/no-sync"
eval "$(apt-config shell proxy Acquire::http::Proxy)"
# Its mounts end with the namespace, so removing the root never reaches the host's files.
http_proxy=${proxy:-${http_proxy:-}} unshare --mount debootstrap --variant=minbase \
	--include=dbus,iproute2,procps,systemd,systemd-sysv "$1" "$partial" "$mirror"
apt-config dump | sed -n '/^Acquire::https\?::Proxy/Ip' >"$partial/etc/apt/apt.conf.d/proxy"
mv "$partial" "$2"
