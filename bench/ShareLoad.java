import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The share group workloads of groups.py. The arguments are the bootstrap servers, the topic, and one of these commands:
 *
 * <ul>
 *   <li>{@code fill JOBS} produces numbered jobs evenly to all partitions, in full batches of the default size.
 *   <li>{@code work JOBS GROUP CONSUMERS [SETTING=VALUE ...]} accepts at least that many jobs in a new group. It reports when all consumers
 *       have joined, and again when they have finished.
 *   <li>{@code delay JOBS} produces delayed jobs and reports. It reports again when a new group has read past all of them.
 * </ul>
 */
public final class ShareLoad {

  private static final Duration POLL = Duration.ofMillis(100);
  private static final long DELAY_MS = Duration.ofHours(1).toMillis();

  private final String bootstrapServers;
  private final String topic;

  private ShareLoad(String bootstrapServers, String topic) {
    this.bootstrapServers = bootstrapServers;
    this.topic = topic;
  }

  public static void main(String[] arguments) {
    ShareLoad load = new ShareLoad(arguments[0], arguments[1]);
    int jobs = Integer.parseInt(arguments[3]);
    Load.start(() -> {
      switch (arguments[2]) {
        case "fill" -> load.fill(jobs);
        case "work" -> load.work(jobs, arguments[4], Integer.parseInt(arguments[5]), List.of(arguments).subList(6, arguments.length));
        case "delay" -> load.delay(jobs);
        default -> throw new IllegalArgumentException("unknown command " + arguments[2]);
      }
    });
  }

  private void fill(int jobs) {
    try (var producer = producer()) {
      int partitions = producer.partitionsFor(topic).size();
      for (int number = 0; number < jobs; number++) {
        producer.send(new ProducerRecord<>(topic, number % partitions, null, Load.job(number)), (_, failure) -> Load.exitOn(failure));
      }
    }
  }

  private void work(int jobs, String group, int consumers, List<String> settings) throws Exception {
    configure(group, Map.of("share.auto.offset.reset", "earliest"));
    Load.Tally tally = new Load.Tally(jobs);
    LongAdder polls = new LongAdder();
    CountDownLatch joined = new CountDownLatch(consumers);
    CountDownLatch started = new CountDownLatch(1);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < consumers; i++) {
      threads.add(Load.start(() -> {
        try (var consumer = consumer(group, settings)) {
          ConsumerRecords<byte[], byte[]> records = firstRecords(consumer);
          joined.countDown();
          Load.await(started, "the start");
          while (accept(consumer, records, tally, polls)) {
            records = consumer.poll(POLL);
          }
          consumer.commitSync();
        }
      }));
    }
    Load.await(joined, "the first records of all consumers");
    Load.report("{}");
    long startNs = System.nanoTime();
    started.countDown();
    tally.awaitCompletion();
    long tookNs = System.nanoTime() - startNs;
    for (Thread thread : threads) {
      thread.join();
    }
    int count = tally.count();
    Load.report("{\"records\":%d,\"records_per_s\":%.0f,\"records_per_poll\":%.1f}", count, count * 1e9 / tookNs, count / polls.doubleValue());
  }

  /** Accepts each record, and returns whether more are needed. The next fetch carries the acknowledgements. */
  private static boolean accept(
      KafkaShareConsumer<byte[], byte[]> consumer, ConsumerRecords<byte[], byte[]> records, Load.Tally tally, LongAdder polls) {
    for (ConsumerRecord<byte[], byte[]> record : records) {
      tally.add(record.value());
      consumer.acknowledge(record);
    }
    polls.add(records.isEmpty() ? 0 : 1);
    return !tally.isComplete();
  }

  /** The last record has no delay, so its delivery proves that the node is tracking all others. */
  private void delay(int jobs) throws Exception {
    configure(topic, Map.of("share.auto.offset.reset", "earliest", "share.delay.enable", "true"));
    try (var producer = producer()) {
      for (int number = 0; number <= jobs; number++) {
        var record = new ProducerRecord<byte[], byte[]>(topic, 0, null, new byte[100]);
        if (number < jobs) {
          record.headers().add("deliver-after-ms", Long.toString(DELAY_MS + number).getBytes(StandardCharsets.US_ASCII));
        }
        producer.send(record, (_, failure) -> Load.exitOn(failure));
      }
    }
    Load.report("{}");
    try (var consumer = consumer(topic, List.of())) {
      long offset = firstRecords(consumer).iterator().next().offset();
      if (offset != jobs) {
        throw new IllegalStateException("the job at offset " + offset + " was delivered early");
      }
      Load.report("{}");
    }
  }

  private static ConsumerRecords<byte[], byte[]> firstRecords(KafkaShareConsumer<byte[], byte[]> consumer) {
    ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofSeconds(Load.TIMEOUT_S));
    if (records.isEmpty()) {
      throw new IllegalStateException("a consumer received no record");
    }
    return records;
  }

  private void configure(String group, Map<String, String> settings) throws Exception {
    List<AlterConfigOp> changes = new ArrayList<>();
    settings.forEach((name, value) -> changes.add(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers))) {
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes)).all().get();
    }
  }

  private KafkaProducer<byte[], byte[]> producer() {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrapServers, "linger.ms", 1000);
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private KafkaShareConsumer<byte[], byte[]> consumer(String group, List<String> overrides) {
    Map<String, Object> settings = new HashMap<>();
    settings.putAll(Map.of("bootstrap.servers", bootstrapServers, "group.id", group, "share.acknowledgement.mode", "explicit"));
    overrides.forEach(setting -> settings.put(setting.split("=")[0], setting.split("=")[1]));
    var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.setAcknowledgementCommitCallback((_, failure) -> Load.exitOn(failure));
    consumer.subscribe(List.of(topic));
    return consumer;
  }
}
