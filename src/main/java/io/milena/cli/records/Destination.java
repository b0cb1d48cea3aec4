package io.milena.cli.records;

import io.milena.common.notation.NewRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Where {@code produce} sends its records.
 *
 * @param partition the partition of all records, or null
 * @param isByKey whether to ignore the partition that a record names
 */
record Destination(String topic, @Nullable Integer partition, boolean isByKey) {

  ProducerRecord<byte[], byte[]> of(NewRecord record) {
    return new ProducerRecord<>(
        topic,
        partition == null && !isByKey ? record.partition() : partition,
        record.timestampMs(),
        Utils.toNullableArray(record.key()),
        Utils.toNullableArray(record.value()),
        record.headers());
  }

  ProducerRecord<byte[], byte[]> of(byte @Nullable [] key, byte @Nullable [] value) {
    return new ProducerRecord<>(topic, partition, key, value);
  }
}
