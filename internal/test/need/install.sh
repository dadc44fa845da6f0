#!/bin/sh
# install.sh PROGRAM...: installs those that are missing, or says what to install. Run it in the root of the repository.
# Helm and the programs from conda-forge go to the cache folder. The others are Debian packages, which need root.
set -eu
tools=$(internal/test/need/tools.sh)
PATH=$PATH:/usr/sbin:$tools/bin

install_helm() {
  if command -v micromamba >/dev/null; then # saves minutes of compiling
    install_from_conda helm kubernetes-helm=4 && return
  fi
  echo "Building Helm in $tools." >&2
  GOBIN=$tools/bin go install helm.sh/helm/v4/cmd/helm@v4.2.4
}

# install_from_conda PROGRAM PACKAGE: for programs that Debian doesn't have, or only in an old version.
install_from_conda() {
  if ! command -v micromamba >/dev/null; then
    echo "$1 is missing. Put the program into $tools/bin, or install micromamba and run this again." >&2
    exit 1
  fi
  echo "Installing $1 in $tools." >&2
  micromamba create -q -y -p "$tools/$1" -c conda-forge "$2" >&2 || return
  mkdir -p "$tools/bin"
  ln -sf "../$1/bin/$1" "$tools/bin/$1"
}

# Debian 12 has promtool only in the server's package, whose installation would start a service.
unpack_promtool() (
  if ! command -v apt-get >/dev/null; then
    echo "promtool is missing. Put this program of Prometheus into $tools/bin." >&2
    exit 1
  fi
  echo "Unpacking promtool into $tools." >&2
  mkdir -p "$tools/promtool" "$tools/bin"
  cd "$tools/promtool"
  download() { apt-get download -qq promtool 2>/dev/null || apt-get download -qq prometheus; }
  download 2>/dev/null || { apt-get update -qq && download; }
  dpkg-deb -x ./*.deb .
  rm ./*.deb
  ln -sf ../promtool/usr/bin/promtool "$tools/bin/promtool"
)

packages=
for program; do
  command -v "$program" >/dev/null && continue
  [ "$program" = venv ] && python3 -c 'import ensurepip' 2>/dev/null && continue # a module, which Debian packages separately
  [ "$program" = perl-ldap ] && perl -MNet::LDAP -MIO::Socket::SSL -e '' 2>/dev/null && continue
  case $program in
  helm) install_helm; continue ;;
  traefik) install_from_conda traefik traefik=3; continue ;;
  etcd) install_from_conda etcd etcd; continue ;;
  kube-apiserver) install_from_conda kube-apiserver kubernetes-server; continue ;;
  radius-files) internal/test/need/radius.sh; continue ;;
  test-chronyd) internal/test/need/chrony.sh; continue ;;
  linux-files) internal/test/need/linux.sh; continue ;;
  promtool) unpack_promtool; continue ;;
  gitea) install_from_conda gitea gitea; continue ;;
  certutil) package=libnss3-tools ;;
  gnutls-cli) package=gnutls-bin ;;
  mke2fs) package=e2fsprogs ;;
  qemu-system-x86_64) package=qemu-system-x86 ;;
  xzcat) package=xz-utils ;;
  chromedriver) package=chromium-driver ;;
  dpkg-deb) package=dpkg ;;
  ip) package=iproute2 ;;
  jar) package=default-jdk-headless ;;
  ldapsearch) package=ldap-utils ;;
  perl-ldap) package="libnet-ldap-perl libio-socket-ssl-perl" ;;
  mvn) package=maven ;;
  rsyslogd) package="rsyslog rsyslog-gnutls" ;;
  ssh-keygen) package=openssh-client ;;
  systemd-analyze) package=systemd ;;
  venv) package=python3-venv ;;
  *) package=$program ;;
  esac
  packages="$packages $package"
done
[ -n "$packages" ] || exit 0

if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
  echo "Programs are missing. On Debian, install them with: sudo apt-get install$packages" >&2
  exit 1
fi
echo "Installing$packages." >&2
apt-get update -qq
# shellcheck disable=SC2086 # a list of words
DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends $packages >/dev/null
