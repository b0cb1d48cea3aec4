import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Measures the standard Java client's latency in microseconds. Kafka's own tools round to milliseconds.
 *
 * <pre>
 *   single  sends one record, waits for its acknowledgement, polls it, then sends the next
 *   paced   sends at a fixed rate over --producers connections, and measures from each record's scheduled time (so a stall
 *           counts for every record that it delays) to its acknowledgement and, with --read true, to its arrival
 *   intervals  sends like paced until standard input is closed, and reports on the acknowledgements since the previous line of input
 *   transactions  commits transactions of --records each, sequentially, for --seconds after --warmup, and measures the commits
 * </pre>
 *
 * Prints each report as one line of JSON.
 */
public final class Latency {

  private static final long LONGEST_NS = TimeUnit.MINUTES.toNanos(2);
  private static final int HEADER_BYTES = 16;

  private final Map<String, String> options = new HashMap<>();
  private final Map<String, String> login = new HashMap<>();
  private final Recorder acknowledged = new Recorder(LONGEST_NS, 3);
  private final Recorder arrived = new Recorder(LONGEST_NS, 3);
  private final AtomicInteger failed = new AtomicInteger();

  public static void main(String[] arguments) throws Exception {
    Latency latency = new Latency();
    for (int i = 1; i + 1 < arguments.length; i += 2) {
      latency.options.put(arguments[i].substring(2), arguments[i + 1]);
    }
    if (latency.options.containsKey("command-config")) {
      latency.login.putAll(Utils.propsToStringMap(Utils.loadProps(latency.options.get("command-config"))));
    }
    switch (arguments[0]) {
      case "single" -> latency.single();
      case "paced" -> latency.paced();
      case "intervals" -> latency.intervals();
      case "transactions" -> latency.transactions();
      default -> throw new IllegalArgumentException(arguments[0]);
    }
  }

  private int number(String name) {
    return Integer.parseInt(options.get(name));
  }

  /** Returns the common client settings plus the given one. */
  private Map<String, Object> client(String key, String value) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", options.get("bootstrap-server"), key, value));
    settings.putAll(login);
    return settings;
  }

  private KafkaProducer<byte[], byte[]> producer() {
    Map<String, Object> settings = client("acks", options.get("acks"));
    if (options.containsKey("transactional-id")) {
      settings.put("transactional.id", options.get("transactional-id"));
    }
    if (options.containsKey("linger")) {
      settings.put("linger.ms", options.get("linger"));
    }
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Returns a consumer positioned at the end of every partition of the topic. */
  private KafkaConsumer<byte[], byte[]> consumer() {
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            client("enable.auto.commit", "false"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
    String topic = options.get("topic");
    List<TopicPartition> partitions =
        consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
    consumer.assign(partitions);
    consumer.seekToEnd(partitions);
    partitions.forEach(consumer::position);
    return consumer;
  }

  /** Returns a payload that starts with its sequence number and scheduled time. */
  private byte[] payload(long number, long dueNs) {
    byte[] value = new byte[Math.max(HEADER_BYTES, number("size"))];
    ByteBuffer.wrap(value).putLong(number).putLong(dueNs);
    for (int i = HEADER_BYTES; i < value.length; i++) {
      value[i] = (byte) ('a' + (number * 31 + i * 7L) % 26);
    }
    return value;
  }

  private void single() throws Exception {
    int warmup = number("warmup");
    int total = number("count") + warmup;
    try (KafkaConsumer<byte[], byte[]> consumer = consumer();
        KafkaProducer<byte[], byte[]> producer = producer()) {
      for (int i = 0; i < total; i++) {
        byte[] value = payload(i, 0);
        long begun = System.nanoTime();
        producer.send(new ProducerRecord<>(options.get("topic"), value)).get();
        long acknowledgedNs = System.nanoTime() - begun;
        awaitRecord(consumer, i);
        if (i >= warmup) {
          acknowledged.recordValue(acknowledgedNs);
          arrived.recordValue(System.nanoTime() - begun);
        }
      }
    }
    print(total, 0, Map.of());
  }

  private static void awaitRecord(KafkaConsumer<byte[], byte[]> consumer, long number) {
    long deadline = System.nanoTime() + LONGEST_NS;
    while (System.nanoTime() < deadline) {
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(10))) {
        if (ByteBuffer.wrap(record.value()).getLong() != number) {
          throw new IllegalStateException("received a different record than the one that was sent");
        }
        return;
      }
    }
    throw new IllegalStateException("record " + number + " did not arrive");
  }

  private void paced() throws Exception {
    int rate = number("rate");
    int skipped = rate * number("warmup");
    int total = skipped + rate * number("seconds");
    AtomicInteger read = new AtomicInteger();
    boolean reads = Boolean.parseBoolean(options.get("read"));
    CountDownLatch positioned = new CountDownLatch(1);
    Thread reader = Thread.ofPlatform().unstarted(() -> readAll(positioned, read, skipped, total));
    if (reads) {
      reader.start();
      positioned.await();
    }
    List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    for (int i = 0; i < number("producers"); i++) {
      producers.add(producer());
    }
    String topic = options.get("topic");
    int partitions = 0;
    for (KafkaProducer<byte[], byte[]> producer : producers) {
      partitions = producer.partitionsFor(topic).size(); // connected before the clock starts
    }
    long begun = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(50);
    for (int i = 0; i < total; i++) {
      long due = begun + i * TimeUnit.SECONDS.toNanos(1) / rate;
      sendWhenDue(producers.get(i % producers.size()), (i / producers.size() + i) % partitions, i, due, i >= skipped);
    }
    producers.forEach(KafkaProducer::flush);
    double tookS = (System.nanoTime() - begun) / 1e9;
    if (reads) {
      reader.join(TimeUnit.SECONDS.toMillis(20));
    }
    producers.forEach(producer -> producer.close(Duration.ofSeconds(5)));
    print(total, reads ? total - read.get() : 0, Map.of("records_per_s", total / tookS));
    System.exit(0); // a reader that is still waiting must not keep the process alive
  }

  private void sendWhenDue(KafkaProducer<byte[], byte[]> producer, int partition, int number, long dueNs, boolean isMeasured) {
    for (long left; (left = dueNs - System.nanoTime()) > 0; ) {
      LockSupport.parkNanos(left);
    }
    producer.send(
        new ProducerRecord<>(options.get("topic"), partition, null, payload(number, dueNs)),
        (metadata, failure) -> {
          if (failure != null) {
            failed.incrementAndGet();
          } else if (isMeasured) {
            acknowledged.recordValue(Math.min(LONGEST_NS, System.nanoTime() - dueNs));
          }
        });
  }

  private void intervals() {
    KafkaProducer<byte[], byte[]> producer = producer();
    int partitions = producer.partitionsFor(options.get("topic")).size();
    int rate = number("rate");
    long begun = System.nanoTime();
    Thread.ofPlatform().daemon().start(() -> {
      for (int i = 0; ; i++) {
        sendWhenDue(producer, i % partitions, i, begun + i * TimeUnit.SECONDS.toNanos(1) / rate, true);
      }
    });
    while (IO.readln() != null) {
      print(0, 0, Map.of());
    }
  }

  private void transactions() {
    int records = number("records");
    long total = 0;
    long counted = 0;
    try (KafkaProducer<byte[], byte[]> producer = producer()) {
      producer.initTransactions();
      long begun = System.nanoTime() + TimeUnit.SECONDS.toNanos(number("warmup"));
      long end = begun + TimeUnit.SECONDS.toNanos(number("seconds"));
      long now = System.nanoTime();
      while (now < end) {
        producer.beginTransaction();
        for (int i = 0; i < records; i++) {
          producer.send(new ProducerRecord<>(options.get("topic"), payload(i, 0)));
        }
        producer.flush();
        long flushed = System.nanoTime();
        producer.commitTransaction(); // throws if any record was rejected
        now = System.nanoTime();
        total += records;
        if (flushed >= begun) {
          acknowledged.recordValue(now - flushed);
          counted += records;
        }
      }
      print((int) total, 0, Map.of("records_per_s", counted / ((now - begun) / 1e9)));
    }
  }

  private void readAll(CountDownLatch positioned, AtomicInteger read, int skipped, int total) {
    try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
      consumer.poll(Duration.ofMillis(1));
      positioned.countDown();
      while (read.get() < total) {
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
          ByteBuffer value = ByteBuffer.wrap(record.value());
          if (value.getLong() >= skipped) {
            arrived.recordValue(Math.min(LONGEST_NS, System.nanoTime() - value.getLong()));
          }
          read.incrementAndGet();
        }
      }
    }
  }

  private void print(int records, int missing, Map<String, Double> more) {
    StringBuilder line = new StringBuilder("{\"records\":" + records + ",\"failed\":" + failed.get() + ",\"missing\":" + missing);
    more.forEach((name, value) -> line.append(String.format(Locale.ROOT, ",\"%s\":%.1f", name, value)));
    append(line, "ack", acknowledged.getIntervalHistogram());
    append(line, "e2e", arrived.getIntervalHistogram());
    System.out.println(line.append('}'));
  }

  private static void append(StringBuilder line, String name, Histogram latencies) {
    if (latencies.getTotalCount() == 0) {
      return;
    }
    line.append(
        String.format(
            Locale.ROOT,
            ",\"%1$s_mean_us\":%2$.1f,\"%1$s_p50_us\":%3$.1f,\"%1$s_p99_us\":%4$.1f,\"%1$s_p999_us\":%5$.1f,\"%1$s_max_us\":%6$.1f",
            name,
            latencies.getMean() / 1e3,
            latencies.getValueAtPercentile(50) / 1e3,
            latencies.getValueAtPercentile(99) / 1e3,
            latencies.getValueAtPercentile(99.9) / 1e3,
            latencies.getMaxValue() / 1e3));
  }
}
