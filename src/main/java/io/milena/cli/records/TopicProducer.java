package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Sends records to one topic in order, and changes to larger batches once the input proves to be
 * long. Their size depends on the topic's settings, which a short command need not wait for.
 */
final class TopicProducer implements AutoCloseable {

  /** The size of the values from which an input is long. */
  static final int LONG_INPUT_BYTES = 1024 * 1024;

  /** The size of a request, which has one batch of each partition. Only five are in flight. */
  private static final int REQUEST_BYTES = 1_000_000;

  /** Lets a batch fill even if its records are encoded first. */
  private static final int LONG_INPUT_LINGER_MS = 50;

  private static final int DEFAULT_BATCH_BYTES = 16 * 1024;

  /** No usable topic has a lower limit for a batch. */
  private static final int SMALL_RECORD_BYTES = 512;

  /** A round trip takes about as long as sending this much, so many of them make an input long. */
  private static final int ROUND_TRIP_BYTES = 32 * 1024;

  private final Connection connection;
  private final Map<String, String> settings;
  private volatile KafkaProducer<byte[], byte[]> client;
  private long bytesUntilLong = LONG_INPUT_BYTES;

  /** The size up to which a record is known to fit the topic. */
  private int fittingBytes = SMALL_RECORD_BYTES;

  TopicProducer(Connection connection, Map<String, String> settings) {
    this.connection = connection;
    this.settings = settings;
    this.client = connection.producer(settings);
  }

  /** Returns the current client, which {@link #send} may replace. */
  KafkaProducer<byte[], byte[]> client() {
    return client;
  }

  /**
   * Sends a record. One that may be too large is sent alone, because Kafka's producer would let
   * later records overtake it, or try to split it from its small neighbors until the timeout.
   */
  void send(ProducerRecord<byte[], byte[]> record, Callback callback) {
    int sizeBytes = sizeBytes(record);
    boolean isAlone = sizeBytes > fittingBytes;
    if (isAlone) {
      client.flush();
    }
    var _ = client.send(record, callback);
    if (isAlone) {
      client.flush();
      fittingBytes = sizeBytes;
    }
    if (bytesUntilLong > 0) {
      bytesUntilLong -= sizeBytes + (isAlone ? ROUND_TRIP_BYTES : 1);
      if (bytesUntilLong <= 0) {
        enlargeBatches(record.topic());
      }
    }
  }

  /** Returns the size of a record's key, value and headers, without the overhead of the format. */
  static int sizeBytes(ProducerRecord<byte[], byte[]> record) {
    int bytes = length(record.key()) + length(record.value());
    for (Header header : record.headers().toArray()) {
      bytes += header.key().length() + length(header.value());
    }
    return bytes;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  private void enlargeBatches(String topic) {
    try {
      // A rejected batch could be overtaken, and the producer only estimates a compressed size.
      // Compression by the broker can add a little to random data.
      int safeBytes = batchBytesMax(topic) / 10 * (isCompressed() ? 5 : 9);
      fittingBytes = Math.max(fittingBytes, safeBytes);
      int batchBytes = Math.min(REQUEST_BYTES / client.partitionsFor(topic).size(), safeBytes);
      // A batch might not fit into the memory that the user has chosen.
      if (batchBytes > DEFAULT_BATCH_BYTES
          && !connection.userProperties().containsKey(ProducerConfig.BUFFER_MEMORY_CONFIG)) {
        Map<String, String> larger = new HashMap<>(settings);
        larger.put(ProducerConfig.BATCH_SIZE_CONFIG, Integer.toString(batchBytes));
        larger.put(ProducerConfig.SEND_BUFFER_CONFIG, "-1"); // The kernel adapts the size.
        larger.put(ProducerConfig.LINGER_MS_CONFIG, Integer.toString(LONG_INPUT_LINGER_MS));
        KafkaProducer<byte[], byte[]> previous = client;
        previous.flush();
        client = connection.producer(larger);
        previous.close();
      }
    } catch (CliException _) {
      // The user may not be allowed to see the topic's settings, and small batches work too.
    }
  }

  private boolean isCompressed() {
    String name = ProducerConfig.COMPRESSION_TYPE_CONFIG;
    return connection.userProperties().containsKey(name) || !"none".equals(settings.get(name));
  }

  /** Returns the topic's limit, or 0 if the cluster does not report it. */
  private int batchBytesMax(String topic) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    try (Admin admin = connection.adminWithoutRetries()) {
      ConfigEntry limit =
          Failures.await(
                  admin.describeConfigs(List.of(resource)).values().get(resource),
                  "describe the topic")
              .get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
      return limit == null || limit.value() == null ? 0 : Integer.parseInt(limit.value());
    }
  }

  /** Waits for the results of all records. Any thread may call this. */
  void flush() {
    client.flush();
  }

  @Override
  public void close() {
    client.close();
  }
}
