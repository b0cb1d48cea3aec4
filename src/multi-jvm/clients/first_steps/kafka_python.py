"""The first steps with kafka-python: kafka_python.py BOOTSTRAP. Exits with 0 if all checks pass."""

import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewPartitions, NewTopic

BOOTSTRAP = sys.argv[1]
TOPIC = "steps-kafkapython"


def consume(group, **subscription):
    consumer = KafkaConsumer(
        bootstrap_servers=BOOTSTRAP,
        client_id="steps",
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        consumer_timeout_ms=20_000,
        fetch_max_wait_ms=10,
    )
    consumer.subscribe(**subscription)
    assert [next(consumer).value for _ in range(3)] == [b"v0", b"v1", b"v2"]
    consumer.commit()
    assert consumer.committed(TopicPartition(TOPIC, 0)) == 3
    assert consumer.end_offsets([TopicPartition(TOPIC, 0)]) == {TopicPartition(TOPIC, 0): 3}
    assert TOPIC in consumer.topics()
    consumer.close()


def main():
    admin = KafkaAdminClient(bootstrap_servers=BOOTSTRAP, client_id="steps")
    admin.create_topics([NewTopic(TOPIC, num_partitions=2, replication_factor=1)])
    admin.create_partitions({TOPIC: NewPartitions(3)})
    assert TOPIC in admin.list_topics()
    assert len(admin.describe_topics([TOPIC])[0]["partitions"]) == 3
    producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, client_id="steps")
    for i in range(3):
        producer.send(TOPIC, key=b"k%d" % i, value=b"v%d" % i, partition=0).get(20)
    producer.close()
    consume(TOPIC + "-named", topics=[TOPIC])
    consume(TOPIC + "-regex", pattern="^" + TOPIC[:-1])
    admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, TOPIC)])
    admin.describe_cluster()
    assert any(group[0] == TOPIC + "-named" for group in admin.list_consumer_groups())
    admin.describe_consumer_groups([TOPIC + "-named"])
    assert admin.list_consumer_group_offsets(TOPIC + "-named")[TopicPartition(TOPIC, 0)].offset == 3
    admin.delete_consumer_groups([TOPIC + "-named", TOPIC + "-regex"])
    admin.delete_topics([TOPIC])
    admin.close()


main()
