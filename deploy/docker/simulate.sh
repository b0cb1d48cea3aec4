#!/usr/bin/env bash
# Runs a command in a simulated container of the image, without a container engine: simulate.sh DIR [VARIABLE=VALUE...] COMMAND...
# The command sees this machine's files with the layout of install.sh, and has its own network, processes and host name ("broker").
# File changes are stored in DIR. HOSTS can list additional host names. Requires root, Linux and a built Milena (mvn package).
set -euo pipefail

home=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
mkdir -p -- "$1"
dir=$(cd -- "$1" && pwd)
shift

run_in_namespaces() {  # run_in_namespaces DIR HOME COMMAND...: runs in the new namespaces
  local dir=$1 home=$2 root=$1/root
  shift 2
  mkdir -p "$dir"/{changes,work,root}
  mount -t overlay overlay -o "lowerdir=/,upperdir=$dir/changes,workdir=$dir/work" "$root"
  mount -t proc proc "$root/proc"
  mount --rbind /dev "$root/dev"
  mount -t tmpfs tmpfs "$root/tmp"
  chmod 1777 "$root/tmp"
  hostname broker
  echo "127.0.0.1 localhost broker ${HOSTS:-}" > "$root/etc/hosts"
  ip link set lo up
  mkdir -p "$root/opt/milena"
  mount --bind "$home" "$root/opt/milena"
  mount -o remount,bind,ro "$root/opt/milena"
  [[ -d $root/etc/confluent ]] || chroot "$root" /opt/milena/deploy/docker/install.sh
  exec chroot --userspec=1000:0 "$root" env -i "PATH=/opt/milena/bin:/opt/kafka/bin:/usr/local/bin:/usr/bin:/bin:/sbin:/usr/sbin" \
    HOME=/tmp MILENA_DATA=/var/lib/kafka/data MILENA_SQL_DATA=/var/lib/kafka/sql/data MILENA_SQL_LIBRARIES=/var/lib/kafka/sql/libraries \
    MILENA_BUILD=off MILENA_AOT=off "$@"
}
export -f run_in_namespaces
exec unshare --mount --pid --fork --kill-child --uts --net --ipc bash -c 'run_in_namespaces "$@"' simulate "$dir" "$home" "$@"
