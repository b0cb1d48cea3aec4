import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Adds members one at a time to a consumer group (KIP-848) with default settings, while a producer sends to all partitions at a fixed
 * interval. The arguments are the bootstrap servers, the topic, the initial number of members, the number of joins and that interval in
 * milliseconds.
 *
 * <p>For each join, it reports the time from the subscription to the new member's first record, and the longest gap between two records of
 * any other member until the group is balanced again. It also reports the longest gap of the seconds before the join.
 */
public final class JoinLoad {

  private static final Duration POLL = Duration.ofMillis(500);

  /** The time in which the JIT compilers of the server and of this process would cause gaps. */
  private static final Duration WARMUP = Duration.ofSeconds(15);

  /** The time for which the group is observed before each join. It exceeds the minimum interval between two assignments. */
  private static final Duration STABLE = Duration.ofSeconds(2);

  private final String bootstrapServers;
  private final String topic;
  private final List<Member> members = new ArrayList<>();
  private volatile boolean isRunning = true;

  private JoinLoad(String bootstrapServers, String topic) {
    this.bootstrapServers = bootstrapServers;
    this.topic = topic;
  }

  public static void main(String[] arguments) {
    JoinLoad load = new JoinLoad(arguments[0], arguments[1]);
    Load.start(() -> load.run(Integer.parseInt(arguments[2]), Integer.parseInt(arguments[3]), Integer.parseInt(arguments[4])));
  }

  private void run(int size, int joins, int intervalMs) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrapServers);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      int partitions = producer.partitionsFor(topic).size();
      Thread producing = Load.start(() -> produce(producer, partitions, intervalMs));
      while (members.size() < size) {
        members.add(new Member());
      }
      awaitBalance(partitions);
      Thread.sleep(WARMUP);
      for (int i = 0; i < joins; i++) {
        join(partitions);
      }
      isRunning = false;
      producing.join();
    }
  }

  private void produce(KafkaProducer<byte[], byte[]> producer, int partitions, int intervalMs) throws InterruptedException {
    for (long dueNs = System.nanoTime(); isRunning; dueNs += TimeUnit.MILLISECONDS.toNanos(intervalMs)) {
      TimeUnit.NANOSECONDS.sleep(dueNs - System.nanoTime());
      for (int partition = 0; partition < partitions; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, new byte[100]), (_, failure) -> Load.exitOn(failure));
      }
    }
  }

  private void join(int partitions) throws Exception {
    List<Member> others = List.copyOf(members);
    takeLongestGapMs(others);
    Thread.sleep(STABLE);
    double stableGapMs = takeLongestGapMs(others);
    Member joining = new Member();
    members.add(joining);
    awaitBalance(partitions);
    Load.report(
        "{\"first_record_s\":%.3f,\"longest_gap_ms\":%.0f,\"stable_gap_ms\":%.0f}",
        joining.firstRecordAfterNs / 1e9, takeLongestGapMs(others), stableGapMs);
  }

  private static double takeLongestGapMs(List<Member> members) {
    return members.stream().mapToLong(Member::takeLongestGapNs).max().orElseThrow() / 1e6;
  }

  /** Waits until all members have received records, and own all partitions in shares that differ by one at most. */
  private void awaitBalance(int partitions) throws InterruptedException {
    for (Member member : members) {
      Load.await(member.firstRecord, "the first record of a member");
    }
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Load.TIMEOUT_S);
    while (System.nanoTime() - deadlineNs < 0) {
      var shares = members.stream().mapToInt(member -> member.partitions).summaryStatistics();
      if (shares.getSum() == partitions && shares.getMax() - shares.getMin() <= 1) {
        return;
      }
      Thread.sleep(50);
    }
    throw new IllegalStateException("the group did not become balanced");
  }

  /** A consumer with its own thread. */
  private final class Member {

    final CountDownLatch firstRecord = new CountDownLatch(1);
    volatile long firstRecordAfterNs;
    volatile int partitions;
    private final AtomicLong longestGapNs = new AtomicLong();
    private volatile long lastRecordNs;

    Member() {
      Load.start(this::consume);
    }

    private void consume() {
      Map<String, Object> settings = Map.of("bootstrap.servers", bootstrapServers, "group.id", topic, "group.protocol", "consumer");
      try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
        lastRecordNs = System.nanoTime();
        consumer.subscribe(List.of(topic));
        while (isRunning) {
          if (!consumer.poll(POLL).isEmpty()) {
            onRecords(System.nanoTime());
          }
          partitions = consumer.assignment().size();
        }
      }
    }

    private void onRecords(long nowNs) {
      if (firstRecord.getCount() > 0) {
        firstRecordAfterNs = nowNs - lastRecordNs;
        firstRecord.countDown();
      } else {
        longestGapNs.accumulateAndGet(nowNs - lastRecordNs, Math::max);
      }
      lastRecordNs = nowNs;
    }

    /** Returns the longest gap since the previous call, including one that has not ended. */
    long takeLongestGapNs() {
      return Math.max(longestGapNs.getAndSet(0), System.nanoTime() - lastRecordNs);
    }
  }
}
