package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.MemoryPlan;
import io.milena.network.WireClient;
import io.milena.testing.process.NodeProcess;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the memory of request buffers does not depend on the garbage collector. */
@Timeout(300)
@Tag("extended")
@EnabledOnOs(OS.LINUX)
class ResidentMemoryIT {

  private static final int CONNECTIONS = 150;
  private static final int ROUNDS = 40;
  private static final int REQUEST_BYTES = 1_000_000;

  @TempDir Path directory;

  /** A large heap is rarely collected, and allows as much direct memory as it has itself. */
  @Test
  void burstsOfLargeRequestsStayWithinTheMemoryForRequests() throws Exception {
    NodeProcess.Location location = NodeProcess.Location.onLoopback();
    List<WireClient> clients = new ArrayList<>();
    try (NodeProcess node =
        NodeProcesses.create(
            directory.resolve("data"), location, directory.resolve("output"), List.of())) {
      node.heapMegabytes(2048);
      node.start();
      ProcessUsage usage = new ProcessUsage(node.pid());
      long idleKib = usage.status("VmRSS");
      while (clients.size() < CONNECTIONS) {
        clients.add(new WireClient(location.port()));
      }

      byte[] frame = produceToUnknownTopic();
      byte[] first = Arrays.copyOf(frame, frame.length / 2);
      byte[] second = Arrays.copyOfRange(frame, first.length, frame.length);
      for (int round = 0; round < ROUNDS; round++) {
        for (byte[] part : List.of(first, second)) {
          for (WireClient client : clients) {
            client.send(part);
          }
        }
        for (WireClient client : clients) {
          assertThat(client.receive().hasRemaining()).isTrue();
        }
      }

      long peakKib = usage.status("VmHWM");
      System.out.printf("resident KiB: %d idle, %d at the peak%n", idleKib, peakKib);
      MemoryPlan plan = MemoryPlan.ofHeap(2048L << 20);
      assertThat((peakKib - idleKib) << 10)
          .as("growth of the resident bytes")
          .isLessThan(plan.nativeBytes() - plan.jvmBytes());
    } finally {
      for (WireClient client : clients) {
        client.close();
      }
    }
  }

  private static byte[] produceToUnknownTopic() {
    PartitionProduceData partition =
        new PartitionProduceData()
            .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(REQUEST_BYTES)));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(new TopicProduceData().setName("unknown").setPartitionData(List.of(partition)));
    return WireClient.frame(ApiKeys.PRODUCE, 9, 1, request);
  }
}
