package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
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
  private static final int PARTITIONS = 100;
  private static final int REQUESTS_MAX = 500_000;

  @TempDir Path directory;
  private NodeProcess node;
  private WireClient client;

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
    client = WireClient.ofOtherTenant(Integer.parseInt(node.bootstrap().split(":", 2)[1]));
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
      send(request, 12);
    }
    assertThat(((FetchResponse) send(request, 12)).sessionId()).isZero();
    assertThat(SmallHeapIT.sendAndRead(node, "after")).containsExactly("after");
  }

  @Test
  void offsetsOfExistingGroups() throws Exception {
    int groups = 200;
    for (int i = 0; i < groups; i++) {
      OffsetCommitRequestData first = commit(i, 1, "");
      Await.until(() -> send(first, 8).errorCounts().containsKey(Errors.NONE), "a group exists");
    }
    String metadata = "m".repeat(4_000);
    sendUntil(Errors.COORDINATOR_NOT_AVAILABLE, 8, i -> commit(i % groups, PARTITIONS, metadata));
    assertThat(send(commit(0, PARTITIONS, metadata), 8).errorCounts())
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
    sendUntil(Errors.THROTTLING_QUOTA_EXCEEDED, 1, RetainedStateIT::configure);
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
    for (int i = 0; !send(requests.apply(i), version).errorCounts().containsKey(error); i++) {
      assertThat(i).as("requests without " + error).isLessThan(REQUESTS_MAX);
    }
  }

  private AbstractResponse send(ApiMessage request, int version) throws IOException {
    RequestHeader header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "c".repeat(900), 1);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining());
    client.send(frame.putInt(body.remaining()).put(body).array());
    return AbstractResponse.parseResponse(client.receive(), header);
  }

  private static OffsetCommitRequestData commit(int group, int partitions, String metadata) {
    OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("wide");
    for (int i = 0; i < partitions; i++) {
      topic
          .partitions()
          .add(
              new OffsetCommitRequestPartition()
                  .setPartitionIndex(i)
                  .setCommittedMetadata(metadata));
    }
    return new OffsetCommitRequestData().setGroupId("group-" + group).setTopics(List.of(topic));
  }

  private static ProduceRequestData produce(int producer, int partitions) {
    MemoryRecords records =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            1_000_000L + producer,
            (short) 0,
            0,
            new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName("wide")
                .setPartitionData(
                    IntStream.range(0, partitions)
                        .mapToObj(i -> new PartitionProduceData().setIndex(i).setRecords(records))
                        .toList()));
    return request;
  }

  private static IncrementalAlterConfigsRequestData configure(int number) {
    IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
    for (int i = 0; i < 30; i++) {
      AlterConfigsResource group =
          new AlterConfigsResource()
              .setResourceType(ConfigResource.Type.GROUP.id())
              .setResourceName("g".repeat(200) + number + "-" + i);
      group
          .configs()
          .add(new AlterableConfig().setName("share.auto.offset.reset").setValue("earliest"));
      request.resources().add(group);
    }
    return request;
  }
}
