package io.milena.connect.cli;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.common.Ranges;
import io.milena.connect.pipeline.message.PipelineStatus;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The dead letters that a pipeline has when this object is created. Each operation rereads them
 * from the topic instead of holding them in memory.
 */
final class DeadLetters implements AutoCloseable {

  private final Connection connection;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final String pipeline;
  private final Map<TopicPartition, Long> starts;
  private final Map<TopicPartition, Long> ends;

  private record Key(TopicPartition partition, ByteBuffer bytes) {}

  /** Identifies a source record by its partition, its offset, and a digest of its key and value. */
  private record Original(TopicPartition partition, long offset, ByteBuffer digest) {
    static Original of(DeadLetterRecord letter) {
      return of(letter.origin(), letter.offset(), letter.record());
    }

    static Original of(
        TopicPartition partition, long offset, ConsumerRecord<byte[], byte[]> record) {
      try {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (byte[] part : Arrays.asList(record.key(), record.value())) {
          digest.update(
              ByteBuffer.allocate(Integer.BYTES).putInt(0, part == null ? -1 : part.length));
          digest.update(part == null ? new byte[0] : part);
        }
        return new Original(partition, offset, ByteBuffer.wrap(digest.digest()));
      } catch (NoSuchAlgorithmException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
  }

  DeadLetters(Workers workers, PipelineStatus status) {
    connection = workers.connection();
    consumer = workers.consumer();
    pipeline = status.name();
    List<TopicPartition> partitions =
        consumer.partitionsFor(status.deadLetterTopic()).stream()
            .map(each -> new TopicPartition(each.topic(), each.partition()))
            .toList();
    starts = consumer.beginningOffsets(partitions);
    ends = consumer.endOffsets(partitions);
  }

  void forEach(java.util.function.Consumer<DeadLetterRecord> action) {
    read(starts, ends, record -> DeadLetterRecord.of(record, pipeline).ifPresent(action));
  }

  /**
   * Returns a predicate that tests whether a chosen dead letter is outdated. That is the case if
   * its source topic has a later record with the same key, or no longer contains the original
   * record. In the latter case a later record may have been deleted too, or the dead letter may be
   * forged.
   */
  Predicate<DeadLetterRecord> outdated(Predicate<DeadLetterRecord> chosen) {
    Map<Key, Long> latest = new HashMap<>();
    Set<Original> missing = new HashSet<>();
    Map<TopicPartition, Long> from = new HashMap<>();
    forEach(letter -> {
      if (chosen.test(letter)) {
        missing.add(Original.of(letter));
        if (letter.record().key() != null) {
          latest.merge(key(letter), letter.offset(), Math::max);
        }
        from.merge(letter.origin(), letter.offset(), Math::min);
      }
    });
    consumer
        .beginningOffsets(from.keySet())
        .forEach((partition, start) -> from.merge(partition, start, Math::max));
    read(
        from,
        consumer.endOffsets(from.keySet()),
        record -> {
          TopicPartition partition = new TopicPartition(record.topic(), record.partition());
          missing.remove(Original.of(partition, record.offset(), record));
          if (record.key() != null) {
            latest.replace(new Key(partition, ByteBuffer.wrap(record.key())), record.offset());
          }
        });
    return letter ->
        missing.contains(Original.of(letter))
            || (letter.record().key() != null
                && latest.getOrDefault(key(letter), -1L) > letter.offset());
  }

  private static Key key(DeadLetterRecord letter) {
    return new Key(letter.origin(), ByteBuffer.wrap(letter.record().key()));
  }

  long count(Predicate<DeadLetterRecord> filter) {
    AtomicLong count = new AtomicLong();
    forEach(letter -> count.addAndGet(filter.test(letter) ? 1 : 0));
    return count.get();
  }

  /**
   * Removes the chosen dead letters and resends those that also match {@code toSend}. Records can
   * only be deleted from the start of a log, so the remaining dead letters are appended again
   * first. An interruption can duplicate dead letters but never loses any.
   */
  void remove(Predicate<DeadLetterRecord> chosen, Predicate<DeadLetterRecord> toSend) {
    AtomicReference<Exception> failure = new AtomicReference<>();
    org.apache.kafka.clients.producer.Callback noted =
        (_, thrown) -> failure.compareAndSet(null, thrown);
    deleteBefore(starts); // Deletes nothing, but checks the permission.
    requireUntouched();
    try (KafkaProducer<byte[], byte[]> producer = connection.producer(Map.of())) {
      read(
          starts,
          ends,
          record ->
              DeadLetterRecord.of(record, pipeline)
                  .filter(chosen)
                  .filter(toSend)
                  .ifPresent(letter -> producer.send(letter.toOriginalRecord(), noted)));
      producer.flush();
      read(
          starts,
          ends,
          record -> {
            if (failure.get() == null
                && DeadLetterRecord.of(record, pipeline).filter(chosen).isEmpty()) {
              producer.send(
                  new ProducerRecord<>(
                      record.topic(),
                      record.partition(),
                      record.timestamp(),
                      record.key(),
                      record.value(),
                      record.headers()),
                  noted);
            }
          });
    }
    Exception failed = failure.get();
    if (failed != null) {
      throw Failures.failed("send the dead letters (none were deleted)", failed);
    }
    requireUntouched();
    deleteBefore(ends);
  }

  /**
   * Fails if the log start offsets have moved. A read from a deleted offset may skip dead letters,
   * and those must not be deleted.
   */
  private void requireUntouched() {
    if (!consumer.beginningOffsets(starts.keySet()).equals(starts)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "dead letters were removed concurrently, so this command deletes none: 'bin/milena connect errors %s' shows the remaining ones"
              .formatted(pipeline));
    }
  }

  private void deleteBefore(Map<TopicPartition, Long> offsets) {
    try (Admin admin = connection.admin()) {
      Failures.await(
          admin
              .deleteRecords(
                  offsets.entrySet().stream()
                      .collect(
                          Collectors.toMap(
                              Map.Entry::getKey,
                              each -> RecordsToDelete.beforeOffset(each.getValue()))))
              .all(),
          "delete dead letters");
    }
  }

  private void read(
      Map<TopicPartition, Long> from,
      Map<TopicPartition, Long> to,
      java.util.function.Consumer<ConsumerRecord<byte[], byte[]>> action) {
    from.forEach((partition, start) ->
        Ranges.read(consumer, partition, start, to.getOrDefault(partition, start), action));
  }

  @Override
  public void close() {
    consumer.close();
  }
}
