package io.milena.faults;

import io.milena.ProcessUsage;
import io.milena.testing.process.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Samples the resources of the nodes of {@link AgingIT}, and decides whether they level off. */
final class AgingSamples {

  /** A resource, and its allowed growth from the second quarter of the run to the last. */
  private enum Resource {
    LIVE_HEAP("live heap KiB", 3_072),
    /**
     * The memory that the JVM tracks outside the heap, including buffers, classes and compiled
     * code.
     */
    NATIVE("native KiB", 24_576),
    /** Also includes the allocations of native libraries, but no mapped files. */
    RESIDENT("anonymous resident KiB", 49_152),
    THREADS("threads", 16),
    /** Like the files, they vary with the number of segments that await retention. */
    DESCRIPTORS("descriptors", 128),
    MAPPINGS("memory maps", 64),
    /** The journal is shortened, and its oldest snapshot is deleted, about every week. */
    METADATA("metadata KiB", 8_192),
    FILES("partition files", 1_500);

    final String label;
    final long tolerance;

    Resource(String label, long tolerance) {
      this.label = label;
      this.tolerance = tolerance;
    }
  }

  private record Sample(String time, Map<Resource, Long> values) {}

  private final Path output;
  private final Map<Integer, List<Sample>> byNode = new TreeMap<>();

  /** Creates samples whose table and class histograms are written to a directory. */
  AgingSamples(Path output) throws IOException {
    this.output = Files.createDirectories(output);
  }

  /** Measures all nodes, which must have been started with native memory tracking. */
  void take(FaultCluster cluster, String time) throws Exception {
    for (int id : cluster.ids()) {
      Path histogram = output.resolve("heap-%d-%s.txt".formatted(id, time.replace(' ', '-')));
      byNode
          .computeIfAbsent(id, _ -> new ArrayList<>())
          .add(new Sample(time, measure(cluster.node(id), histogram)));
    }
  }

  private static Map<Resource, Long> measure(NodeProcess node, Path histogram) throws Exception {
    ProcessUsage process = new ProcessUsage(node.pid());
    Map<Resource, Long> values = new EnumMap<>(Resource.class);
    values.put(Resource.LIVE_HEAP, process.liveHeapKib(histogram));
    String tracked = process.jcmd("VM.native_memory");
    values.put(
        Resource.NATIVE,
        ProcessUsage.numberAfter("Total: .*committed=", tracked)
            - ProcessUsage.numberAfter("- +Java Heap .*committed=", tracked));
    values.put(Resource.RESIDENT, process.status("RssAnon"));
    values.put(Resource.THREADS, process.status("Threads"));
    values.put(Resource.DESCRIPTORS, process.descriptors());
    values.put(Resource.MAPPINGS, process.mappings());
    Stream<File> metadata = filesIn(node.data().resolve("metadata").toFile());
    values.put(Resource.METADATA, metadata.mapToLong(File::length).sum() / 1024);
    values.put(Resource.FILES, filesIn(node.data().resolve("partitions").toFile()).count());
    return values;
  }

  /** Unlike {@link Files#walk}, this tolerates that the node deletes files meanwhile. */
  private static Stream<File> filesIn(File file) {
    File[] children = file.listFiles();
    return children == null ? Stream.of(file) : Stream.of(children).flatMap(AgingSamples::filesIn);
  }

  /** Returns a description of each resource of a node that has grown too much. */
  List<String> growth() {
    List<String> growth = new ArrayList<>();
    byNode.forEach((id, samples) -> {
      for (Resource resource : Resource.values()) {
        long early = floor(samples, 1, resource);
        long late = floor(samples, 3, resource);
        if (late - early > resource.tolerance) {
          growth.add("node %d: %s grew from %,d to %,d".formatted(id, resource.label, early, late));
        }
      }
    });
    return growth;
  }

  /** Many resources rise and fall in cycles, whereas a leak raises their lowest value. */
  private static long floor(List<Sample> samples, int quarter, Resource resource) {
    return samples
        .subList(samples.size() * quarter / 4, samples.size() * (quarter + 1) / 4)
        .stream()
        .mapToLong(sample -> sample.values().get(resource))
        .min()
        .orElseThrow();
  }

  /** Writes {@code report.md} with a list of notes and all samples so far. */
  void write(List<String> notes) throws IOException {
    List<String> lines = new ArrayList<>();
    notes.forEach(note -> lines.add("- " + note));
    byNode.forEach((id, samples) -> {
      lines.add("");
      lines.add(row("node " + id, resource -> resource.label));
      lines.add(row("---", _ -> "---"));
      for (Sample sample : samples) {
        lines.add(row(sample.time(), resource -> "%,d".formatted(sample.values().get(resource))));
      }
    });
    Files.write(output.resolve("report.md"), lines);
  }

  private static String row(String first, Function<Resource, String> cell) {
    return Arrays.stream(Resource.values())
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + first + " | ", " |"));
  }
}
