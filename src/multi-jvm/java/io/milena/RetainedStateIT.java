package io.milena;

import static io.milena.GreedyClient.PARTITIONS;
import static io.milena.GreedyClient.commit;
import static io.milena.GreedyClient.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a tenant that keeps adding state to a node with a small heap is stopped, that another
 * tenant continues, and that the node can restart. Anonymous tenants differ by their addresses.
 */
@Tag("extended")
@Timeout(300)
class RetainedStateIT {

  private static final String TENANT = "127.0.0.2";
  private static final int REQUESTS_MAX = 500_000;

  @TempDir Path directory;
  private NodeProcess node;
  private GreedyClient client;

  @BeforeEach
  void start() throws Exception {
    node = SmallHeapIT.node(directory, "40m");
    node.start();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("small", 1, (short) 1), new NewTopic("wide", PARTITIONS, (short) 1)))
          .all()
          .get();
    }
    assertThat(SmallHeapIT.sendAndRead(node, "before")).containsExactly("before");
    client = new GreedyClient(node);
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
    client.close();
  }

  @Test
  void fetchSessionsWithUnknownPartitionsAreNotKept() throws Exception {
    FetchRequestData request = new FetchRequestData().setSessionEpoch(0);
    for (int i = 0; i < 500; i++) {
      request
          .topics()
          .add(
              new FetchTopic()
                  .setTopic("x".repeat(200) + i)
                  .setPartitions(List.of(new FetchPartition())));
    }
    for (int i = 0; i < 300; i++) {
      client.send(request, 12);
    }
    assertThat(((FetchResponse) client.send(request, 12)).sessionId()).isZero();
    assertThat(SmallHeapIT.sendAndRead(node, "after")).containsExactly("after");
  }

  @Test
  void offsetsOfExistingGroups() throws Exception {
    int groups = 200;
    for (int i = 0; i < groups; i++) {
      OffsetCommitRequestData first = commit(i, 1, "");
      Await.until(
          () -> client.send(first, 8).errorCounts().containsKey(Errors.NONE), "a group exists");
    }
    String metadata = "m".repeat(4_000);
    sendUntil(Errors.COORDINATOR_NOT_AVAILABLE, 8, i -> commit(i % groups, PARTITIONS, metadata));
    assertThat(client.send(commit(0, PARTITIONS, metadata), 8).errorCounts())
        .as("a commit that adds nothing")
        .containsOnlyKeys(Errors.NONE);
    assertOthersContinueAndNodeRestarts();
  }

  @Test
  void pendingMembers() throws Exception {
    JoinGroupRequestData join =
        new JoinGroupRequestData()
            .setGroupId("joined")
            .setProtocolType("consumer")
            .setSessionTimeoutMs(1_800_000);
    join.protocols().add(new JoinGroupRequestProtocol().setName("range"));
    sendUntil(Errors.COORDINATOR_NOT_AVAILABLE, 7, _ -> join);
    assertOthersContinueAndNodeRestarts();
  }

  @Test
  void producersOfManyPartitions() throws Exception {
    sendUntil(Errors.NOT_ENOUGH_REPLICAS, 9, i -> produce(i, PARTITIONS));
    assertOthersContinueAndNodeRestarts();
  }

  @Test
  void producersOfOnePartition() throws Exception {
    sendUntil(Errors.NOT_ENOUGH_REPLICAS, 9, i -> produce(i, 1));
    assertOthersContinueAndNodeRestarts();
  }

  @Test
  void groupConfigurations() throws Exception {
    sendUntil(Errors.THROTTLING_QUOTA_EXCEEDED, 1, GreedyClient::configure);
    assertOthersContinueAndNodeRestarts();
  }

  private void assertOthersContinueAndNodeRestarts() throws Exception {
    Await.until(
        () -> node.output().contains("address " + TENANT + " with "), "the log names the tenant");
    assertThat(SmallHeapIT.sendAndRead(node, "after")).containsExactly("after");
    node.kill();
    node.start();
    assertThat(SmallHeapIT.sendAndRead(node, "again")).containsExactly("again");
  }

  private void sendUntil(Errors error, int version, IntFunction<ApiMessage> requests)
      throws IOException {
    for (int i = 0;
        !client.send(requests.apply(i), version).errorCounts().containsKey(error);
        i++) {
      assertThat(i).as("requests without " + error).isLessThan(REQUESTS_MAX);
    }
  }
}
