#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# debian13.sh CACHE [COMMAND]
#
# Runs the README's two commands on a copy of the tree in a minimal Debian 13, as an ordinary user
# with sudo. They install what they need. A warning is a failure, as is a skipped check that needs
# no root. With a shell COMMAND, runs that instead. The root and its builds are kept below CACHE.
# Needs root.
set -eu
tree=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/systems/debian.sh
. "$tree/tests/systems/debian.sh"

root=$(realpath -m "${1:?usage: debian13.sh CACHE [COMMAND]}")/root
# The compiler's warnings are in the report, and meson's own only in its log.
command=${2:-'./quickstart && ./tests/run && ! grep "warning:" out/report.txt &&
	! grep -E "(WARNING|DEPRECATION):" out/gcc/meson-logs/meson-log.txt &&
	! grep "^NOT RUN" out/report.txt | tr ";" "\n" |
		grep -Ev "needs root|only one user|no real-time scheduling"'}

[ "$(id -u)" = 0 ] || not_run "debootstrap needs root"
need debootstrap git unshare
unshare --mount --pid --fork true || not_run "namespaces cannot be created"
find_mirror

if [ ! -d "$root/user" ]; then
	rm -rf --one-file-system "$root"
	mkdir -p "$root"
	eval "$(apt-config shell proxy Acquire::http::Proxy)"
	# Its mounts end with the namespace, so removing the root never reaches the host's files.
	http_proxy=${proxy:-${http_proxy:-}} unshare --mount \
		debootstrap --variant=minbase --include=sudo trixie "$root" "$mirror"
	echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/no-sync"
	mkdir "$root/coronet"
	printf '%s\n' 'Defaults !fqdn, env_keep += http_proxy' 'user ALL=(ALL) NOPASSWD: ALL' \
		>"$root/etc/sudoers.d/user"
	chroot "$root" /usr/sbin/useradd --create-home --home-dir /user --user-group user
fi
cp /etc/hosts /etc/resolv.conf "$root/etc"
apt-config dump | sed -n '/^Acquire::https\?::Proxy/Ip' >"$root/etc/apt/apt.conf.d/proxy"

# tar keeps the files' times, so ninja compiles only what has changed.
touch "$root/copying"
find "$root/coronet" -mindepth 1 -maxdepth 1 ! -name out -exec rm -rf {} +
git -C "$tree" ls-files -z --cached --others --exclude-standard |
	tar -C "$tree" --null --ignore-failed-read -T - -c | tar -C "$root/coronet" -x
# A file that was edited during the last run can be older than the object of its previous version.
[ ! -e "$root/copied" ] || find "$root/coronet" -path "$root/coronet/out" -prune -o \
	-newer "$root/copied" -exec touch {} +
mv "$root/copying" "$root/copied"

# pivot_root, because a process in a chroot may not create user namespaces, and the tests do.
# shellcheck disable=SC2016 # the inner shell expands them
exec unshare --mount --pid --fork --kill-child sh -euc '
	mount --bind "$1" "$1"
	cd "$1"
	mount -t proc proc proc
	mount --rbind /sys sys
	mount --rbind /dev dev
	mount -t tmpfs tmpfs dev/shm
	mount -t tmpfs -o mode=755 tmpfs run
	pivot_root . mnt
	umount --lazy /mnt
	cd /coronet
	chown -R user: .
	env -i PATH=/usr/bin HOME=/user USER=user LANG=C.UTF-8 \
		${http_proxy:+"http_proxy=$http_proxy"} \
		setpriv --reuid user --regid user --init-groups sh -c "$2"' sh "$root" "$command"
