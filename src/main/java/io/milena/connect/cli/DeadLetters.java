package io.milena.connect.cli;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.Ranges;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.share.Redriver;
import io.milena.share.cli.LetterSender;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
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

  /** Sends the chosen dead letters back, and reports the outcome of each. */
  void send(
      Predicate<DeadLetterRecord> chosen,
      Redriver.Options options,
      Output output,
      BiConsumer<DeadLetterRecord, Redriver.Outcome> listener) {
    try (Admin admin = connection.admin();
        var sender = new LetterSender<>(connection, admin, output, options, listener)) {
      forEach(each -> {
        if (chosen.test(each)) {
          sender.add(each, each.letter());
        }
      });
      sender.flush();
    }
  }

  long count(Predicate<DeadLetterRecord> filter) {
    AtomicLong count = new AtomicLong();
    forEach(letter -> count.addAndGet(filter.test(letter) ? 1 : 0));
    return count.get();
  }

  /**
   * Removes the chosen dead letters. Records can only be deleted from the start of a log, so the
   * remaining dead letters are appended again first. An interruption can duplicate dead letters but
   * never loses any.
   */
  void remove(Predicate<DeadLetterRecord> chosen) {
    AtomicReference<Exception> failure = new AtomicReference<>();
    org.apache.kafka.clients.producer.Callback noted =
        (_, thrown) -> failure.compareAndSet(null, thrown);
    deleteBefore(starts); // Deletes nothing, but checks the permission.
    requireUntouched();
    try (KafkaProducer<byte[], byte[]> producer = connection.producer(Map.of())) {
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
      throw Failures.failed("keep the other dead letters (none were deleted)", failed);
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
