#!/bin/sh
# Downloads etcd, hashicorp/raft and Go from Debian 12 and 13, and unpacks them where src/systems/peer-releases.ts expects them.
# It needs no root and installs nothing: apt works on a temporary state of its own, and verifies Debian's signatures.
set -eu

peers=${SMALTI_BENCH_PEERS:-$HOME/.cache/smalti/bench-peers}
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT
# If root runs this script, apt downloads as the user _apt.
chmod 755 "$state"

# The arguments are a Debian suite and its versions of etcd and hashicorp/raft. apt fails if the suite has other versions.
fetch() {
  apt=$state/$1
  mkdir -p "$apt/lists/partial" "$apt/archives/partial" "$apt/sources.list.d"
  touch "$apt/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $1 main" >"$apt/sources.list"
  cat >"$apt/apt.conf" <<END
Dir::State "$apt";
Dir::State::status "$apt/status";
Dir::Cache "$apt";
Dir::Etc::SourceList "$apt/sources.list";
Dir::Etc::SourceParts "$apt/sources.list.d";
#clear APT::Update;
END
  apt-get -qq -c "$apt/apt.conf" update --error-on=any
  apt-get -qq -c "$apt/apt.conf" install --download-only --no-install-recommends \
    "etcd-server=$2-*" "golang-github-hashicorp-raft-dev=$3-*" golang-github-hashicorp-raft-boltdb-dev golang-go
  mkdir -p "$peers/$1"
  for package in "$apt"/archives/etcd-server_*.deb "$apt"/archives/golang-*.deb; do
    dpkg-deb --extract "$package" "$peers/$1"
  done
  echo "unpacked etcd $2 and hashicorp/raft $3 into $peers/$1"
}

fetch bookworm 3.4.23 1.1.2
fetch trixie 3.5.16 1.5.0
