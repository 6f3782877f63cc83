# The RPM of the files that bundle.py has collected.  They are complete and stripped, and have their own libraries.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: muir
Version: %{muir_version}
Release: 1
Summary: Kafka broker and controller without a JVM
License: Apache-2.0 AND LicenseRef-bundled-libraries
AutoReqProv: no
Requires(pre): /usr/sbin/useradd, /usr/sbin/groupadd
Recommends: ca-certificates

%description
Muir speaks the protocol of Apache Kafka and keeps its configuration
files and data directories. It runs as the service muir.

%install
cp -a '%{muir_files}/.' '%{buildroot}'
chmod -R u+w,go-w,a+rX '%{buildroot}'
mkdir -p '%{buildroot}/var/lib/muir'

%pre
getent group muir >/dev/null || /usr/sbin/groupadd --system muir
getent passwd muir >/dev/null ||
  /usr/sbin/useradd --system --gid muir --no-create-home --home-dir /var/lib/muir --shell /sbin/nologin --comment Muir muir

%post
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun
[ "$1" -gt 0 ] || [ ! -d /run/systemd/system ] || systemctl disable --now muir.service || :

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  [ "$1" -eq 0 ] || systemctl try-restart muir.service || :
fi

%files
/usr/bin/muir
/usr/lib/muir
/usr/lib/systemd/system/muir.service
/usr/share/muir
/usr/share/bash-completion/completions/muir
/usr/share/fish/vendor_completions.d/muir.fish
/usr/share/zsh/site-functions/_muir
%doc /usr/share/man/man1/*
%dir /usr/share/doc/muir
%doc /usr/share/doc/muir/*.md
%doc /usr/share/doc/muir/docs
%doc /usr/share/doc/muir/muir.cdx.json
%license /usr/share/doc/muir/LICENSE
%license /usr/share/doc/muir/licences
# Settings may contain passwords, and the directory private keys.
%dir %attr(0750, root, muir) /etc/muir
%config(noreplace) %attr(0640, root, muir) /etc/muir/server.properties
%dir %attr(0750, muir, muir) /var/lib/muir
