# SPDX-License-Identifier: BSD-3-Clause
"""Builds what the hosts of test_packages.py install. They have no network, so they get folders:

/srv/packages   an apt archive: the packages of HEAD, the cluster software, and their dependencies
/srv/previous   the packages of the previous release; built once
/opt/coronet    the result of `meson install`
"""

import os
import re
import shutil

import containers
import vsrun

TREE = os.path.dirname(os.path.dirname(containers.HERE))
PREVIOUS_VERSION = "0.9.0"
PREVIOUS_COMMIT = "f5a253e89d9f5bc211875d2313d461abb528feb4"
STACK = "pacemaker pacemaker-cli-utils pcs crmsh sbd corosync-qdevice"
PREFIX = "/opt/coronet"
APT = "apt-get -y -q --no-install-recommends -o Dpkg::Options::=--force-confold"

BUILD = f"""
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d
apt-get -q update
{APT} install build-essential ccache git lintian
git config --global safe.directory '*'
rm -rf /build
git clone -q /srv/coronet.git /build/coronet
cd /build/coronet
{APT} build-dep ./
export PATH="/usr/lib/ccache:$PATH"
dpkg-buildpackage --no-sign
git status --porcelain | sed 's/^/not ignored: /'
cp ../*coronet*.deb /srv/packages
"""
LINTIAN = "lintian --fail-on error,warning /build/coronet_*.changes"
# With the flags of the package build, so that ccache has most objects.
INSTALL_FROM_SOURCE = f"""
cd /build/coronet
export PATH="/usr/lib/ccache:$PATH"
eval "$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --export=sh)"
rm -rf out/debian {PREFIX}
meson setup out/debian --prefix={PREFIX} --buildtype=plain -Db_lto=true \
    -Dtests=disabled -Dperf=disabled
meson install -C out/debian
cd /
rm -rf /build/coronet
mv {PREFIX}/* /srv/prefix
"""
DOWNLOAD = f"""
apt-get -q update
{APT} --download-only install /srv/packages/*coronet*.deb gcc libc6-dev pkgconf sudo
{APT} --download-only install corosync corosync-qnetd logrotate {STACK}
cp /var/cache/apt/archives/*.deb /srv/packages
"""
INDEX = "cd /srv/packages; dpkg-scanpackages . >Packages"
# For the hosts.
USE_ARCHIVE = """
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list
apt-get -q update
"""


class Archive:
    """The roots and the packages for one release of Debian, all below `home`."""

    def __init__(self, home, release):
        self.home, self.release = home, release
        os.makedirs(home, exist_ok=True)
        self.base, self.builder = (containers.Root(f"{home}/{n}") for n in ("base", "build"))
        self.packages = f"{home}/packages:/srv/packages"
        self.previous = f"{home}/release-{PREVIOUS_VERSION}"
        self.binds = [self.packages, f"{self.previous}:/srv/previous", f"{home}/prefix:{PREFIX}"]

    def _empty(self, name):
        path = f"{self.home}/{name}"
        shutil.rmtree(path, ignore_errors=True)
        os.mkdir(path)
        return path

    def _package(self, commit, scratch, output, options=""):
        """Builds the packages of a commit into the folder `output`; returns the build's log."""
        origin = f"{scratch}/{commit}.git"
        containers.call(["git", "init", "-q", "--bare", "--initial-branch=main", origin])
        containers.call(["git", "-C", origin, "fetch", "-q", "--depth=1", f"file://{TREE}",
                         f"{commit}:refs/heads/main"])
        return self.builder.run(f"export DEB_BUILD_OPTIONS='{options}'{BUILD}",
                                f"{origin}:/srv/coronet.git", f"{output}:/srv/packages")

    def prepare(self, scratch):
        """Makes what no commit changes, unless an earlier run has left it."""
        if not os.path.isdir(self.base.path):
            containers.call([f"{containers.HERE}/debian_root.sh", self.release, self.base.path])
        if not os.path.isdir(self.builder.path):
            containers.call(["cp", "-a", self.base.path, self.builder.path])
        if not os.path.isdir(self.previous):
            partial = self._empty("previous.partial")
            self._package(PREVIOUS_COMMIT, scratch, partial, "noopt noautodbgsym")
            os.rename(partial, self.previous)

    def build(self, scratch):
        """Fills the three folders. A warning of the compiler or of lintian is a failure."""
        self.prepare(scratch)
        log = self._package("HEAD", scratch, self._empty("packages"))
        complaints = re.findall(r"^not ignored: .*|^.*:\d+: warning: .*", log, re.M)
        if complaints:
            raise vsrun.Failed("the build complains:\n" + "\n".join(complaints))
        self.builder.run(LINTIAN)
        self.builder.run(INSTALL_FROM_SOURCE, f"{self._empty('prefix')}:/srv/prefix")
        self.base.run(DOWNLOAD, self.packages)
        self.builder.run(INDEX, self.packages)
