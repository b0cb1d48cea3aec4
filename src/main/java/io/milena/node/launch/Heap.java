package io.milena.node.launch;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The heap and the garbage collector of a node.
 *
 * <p>By default, the heap is a quarter of the memory, from 512 MiB to 8 GiB, but never more than
 * half of the memory. Nodes that share a machine get the minimum. The collector is Serial up to 1
 * GiB, where it needs the least memory and CPU time, and G1 above. The user's flags override each
 * choice separately.
 *
 * @param collector the collector's name, as in {@code -XX:+UseNAMEGC}
 * @param overridden the other collectors that the user's flags select. They must be deselected,
 *     because the JVM does not start with two collectors.
 * @param isReduced whether the memory is too small for the smallest default heap
 */
record Heap(
    long maxBytes,
    long initialBytes,
    String collector,
    List<String> overridden,
    boolean isReduced) {

  private static final long MIB = 1L << 20;
  private static final long DEFAULT_BYTES_MIN = 512 * MIB;
  private static final long DEFAULT_BYTES_MAX = 8192 * MIB;

  /** Both collectors grow the heap on demand, so an idle node stays small with any maximum. */
  private static final long DEFAULT_INITIAL_BYTES = 64 * MIB;

  /**
   * Serial pauses the node for a whole collection. From about 1.4 GiB of live objects, that takes
   * the 3 s after which the node is fenced.
   */
  private static final long SERIAL_BYTES_MAX = 1024 * MIB;

  private static final String SERIAL = "Serial";
  private static final String G1 = "G1";
  private static final List<String> COLLECTORS =
      List.of(SERIAL, G1, "Parallel", "Z", "Shenandoah", "Epsilon");

  /**
   * Chooses the heap of a node.
   *
   * @param sources the user's flags from each source. A later source overrides an earlier one.
   * @param memoryBytes the container's memory limit, or else the machine's memory. It is not called
   *     if the flags specify the size.
   * @param nodes the number of nodes that share that memory
   */
  static Heap choose(List<List<String>> sources, LongSupplier memoryBytes, int nodes) {
    long max = 0;
    long initial = 0;
    List<String> all = new ArrayList<>();
    for (List<String> flags : sources) {
      all.addAll(flags);
      max = size(flags, "-Xmx", "Max", memoryBytes).orElse(max);
      initial = size(flags, "-Xms", "Initial", memoryBytes).orElse(initial);
    }
    boolean isDefault = max == 0;
    if (isDefault) {
      max = Math.max(initial, defaultBytes(memory(all, memoryBytes), nodes));
    }
    initial = Math.min(max, initial == 0 ? DEFAULT_INITIAL_BYTES : initial);

    SequencedSet<String> selected = new LinkedHashSet<>();
    Set<String> deselected = new HashSet<>();
    for (String flag : all) {
      for (String name : COLLECTORS) {
        if (flag.equals(collectorFlag("+", name))) {
          selected.addLast(name);
        } else if (flag.equals(collectorFlag("-", name))) {
          selected.remove(name);
          deselected.add(name);
        }
      }
    }
    boolean suitsSerial =
        deselected.contains(G1) || (max <= SERIAL_BYTES_MAX && !deselected.contains(SERIAL));
    String otherwise = suitsSerial ? SERIAL : G1;
    String collector = selected.isEmpty() ? otherwise : selected.removeLast();
    return new Heap(
        max, initial, collector, List.copyOf(selected), isDefault && max < DEFAULT_BYTES_MIN);
  }

  private static long defaultBytes(long memory, int nodes) {
    long preferred =
        nodes > 1
            ? DEFAULT_BYTES_MIN
            : Math.clamp(memory / 4, DEFAULT_BYTES_MIN, DEFAULT_BYTES_MAX);
    // A heap that does not fit would let the kernel kill the node before it rejects any request.
    return Math.max(DEFAULT_INITIAL_BYTES, Math.min(preferred, memory / nodes / 2) / MIB * MIB);
  }

  /**
   * Returns the maximum or initial size that one source specifies. As in the JVM, the last size
   * counts, and a percentage counts only if there is no size.
   */
  private static Optional<Long> size(
      List<String> flags, String option, String kind, LongSupplier memoryBytes) {
    String longOption = "-XX:".concat(kind).concat("HeapSize=");
    long bytes = JvmFlags.bytesOf(lastValue(flags, option, longOption));
    String percent = lastValue(flags, "-XX:".concat(kind).concat("RAMPercentage="));
    if (bytes == 0 && percent.matches("[0-9]{1,3}(\\.[0-9]*)?")) {
      bytes = (long) (memory(flags, memoryBytes) * Double.parseDouble(percent) / 100) / MIB * MIB;
    }
    return bytes > 0 ? Optional.of(bytes) : Optional.empty();
  }

  /** Returns the memory that the flags specify, or else the real memory. */
  private static long memory(List<String> flags, LongSupplier memoryBytes) {
    long assumed = JvmFlags.bytesOf(lastValue(flags, "-XX:MaxRAM="));
    return assumed > 0 ? assumed : memoryBytes.getAsLong();
  }

  private static String lastValue(List<String> flags, String... prefixes) {
    for (String flag : flags.reversed()) {
      for (String prefix : prefixes) {
        if (flag.startsWith(prefix)) {
          return flag.substring(prefix.length());
        }
      }
    }
    return "";
  }

  private static String collectorFlag(String sign, String name) {
    return String.join("", "-XX:", sign, "Use", name, "GC");
  }

  /** Returns the JVM flags, which must follow those of the user. */
  List<String> flags() {
    List<String> flags = new ArrayList<>();
    flags.add("-Xmx".concat(format(maxBytes)));
    flags.add("-Xms".concat(format(initialBytes)));
    for (String name : overridden) {
      flags.add(collectorFlag("-", name));
    }
    flags.add(collectorFlag("+", collector));
    return flags;
  }

  private static String format(long bytes) {
    return bytes % MIB == 0 ? Long.toString(bytes / MIB).concat("m") : Long.toString(bytes);
  }

  /** Returns the text for the banner, such as {@code 512 MiB, Serial collector}. */
  String description() {
    return String.join("", Long.toString(maxBytes / MIB), " MiB, ", collector, " collector");
  }

  /** Returns a warning if the node risks being killed by the kernel, or fenced during a pause. */
  Optional<String> warning() {
    if (isReduced) {
      return Optional.of(
          "the heap is only %d MiB, because the node has less than 1 GiB of memory, and a burst of large requests can exceed that memory: provide 2 GiB, or set MILENA_HEAP and lower queued.max.request.bytes"
              .formatted(maxBytes / MIB));
    }
    boolean pausesThroughout = collector.equals(SERIAL) || collector.equals("Parallel");
    return pausesThroughout && maxBytes > SERIAL_BYTES_MAX
        ? Optional.of(
            "the %s collector can pause a node with a heap of %d MiB until it is fenced: remove %s from config/jvm.options or from the environment, such as MILENA_OPTS, so that the node uses G1"
                .formatted(collector, maxBytes / MIB, collectorFlag("+", collector)))
        : Optional.empty();
  }
}
