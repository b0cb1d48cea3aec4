#!/usr/bin/env bash
# Runs a command as in a container of the image, without an engine: rehearse.sh DIR [VARIABLE=VALUE...] COMMAND...
# It sees this machine's files, laid out by install.sh as the Dockerfile has it, with a network, processes and a host name ("broker")
# of its own; what it changes is kept in DIR. HOSTS may have further names for it. As root, on Linux; Milena must be built (mvn package).
set -euo pipefail

home=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
mkdir -p -- "$1"
dir=$(cd -- "$1" && pwd)
shift

inside() {  # inside DIR HOME COMMAND...: in namespaces of its own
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
    HOME=/tmp MILENA_DATA=/var/lib/kafka/data MILENA_BUILD=off MILENA_AOT=off "$@"
}
export -f inside
exec unshare --mount --pid --fork --kill-child --uts --net --ipc bash -c 'inside "$@"' rehearse "$dir" "$home" "$@"
