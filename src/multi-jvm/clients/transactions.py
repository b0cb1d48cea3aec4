"""librdkafka's transactions against a node: transactions.py BOOTSTRAP. Exits with 0 if all checks pass."""

import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

BOOTSTRAP = sys.argv[1]
INPUT = "librdkafka-lines"
OUTPUT = "librdkafka-copies"
GROUP = "librdkafka-copiers"
COUNT = 300


def transactional(name):
    producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": name, "linger.ms": 0})
    producer.init_transactions(30)
    return producer


def write(producer, name, count):
    producer.begin_transaction()
    for i in range(count):
        producer.produce(INPUT, f"{name}-{i}", partition=i % 2)
        producer.poll(0)


def consumer(group):
    return Consumer({
        "bootstrap.servers": BOOTSTRAP,
        "group.id": group,
        "isolation.level": "read_committed",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    })


def read(topic, count):
    """Reads the given number of records with read_committed isolation, and any that follow immediately."""
    reader = consumer("librdkafka-judge")
    reader.assign([TopicPartition(topic, partition, 0) for partition in (0, 1)])
    values = []
    deadline = time.monotonic() + 30
    while len(values) < count:
        assert time.monotonic() < deadline, f"{len(values)} of {count} records of {topic} in time"
        values += [record.value().decode() for record in reader.consume(count, 0.2)]
    values += [record.value().decode() for record in reader.consume(1, 0.5)]
    reader.close()
    return sorted(values)


def copy():
    """Records and offsets are one transaction; every second is aborted, and its records are read again."""
    reader = consumer(GROUP)
    reader.subscribe([INPUT])
    producer = transactional("librdkafka-copier")
    copied = attempts = 0
    while copied < COUNT:
        records = reader.consume(50, 0.2)
        if not records:
            continue
        producer.begin_transaction()
        for record in records:
            assert record.error() is None, record.error()
            producer.produce(OUTPUT, record.value(), partition=record.partition())
        positions = reader.position(reader.assignment())
        producer.send_offsets_to_transaction([each for each in positions if each.offset >= 0], reader.consumer_group_metadata())
        attempts += 1
        if attempts % 2:
            producer.abort_transaction()
            for each in reader.committed(reader.assignment()):
                reader.seek(TopicPartition(each.topic, each.partition, max(each.offset, 0)))
        else:
            producer.commit_transaction()
            copied += len(records)
    reader.close()


def main():
    admin = AdminClient({"bootstrap.servers": BOOTSTRAP})
    for future in admin.create_topics([NewTopic(INPUT, 2, 1), NewTopic(OUTPUT, 2, 1)]).values():
        future.result()

    writer = transactional("librdkafka-writer")
    for name, counts in (("lost", False), ("kept", True), ("undone", False)):
        write(writer, name, COUNT)
        if counts:
            writer.commit_transaction()
        else:
            writer.flush()
            writer.abort_transaction()
    kept = sorted(f"kept-{i}" for i in range(COUNT))
    assert read(INPUT, COUNT) == kept
    copy()
    assert read(OUTPUT, COUNT) == kept

    # A new producer with the same transactional ID fences the old one and aborts its transaction.
    write(writer, "zombie", 2)
    writer.flush()
    successor = transactional("librdkafka-writer")
    try:
        writer.commit_transaction(30)
        raise AssertionError("a producer that was replaced could commit")
    except KafkaException as rejection:
        assert rejection.args[0].fatal(), rejection
    write(successor, "next", 2)
    successor.commit_transaction()
    assert read(INPUT, COUNT + 2) == sorted(kept + ["next-0", "next-1"])


main()
