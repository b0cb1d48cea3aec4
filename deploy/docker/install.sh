#!/usr/bin/env bash
# Lays the image out so that what is written for apache/kafka and confluentinc/cp-kafka finds its paths. Run as root, by the Dockerfile.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
user=1000  # as theirs: directories of the host that are mounted are often this user's

mkdir -p /etc/confluent /etc/kafka/secrets /opt/kafka/{bin,config,libs} /opt/bitnami /bitnami/kafka/{config,data} /var/lib/kafka/data /mnt/shared/config
cp -R "$here/scripts" /etc/confluent/docker  # a copy: Testcontainers changes some of them
ln -s /etc/confluent/docker /etc/kafka/docker
ln -s /opt/kafka /opt/bitnami/kafka
# dash removes variables with a hyphen in their name from the environment, so "command: sh -c ..." would lose a listener's settings.
ln -sf bash /bin/sh

for tool in kafka-{acls,broker-api-versions,configs,console-consumer,console-producer,consumer-groups,server-start,server-stop,storage,topics} \
            zookeeper-server-start; do
  ln -s "$here/kafka-tool" "/usr/bin/$tool"
  ln -s "$here/kafka-tool" "/opt/kafka/bin/$tool.sh"
done
ln -s "$here/kafka-tool" /usr/bin/cub
ln -s "$here/kafka-tool" /usr/bin/ub

# Group 0 may write as well: some platforms choose the user.
chown -R "$user:0" /etc/confluent /etc/kafka /opt/kafka /var/lib/kafka /mnt/shared /bitnami
chmod -R ug+w /etc/confluent /etc/kafka /opt/kafka /var/lib/kafka /mnt/shared /bitnami
