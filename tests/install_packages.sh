#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# install_packages.sh GROUP...
#
# Installs the Debian packages of these groups in packages.txt that are missing. Needs root or sudo
# only if there are any. The services that they bring are neither started nor enabled.
set -eu

list=$(dirname "$0")/packages.txt
groups=" $* "

# Names of the packages in the groups; with an argument, only those that carry this mark.
packages()
{
	awk -v groups="$groups" -v mark="${1:-}" -v arch="$(dpkg --print-architecture)" '
		function wanted(group) { return index(groups, " " group " ") }
		$3 == "extra" && !wanted("extra") { next }
		$3 == "amd64" && arch != "amd64" { next }
		wanted($1) && (mark == "" || $3 == mark) { print $2 }
	' "$list" | sort -u
}

# Copies the names of the packages that are not installed from stdin to stdout.
missing()
{
	while read -r name; do
		dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q "ok installed" ||
			echo "$name"
	done | xargs
}

if ! command -v dpkg-query >/dev/null; then
	echo "== This is not Debian, so nothing is installed; $list names what is needed"
	exit 0
fi
names=$(packages | missing)
[ -n "$names" ] || exit 0
services=$(packages service | missing)

echo "== Installing: $names"
sudo=""
if [ "$(id -u)" != 0 ]; then
	sudo=sudo
	command -v sudo >/dev/null || {
		echo "There is no sudo here; as root: $0 $*" >&2
		exit 1
	}
fi

# Debian starts a service when its package is installed, unless policy-rc.d forbids it. A policy
# that the administrator has written stays in force.
policy=/usr/sbin/policy-rc.d
if [ -n "$services" ] && [ ! -e "$policy" ]; then
	trap '$sudo rm -f "$policy"' EXIT
	trap 'exit 1' HUP INT TERM
	printf '#!/bin/sh\nexit 101\n' | $sudo install -m 755 /dev/stdin "$policy"
fi

# One unreachable repository fails the update, although Debian's own may have all that is needed.
$sudo apt-get update -qq || true
# shellcheck disable=SC2086 # one word per package
$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $names

# Otherwise they would start at the next boot.
if [ -n "$services" ] && command -v systemctl >/dev/null; then
	# shellcheck disable=SC2086 # one word per package
	dpkg-query -L $services | sed -n 's|.*/systemd/system/\([^/@]*\.service\)$|\1|p' |
		xargs -r $sudo systemctl --quiet disable
fi
