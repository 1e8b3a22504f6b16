# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
# Functions for the maintainer scripts of coronet-corosync, into which debian/rules copies this
# file. They keep the configuration and the state out of reach of a purge of the package corosync.
# Each can be repeated.

# divert --add|--remove. dpkg does not purge a conffile that another package has diverted. The
# files themselves stay where they are.
divert()
{
	for file in /etc/corosync/corosync.conf /etc/default/corosync; do
		# A diversion by the administrator protects the file too, and would clash with ours.
		case $(dpkg-divert --listpackage "$file") in
		"" | coronet-corosync)
			dpkg-divert --quiet --package coronet-corosync --no-rename \
				--divert "$file.distrib" "$1" "$file"
			;;
		esac
	done
}

ring_id()
{
	number=$(od -A n -t u8 -N 8 "$1" 2>/dev/null) || true
	echo $((${number:-0}))
}

# Deletes what must not replace a file of /var/lib/coronet: a link to that file, which coronetd has
# made, and a lower ring id, which would be used again.
drop_outdated()
{
	find /var/lib/corosync/ -maxdepth 1 -lname '/var/lib/coronet/*' -delete
	for file in /var/lib/corosync/ringid_*; do
		if [ "$(ring_id "$file")" -lt "$(ring_id "/var/lib/coronet/${file##*/}")" ]; then
			rm "$file"
		fi
	done
}

# Corosync's postrm runs `rm -rf /var/lib/corosync`, which then removes only a link. A mount point
# stays, as does a link that the administrator has made; coronetd finds the state there.
protect()
{
	divert --add
	mkdir -p /var/lib/coronet
	if [ -d /var/lib/corosync ] && [ ! -L /var/lib/corosync ] &&
		! mountpoint -q /var/lib/corosync; then
		drop_outdated
		cp -a -u /var/lib/corosync/. /var/lib/coronet/
		rm -r /var/lib/corosync
	fi
	[ -e /var/lib/corosync ] || ln -sfn coronet /var/lib/corosync
}

unprotect()
{
	if [ "$(readlink /var/lib/corosync)" = coronet ]; then
		rm /var/lib/corosync
	fi
	# coronetd goes on using its own directory.
	if [ -d /var/lib/coronet ]; then
		mkdir -p /var/lib/corosync
		drop_outdated
		find /var/lib/coronet/ -maxdepth 1 -type f -exec cp -a -u -t /var/lib/corosync/ {} +
	fi
	divert --remove
}
