# What a new machine with Debian 12 or 13, or Ubuntu 24.04, needs.  Sourced by ./dev.
# Installs only what is missing, so that a machine that has it all needs neither root nor a network.
boost= postgres= clang_tidy=19  # The default Boost of Debian 12 is too old.  Its newest clang-tidy is much faster.
! grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release || boost=1.81 postgres=-15 clang_tidy=22
packages_build=(g++ cmake ninja-build mold ccache pkg-config python3 "libboost$boost-dev" "libboost-json$boost-dev"
  "libboost-url$boost-dev" libfmt-dev libspdlog-dev libcli11-dev libre2-dev libxxhash-dev zlib1g-dev liblz4-dev libsnappy-dev libzstd-dev
  libssl-dev libkrb5-dev libsasl2-dev libcurl4-openssl-dev libpugixml-dev libprotozero-dev libbenchmark-dev)
packages_plugins=(libsasl2-modules libsasl2-modules-db libsasl2-modules-gssapi-mit)
packages_format=(clang-format-19 git)
# What `./dev test` runs, and what all other tests may need.
packages_first=("${packages_format[@]}" libgtest-dev libgmock-dev "libboost-context$boost-dev" universal-ctags librdkafka-dev kcat
  openjdk-17-jdk-headless maven openssl python3-venv krb5-kdc krb5-admin-server krb5-user libsasl2-modules libsasl2-modules-gssapi-mit)
command -v npm >/dev/null || packages_first+=(nodejs npm)  # Node may have come from elsewhere, and Debian's would be in the way.
packages_test=("${packages_first[@]}" clang-19 libclang-rt-19-dev python3-yaml strace e2fsprogs iproute2 nftables prometheus
  sasl2-bin slapd curl jq netcat-openbsd procps json-schema-test-suite)
packages_lint=("clang-tidy-$clang_tidy")
packages_package=(dpkg-dev file debootstrap systemd-container)
packages_release=(dpkg-dev file rpm zstd)
packages_release_test=(busybox-static)
packages_publish=(gh)
packages_git=(git)
packages_arm64=(g++-aarch64-linux-gnu qemu-user)
packages_kernel_tls=(qemu-system-x86 busybox-static)
packages_suites=(make rapidjson-dev)
packages_console=(chromium chromium-driver fonts-dejavu-core)
packages_vault=(zstd)
packages_burrow=(burrow)
packages_postgres=("postgresql$postgres")
packages_bench=(iproute2)
packages_bench_proxy=(valgrind)
packages_image=(buildah debootstrap ccache maven python3-yaml)
packages_kubernetes=(iproute2 iptables jq kcat zstd)
command -v cargo >/dev/null || packages_suites+=(cargo-web rustc-web)

# Other systems lack apt, or its packages have other names or are too old.
knows_packages() {
  command -v apt-get >/dev/null &&
    ! grep -Eqs '^(VERSION|UBUNTU|DEBIAN)_CODENAME="?(buster|bullseye|bionic|focal|jammy)' /etc/os-release
}

install_packages() {
  local set missing=() package
  if ! knows_packages; then
    [[ $* = build ]] || { echo "./dev: this command needs Debian 12 or 13, or Ubuntu 24.04.  Here, use ./dev build or ./dev run" >&2; exit 1; }
    "$(dirname "${BASH_SOURCE[0]}")/../../cmake/check-requirements" || exit 1
    return 0
  fi
  for set in "$@"; do
    local -n wanted=packages_$set
    for package in "${wanted[@]}"; do
      [[ $(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null) = installed ]] || missing+=("$package")
    done
  done
  [[ ${#missing[@]} -gt 0 ]] || return 0
  # A later package would upgrade the compiler or these headers, and the compiler cache would then match nothing.
  [[ " ${missing[*]} " != *" ccache "* ]] ||
    missing+=("${packages_build[@]}" libc6-dev linux-libc-dev $(dpkg-query -W -f='${db:Status-Status} ${Package}\n' 'g++-[0-9]*' 2>/dev/null |
      sed -n 's/^installed //p'))
  local sudo=()
  if [[ $(id -u) != 0 ]]; then
    if ! command -v sudo >/dev/null || ! sudo -v; then
      printf '%s\n' "Some Debian packages are missing.  Install them as root, then run ./dev again:" \
        "  apt-get update && apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 1
    fi
    sudo=(sudo)
  fi
  echo "installing from Debian: ${missing[*]}"
  "${sudo[@]}" apt-get update -q >/dev/null
  # The tests start their own slapd.  Without a configuration the package starts none; saslauthd is off by default.
  if [[ " ${missing[*]} " = *" slapd "* ]]; then
    echo "slapd slapd/no_configuration boolean true" | "${sudo[@]}" debconf-set-selections
  fi
  # They also start their own PostgreSQL.  Without a database cluster the package starts none.
  local no_cluster=/etc/postgresql-common/createcluster.d/muir-tests.conf status=0
  [[ " ${missing[*]}" = *" postgresql"* ]] || no_cluster=
  [[ -z $no_cluster ]] || echo "create_main_cluster = false" | "${sudo[@]}" install -D -m 644 /dev/stdin "$no_cluster"
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}" >/dev/null ||
    status=$?
  [[ -z $no_cluster ]] || "${sudo[@]}" rm "$no_cluster"
  # The same holds for Prometheus, whose package starts a service that listens on every interface.
  if [[ " ${missing[*]} " = *" prometheus "* && -d /run/systemd/system ]]; then
    "${sudo[@]}" systemctl disable --now prometheus || true
  fi
  return $status
}
