package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.ClientAccess;
import io.milena.clients.ForeignClient;
import io.milena.node.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs a mixed load on a secured cluster while topics, groups and connections come and go, and
 * checks that no resource of a node grows. The samples are in {@code target/faults/endurance}.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS)
@Tag(FaultExtension.WHOLE_LIST)
@EnabledIfSystemProperty(named = EnduranceIT.MINUTES, matches = "\\d+")
@Isolated
class EnduranceIT {

  static final String MINUTES = "milena.endurance.minutes";

  private static final int SAMPLES = 20;
  private static final int PARTITIONS = 6;
  private static final int RECORDS = 300;
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Path OUTPUT = FaultReport.DIRECTORY.resolve("endurance");

  /** The growth that each resource is allowed from the second quarter of the run to the last. */
  private static final Map<String, Long> TOLERANCES =
      Map.of("live heap KiB", 3_072L, "resident KiB", 32_768L, "threads", 8L, "open files", 24L);

  @RegisterExtension
  static final FaultExtension CLUSTER = FaultExtension.secured(3, FaultCluster.Disks.REAL);

  private final Map<Integer, List<Map<String, Long>>> samples = new TreeMap<>();

  @Test
  void resourcesStayFlat() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    long intervalNanos = TimeUnit.MINUTES.toNanos(Integer.getInteger(MINUTES)) / SAMPLES;
    Files.createDirectories(OUTPUT);
    try (FaultCase steady =
        FaultCase.begin("endurance", cluster, 1, new LoadRate(20, 100), Map.of())) {
      long dueNanos = System.nanoTime();
      for (int sample = 0, cycle = 0; sample < SAMPLES; sample++) {
        for (dueNanos += intervalNanos; System.nanoTime() - dueNanos < 0; cycle++) {
          useAndDeleteResources(cluster, cycle);
          steady.load().awaitAnotherInEach(20);
        }
        for (int id : cluster.ids()) {
          Map<String, Long> usage =
              usage(
                  cluster.node(id).pid(), OUTPUT.resolve("heap-%d-%02d.txt".formatted(id, sample)));
          samples.computeIfAbsent(id, _ -> new ArrayList<>()).add(usage);
          Files.writeString(
              OUTPUT.resolve("samples.txt"),
              "node %d after %d cycles: %s%n".formatted(id, cycle, usage),
              StandardOpenOption.CREATE,
              StandardOpenOption.APPEND);
        }
      }
      samples.forEach((id, ofNode) ->
          TOLERANCES.forEach((resource, tolerance) ->
              assertThat(median(ofNode, 3, resource) - median(ofNode, 1, resource))
                  .as("growth of %s on node %d", resource, id)
                  .isLessThanOrEqualTo(tolerance)));
      steady.finish();
    }
  }

  private static long median(List<Map<String, Long>> all, int quarter, String resource) {
    int count = SAMPLES / 4;
    return all.stream()
        .skip((long) quarter * count)
        .limit(count)
        .map(usage -> usage.get(resource))
        .sorted()
        .toList()
        .get(count / 2);
  }

  /** Writes a new topic in a transaction, reads it with a new group, and deletes both. */
  private static void useAndDeleteResources(FaultCluster cluster, int cycle) throws Exception {
    String name = "cycle-" + cycle;
    ClientAccess access = cluster.access();
    cluster.create(
        new NewTopic(name, PARTITIONS, (short) 3)
            .configs(
                Map.of(
                    "cleanup.policy",
                    cycle % 2 == 0 ? "delete" : "compact",
                    "file.delete.delay.ms",
                    "1000")));
    // The transactional ID is reused, because a coordinator must remember each one for a week.
    try (var producer =
        new KafkaProducer<>(
            access.with(
                Map.of(
                    "client.id",
                    name,
                    "transactional.id",
                    "endurance",
                    "compression.type",
                    "zstd")),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(name, "key-" + i, "x".repeat(1_000)));
      }
      producer.commitTransaction();
    }
    if (cycle % 3 == 0) {
      readWithShareGroup(cluster, name);
    } else {
      readWithConsumerGroup(access, name, cycle % 3 == 1 ? "classic" : "consumer");
    }
    awaitDeleted(cluster, () -> cluster.admin().deleteConsumerGroups(List.of(name)).all());
    awaitDeleted(cluster, () -> cluster.admin().deleteTopics(List.of(name)).all());
  }

  private static void readWithShareGroup(FaultCluster cluster, String name) throws Exception {
    cluster.configureGroup(name, Map.of("share.auto.offset.reset", "earliest"));
    try (var worker =
        new KafkaShareConsumer<>(
            cluster.access().with(Map.of("group.id", name)),
            new StringDeserializer(),
            new StringDeserializer())) {
      worker.subscribe(List.of(name));
      awaitRecords(() -> worker.poll(POLL).count());
    }
  }

  private static void readWithConsumerGroup(ClientAccess access, String name, String protocol) {
    try (var consumer =
        new KafkaConsumer<>(
            access.with(
                Map.of(
                    "group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest")),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      awaitRecords(() -> consumer.poll(POLL).count());
    }
  }

  private static void awaitRecords(IntSupplier poll) {
    AtomicInteger count = new AtomicInteger();
    Await.until(
        () -> count.addAndGet(poll.getAsInt()) >= RECORDS, "the group has read all records");
  }

  /**
   * Repeats a deletion until it succeeds, or finds that an attempt that timed out has succeeded.
   */
  private static void awaitDeleted(FaultCluster cluster, Supplier<KafkaFuture<Void>> deletion)
      throws Exception {
    cluster.await(
        () -> {
          try {
            deletion.get().get();
            return true;
          } catch (ExecutionException failure) {
            return failure.getCause() instanceof GroupIdNotFoundException
                || failure.getCause() instanceof UnknownTopicOrPartitionException;
          }
        },
        "a deletion");
  }

  /** Measures a process after a full garbage collection, and saves its class histogram. */
  private static Map<String, Long> usage(long pid, Path histogramFile) throws Exception {
    String histogram =
        ForeignClient.run(
            System.getProperty("java.home") + "/bin/jcmd",
            Long.toString(pid),
            "GC.class_histogram");
    Files.writeString(histogramFile, histogram);
    String status = Files.readString(Path.of("/proc/" + pid + "/status"));
    try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return new TreeMap<>(
          Map.of(
              "live heap KiB",
              numberAfter("Total +\\d+", histogram) / 1024,
              "resident KiB",
              numberAfter("VmRSS:", status),
              "threads",
              numberAfter("Threads:", status),
              "open files",
              files.count()));
    }
  }

  private static long numberAfter(String label, String text) {
    return Long.parseLong(
        Pattern.compile("(?m)^" + label + "\\s+(\\d+)")
            .matcher(text)
            .results()
            .findFirst()
            .orElseThrow()
            .group(1));
  }
}
