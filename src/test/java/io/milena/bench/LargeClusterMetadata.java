package io.milena.bench;

import io.milena.metadata.DecisionContext;
import io.milena.metadata.MetadataCore;
import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * Measures the cost of a large cluster's metadata: the image that every node holds, and the work
 * that the leader of the metadata quorum does on it. Run it with {@code bench/jmh --main
 * LargeClusterMetadata [PARTITIONS] [NODES]}.
 */
public final class LargeClusterMetadata {

  private static final int PARTITIONS_PER_TOPIC = 10;
  private static final int TOPICS_PER_COMMAND = 1_000;
  private static final int REPLICAS = 3;
  private static final int RUNS = 7;

  private static final DecisionContext CONTEXT = new DecisionContext(Map.of(), Uuid::randomUuid);

  private LargeClusterMetadata() {}

  /** Prints a line for each figure; times are CPU time. */
  public static void main(String[] arguments) {
    int partitions = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1_000_000;
    int nodes = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 30;
    MetadataImage empty = MetadataFixture.withNodes(nodes).image();
    long before = usedBytes();
    List<byte[]> entries = new ArrayList<>();
    long startedAt = cpuNanos();
    MetadataImage image = filled(empty, partitions / PARTITIONS_PER_TOPIC, entries);
    print(
        "creating %,d partitions in %d sets".formatted(partitions, image.replicaSets().size()),
        millis(startedAt));
    System.out.printf(
        Locale.ROOT,
        "  entries of the log: %.1f MiB%n",
        entries.stream().mapToLong(entry -> entry.length).sum() / 1048576.0);
    measure("replaying those entries", () -> replayed(empty, entries));
    entries.clear();
    System.out.printf(Locale.ROOT, "image: %.0f MiB%n", (usedBytes() - before) / 1048576.0);

    byte[] snapshot = measure("writing a snapshot", () -> MetadataRecordCodec.encodeImage(image));
    System.out.printf(Locale.ROOT, "  %.1f MiB%n", snapshot.length / 1048576.0);
    measure("reading it", () -> MetadataRecordCodec.decodeImage(snapshot));

    var create =
        new MetadataCommand.CreateTopics(
            List.of(MetadataFixture.topic("one.more_topic", PARTITIONS_PER_TOPIC, REPLICAS)),
            false);
    measure("CreateTopics of one", () -> decided(image, create));
    var delete =
        new MetadataCommand.DeleteTopics(
            List.of(new TopicReference(Optional.of("topic_7"), Optional.empty())));
    measure("DeleteTopics of one", () -> decided(image, delete));
    var fence = new MetadataCommand.FenceNode(0, image.nodes().get(0).nodeEpoch());
    List<MetadataRecord> records = measure("failover of one node", () -> decided(image, fence));
    System.out.printf(
        Locale.ROOT,
        "  %d records, %.1f KiB%n",
        records.size(),
        MetadataRecordCodec.encode(records, ClusterFeatures.formats(image)).length / 1024.0);
    measure(
        "  and applying it on each node",
        () -> MetadataReplay.apply(image, image.appliedIndex() + 1, records));
  }

  private static MetadataImage filled(MetadataImage empty, int topics, List<byte[]> entries) {
    MetadataImage image = empty;
    for (int from = 0; from < topics; from += TOPICS_PER_COMMAND) {
      var create =
          new MetadataCommand.CreateTopics(
              IntStream.range(from, Math.min(topics, from + TOPICS_PER_COMMAND))
                  .mapToObj(
                      i -> MetadataFixture.topic("topic_" + i, PARTITIONS_PER_TOPIC, REPLICAS))
                  .toList(),
              false);
      List<MetadataRecord> records = decided(image, create);
      entries.add(MetadataRecordCodec.encode(records, ClusterFeatures.formats(image)));
      image = MetadataReplay.apply(image, image.appliedIndex() + 1, records).image();
    }
    return image;
  }

  private static List<MetadataRecord> decided(MetadataImage image, MetadataCommand<?> command) {
    return MetadataCore.decide(image, command, CONTEXT).records();
  }

  private static MetadataImage replayed(MetadataImage empty, List<byte[]> entries) {
    MetadataImage image = empty;
    for (byte[] entry : entries) {
      image =
          MetadataReplay.apply(image, image.appliedIndex() + 1, MetadataRecordCodec.decode(entry))
              .image();
    }
    return image;
  }

  /** Runs the work several times and reports the fastest run. */
  private static <T> T measure(String description, Supplier<T> work) {
    double best = Double.MAX_VALUE;
    T result = work.get();
    for (int run = 1; run < RUNS; run++) {
      long startedAt = cpuNanos();
      result = work.get();
      best = Math.min(best, millis(startedAt));
    }
    print(description, best);
    return result;
  }

  private static double millis(long startNanos) {
    return (cpuNanos() - startNanos) / 1e6;
  }

  private static void print(String description, double millis) {
    System.out.printf(Locale.ROOT, "%s: %.2f ms%n", description, millis);
  }

  /** Returns the thread's CPU time, which does not depend on other load on the machine. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private static long usedBytes() {
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
