package io.milena.node;

import static io.milena.node.RequiredPermissions.NAME;
import static io.milena.node.RequiredPermissions.authorizationErrors;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.TestConnection;
import io.milena.network.handler.ApiHandler;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the permissions that each API requires in every supported version. The permissions in a row
 * of {@link RequiredPermissions} must be both necessary and sufficient.
 */
@Timeout(120)
class PermissionsTest {

  @TempDir static Path data;
  private static TestNode node;
  private static Map<ApiKeys, ApiHandler> handlers;
  private static Admin admin;
  private static Uuid topicId;

  @BeforeAll
  static void start() {
    node = TestNode.start(data);
    handlers =
        node.node().apis().stream().collect(Collectors.toMap(ApiHandler::api, Function.identity()));
    admin = node.admin();
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", NAME))) {
      producer.initTransactions();
    }
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  /** An authorizer that allows only the given permissions, in the table's notation. */
  private record FixedPermissions(List<String> allowed) implements Authorizer {
    @Override
    public boolean allows(
        KafkaPrincipal principal,
        InetAddress host,
        AclOperation operation,
        ResourceType type,
        String name) {
      return name.equals(type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : NAME)
          && allowsAny(principal, host, operation, type);
    }

    @Override
    public boolean allowsAny(
        KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
      return allowed.contains(operation + " " + type);
    }
  }

  /** Creates the topic and the group, or recreates them if a request deleted them. */
  private static void createTopicAndGroup() throws Exception {
    if (node.node().metadata().service().image().topic(NAME) == null) {
      topicId = admin.createTopics(List.of(new NewTopic(NAME, 1, (short) 1))).topicId(NAME).get();
    }
    TopicPartition partition = new TopicPartition(NAME, 0);
    admin.alterConsumerGroupOffsets(NAME, Map.of(partition, new OffsetAndMetadata(0))).all().get();
  }

  @Test
  void noApiIsMissingInTheTable() {
    Set<ApiKeys> inTable =
        RequiredPermissions.all().stream()
            .map(RequiredPermissions::api)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(ApiKeys.class)));

    assertThat(inTable).isEqualTo(handlers.keySet());
  }

  @ParameterizedTest
  @MethodSource("io.milena.node.RequiredPermissions#all")
  void listedPermissionsAreNecessaryAndSufficient(RequiredPermissions row) throws Exception {
    ApiKeys key = row.api();
    ApiHandler handler = handlers.get(key);
    Map<String, String> needed = row.needed();
    for (int version : row.versions(handler.minVersion(), handler.maxVersion())) {
      createTopicAndGroup();
      for (String missing : needed.keySet()) {
        List<String> others = new ArrayList<>(needed.keySet());
        others.remove(missing);
        String message = needed.get(missing);
        AbstractResponse response = roundTrip(new FixedPermissions(others), row, version);
        assertThat(authorizationErrors(response))
            .as("%s version %d without %s: %s", key, version, missing, response)
            .isEqualTo(
                message.equals(RequiredPermissions.NOTHING)
                    ? Set.of()
                    : Set.of(Errors.valueOf(message + "_AUTHORIZATION_FAILED")));
        if (message.equals(RequiredPermissions.NOTHING)) {
          assertThat(response.toString()).doesNotContain(NAME);
        }
      }
      AbstractResponse response =
          roundTrip(new FixedPermissions(List.copyOf(needed.keySet())), row, version);
      assertThat(authorizationErrors(response))
          .as("%s version %d: %s", key, version, response)
          .isEmpty();
      if (needed.containsValue(RequiredPermissions.NOTHING)) {
        assertThat(response.toString()).contains(NAME);
      }
    }
  }

  /** Returns the response or error response that a client would receive. */
  private static AbstractResponse roundTrip(
      Authorizer authorizer, RequiredPermissions row, int version) throws Exception {
    ApiKeys api = row.api();
    ApiMessage request = row.request(version, topicId);
    TestConnection connection = TestConnection.onInsideListener().with(authorizer);
    try {
      ApiMessage response =
          CompletableFuture.completedFuture(handlers.get(api))
              .thenCompose(handler -> connection.<ApiMessage>sendAsync(handler, version, request))
              .get(60, TimeUnit.SECONDS);
      return AbstractResponse.parseResponse(
          api, MessageUtil.toByteBufferAccessor(response, (short) version), (short) version);
    } catch (ExecutionException e) {
      assertThat(e).hasCauseInstanceOf(ApiException.class);
      return AbstractRequest.parseRequest(
              api, (short) version, MessageUtil.toByteBufferAccessor(request, (short) version))
          .request
          .getErrorResponse(e.getCause());
    }
  }

  @Test
  void describeTransactionsOmitsUnauthorizedTopics() throws Exception {
    createTopicAndGroup();
    List<String> permissions = List.of("DESCRIBE TRANSACTIONAL_ID");
    try (KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", NAME))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(NAME, "value")).get();

      assertThat(topicsOfTransaction(new FixedPermissions(permissions))).isEmpty();
      assertThat(topicsOfTransaction(Authorizer.NONE)).containsExactly(NAME);
    }
  }

  private static List<String> topicsOfTransaction(Authorizer authorizer) throws Exception {
    AbstractResponse response =
        roundTrip(
            authorizer,
            new RequiredPermissions(ApiKeys.DESCRIBE_TRANSACTIONS, "", "", Map.of()),
            0);
    return ((DescribeTransactionsResponseData) response.data())
        .transactionStates().getFirst().topics().stream().map(TopicData::topic).toList();
  }
}
