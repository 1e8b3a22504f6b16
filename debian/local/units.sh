# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
# Functions for the maintainer scripts of coronet-corosync, into which debian/rules copies this
# file. They find out what the administrator has done to the units, and report what a swap leaves
# to do. None of them fails: Corosync is gone by the time they run, so there is no way back.

boot=/etc/systemd/system/multi-user.target.wants

warn()
{
	echo "coronet-corosync: $*" >&2
}

# unit_origin NAME: prints "masked", "local" for a unit file of the administrator, or "package".
unit_origin()
{
	for folder in /etc /run /usr/local/lib; do
		file=$folder/systemd/system/$1
		[ -e "$file" ] || continue
		if [ ! -s "$file" ]; then
			echo masked
			return
		fi
		case $(readlink -f "$file") in
		/lib/* | /usr/lib/*) ;;
		*)
			echo local
			return
			;;
		esac
	done
	echo package
}

# The unit that runs the daemon. Pacemaker requires corosync.service, so a local unit of that name
# stays in charge; it starts /usr/sbin/corosync, which is Coronet's.
daemon_unit()
{
	if [ "$(unit_origin corosync.service)" = local ]; then
		echo corosync.service
	else
		echo coronetd.service
	fi
}

start_with_host()
{
	unit=$(daemon_unit)
	target=/usr/lib/systemd/system/$unit
	if [ "$unit" = corosync.service ]; then
		target=/lib/systemd/system/$unit
		# Forgets that the link was Corosync's, or a purge of that package would remove it.
		deb-systemd-helper purge corosync.service || true
	fi
	{ mkdir -p $boot && ln -sf "$target" "$boot/$unit"; } ||
		warn "$unit does not start with the host; run: systemctl enable $unit"
}

# Corosync's postinst cannot enable a masked unit, and without this package coronetd.service ignores
# the mask. So the boot link goes to the masked name now.
hand_over_masked_boot()
{
	[ "$(unit_origin corosync.service)" = masked ] || return 0
	ln -sf /lib/systemd/system/corosync.service $boot/ || true
	rm -f $boot/coronetd.service
}

report_units()
{
	for unit in corosync.service coronetd.service; do
		if [ "$(unit_origin $unit)" = masked ]; then
			warn "$unit is masked, so the daemon cannot start; to end that, run:" \
				"systemctl unmask $unit"
		fi
	done
	if [ "$(daemon_unit)" = corosync.service ]; then
		warn "your own corosync.service runs Coronet, in place of coronetd.service." \
			"Start and stop the daemon by that name."
	fi
}

# Starts the daemon if it is enabled, and says so if the node is then not on Coronet.
start_daemon()
{
	unit=$(daemon_unit)
	deb-systemd-invoke start "$unit" || true
	pid=$(systemctl show -P MainPID "$unit") || pid=0
	if [ "$pid" = 0 ]; then
		warn "the daemon is not running; start it with: systemctl start corosync"
	elif readlink "/proc/$pid/exe" | grep -q '/corosync (deleted)$'; then
		warn "Corosync was not stopped and still runs; run: systemctl restart corosync"
	fi
}

# report_clients Corosync|Coronet: lists the processes that have that side's client libraries
# loaded. They cannot connect to the other side's daemon, however often they retry.
report_clients()
{
	libraries='lib(cpg|cmap|quorum|votequorum|cfg|sam)\.so'
	case $1 in
	Coronet) pattern="/coronet/$libraries" ;;
	Corosync) pattern="-linux-gnu/$libraries" ;;
	esac
	# Processes in containers have another PID namespace, and a daemon of their own.
	pids=$(grep -lsE -e "$pattern" /proc/[0-9]*/maps | while IFS=/ read -r _ _ pid _; do
		[ "$(readlink "/proc/$pid/ns/pid")" != "$(readlink /proc/self/ns/pid)" ] || echo "$pid"
	done)
	[ -n "$pids" ] || return 0
	warn "these processes have $1's client libraries loaded, and cannot connect to the other" \
		"daemon until you restart them:"
	ps -o pid,comm,unit:64 -p "$(echo "$pids" | paste -s -d ,)" >&2 || true
}

# Names the enabled services that have stopped with the daemon, such as corosync-qdevice: nothing
# starts them again before the next boot.
report_dependents()
{
	[ -d /run/systemd/system ] || return 0
	stopped=
	for link in "$boot"/*.service; do
		unit=${link##*/}
		if systemctl show -P Requires "$unit" 2>/dev/null | grep -qwE 'coro(sync|netd)\.service' &&
			! systemctl --quiet is-active "$unit"; then
			stopped="$stopped $unit"
		fi
	done
	[ -z "$stopped" ] || warn "these enabled services need the daemon and do not run; once it" \
		"does, run: systemctl start$stopped"
}
