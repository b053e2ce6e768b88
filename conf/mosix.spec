# The package for Fedora and RHEL 10; doc/manual/setup.md has the commands.

# No test builds with link-time optimisation, and some of our code is copied into jobs byte by byte.
%global _lto_cflags %{nil}
%global __provides_exclude_from ^%{_libexecdir}/mosix/

Name:           mosix
Version:        0.10.0
Release:        1%{?dist}
Summary:        Makes a group of Linux machines work like one
License:        GPL-2.0-or-later
Source0:        mosix.tar.gz
ExclusiveArch:  x86_64

# CC may name a GCC 16 from elsewhere, which cannot load the system's plugin annobin.
%if "%{getenv:CC}" == ""
BuildRequires:  gcc >= 16
%else
%undefine _annotated_build
%endif
BuildRequires:  glibc-static
BuildRequires:  libev-devel
BuildRequires:  mandoc
BuildRequires:  meson >= 1.0
BuildRequires:  pkgconfig(gnutls) >= 3.7
BuildRequires:  pkgconfig(jansson)
BuildRequires:  pkgconfig(libgcrypt) >= 1.10
BuildRequires:  pkgconfig(liblz4)
BuildRequires:  pkgconfig(libmicrohttpd) >= 0.9.75
BuildRequires:  pkgconfig(libnetfilter_conntrack)
BuildRequires:  pkgconfig(libnftables)
BuildRequires:  pkgconfig(libnl-3.0)
BuildRequires:  pkgconfig(libprotobuf-c)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libxxhash)
BuildRequires:  pkgconfig(libzstd)
BuildRequires:  pam-devel
BuildRequires:  pkgconfig(ncursesw)
BuildRequires:  protobuf-c-compiler
BuildRequires:  scdoc
BuildRequires:  uthash-devel
# meson fetches these two where they are missing or unsuitable (conf/subprojects).
%if 0%{?fedora}
BuildRequires:  criu-devel
BuildRequires:  fuse3-devel
%endif

# Jobs start without criu, and "mosixctl check" names one that is too old.
Recommends:     criu
Requires:       findutils
Requires:       fuse3
Requires:       gawk
Requires:       systemd >= 252
Requires:       tar
Requires:       util-linux
Requires(pre):  coreutils findutils grep sed systemd util-linux
Requires(post): coreutils sed systemd
Requires(preun): coreutils sed systemd util-linux
Requires(postun): coreutils grep systemd

%description
MOSIX runs a program started with mosix-run on the best node of a cluster,
and moves it between nodes while it runs: to balance load, before memory runs
out, or to free a machine for maintenance. The program's terminal, signals,
files, process IDs and exit status behave as if it had never left the machine
on which it was started.

This package contains the daemon, the cluster file system (/mfs) and the
commands. Install it on every node of the cluster.

%package slurm
Summary:        Slurm's commands for a MOSIX cluster
Requires:       mosix >= %{version}
Conflicts:      slurm

%description slurm
This package puts MOSIX's sbatch, srun, squeue, scancel, sacct, sinfo and
scontrol on the PATH. Install it on the nodes where users submit jobs.

%prep
%setup -q -n mosix

%build
CFLAGS="%{optflags}" LDFLAGS="%{?build_ldflags}" meson setup build --buildtype=plain \
	--prefix=%{_prefix} --sbindir=%{_sbindir} --libexecdir=%{_libexecdir} --libdir=%{_libdir} \
	-Dwerror=false -Dtests=disabled
ninja -C build %{?_smp_mflags}

# Both packages run the same scripts. The sections below give them the arguments that dpkg would.
# rpm may run them in namespaces of their own, where they would miss the node's mounts and network.
for script in preinst postinst prerm postrm; do
	sed -E 's/deb-systemd-invoke/systemctl/; s,^\s*(umount|\S*/mosix-gateway) ,nsenter -t 1 -m -n &,' \
		debian/mosix.$script >build/$script
done

%install
meson install -C build --no-rebuild --destdir %{buildroot}
# The script postinst copies the configuration to /etc when none is there.
mv %{buildroot}/etc/mosix/mosixd.conf %{buildroot}%{_datadir}/mosix/
rmdir %{buildroot}/etc/mosix
cp -r README.md NEWS.md SECURITY.md ARCHITECTURE.md doc %{buildroot}%{_datadir}/doc/mosix/
for command in $(ls %{buildroot}/usr/lib/mosix/slurm); do
	ln -s ../lib/mosix/slurm/$command %{buildroot}%{_bindir}/$command
done

%pre -f build/preinst

%post -f build/postinst
if [ "$1" = 1 ]; then set -- configure ""; else set -- configure upgrade; fi

%preun -f build/prerm
[ "$1" = 0 ] || exit 0
set -- remove

%postun -f build/postrm
[ "$1" = 0 ] || exit 0
set -- remove
systemctl daemon-reload 2>/dev/null || true

%files
%license LICENSE
%doc %{_datadir}/doc/mosix/
%config(noreplace) /etc/pam.d/mosix
%{_bindir}/mosix*
%if "%{_sbindir}" != "%{_bindir}"
%{_sbindir}/mosixd
%endif
%{_sbindir}/mount.*
%{_libdir}/libnss_mosix.so.2
%{_libexecdir}/mosix/
%{_datadir}/mosix/
%{_datadir}/bash-completion/completions/mosix*
%{_mandir}/man?/*
/usr/lib/mosix/
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/mosix.conf

%files slurm
%{_bindir}/s*
