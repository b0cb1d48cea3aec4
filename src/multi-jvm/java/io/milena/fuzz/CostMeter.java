package io.milena.fuzz;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Measures what the threads of another JVM allocate and compute. The time of the garbage collector
 * and of the JIT compiler is not included, so the result hardly depends on the load of the machine.
 */
final class CostMeter implements AutoCloseable {

  /** An amount of work, with the CPU time by thread name. */
  record Cost(long allocatedBytes, Map<String, Long> threadNanos) {
    static final Cost ZERO = new Cost(0, Map.of());

    Cost plus(Cost other) {
      Map<String, Long> sum = new HashMap<>(threadNanos);
      other.threadNanos.forEach((name, nanos) -> sum.merge(name, nanos, Long::sum));
      return new Cost(allocatedBytes + other.allocatedBytes, sum);
    }

    long cpuNanos() {
      return threadNanos.values().stream().mapToLong(Long::longValue).sum();
    }

    List<Map.Entry<String, Long>> busiestThreads() {
      return threadNanos.entrySet().stream()
          .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
          .limit(3)
          .toList();
    }
  }

  private final Map<Long, String> names = new HashMap<>();
  private final JMXConnector connector;
  private final ThreadMXBean threads;
  private Map<Long, Long> cpuNanos = new HashMap<>();
  private long allocatedBytes;

  CostMeter(long pid) throws Exception {
    VirtualMachine process = VirtualMachine.attach(Long.toString(pid));
    try {
      connector =
          JMXConnectorFactory.connect(new JMXServiceURL(process.startLocalManagementAgent()));
    } finally {
      process.detach();
    }
    threads =
        ManagementFactory.getPlatformMXBean(
            connector.getMBeanServerConnection(), ThreadMXBean.class);
    take();
  }

  /** Returns the cost since the last call. */
  Cost take() {
    long[] ids = threads.getAllThreadIds();
    long[] times = threads.getThreadCpuTime(ids);
    Map<Long, Long> now = new HashMap<>();
    long[] added = Arrays.stream(ids).filter(id -> !names.containsKey(id)).toArray();
    if (added.length > 0) {
      Arrays.stream(threads.getThreadInfo(added))
          .filter(Objects::nonNull)
          .forEach(thread -> names.put(thread.getThreadId(), thread.getThreadName()));
    }
    Map<String, Long> spentNanos = new HashMap<>();
    for (int i = 0; i < ids.length; i++) {
      now.put(ids[i], times[i]);
      long nanos = times[i] - cpuNanos.getOrDefault(ids[i], 0L);
      String name = names.getOrDefault(ids[i], "a terminated thread");
      // The RMI threads serve this meter.
      if (nanos > 0 && !name.startsWith("RMI ")) {
        spentNanos.merge(name, nanos, Long::sum);
      }
    }
    cpuNanos = now;
    long before = allocatedBytes;
    allocatedBytes = threads.getTotalThreadAllocatedBytes();
    return new Cost(allocatedBytes - before, spentNanos);
  }

  @Override
  public void close() {
    try {
      connector.close();
    } catch (IOException exited) {
      // The process has exited, which closes the connection too.
    }
  }
}
