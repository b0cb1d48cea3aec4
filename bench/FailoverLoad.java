import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Produces numbered records to an empty partition at a fixed rate, with the producer's default settings (idempotent, acks=all), and
 * measures the longest time between two acknowledgements. The arguments are the bootstrap servers, the topic and the records per second.
 *
 * <p>failover.py controls it through standard input and output:
 *
 * <ol>
 *   <li>It prints a line when the first record is acknowledged.
 *   <li>The first line of input starts the measurement, which it confirms with a line.
 *   <li>The second line of input ends the load. It waits for all acknowledgements, reads the partition, and prints one line of JSON.
 * </ol>
 *
 * It exits with code 1 if a record was rejected, lost, duplicated or reordered.
 */
public final class FailoverLoad {

  private static final int RECORD_BYTES = 100;
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

  private final Map<String, Object> settings;
  private final TopicPartition partition;
  private final CompletableFuture<Void> firstAcknowledgement = new CompletableFuture<>();
  private volatile boolean isProducing = true;
  private long lastAcknowledgementNs = System.nanoTime();
  private long longestGapNs;

  private FailoverLoad(String bootstrapServers, String topic) {
    settings = Map.of("bootstrap.servers", bootstrapServers);
    partition = new TopicPartition(topic, 0);
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> exit(failure));
    new FailoverLoad(arguments[0], arguments[1]).run(Integer.parseInt(arguments[2]));
  }

  private static void exit(Throwable failure) {
    failure.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private void run(int recordsPerSecond) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    CompletableFuture<Long> produced = new CompletableFuture<>();
    Thread.ofPlatform().start(() -> produced.complete(produce(recordsPerSecond)));
    firstAcknowledgement.get();
    System.out.println("producing");

    input.readLine();
    synchronized (this) {
      longestGapNs = 0;
    }
    System.out.println("measuring");

    input.readLine();
    isProducing = false;
    long count = produced.get();
    verify(count);
    synchronized (this) {
      System.out.printf(Locale.ROOT, "{\"longest_gap_s\":%.3f,\"records\":%d}%n", longestGapNs / 1e9, count);
    }
  }

  /** Returns the number of records, once all of them are acknowledged. */
  private long produce(int recordsPerSecond) {
    long count = 0;
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(partition.topic());
      long startNs = System.nanoTime();
      for (; isProducing; count++) {
        LockSupport.parkNanos(startNs + TimeUnit.SECONDS.toNanos(count) / recordsPerSecond - System.nanoTime());
        byte[] value = ByteBuffer.allocate(RECORD_BYTES).putLong(count).array();
        producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, value), this::onCompletion);
      }
    }
    return count;
  }

  private synchronized void onCompletion(RecordMetadata metadata, Exception failure) {
    if (failure != null) {
      exit(failure);
    }
    long nowNs = System.nanoTime();
    longestGapNs = Math.max(longestGapNs, nowNs - lastAcknowledgementNs);
    lastAcknowledgementNs = nowNs;
    firstAcknowledgement.complete(null);
  }

  /** Checks that the partition contains exactly the produced records, in order. */
  private void verify(long count) {
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      long deadlineNs = System.nanoTime() + READ_TIMEOUT.toNanos();
      long expected = 0;
      while (expected < count && System.nanoTime() - deadlineNs < 0) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
          long number = ByteBuffer.wrap(record.value()).getLong();
          if (number != expected) {
            throw new IllegalStateException("expected record " + expected + " at offset " + record.offset() + ", but found " + number);
          }
          expected++;
        }
      }
      long endOffset = consumer.endOffsets(List.of(partition)).get(partition);
      if (expected != count || endOffset != count) {
        throw new IllegalStateException(count + " records were acknowledged, but " + expected + " were read and the log ends at " + endOffset);
      }
    }
  }
}
