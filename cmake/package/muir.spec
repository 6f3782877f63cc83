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

%pre
getent group muir >/dev/null || /usr/sbin/groupadd --system muir
getent passwd muir >/dev/null ||
  /usr/sbin/useradd --system --gid muir --no-create-home --home-dir /var/lib/muir --shell /sbin/nologin --comment Muir muir
# Settings that were written after a removal stay in force, so the next script must not find the saved ones.
settings=/etc/muir/server.properties
[ ! -e $settings ] || [ ! -f $settings.rpmsave ] || mv $settings.rpmsave $settings.rpmorig

%post
# The package does not own these, because its removal would delete a link to another disk.
for folder in /var/lib/muir /var/log/muir; do
  [ -e $folder ] || [ -L $folder ] || install -d -o muir -g muir -m 0750 $folder
done
# The data of an earlier installation is still there, so it needs its settings again.
[ "$1" -gt 1 ] || [ ! -f /etc/muir/server.properties.rpmsave ] || mv /etc/muir/server.properties.rpmsave /etc/muir/server.properties
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun
[ "$1" -eq 0 ] || exit 0
# The archive in /opt/muir uses the same settings, and a unit of the same name.
[ ! -e /opt/muir ] || [ ! -e /etc/muir/server.properties ] || cp -a /etc/muir/server.properties /etc/muir/server.properties.rpmkept
grep -qs =/opt/muir/ /etc/systemd/system/muir.service || [ ! -d /run/systemd/system ] || systemctl disable --now muir.service || :

%postun
if [ -e /etc/muir/server.properties.rpmkept ]; then
  mv /etc/muir/server.properties.rpmkept /etc/muir/server.properties
  rm -f /etc/muir/server.properties.rpmsave
fi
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
%doc /usr/share/doc/muir/auth
%doc /usr/share/doc/muir/cmake
%doc /usr/share/doc/muir/docs
%doc /usr/share/doc/muir/server
%doc /usr/share/doc/muir/storage
%doc /usr/share/doc/muir/wire
%doc /usr/share/doc/muir/muir.cdx.json
%license /usr/share/doc/muir/LICENSE
%license /usr/share/doc/muir/licences
# Settings may contain passwords, and the directory private keys.
%dir %attr(0750, root, muir) /etc/muir
%config(noreplace) %attr(0640, root, muir) /etc/muir/server.properties
