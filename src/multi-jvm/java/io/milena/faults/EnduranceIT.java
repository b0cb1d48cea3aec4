package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.ProcessUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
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
          TopicCycle.run(cluster, cycle);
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

  /** Measures a process after a full garbage collection, and saves its class histogram. */
  private static Map<String, Long> usage(long pid, Path histogramFile) throws Exception {
    ProcessUsage process = new ProcessUsage(pid);
    return new TreeMap<>(
        Map.of(
            "live heap KiB", process.liveHeapKib(histogramFile),
            "resident KiB", process.status("VmRSS"),
            "threads", process.status("Threads"),
            "open files", process.descriptors()));
  }
}
