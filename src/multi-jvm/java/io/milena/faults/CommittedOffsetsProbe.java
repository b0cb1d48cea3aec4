package io.milena.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Polls the committed offsets of a group during faults. An offset must never decrease or disappear.
 */
final class CommittedOffsetsProbe implements AutoCloseable {

  private static final long INTERVAL_MS = 50;

  private final Admin admin;
  private final String group;
  private final Map<TopicPartition, Long> highest = new HashMap<>();
  private final List<String> violations = new ArrayList<>();
  private final Thread thread = new Thread(this::probe, "committed-offsets-probe");
  private volatile boolean stopped;

  CommittedOffsetsProbe(Admin admin, String group) {
    this.admin = admin;
    this.group = group;
    thread.start();
  }

  private void probe() {
    try {
      while (!stopped) {
        poll();
        TimeUnit.MILLISECONDS.sleep(INTERVAL_MS);
      }
    } catch (InterruptedException ended) {
      // Nothing remains to be polled.
    }
  }

  private void poll() throws InterruptedException {
    try {
      see(
          admin
              .listConsumerGroupOffsets(group)
              .partitionsToOffsetAndMetadata()
              .get(30, TimeUnit.SECONDS));
    } catch (ExecutionException | TimeoutException passing) {
      // Failures are expected during faults.
    }
  }

  private synchronized void see(Map<TopicPartition, OffsetAndMetadata> committed) {
    highest.forEach((partition, before) -> {
      OffsetAndMetadata now = committed.get(partition);
      if (now == null || now.offset() < before) {
        violations.add(
            "%s of group %s: %s is committed after %d"
                .formatted(partition, group, now == null ? "nothing" : now.offset(), before));
      }
    });
    committed.forEach((partition, offset) -> {
      if (offset != null) {
        highest.merge(partition, offset.offset(), Math::max);
      }
    });
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
  }
}
