package io.milena.broker.topics;

import static io.milena.broker.DirectMetadata.LISTENER;
import static io.milena.broker.DirectMetadata.OTHER_LISTENER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.DirectMetadata;
import io.milena.broker.NodeIdentity;
import io.milena.broker.TestConnection;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.FeatureUpdate;
import io.milena.metadata.command.MetadataCommand.UpdateFeatures;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.network.handler.Caller;
import io.milena.security.Authorizer;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class MetadataHandlerTest {

  private static final Map<String, String> NODE_1 = Map.of("node.id", "1");

  private final DirectMetadata metadata = DirectMetadata.withNodes(3);
  private final TestConnection connection = TestConnection.onInsideListener();
  private final MetadataHandler handler = handler(NODE_1);

  private MetadataHandler handler(Map<String, String> config) {
    NodeIdentity node = new NodeIdentity(1, config);
    return new MetadataHandler(metadata, node, new TopicAutoCreation(metadata, node));
  }

  private static MetadataRequestData byName(String... names) {
    List<MetadataRequestTopic> topics = new ArrayList<>();
    for (String name : names) {
      topics.add(new MetadataRequestTopic().setName(name));
    }
    return new MetadataRequestData().setTopics(topics);
  }

  private static MetadataRequestData byId(Uuid... ids) {
    List<MetadataRequestTopic> topics = new ArrayList<>();
    for (Uuid id : ids) {
      topics.add(new MetadataRequestTopic().setTopicId(id).setName(null));
    }
    return new MetadataRequestData().setTopics(topics);
  }

  private MetadataResponseData roundTrip(int version, MetadataRequestData request) {
    return connection.send(handler, version, request);
  }

  private static Errors error(MetadataResponseData response, String topic) {
    return Errors.forCode(response.topics().find(topic).errorCode());
  }

  @Test
  void everyVersionDescribesTopicsAndNodes() {
    Uuid id = metadata.topic("orders", 2, 3);
    for (int version = handler.minVersion(); version <= handler.maxVersion(); version++) {
      MetadataResponseData response = roundTrip(version, byName("orders"));

      assertThat(response.brokers()).as("version %s", version).hasSize(3);
      MetadataResponseBroker first = response.brokers().find(1);
      assertThat(first.host()).isEqualTo("inside1");
      assertThat(first.port()).isEqualTo(9001);
      assertThat(first.rack()).isEqualTo(version >= 1 ? "r1" : null);
      assertThat(response.clusterId())
          .isEqualTo(version >= 2 ? DirectMetadata.CLUSTER.toString() : null);
      assertThat(response.controllerId()).isEqualTo(version >= 1 ? 1 : -1);
      assertThat(response.errorCode()).isZero();
      MetadataResponseTopic topic = response.topics().find("orders");
      assertThat(topic.errorCode()).isZero();
      assertThat(topic.topicId()).isEqualTo(version >= 10 ? id : Uuid.ZERO_UUID);
      assertThat(topic.partitions()).hasSize(2);
      for (MetadataResponsePartition partition : topic.partitions()) {
        assertThat(partition.errorCode()).isZero();
        assertThat(partition.replicaNodes()).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(partition.leaderId()).isEqualTo(partition.replicaNodes().getFirst());
        assertThat(partition.offlineReplicas()).isEmpty();
      }
    }
  }

  @Test
  void returnsEndpointsOfTheClientsListener() {
    MetadataResponseData response = new TestConnection(OTHER_LISTENER).send(handler, 13, byName());

    assertThat(response.brokers().find(2).host()).isEqualTo("outside2");
    assertThat(response.brokers().find(2).port()).isEqualTo(9102);
  }

  @Test
  void emptyListMeansEveryTopicInVersionZeroAndNoneLater() {
    metadata.topic("a", 1, 1);
    metadata.topic("b", 1, 1);

    assertThat(roundTrip(0, byName()).topics()).hasSize(2);
    assertThat(roundTrip(1, byName()).topics()).isEmpty();
    assertThat(roundTrip(13, byName()).topics()).isEmpty();
    assertThat(roundTrip(13, new MetadataRequestData().setTopics(null)).topics()).hasSize(2);
  }

  @Test
  void autoCreatesTopicAndDescribesItInNextResponse() {
    for (int version = handler.minVersion(); version <= handler.maxVersion(); version++) {
      String name = "auto" + version;
      assertThat(error(roundTrip(version, byName(name)), name))
          .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
      MetadataResponseTopic topic = roundTrip(version, byName(name)).topics().find(name);

      assertThat(topic.errorCode()).as("version %s", version).isZero();
      assertThat(topic.partitions()).hasSize(1);
      assertThat(metadata.image().topic(name)).isNotNull();
    }
  }

  @Test
  void nothingIsCreatedWhenTheClientOrTheNodeForbidsIt() {
    assertThat(error(roundTrip(13, byName("no").setAllowAutoTopicCreation(false)), "no"))
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);

    MetadataHandler forbidding =
        handler(Map.of("node.id", "1", "auto.create.topics.enable", "false"));
    MetadataResponseData response = connection.send(forbidding, 13, byName("no"));
    assertThat(error(response, "no")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(metadata.image().topic("no")).isNull();
    assertThat(metadata.commands()).isEmpty();
  }

  @Test
  void rejectsInvalidNamesWithoutCreatingTopics() {
    MetadataResponseData response = roundTrip(13, byName("bad name", "", "good"));

    assertThat(error(response, "bad name")).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    assertThat(error(response, "")).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
    assertThat(error(response, "good")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(metadata.image().topicsByName()).containsOnlyKeys("good");
  }

  @Test
  void rejectsCollidingTopicName() {
    metadata.topic("a.b", 1, 1);

    assertThat(error(roundTrip(13, byName("a_b")), "a_b"))
        .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);
  }

  @Test
  void topicBeingCreatedIsUnavailableAndSubmittedOnce() {
    metadata.hold();
    CompletableFuture<MetadataResponseData> first =
        connection
            .<MetadataResponseData>sendAsync(handler, 13, byName("slow"))
            .toCompletableFuture();
    CompletableFuture<MetadataResponseData> second =
        connection
            .<MetadataResponseData>sendAsync(handler, 13, byName("slow"))
            .toCompletableFuture();
    assertThat(first).isNotDone();

    connection.advance(MetadataHandler.AUTO_CREATION_WAIT_MS);
    assertThat(error(first.join(), "slow")).isEqualTo(Errors.LEADER_NOT_AVAILABLE);
    assertThat(error(second.join(), "slow")).isEqualTo(Errors.LEADER_NOT_AVAILABLE);
    assertThat(metadata.commands()).hasSize(1);

    metadata.release();
    assertThat(error(roundTrip(13, byName("slow")), "slow")).isEqualTo(Errors.NONE);
    assertThat(metadata.commands()).hasSize(1);
    assertThat(connection.pendingTimers()).isZero();
  }

  @Test
  void returnsRetriableErrorWithoutMetadataLeader() {
    NodeIdentity node = new NodeIdentity(1, NODE_1);
    TopicAutoCreation leaderless = new TopicAutoCreation(metadata.withoutLeader(), node);
    MetadataResponseData response =
        connection.send(new MetadataHandler(metadata, node, leaderless), 13, byName("later"));

    assertThat(error(response, "later")).isEqualTo(Errors.LEADER_NOT_AVAILABLE);
  }

  @Test
  void createsInternalTopicsWithRequiredSettings() {
    roundTrip(13, byName(Topic.GROUP_METADATA_TOPIC_NAME));
    MetadataResponseTopic topic =
        roundTrip(13, byName(Topic.GROUP_METADATA_TOPIC_NAME))
            .topics()
            .find(Topic.GROUP_METADATA_TOPIC_NAME);

    assertThat(topic.isInternal()).isTrue();
    assertThat(topic.partitions()).hasSize(50);
    assertThat(topic.partitions().getFirst().replicaNodes()).hasSize(3);
    assertThat(
            metadata
                .image()
                .overrides(
                    new org.apache.kafka.common.config.ConfigResource(
                        org.apache.kafka.common.config.ConfigResource.Type.TOPIC,
                        Topic.GROUP_METADATA_TOPIC_NAME)))
        .containsEntry("cleanup.policy", "compact");
  }

  @Test
  void findsTopicsByIdAndReportsUnknownIds() {
    Uuid id = metadata.topic("orders", 1, 1);
    Uuid unknown = new Uuid(9, 9);
    MetadataResponseData response = roundTrip(12, byId(id, unknown, id));

    assertThat(response.topics()).hasSize(2);
    assertThat(error(response, "orders")).isEqualTo(Errors.NONE);
    MetadataResponseTopic missing =
        response.topics().stream()
            .filter(topic -> topic.topicId().equals(unknown))
            .findAny()
            .orElseThrow();
    assertThat(missing.errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
    assertThat(missing.name()).isNull();
  }

  @Test
  void idsBeforeVersionTwelveAndTopicsWithNeitherAreInvalid() {
    assertThatThrownBy(() -> roundTrip(11, byId(new Uuid(9, 9))))
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("version 11");
    assertThatThrownBy(() -> roundTrip(12, byId(Uuid.ZERO_UUID)))
        .hasCauseInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("must have a name or an ID");
  }

  @Test
  void fencedNodesAreHiddenAndTheirReplicasOffline() {
    metadata.topic("orders", 1, 3);
    metadata.fenceNode(1);
    MetadataResponseData response = roundTrip(13, byName("orders"));

    assertThat(response.brokers().find(1)).isNull();
    assertThat(response.controllerId()).isNotEqualTo(1).isPositive();
    MetadataResponsePartition partition = response.topics().find("orders").partitions().getFirst();
    assertThat(partition.offlineReplicas()).containsExactly(1);
    assertThat(partition.replicaNodes()).contains(1);
    assertThat(partition.leaderId()).isIn(2, 3);

    MetadataResponsePartition old =
        roundTrip(0, byName("orders")).topics().find("orders").partitions().getFirst();
    assertThat(old.replicaNodes()).containsExactlyInAnyOrder(2, 3);
    assertThat(old.errorCode()).isEqualTo(Errors.REPLICA_NOT_AVAILABLE.code());
  }

  @Test
  void aPartitionWithoutLeaderIsNotAvailable() {
    metadata.topic("orders", 1, 3);
    for (int id = 1; id <= 3; id++) {
      metadata.fenceNode(id);
    }
    MetadataResponsePartition partition =
        roundTrip(13, byName("orders")).topics().find("orders").partitions().getFirst();

    assertThat(partition.errorCode()).isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
    assertThat(partition.leaderId()).isEqualTo(-1);
  }

  @Test
  void theLastReplicaStaysInTheIsrWithoutEligibleLeaderReplicas() {
    var disable = new FeatureUpdate(ClusterFeatures.ELIGIBLE_LEADER_REPLICAS, (short) 0, true);
    metadata.submit(new UpdateFeatures(List.of(disable), false));
    metadata.topic("orders", 1, 3);
    List.of(1, 3, 2).forEach(metadata::fenceNode);

    MetadataResponseTopic topic = roundTrip(13, byName("orders")).topics().find("orders");
    assertThat(topic.partitions().getFirst().isrNodes()).containsExactly(2);
  }

  @Test
  void reportsLeaderThatLacksTheClientsListener() {
    DirectMetadata one = new DirectMetadata(Map.of());
    one.startNode(1, List.of(new Endpoint(LISTENER, "inside", 1, LISTENER)));
    one.topic("orders", 1, 1);
    NodeIdentity node = new NodeIdentity(1, NODE_1);
    MetadataHandler handler = new MetadataHandler(one, node, new TopicAutoCreation(one, node));
    TestConnection outside = new TestConnection(OTHER_LISTENER);

    MetadataResponseData now = outside.send(handler, 13, byName("orders"));
    assertThat(now.topics().find("orders").partitions().getFirst().errorCode())
        .isEqualTo(Errors.LISTENER_NOT_FOUND.code());
    MetadataResponseData before = outside.send(handler, 5, byName("orders"));
    assertThat(before.topics().find("orders").partitions().getFirst().errorCode())
        .isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
  }

  /** The expected values are those that Apache Kafka 4.4 returns without an authorizer. */
  @Test
  void reportsAllOperationsAsAuthorizedOnlyOnRequest() {
    metadata.topic("orders", 1, 1);
    MetadataResponseData response =
        roundTrip(
            8,
            byName("orders")
                .setIncludeTopicAuthorizedOperations(true)
                .setIncludeClusterAuthorizedOperations(true));
    assertThat(response.clusterAuthorizedOperations()).isEqualTo(8096);
    assertThat(response.topics().find("orders").topicAuthorizedOperations()).isEqualTo(3576);

    MetadataResponseData notQueried = roundTrip(8, byName("orders"));
    assertThat(notQueried.clusterAuthorizedOperations()).isEqualTo(Integer.MIN_VALUE);
    assertThat(notQueried.topics().find("orders").topicAuthorizedOperations())
        .isEqualTo(Integer.MIN_VALUE);
  }

  @Test
  void pendingCreationsOfOneTenantDoNotStopAnother() {
    CompletableFuture<Void> decided = new CompletableFuture<>();
    MetadataService slow =
        new MetadataService() {
          @Override
          public MetadataImage image() {
            return metadata.image();
          }

          @Override
          public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
            return decided.thenCompose(_ -> metadata.submit(command));
          }

          @Override
          public void subscribe(MetadataListener listener) {}
        };
    TopicAutoCreation creation = new TopicAutoCreation(slow, new NodeIdentity(1, NODE_1));
    var _ =
        creation.create(
            user("eve"),
            IntStream.range(0, TopicAutoCreation.IN_CREATION_COUNT_MAX)
                .mapToObj(i -> "t" + i)
                .toList());

    var rejected = creation.create(user("eve"), List.of("more"));
    var admitted = creation.create(user("ana"), List.of("small"));
    decided.complete(null);

    assertThat(rejected).isCompletedWithValue(Map.of("more", Errors.LEADER_NOT_AVAILABLE));
    assertThat(admitted).isCompletedWithValue(Map.of("small", Errors.NONE));
    assertThat(creation.create(user("eve"), List.of("more")))
        .isCompletedWithValue(Map.of("more", Errors.NONE));
  }

  private static Caller user(String name) {
    record User(KafkaPrincipal principal, Authorizer authorizer, InetSocketAddress clientAddress)
        implements Caller {}
    return new User(
        new KafkaPrincipal("User", name), Authorizer.NONE, new InetSocketAddress("127.0.0.1", 1));
  }
}
