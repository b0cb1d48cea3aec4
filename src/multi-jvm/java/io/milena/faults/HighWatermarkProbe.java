package io.milena.faults;

import io.milena.SeenRecords;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Polls the latest offsets during faults. They must never decrease (KIP-207). */
final class HighWatermarkProbe implements AutoCloseable {

  private static final long INTERVAL_MS = 50;

  private static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::partition);

  private final Admin admin;
  private final Map<TopicPartition, SeenRecords> seen = new TreeMap<>(ORDER);
  private final Thread thread = new Thread(this::probe, "high-watermark-probe");
  private volatile boolean stopped;

  HighWatermarkProbe(Admin admin, String topic, int partitionCount) {
    this.admin = admin;
    for (int i = 0; i < partitionCount; i++) {
      TopicPartition partition = new TopicPartition(topic, i);
      seen.put(partition, new SeenRecords("latest offset of " + partition));
    }
    thread.start();
  }

  private void probe() {
    Map<TopicPartition, OffsetSpec> query = new HashMap<>();
    seen.keySet().forEach(partition -> query.put(partition, OffsetSpec.latest()));
    try {
      while (!stopped) {
        poll(query);
        TimeUnit.MILLISECONDS.sleep(INTERVAL_MS);
      }
    } catch (InterruptedException ended) {
      // Nothing remains to be polled.
    }
  }

  private void poll(Map<TopicPartition, OffsetSpec> query) throws InterruptedException {
    ListOffsetsResult responses = admin.listOffsets(query);
    seen.forEach((partition, records) -> {
      try {
        records.seeHighWatermark(
            responses.partitionResult(partition).get(30, TimeUnit.SECONDS).offset());
      } catch (ExecutionException | TimeoutException passing) {
        // Failures are expected during faults.
      } catch (InterruptedException ended) {
        Thread.currentThread().interrupt();
      }
    });
  }

  List<String> violations() {
    return seen.values().stream()
        .flatMap(records -> records.violations(Map.of(), "").stream())
        .toList();
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
  }
}
