package io.milena.sql.kafka;

import java.io.IOException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Gives a table's topic the rows of a staging topic, by writing their {@link TableDiff}. Nothing
 * else may write to either topic. A copy that was interrupted can simply be repeated.
 */
public final class TableCopy {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final int BATCH_SIZE = 16 << 10;

  /**
   * The transactions of a copy. Its ID fences the earlier attempts, also those of other servers.
   *
   * @param timeout a copy that takes less than half of this time is a single transaction
   */
  public record Transactions(String id, Duration timeout) {}

  private final Cluster cluster;
  private final Topic table;
  private final @Nullable Transactions transactions;
  private final BooleanSupplier isWanted;
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
  private long checkedNanos;
  private long begunNanos;

  /**
   * Prepares a copy.
   *
   * @param transactions null if the user has chosen to do without
   * @param isWanted returns whether this server is still supposed to make the copy
   */
  public TableCopy(
      Cluster cluster, Topic table, @Nullable Transactions transactions, BooleanSupplier isWanted) {
    this.cluster = cluster;
    this.table = table;
    this.transactions = transactions;
    this.isWanted = isWanted;
  }

  /**
   * Makes the copy, and returns when all of it is committed.
   *
   * @throws CancellationException if it is no longer wanted
   */
  public void from(Topic staging) throws IOException {
    KafkaProducer<byte[], byte[]> producer = producer();
    try (DiskMap rows = new DiskMap()) {
      if (transactions != null) {
        producer.initTransactions();
      }
      // Any server that takes over after this check fences the producer.
      requireWanted();
      TableDiff diff = new TableDiff(rows, table.partitionCount());
      read(staging, row -> diff.addWanted(row.key(), row.timestamp(), row.value()));
      read(
          table, row -> diff.addExisting(row.partition(), row.key(), row.timestamp(), row.value()));
      begin(producer);
      diff.forEachWrite(write -> send(producer, write));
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
        Integer.toString(Math.min(BATCH_SIZE, TopicLimits.of(cluster, table.name()).sizeMax())));
    if (transactions != null) {
      settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactions.id());
      settings.put(
          ProducerConfig.TRANSACTION_TIMEOUT_CONFIG,
          Long.toString(transactions.timeout().toMillis()));
    }
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Reads up to the high watermarks, because the last transactions may still be completing. */
  private void read(Topic topic, Consumer<ConsumerRecord<byte[], byte[]>> action) {
    KafkaConsumer<byte[], byte[]> consumer = cluster.consumer("rebuild", topic.partitions());
    try {
      Cluster.readUntil(
          consumer,
          cluster.highWatermarks(topic.partitions()),
          record -> {
            checkOccasionally();
            if (record.key() != null) {
              action.accept(record);
            }
          });
    } finally {
      Cluster.close(consumer);
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, TableDiff.Write write) {
    checkOccasionally();
    var _ =
        producer.send(
            new ProducerRecord<>(
                table.name(),
                write.partition(),
                write.timestamp(),
                Utils.toArray(write.key()),
                Utils.toNullableArray(write.value())),
            (_, rejection) -> failure.compareAndSet(null, rejection));
    if (transactions != null
        && System.nanoTime() - begunNanos > transactions.timeout().toNanos() / 2) {
      commit(producer);
      begin(producer);
    }
  }

  private void begin(KafkaProducer<byte[], byte[]> producer) {
    begunNanos = System.nanoTime();
    if (transactions != null) {
      producer.beginTransaction();
    }
  }

  private void commit(KafkaProducer<byte[], byte[]> producer) {
    producer.flush();
    requireWanted();
    if (transactions != null) {
      producer.commitTransaction();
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
              .formatted(table.name(), StatementException.describe(rejection)),
          rejection);
    } else if (!isWanted.getAsBoolean()) {
      throw new CancellationException();
    }
    checkedNanos = System.nanoTime();
  }
}
