#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# install_packages.sh [--missing] GROUP...
#
# Installs the Debian packages of these groups in packages.txt that are missing; --missing only
# prints their names. No package is removed, and no service is started, restarted or enabled.
# What cannot be installed so, or for want of apt or sudo, is named and left out. That is no
# failure, because most packages are optional.
# shellcheck disable=SC2086 # lists of names are split into words
set -eu

list=$(dirname "$0")/packages.txt
groups=" $* "
root=${DPKG_ROOT:-}
policy=$root/usr/sbin/policy-rc.d
PATH=$PATH:$root/usr/sbin:$root/sbin

has()
{
	command -v "$1" >/dev/null
}

has_apt()
{
	has apt-get && has dpkg-query
}

# Prints a line "NAME PROBE" for each package in the groups.
packages()
{
	awk -v groups="$groups" -v arch="$(uname -m)" '
		function wanted(group) { return index(groups, " " group " ") }
		$3 == "extra" && !wanted("extra") { next }
		$3 == "amd64" && arch != "x86_64" { next }
		wanted($1) { print $2, ($NF ~ /^=/ ? substr($NF, 2) : $2) }
	' "$list" | sort -u
}

is_service()
{
	grep -q "^[^# ]* $1 service" "$list"
}

# is_installed NAME PROBE
is_installed()
{
	if has_apt; then
		dpkg-query -W -f '${Status}' "$1" | grep -q "ok installed"
		return
	fi
	case $2 in
	/*) test -e "$2" ;;
	*.h) echo "#include <$2>" | ${CC:-cc} -E - ;;
	*.pc) pkg-config --exists "${2%.pc}" ;;
	*.py) python3 -c "import ${2%.py}" ;;
	*.so.*) ldconfig -p | grep -F "$2" ;;
	*) has "$2" ;;
	esac
} >/dev/null 2>&1

missing()
{
	packages | while read -r name probe; do
		is_installed "$name" "$probe" || echo "$name"
	done | xargs
}

# Prints the systemd services of an installed package.
units_of()
{
	dpkg-query -L "$1" 2>/dev/null | sed -n 's|.*/systemd/system/\([^/@]*\.service\)$|\1|p'
}

was_unit()
{
	echo "$units_before" | grep -q "^$1 "
}

# Debian starts a service when its package is installed, unless policy-rc.d forbids it. A policy
# that the administrator has written stays in force.
would_start()
{
	[ -e "$policy" ] && {
		"$policy" "$1" start >/dev/null 2>&1
		[ $? != 101 ]
	}
}

# Prints why these packages must not be installed, or nothing.
objection()
{
	if ! plan=$(LC_ALL=C apt-get --simulate install --no-install-recommends "$@" 2>&1); then
		echo "$plan" | sed -n 's/^E: /apt says: /p; $s/.*/apt fails/p' | sed 1q
		return
	fi
	# An upgrade has the installed version in brackets.
	echo "$plan" | while read -r action package version _; do
		case $action$version in
		Remv* | Purg*) echo "it would remove $package" ;;
		Inst\[*)
			for unit in $(units_of "$package"); do
				! systemctl --quiet is-active "$unit" 2>/dev/null ||
					echo "it would upgrade $package, whose $unit is running"
			done
			;;
		Inst*)
			is_service "$package" || continue
			! was_unit "$package.service" || echo "$package.service exists already"
			! would_start "$package" || echo "$policy would let $package start"
			;;
		esac
	done | sed -n 1p
}

# Also after a failure, since the new services would otherwise start at the next boot.
clean_up()
{
	[ -z "$own_policy" ] || $sudo rm -f "$policy"
	has systemctl || return 0
	for name in $chosen; do
		is_service "$name" || continue
		for unit in $(units_of "$name"); do
			was_unit "$unit" || $sudo systemctl --quiet disable "$unit"
		done
	done
}

names=$(missing)
if [ "${1:-}" = --missing ]; then
	echo "$names"
	exit 0
fi
[ -n "$names" ] || exit 0
echo "== Missing: $names"
if ! has_apt; then
	echo "   These are Debian's names. There is no apt here, so nothing is installed."
	exit 0
fi
sudo=""
[ "$(id -u)" = 0 ] || sudo=sudo
if [ -n "$sudo" ] && ! { has sudo && sudo true; }; then
	echo "   Nothing is installed without sudo. As root, run: $0 $*"
	exit 0
fi

# One unreachable repository fails the update, although Debian's own may have all that is needed.
$sudo apt-get update -qq || true
units_before=$(systemctl list-unit-files --no-legend 2>/dev/null) || true
chosen=" $names"
if [ -n "$(objection $names)" ]; then
	chosen=""
	for name in $names; do
		why=$(objection $chosen "$name")
		if [ -n "$why" ]; then
			echo "== Left out: $name: $why"
		else
			chosen="$chosen $name"
		fi
	done
fi
[ -n "$chosen" ] || exit 0

echo "== Installing:$chosen"
own_policy=""
trap clean_up EXIT
trap 'exit 1' HUP INT TERM
if [ ! -e "$policy" ]; then
	own_policy=yes
	printf '#!/bin/sh\nexit 101\n' | $sudo install -m 755 /dev/stdin "$policy"
fi
# needrestart would restart each service that uses an upgraded library. --force-confold keeps a
# corosync.conf that was written for Coronet.
$sudo env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install -y -qq --no-remove \
	--no-install-recommends -o Dpkg::Options::=--force-confold $chosen
