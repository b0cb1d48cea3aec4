package io.milena.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.milena.broker.nodes.DescribeClusterHandler;
import io.milena.broker.topics.CreateTopicsHandler;
import io.milena.broker.topics.DeleteTopicsHandler;
import io.milena.broker.topics.MetadataHandler;
import io.milena.broker.topics.TopicAutoCreation;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

/** Tests which topic information is disclosed to clients with limited permissions. */
class TopicAuthorizationTest {

  private final DirectMetadata metadata = DirectMetadata.withNodes(1);
  private final NodeIdentity identity = new NodeIdentity(1, Map.of("node.id", "1"));
  private final MetadataHandler metadataHandler =
      new MetadataHandler(metadata, identity, new TopicAutoCreation(metadata, identity));
  private final Uuid open = metadata.topic("open", 1, 1);
  private final Uuid secret = metadata.topic("secret", 1, 1);

  /**
   * Returns a connection with only the given permissions, each written as an operation followed by
   * the name of a topic or the cluster.
   */
  private static TestConnection allowed(String... permissions) {
    return TestConnection.onInsideListener()
        .with(
            new Authorizer() {
              @Override
              public boolean allows(
                  KafkaPrincipal principal,
                  InetAddress host,
                  AclOperation operation,
                  ResourceType type,
                  String name) {
                return Arrays.asList(permissions).contains(operation + " " + name);
              }

              @Override
              public boolean allowsAny(
                  KafkaPrincipal principal,
                  InetAddress host,
                  AclOperation operation,
                  ResourceType type) {
                return false;
              }
            });
  }

  private static MetadataRequestData requestFor(MetadataRequestTopic... topics) {
    return new MetadataRequestData()
        .setTopics(List.of(topics))
        .setIncludeTopicAuthorizedOperations(true);
  }

  private static MetadataRequestTopic named(String name) {
    return new MetadataRequestTopic().setName(name);
  }

  private static MetadataResponseTopic rejected(String name, Uuid id) {
    return new MetadataResponseTopic()
        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
        .setName(name)
        .setTopicId(id);
  }

  @Test
  void deniesNamedTopicWhetherOrNotItExists() {
    MetadataResponseData response =
        allowed("DESCRIBE open")
            .send(
                metadataHandler, 13, requestFor(named("open"), named("secret"), named("nothing")));

    assertThat(response.topics().find("open").topicId()).isEqualTo(open);
    assertThat(response.topics().find("secret")).isEqualTo(rejected("secret", Uuid.ZERO_UUID));
    assertThat(response.topics().find("nothing")).isEqualTo(rejected("nothing", Uuid.ZERO_UUID));
    assertThat(metadata.image().topic("nothing")).isNull();
  }

  @Test
  void lookupByIdDoesNotRevealName() {
    MetadataResponseData response =
        allowed()
            .send(
                metadataHandler,
                13,
                requestFor(new MetadataRequestTopic().setName(null).setTopicId(secret)));

    assertThat(response.topics()).containsExactly(rejected(null, secret));
  }

  @Test
  void autoCreationRequiresCreatePermission() {
    MetadataRequestData request = requestFor(named("wanted"));
    MetadataResponseData rejected = allowed("DESCRIBE wanted").send(metadataHandler, 13, request);
    assertThat(rejected.topics().find("wanted").errorCode())
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(metadata.image().topic("wanted")).isNull();

    allowed("DESCRIBE wanted", "CREATE wanted").send(metadataHandler, 13, request);
    assertThat(metadata.image().topic("wanted")).isNotNull();

    allowed("DESCRIBE other", "CREATE kafka-cluster")
        .send(metadataHandler, 13, requestFor(named("other")));
    assertThat(metadata.image().topic("other")).isNotNull();
  }

  @Test
  void authorizedOperationsAreThoseThatAreAllowed() {
    MetadataResponseData response =
        allowed("DESCRIBE open", "READ open").send(metadataHandler, 13, requestFor(named("open")));
    assertThat(response.topics().find("open").topicAuthorizedOperations())
        .isEqualTo(1 << AclOperation.DESCRIBE.code() | 1 << AclOperation.READ.code());

    DescribeClusterHandler cluster =
        new DescribeClusterHandler(metadata, identity, CompletableFuture::new);
    DescribeClusterRequestData request =
        new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true);
    DescribeClusterResponseData ofStranger =
        allowed("ALTER kafka-cluster").send(cluster, 2, request);
    assertThat(ofStranger.clusterAuthorizedOperations()).isZero();
    DescribeClusterResponseData ofOther =
        allowed("ALTER kafka-cluster", "DESCRIBE kafka-cluster").send(cluster, 2, request);
    assertThat(ofOther.clusterAuthorizedOperations())
        .isEqualTo(1 << AclOperation.DESCRIBE.code() | 1 << AclOperation.ALTER.code());
  }

  @Test
  void deniedDeletionsRevealOnlyDescribableTopics() {
    DeleteTopicsRequestData request =
        new DeleteTopicsRequestData()
            .setTimeoutMs(1_000)
            .setTopics(
                List.of(
                    new DeleteTopicState().setName(null).setTopicId(open),
                    new DeleteTopicState().setName(null).setTopicId(secret),
                    new DeleteTopicState().setName("nothing"),
                    new DeleteTopicState().setName("nothing secret")));
    DeleteTopicsResponseData response =
        allowed("DESCRIBE open", "DESCRIBE nothing")
            .send(new DeleteTopicsHandler(metadata), 6, request);

    assertThat(response.responses())
        .extracting(
            result -> result.name(),
            result -> result.topicId(),
            result -> Errors.forCode(result.errorCode()))
        .containsExactly(
            tuple("open", open, Errors.TOPIC_AUTHORIZATION_FAILED),
            tuple(null, secret, Errors.TOPIC_AUTHORIZATION_FAILED),
            tuple("nothing", Uuid.ZERO_UUID, Errors.UNKNOWN_TOPIC_OR_PARTITION),
            tuple("nothing secret", Uuid.ZERO_UUID, Errors.TOPIC_AUTHORIZATION_FAILED));
    assertThat(metadata.image().topicsByName().keySet()).isEqualTo(Set.of("open", "secret"));
  }

  @Test
  void newTopicConfigRequiresDescribeConfigsPermission() {
    CreatableTopicCollection topics = new CreatableTopicCollection();
    topics.add(
        new CreatableTopic().setName("new").setNumPartitions(1).setReplicationFactor((short) 1));
    CreateTopicsResponseData response =
        allowed("CREATE new")
            .send(
                new CreateTopicsHandler(metadata, identity),
                7,
                new CreateTopicsRequestData().setTimeoutMs(1_000).setTopics(topics));

    CreatableTopicResult created = response.topics().find("new");
    assertThat(created.errorCode()).isZero();
    assertThat(created.topicConfigErrorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(created.numPartitions()).isEqualTo(-1);
    assertThat(created.configs()).isNullOrEmpty();
  }

  @Test
  void describingTheControllersRequiresAlterOnTheCluster() {
    var node = new NodeIdentity(8, Map.of("node.id", "8", "process.roles", "controller"));
    var handler =
        new DescribeClusterHandler(metadata, node, () -> CompletableFuture.completedStage(8));
    var request = new DescribeClusterRequestData().setEndpointType((byte) 2);

    assertThatThrownBy(() -> allowed("DESCRIBE kafka-cluster").send(handler, 2, request))
        .isInstanceOf(ClusterAuthorizationException.class);
    DescribeClusterResponseData response = allowed("ALTER kafka-cluster").send(handler, 2, request);
    assertThat(response.errorCode()).isZero();
  }
}
