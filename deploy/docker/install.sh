#!/usr/bin/env bash
# Creates the paths that setups for apache/kafka and confluentinc/cp-kafka expect. The Dockerfile runs this script as root.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
user=1000  # the same UID as in those images, because mounted host directories often belong to it

mkdir -p /etc/confluent /etc/kafka/secrets /opt/kafka/{bin,config,libs} /opt/bitnami /bitnami/kafka/{config,data} /var/lib/kafka/{data,sql} /mnt/shared/config
cp -R "$here/scripts" /etc/confluent/docker  # a copy, because Testcontainers modifies some of the scripts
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

# Group 0 also gets write access, because some platforms assign an arbitrary user.
chown -R "$user:0" /etc/confluent /etc/kafka /opt/kafka /var/lib/kafka /mnt/shared /bitnami
chmod -R ug+w /etc/confluent /etc/kafka /opt/kafka /var/lib/kafka /mnt/shared /bitnami
