#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# rpm_swap.sh FOLDER PACKAGE
#
# Swaps a stand-in for Enterprise Linux's corosync package for PACKAGE, and back, in a root below
# FOLDER. The administrator's options in /etc/sysconfig/corosync must survive both swaps.
set -eux
top=$(realpath -m "${1:?usage: rpm_swap.sh FOLDER PACKAGE}")
ours=$2
options=$top/root/etc/sysconfig/corosync
rm -rf "$top"
mkdir -p "$top/root"

# package NAME HEADER BODY: builds NAME.rpm.
package()
{
	printf 'Name: %s\nVersion: 1\nRelease: 1\nSummary: -\nLicense: -\n%s\n%%description\n%b\n' \
		"$1" "$2" "$3" >"$top/$1.spec"
	rpmbuild --quiet -bb --define "_topdir $top" --define "_rpmfilename %%{NAME}.rpm" \
		"$top/$1.spec"
}

install()
{
	rpm --root "$top/root" --upgrade --nodeps --noscripts "$@"
}

package corosync "" '%install
mkdir -p %{buildroot}/etc/sysconfig
echo COROSYNC_OPTIONS= >%{buildroot}/etc/sysconfig/corosync
%files
%config(noreplace) /etc/sysconfig/corosync'
# dnf erases one package and installs the other in one transaction. rpm does so only for Obsoletes.
package without-corosync "Obsoletes: corosync" %files
package without-coronet "Obsoletes: coronet-corosync without-corosync" %files

install "$top/RPMS/corosync.rpm"
echo 'COROSYNC_OPTIONS="-r"' | tee "$options" >"$top/edited"
install "$ours" "$top/RPMS/without-corosync.rpm"
test "$(rpm --root "$top/root" -qa --queryformat '%{NAME}\n' '*corosync' | sort | xargs)" = \
	"coronet-corosync without-corosync"
cmp "$options" "$top/edited"
install "$top/RPMS/corosync.rpm" "$top/RPMS/without-coronet.rpm"
test "$(rpm --root "$top/root" -qa --queryformat '%{NAME}\n' '*corosync')" = corosync
cmp "$options" "$top/edited"
