package io.milena.clients;

import static io.milena.node.RequiredPermissions.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import io.milena.node.Await;
import io.milena.node.RequiredPermissions;
import io.milena.node.TestNode;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends every request of {@link RequiredPermissions} to a node and to Apache Kafka, in its oldest
 * and newest version. The users have all required permissions, lack one, or have only DESCRIBE in
 * its place. Both servers must deny the same requests and omit the same resources.
 */
@Timeout(300)
@Tag("clients")
class PermissionsComparedWithKafkaIT {

  private static final String ADMINISTRATOR = "admin";
  private static final String PASSWORD = "secret";
  private static final Set<ApiKeys> CHANGE_SHARE_OFFSETS =
      Set.of(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, ApiKeys.DELETE_SHARE_GROUP_OFFSETS);

  /** The permissions of each user. A user's name is its index. */
  private static final List<Set<String>> USERS =
      RequiredPermissions.all().stream()
          .flatMap(row -> principals(row).stream())
          .distinct()
          .toList();

  @TempDir static Path directory;
  private static KafkaBroker broker;
  private static TestNode node;
  private static Side kafka;
  private static Side milena;

  private static Set<Set<String>> principals(RequiredPermissions row) {
    Set<Set<String>> principals = new LinkedHashSet<>();
    for (String missing : row.needed().keySet()) {
      Set<String> others = new TreeSet<>(row.needed().keySet());
      others.remove(missing);
      principals.add(Set.copyOf(others));
      others.add("DESCRIBE " + missing.split(" ")[1]);
      principals.add(others);
    }
    principals.add(row.needed().keySet());
    return principals;
  }

  @BeforeAll
  static void start() throws Exception {
    int kafkaPort = FreePorts.next();
    int milenaPort = FreePorts.next();
    broker = new KafkaBroker(directory.resolve("kafka"), settings(kafkaPort));
    node = TestNode.start(directory.resolve("node"), settings(milenaPort));
    milena = new Side(milenaPort);
    kafka = new Side(kafkaPort);
  }

  private static Map<String, String> settings(int port) {
    String users =
        Stream.concat(Stream.of(ADMINISTRATOR), IntStream.range(0, USERS.size()).boxed())
            .map(user -> " user_%s=\"%s\"".formatted(user, PASSWORD))
            .collect(Collectors.joining());
    Map<String, String> settings = new HashMap<>();
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:" + port);
    settings.put("security.inter.broker.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("listener.name.sasl_plaintext.plain.sasl.jaas.config", jaas(users));
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    // Kafka's broker is anonymous at its controller.
    settings.put("super.users", "User:ANONYMOUS;User:" + ADMINISTRATOR);
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("share.coordinator.state.topic.num.partitions", "1");
    settings.put("share.coordinator.state.topic.replication.factor", "1");
    settings.put("share.coordinator.state.topic.min.isr", "1");
    return settings;
  }

  private static String jaas(String more) {
    return "%s required username=\"%s\" password=\"%s\"%s;"
        .formatted(PlainLoginModule.class.getName(), ADMINISTRATOR, PASSWORD, more);
  }

  @AfterAll
  static void stop() {
    Stream.of(kafka, milena, node, broker).forEach(each -> Utils.closeQuietly(each, "a side"));
  }

  /** Returns the advertised APIs that require at least one permission. */
  static Stream<RequiredPermissions> rows() {
    return RequiredPermissions.all().stream()
        .filter(row -> !row.needed().isEmpty())
        .filter(row -> milena.served.apiKeys().find(row.api().id) != null);
  }

  @ParameterizedTest
  @MethodSource("rows")
  void bothDenyTheSameRequests(RequiredPermissions row) throws Exception {
    ApiVersion served = milena.served.apiKeys().find(row.api().id);
    List<Integer> versions =
        row.versions(Math.max(served.minVersion(), row.api().oldestVersion()), served.maxVersion());
    for (int version : new TreeSet<>(List.of(versions.getFirst(), versions.getLast()))) {
      milena.createTopicAndGroup();
      kafka.createTopicAndGroup();
      for (Set<String> permissions : principals(row)) {
        AbstractResponse ours = milena.roundTrip(permissions, row, version);
        AbstractResponse theirs = kafka.roundTrip(permissions, row, version);
        if (CHANGE_SHARE_OFFSETS.contains(row.api())
            && theirs.errorCounts().containsKey(Errors.GROUP_ID_NOT_FOUND)) {
          // The group is not a share group, and that error replaces Kafka's errors for the topics.
          assertThat(RequiredPermissions.authorizationErrors(ours))
              .doesNotContain(Errors.GROUP_AUTHORIZATION_FAILED);
          continue;
        }
        String description =
            "%s version %d with %s:%n%s%n%s".formatted(row, version, permissions, ours, theirs);
        assertThat(RequiredPermissions.authorizationErrors(ours))
            .as(description)
            .isEqualTo(RequiredPermissions.authorizationErrors(theirs));
        if (row.needed().containsValue(RequiredPermissions.NOTHING)) {
          assertThat(ours.toString().contains(NAME))
              .as(description)
              .isEqualTo(theirs.toString().contains(NAME));
        }
      }
    }
  }

  /** One of the two servers, set up with the users' ACLs and a transactional ID. */
  private static final class Side implements AutoCloseable {
    private final int port;
    private final Admin admin;
    private final ApiVersionsResponseData served;
    private Uuid topicId;

    Side(int port) throws Exception {
      this.port = port;
      admin =
          Admin.create(
              Map.of(
                  "bootstrap.servers",
                  "127.0.0.1:" + port,
                  "security.protocol",
                  "SASL_PLAINTEXT",
                  "sasl.mechanism",
                  "PLAIN",
                  "sasl.jaas.config",
                  jaas(""),
                  "default.api.timeout.ms",
                  "180000"));
      List<AclBinding> rules = new ArrayList<>();
      for (int user = 0; user < USERS.size(); user++) {
        for (String right : USERS.get(user)) {
          ResourceType type = ResourceType.valueOf(right.split(" ")[1]);
          rules.add(
              new AclBinding(
                  new ResourcePattern(
                      type,
                      type == ResourceType.CLUSTER ? Resource.CLUSTER_NAME : NAME,
                      PatternType.LITERAL),
                  new AccessControlEntry(
                      "User:" + user,
                      "*",
                      AclOperation.valueOf(right.split(" ")[0]),
                      AclPermissionType.ALLOW)));
        }
      }
      admin.createAcls(rules).all().get();
      admin.fenceProducers(List.of(NAME)).all().get();
      try (WireClient client = new WireClient(port)) {
        served =
            client.call(
                ApiKeys.API_VERSIONS,
                0,
                new ApiVersionsRequestData(),
                new ApiVersionsResponseData());
      }
    }

    /**
     * Recreates the topic and group if they were deleted. Kafka's broker sees them after a short
     * delay.
     */
    void createTopicAndGroup() throws Exception {
      try {
        topicId = admin.createTopics(List.of(new NewTopic(NAME, 1, (short) 1))).topicId(NAME).get();
      } catch (ExecutionException there) {
        assertThat(there).hasCauseInstanceOf(TopicExistsException.class);
      }
      Await.until(
          () ->
              admin.listTopics().listings().get().stream()
                  .anyMatch(topic -> topic.topicId().equals(topicId)),
          "the topic is known");
      admin
          .alterConsumerGroupOffsets(
              NAME, Map.of(new TopicPartition(NAME, 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }

    AbstractResponse roundTrip(Set<String> permissions, RequiredPermissions row, int version)
        throws IOException {
      byte[] login = ("\0" + USERS.indexOf(permissions) + "\0" + PASSWORD).getBytes(UTF_8);
      try (WireClient client = new WireClient(port)) {
        client.call(
            ApiKeys.SASL_HANDSHAKE,
            1,
            new SaslHandshakeRequestData().setMechanism("PLAIN"),
            new SaslHandshakeResponseData());
        client.call(
            ApiKeys.SASL_AUTHENTICATE,
            1,
            new SaslAuthenticateRequestData().setAuthBytes(login),
            new SaslAuthenticateResponseData());
        client.send(WireClient.frame(row.api(), version, 0, row.request(version, topicId)));
        return AbstractResponse.parseResponse(
            client.receive(), new RequestHeader(row.api(), (short) version, "", 0));
      }
    }

    @Override
    public void close() {
      admin.close();
    }
  }
}
