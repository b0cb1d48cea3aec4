package io.milena.sql.kafka;

import io.milena.sql.plan.Scan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Gives a sink the rows of a staging topic, by writing their {@link TableDiff} or {@link
 * StreamDiff}. The query must write to neither topic meanwhile. A copy that was interrupted can
 * simply be repeated.
 */
public final class StagingCopy {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final int BATCH_SIZE = 16 << 10;

  /**
   * The transactions of a copy. Its ID fences the earlier attempts, also those of other servers.
   *
   * @param timeout a copy that takes less than half of this time is a single transaction
   */
  public record Transactions(String id, Duration timeout) {}

  private final Cluster cluster;
  private final Topic sink;
  private final @Nullable Transactions transactions;
  private final BooleanSupplier isWanted;
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
  private long checkedNanos;
  private long begunNanos;
  private boolean isInTransaction;

  /**
   * Prepares a copy.
   *
   * @param transactions null if the user has chosen to do without
   * @param isWanted returns whether this server is still supposed to make the copy
   */
  public StagingCopy(
      Cluster cluster, Topic sink, @Nullable Transactions transactions, BooleanSupplier isWanted) {
    this.cluster = cluster;
    this.sink = sink;
    this.transactions = transactions;
    this.isWanted = isWanted;
  }

  /**
   * Gives a table the rows, and returns when all of them are committed.
   *
   * @throws CancellationException if the copy is no longer wanted
   */
  public void toTable(Topic staging) throws IOException {
    copy((rows, out) -> {
      TableDiff diff = new TableDiff(rows, sink.partitionCount());
      read(
          staging,
          List.of(),
          keyed(row -> diff.addWanted(row.key(), row.timestamp(), row.value())));
      read(
          sink,
          List.of(),
          keyed(row -> diff.addExisting(row.partition(), row.key(), row.timestamp(), row.value())));
      diff.forEachWrite(write ->
          out.accept(
              new ProducerRecord<>(
                  sink.name(),
                  write.partition(),
                  write.timestamp(),
                  Utils.toArray(write.key()),
                  Utils.toNullableArray(write.value()))));
    });
  }

  private static Consumer<ConsumerRecord<byte[], byte[]>> keyed(
      Consumer<ConsumerRecord<byte[], byte[]>> action) {
    return row -> {
      if (row.key() != null) {
        action.accept(row);
      }
    };
  }

  /**
   * Appends the rows that a stream lacks, and returns when all of them are committed.
   *
   * @param offsets the offsets of the stream's partitions from which on it can have the rows
   * @param onDoubt is called before any row is written if a row could be lost or repeated
   * @throws CancellationException if the copy is no longer wanted
   */
  public void toStream(
      Topic staging, List<Long> offsets, StreamDiff.Trust trust, Consumer<String> onDoubt)
      throws IOException {
    copy((rows, out) -> {
      SourceHistory.loss(cluster, sink, Scan.Kind.RECORDS, offsets).ifPresent(onDoubt);
      StreamDiff diff = new StreamDiff(rows, trust);
      read(staging, List.of(), diff::addWanted);
      read(
          sink,
          offsets,
          row -> {
            if (row.timestampType() == TimestampType.LOG_APPEND_TIME) {
              onDoubt.accept("topic '%s' has replaced their timestamps".formatted(sink.name()));
            }
            diff.addExisting(row);
          });
      if (!diff.compare()) {
        onDoubt.accept(
            trust == StreamDiff.Trust.OTHER_INPUT
                ? "a table that the query looks up has lost its earlier rows"
                : "a replay cannot distinguish them from those of other writers, or computes other"
                    + " rows");
      }
      read(
          staging,
          List.of(),
          row -> {
            if (diff.takeIfMissing(row)) {
              out.accept(
                  new ProducerRecord<>(
                      sink.name(), row.partition(), row.timestamp(), row.key(), row.value()));
            }
          });
    });
  }

  private void copy(BiConsumer<DiskMap, Consumer<ProducerRecord<byte[], byte[]>>> difference)
      throws IOException {
    KafkaProducer<byte[], byte[]> producer = producer();
    try (DiskMap rows = new DiskMap()) {
      if (transactions != null) {
        producer.initTransactions();
      }
      // Any server that takes over after this check fences the producer.
      requireWanted();
      difference.accept(rows, record -> send(producer, record));
      commit(producer);
    } finally {
      producer.close(Cluster.TIMEOUT); // This aborts an open transaction.
    }
  }

  private KafkaProducer<byte[], byte[]> producer() {
    Properties settings = cluster.producerProperties("rebuild");
    settings.put(ProducerConfig.LINGER_MS_CONFIG, "5");
    settings.put(
        ProducerConfig.BATCH_SIZE_CONFIG,
        Integer.toString(Math.min(BATCH_SIZE, TopicLimits.of(cluster, sink.name()).sizeMax())));
    if (transactions != null) {
      settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactions.id());
      settings.put(
          ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
          Long.toString(transactions.timeout().toMillis()));
    }
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Reads up to the high watermarks, because the last transactions may still be completing. */
  private void read(
      Topic topic, List<Long> offsets, Consumer<ConsumerRecord<byte[], byte[]>> action) {
    KafkaConsumer<byte[], byte[]> consumer = cluster.consumer("rebuild", topic.partitions());
    try {
      if (!offsets.isEmpty()) {
        topic.offsets(offsets).forEach(consumer::seek);
      }
      Cluster.readUntil(
          consumer,
          cluster.highWatermarks(topic.partitions()),
          record -> {
            checkOccasionally();
            action.accept(record);
          });
    } finally {
      Cluster.close(consumer);
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record) {
    checkOccasionally();
    if (transactions != null && !isInTransaction) {
      producer.beginTransaction();
      isInTransaction = true;
      begunNanos = System.nanoTime();
    }
    var _ = producer.send(record, (_, rejection) -> failure.compareAndSet(null, rejection));
    if (transactions != null
        && System.nanoTime() - begunNanos > transactions.timeout().toNanos() / 2) {
      commit(producer);
    }
  }

  private void commit(KafkaProducer<byte[], byte[]> producer) {
    producer.flush();
    requireWanted();
    if (isInTransaction) {
      producer.commitTransaction();
      isInTransaction = false;
    }
  }

  private void checkOccasionally() {
    if (System.nanoTime() - checkedNanos > CHECK_INTERVAL.toNanos()) {
      requireWanted();
    }
  }

  private void requireWanted() {
    Exception rejection = failure.get();
    if (rejection != null) {
      throw new StatementException(
          "Cannot write to topic '%s': %s"
              .formatted(sink.name(), StatementException.describe(rejection)),
          rejection);
    } else if (!isWanted.getAsBoolean()) {
      throw new CancellationException();
    }
    checkedNanos = System.nanoTime();
  }
}
