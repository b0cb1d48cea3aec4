package io.milena;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowingConsumer;

/** Generates different names with equal hash codes. */
public final class CollidingNames {
  private static final int COMPARED_BITS = 14;

  private CollidingNames() {}

  /** Returns 2^bits names. */
  public static List<String> of(int bits) {
    return names(bits, "BB");
  }

  /**
   * Returns a map with keys that overflow Jackson's table of names. Its hash code ignores the order
   * of the 32-bit words after the first three.
   */
  public static Map<String, String> jacksonMap() {
    return of(14).stream().collect(toMap(name -> "twelve-bytes" + name, _ -> ""));
  }

  /**
   * Asserts that a task takes about as much CPU time for colliding names as for ordinary ones. The
   * ordinary names come first, so that the warm-up of the JVM cannot fail the comparison.
   */
  public static void assertNoExtraCost(ThrowingConsumer<List<String>> task) {
    Duration ordinary = cpuTime(task, names(COMPARED_BITS, "Cz"));
    assertThat(cpuTime(task, of(COMPARED_BITS)))
        .isLessThan(ordinary.multipliedBy(5).plusSeconds(1));
  }

  private static List<String> names(int bits, String one) {
    return IntStream.range(1 << bits, 2 << bits)
        .mapToObj(i -> Integer.toBinaryString(i).replace("0", "Aa").replace("1", one))
        .toList();
  }

  private static Duration cpuTime(ThrowingConsumer<List<String>> task, List<String> names) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadCpuTime();
    task.accept(names);
    return Duration.ofNanos(threads.getCurrentThreadCpuTime() - before);
  }
}
