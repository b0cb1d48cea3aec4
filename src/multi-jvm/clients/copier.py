"""Copies a topic to another one exactly once, with librdkafka: copier.py PROPERTIES INPUT OUTPUT NAME. Runs until it is killed."""

import re
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

PROPERTIES, INPUT, OUTPUT, NAME = sys.argv[1:]


def access():
    """Returns the connection settings from Java client properties. Uses PLAIN, because Debian's librdkafka is too old for SCRAM."""
    with open(PROPERTIES) as file:
        java = dict(line.strip().replace("\\", "").split("=", 1) for line in file if not line.startswith("#"))
    settings = {"bootstrap.servers": java["bootstrap.servers"]}
    if "sasl.jaas.config" in java:
        login = dict(re.findall(r'(\w+)="(.*?)"', java["sasl.jaas.config"]))
        settings.update({
            "security.protocol": "SASL_SSL", "ssl.ca.location": java["ssl.truststore.location"],
            "sasl.mechanisms": "PLAIN", "sasl.username": login["username"], "sasl.password": login["password"],
        })
    return settings


def rewind(reader):
    """Seeks back to the committed offsets after an aborted transaction."""
    for each in reader.committed(reader.assignment(), 20):
        reader.seek(TopicPartition(each.topic, each.partition, max(each.offset, 0)))


def copy(reader, producer):
    while True:
        records = [record for record in reader.consume(200, 0.1) if record.error() is None]
        if not records:
            continue
        producer.begin_transaction()
        try:
            for record in records:
                producer.produce(OUTPUT, record.value(), partition=record.partition())
            positions = [each for each in reader.position(reader.assignment()) if each.offset >= 0]
            producer.send_offsets_to_transaction(positions, reader.consumer_group_metadata(), 20)
            commit(producer)
        except KafkaException as failure:
            print("aborts:", failure, flush=True)
            if not failure.args[0].txn_requires_abort():
                raise
            producer.abort_transaction(20)
            rewind(reader)


def commit(producer):
    """Commits the transaction, and retries if the outcome is unknown after a timeout."""
    while True:
        try:
            producer.commit_transaction(20)
            return
        except KafkaException as failure:
            if not failure.args[0].retriable():
                raise
            print("retrying the commit:", failure, flush=True)


while True:
    reader = Consumer({
        **access(),
        "group.id": "copiers-of-" + INPUT,
        "group.instance.id": NAME,  # lets a restarted process resume without waiting for a session timeout
        "session.timeout.ms": 6000,
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "isolation.level": "read_committed",
        "partition.assignment.strategy": "range",
    })
    try:
        reader.subscribe([INPUT])
        writer = Producer({
            **access(),
            "transactional.id": NAME + "-of-" + INPUT,
            "transaction.timeout.ms": 10000,
            "linger.ms": 0,
        })
        writer.init_transactions(30)
        copy(reader, writer)
    except KafkaException as failure:
        print("restarting:", failure, flush=True)
    finally:
        reader.close()
