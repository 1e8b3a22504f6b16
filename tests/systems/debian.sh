# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
# What the scripts that fetch from Debian's archive share; they source this file.

# Ends the check as one that cannot run here.
not_run()
{
	echo "$*"
	exit 77
}

need()
{
	for program; do
		command -v "$program" >/dev/null || not_run "$program is not installed"
	done
}

# Sets `mirror` and `release` to those from which this host gets Debian's packages.
find_mirror()
{
	need apt-get
	release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
	# shellcheck disable=SC2016 # a field of apt's
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' "Codename: $release" |
		head -n 1)
	[ -n "$mirror" ] || not_run "apt knows no Debian mirror; run apt-get update"
}
