# SPDX-License-Identifier: BSD-3-Clause
# For Enterprise Linux 9. docs/reference/packages.md has the commands, and says what is tested.
%bcond_with disk
%bcond_with dpdk
%bcond_with ipsec_mb
%bcond_with rdma

%global units %{_prefix}/lib/systemd/system
%{!?python3_sitelib:%global python3_sitelib %{_prefix}/lib/python3.9/site-packages}
%global tools blackbox cfgtool cmapctl cpgtool keygen quorumtool
# The libraries are outside the linker's path, and most have the sonames of Corosync's.
%global __provides_exclude_from ^%{_libdir}/(coronet|nbdkit)/
%global __requires_exclude (lib(cfg|cmap|coronet.*|corosync_common|cpg|quorum|sam|votequorum)[.)])

Name:           coronet
Version:        0.10.0
Release:        1%{?dist}
Summary:        Cluster engine that is compatible with Corosync
# The second is for XXH3, which is compiled in from the header of xxHash.
License:        BSD-3-Clause AND BSD-2-Clause
Source0:        coronet.tar.gz
BuildRequires:  gcc meson >= 0.63 python3 bzip2-devel xz-devel zlib-devel
BuildRequires:  pkgconfig(jansson) pkgconfig(libcrypto) pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libqb) pkgconfig(libssl) pkgconfig(libxxhash)
%{?with_disk:BuildRequires: pkgconfig(nbdkit)}
%{?with_dpdk:BuildRequires: clang pkgconfig(libbpf) pkgconfig(libdpdk)}
%{?with_ipsec_mb:BuildRequires: intel-ipsec-mb-devel}
%{?with_ipsec_mb:Recommends: intel-ipsec-mb}
%{?with_rdma:BuildRequires: pkgconfig(libibverbs) pkgconfig(librdmacm)}
Requires:       systemd
%{?with_disk:Recommends: procps-ng socat}

%description
Coronet gives processes on several machines the same messages and membership
changes in the same order. It speaks Corosync's wire protocol and provides its
client libraries. It can be installed beside Corosync, and starts nothing.

%package corosync
Summary:        Coronet in place of Corosync
Requires:       coronet = %{version}-%{release}
Provides:       corosync = 3.1.7
Conflicts:      corosync

%description corosync
Gives Coronet the names of Corosync's daemon, service and tools, and makes all
programs load its client libraries, so that Pacemaker and pcs run on it.

%package devel
Summary:        Headers for Coronet's clients and engines
Requires:       coronet = %{version}-%{release}

%description devel
Headers, pkg-config files and manual pages.

%package -n python3-coronet
Summary:        Python client of Coronet's replicated services
BuildArch:      noarch
BuildRequires:  python3-rpm-macros
Requires:       coronet = %{version}-%{release}
Requires:       python3-cffi

%description -n python3-coronet
Calls a replicated service and follows its log, blocking or with asyncio. Its
host needs no running daemon and no configuration.

%prep
%setup -q -n coronet

%build
CFLAGS="%{optflags}" LDFLAGS="%{?build_ldflags}" meson setup out --buildtype=plain \
    --prefix=%{_prefix} --libdir=%{_lib} --libexecdir=libexec --auto-features=disabled \
    %{?with_dpdk:-Ddpdk=enabled -Dxdp=enabled} %{?with_rdma:-Drdma=enabled} \
    %{?with_ipsec_mb:-Dipsec_mb=enabled} %{?meson_options}
ninja -C out %{?_smp_mflags}

%install
meson install -C out --no-rebuild --quiet --destdir %{buildroot}
cp -r LICENSE docs/*.md docs/img docs/reference %{buildroot}%{_datadir}/doc/coronet
install -Dm644 rpm/00-corosync.conf -t %{buildroot}%{units}/coronetd.service.d
install -Dm644 rpm/logrotate %{buildroot}%{_sysconfdir}/logrotate.d/coronet-corosync
install -Dm644 rpm/sysconfig %{buildroot}%{_sysconfdir}/sysconfig/corosync
install -m644 docs/man/corosync-*.8 %{buildroot}%{_mandir}/man8
install -Dm644 python/coronet/*.py python/coronet/py.typed -t %{buildroot}%{python3_sitelib}/coronet
cd %{buildroot}
install -d .%{_sysconfdir}/corosync/uidgid.d
install -Dm644 .%{_datadir}/coronet/ld.so.conf .%{_sysconfdir}/ld.so.conf.d/000-coronet-corosync.conf
ln -s coronetd.service .%{units}/corosync.service
ln -s coronetd .%{_sbindir}/corosync
for tool in %{tools}; do
    ln -s ../libexec/coronet/corosync-$tool .%{_sbindir}
done
%if %{without disk}
rm -rf .%{_libdir}/nbdkit .%{_prefix}/lib/ocf .%{units}/coronet-disk@.service
%endif

# An upgrade restarts nothing, because that takes the node out of the cluster.
%post
systemd-sysusers coronet.conf || :

%preun
if [ $1 -eq 0 ]; then
    systemctl stop coronet-serve.service coronetd.service || :
    coronet disable --force >/dev/null || :
    systemctl disable coronet-serve.service coronetd.service || :
fi

%post corosync -p /sbin/ldconfig

%postun corosync -p /sbin/ldconfig

%files
%dir %{_sysconfdir}/corosync
%{_bindir}/coronet*
%{_sbindir}/coronet*
%{_prefix}/libexec/coronet
%dir %{_libdir}/coronet
%{_libdir}/coronet/*.so.*
%{_libdir}/coronet/engines
%if %{with dpdk} || %{with rdma}
%{_libdir}/coronet/transports
%endif
%if %{with disk}
%{_libdir}/nbdkit/plugins/*
%{_prefix}/lib/ocf/resource.d/coronet
%endif
%{_libdir}/wireshark
%{units}/coronet*.service
%{_prefix}/lib/sysusers.d/coronet.conf
%{_datadir}/bash-completion/completions/*
%{_datadir}/coronet
%{_datadir}/doc/coronet
%{_mandir}/man[1578]/coronet*

%files corosync
%dir %{_sysconfdir}/corosync/uidgid.d
%{_sysconfdir}/ld.so.conf.d/*
%config(noreplace) %{_sysconfdir}/logrotate.d/*
# Corosync's package owns this file too. Unless ours does, the swap renames it to .rpmsave.
%config(noreplace) %{_sysconfdir}/sysconfig/corosync
%{_sbindir}/corosync*
%{units}/corosync.service
%{units}/coronetd.service.d
%{_mandir}/man8/corosync-*

%files devel
%{_includedir}/coronet
%{_libdir}/coronet/*.so
%{_libdir}/coronet/pkgconfig
%{_mandir}/man3/*

%files -n python3-coronet
%{python3_sitelib}/coronet
