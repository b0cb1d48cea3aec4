package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.http.HttpClients;
import io.milena.node.settings.StartupException;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.spi.ToolProvider;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two nodes with a custom callback handler, principal builder, authorizer and both policies. */
@Timeout(120)
class ServerPluginsTest {

  /** Exists only in a jar in the plugin directory. */
  private static final String TOPIC_POLICY =
      """
      package example;
      import org.apache.kafka.common.errors.PolicyViolationException;
      public class TopicPolicy implements org.apache.kafka.server.policy.CreateTopicPolicy {
        private String word;
        public void configure(java.util.Map<String, ?> configs) { word = (String) configs.get("example.word"); }
        public void validate(RequestMetadata request) {
          if (request.topic().contains(word) || request.topic().startsWith("__")) {
            throw new PolicyViolationException(request.numPartitions() + " " + request.replicasAssignments());
          }
        }
        public void close() {}
      }
      """;

  @TempDir static Path directory;
  private static TestNode first;
  private static TestNode second;
  private static HttpClients http;
  private static Admin ops;

  @BeforeAll
  static void start() throws Exception {
    Path source = Files.writeString(directory.resolve("TopicPolicy.java"), TOPIC_POLICY);
    Path classes = directory.resolve("classes");
    Path jar = Files.createDirectories(directory.resolve("plugins/example")).resolve("policy.jar");
    String clients =
        Path.of(Admin.class.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
    run("javac", "-cp", clients, "-d", classes.toString(), source.toString());
    run("jar", "cf", jar.toString(), "-C", classes.toString(), ".");

    first = TestNode.start(directory.resolve("first"), settings());
    Map<String, String> joining = settings();
    joining.put("milena.cluster.join", internal(first));
    second = TestNode.start(directory.resolve("second"), joining);
    http = new HttpClients(first.http());
    ops = admin("root@ops", "root@ops!");
    Await.until(() -> ops.describeCluster().nodes().get().size() == 2, "both nodes are running");
  }

  @AfterAll
  static void stop() {
    ops.close();
    http.close();
    second.close();
    first.close();
    assertThat(TestPlugins.TeamAuthorizer.OPEN).as("authorizers that were not closed").hasValue(0);
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }

  private static String internal(TestNode node) {
    return node.node().kafkaAddresses().getLast().toString();
  }

  private static Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("listeners", "CLIENT://127.0.0.1:0,INTERNAL://127.0.0.1:0");
    settings.put("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT");
    settings.put("inter.broker.listener.name", "INTERNAL");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(
        "listener.name.client.plain.sasl.jaas.config",
        PlainLoginModule.class.getName() + " required suffix=\"!\" user_jaas=\"unused\";");
    settings.put(
        "listener.name.client.plain.sasl.server.callback.handler.class",
        TestPlugins.SuffixPasswords.class.getName());
    settings.put("principal.builder.class", TestPlugins.TeamBuilder.class.getName());
    settings.put("authorizer.class.name", TestPlugins.TeamAuthorizer.class.getName());
    settings.put("team.trusted.listener", "INTERNAL");
    settings.put("create.topic.policy.class.name", "example.TopicPolicy");
    settings.put("example.word", "forbidden");
    settings.put("alter.config.policy.class.name", TestPlugins.RetentionPolicy.class.getName());
    settings.put("num.partitions", "2");
    settings.put("milena.metadata.voters", "1");
    settings.put("milena.server.plugin.path", directory.resolve("plugins").toString());
    settings.put("milena.http", "127.0.0.1:0");
    return settings;
  }

  private static Map<String, String> client(String user, String password) {
    return Map.of(
        "bootstrap.servers",
        first.bootstrap(),
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(PlainLoginModule.class.getName(), user, password));
  }

  private static Admin admin(String user, String password) {
    return Admin.create(new HashMap<String, Object>(client(user, password)));
  }

  private static int status(String user, String method, String path, String body) throws Exception {
    HttpRequest.Builder request =
        http.request(path)
            .header(
                "Content-Type",
                path.startsWith("/v3") ? "application/json" : "application/vnd.kafka.json.v2+json")
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return http.bytes(HttpClients.as(user, user + "!", request)).statusCode();
  }

  private static void create(Admin admin, NewTopic topic) throws Exception {
    admin.createTopics(List.of(topic)).all().get();
  }

  private static void alter(String topic, AlterConfigOp.OpType operation, String name, String value)
      throws Exception {
    ops.incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic),
                List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))))
        .all()
        .get();
  }

  @ParameterizedTest
  @CsvSource({"ana@shop, wrong", "jaas, unused", "crash, crash!", "no-team, no-team!"})
  void theHandlerAndTheBuilderRejectClients(String user, String password) throws Exception {
    try (Admin admin = admin(user, password)) {
      assertThatThrownBy(() -> admin.listTopics().names().get())
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }
    assertThat(http.bytes(HttpClients.as(user, password, http.request("/topics"))).statusCode())
        .isEqualTo(401);
  }

  @Test
  void theAuthorizerDecidesByTheCustomPrincipal() throws Exception {
    try (Admin ana = admin("ana@shop", "ana@shop!")) {
      create(ana, new NewTopic("shop-orders", 1, (short) 1));
      for (String denied : List.of("bank-orders", "shop-crash")) {
        assertThatThrownBy(() -> create(ana, new NewTopic(denied, 1, (short) 1)))
            .hasCauseInstanceOf(TopicAuthorizationException.class);
      }
    }
    assertThat(TestPlugins.TeamAuthorizer.SEEN)
        .anyMatch(seen -> seen.endsWith("CLIENT ana CREATE_TOPICS"));
    try (Admin guest = Admin.create(Map.<String, Object>of("bootstrap.servers", internal(first)))) {
      create(guest, new NewTopic("of-guests", 1, (short) 1));
    }
    assertThat(TestPlugins.TeamAuthorizer.SEEN)
        .anyMatch(seen -> seen.endsWith("INTERNAL guest CREATE_TOPICS"));
  }

  @Test
  void aForwardedHttpRequestKeepsItsPrincipalAndListener() throws Exception {
    int remote = second.node().nodeId();
    create(ops, new NewTopic("shop-remote", Map.of(0, List.of(remote))));
    Await.until(() -> first.knows("shop-remote"), "the first node knows the topic");
    String records = "{\"records\":[{\"value\":1}]}";

    assertThat(status("bea@shop", "POST", "/topics/shop-remote", records)).isEqualTo(200);
    assertThat(status("cy@bank", "POST", "/topics/shop-remote", records)).isEqualTo(403);

    assertThat(TestPlugins.TeamAuthorizer.SEEN).contains(remote + " CLIENT bea PRODUCE");
    Map<TopicPartition, OffsetSpec> end =
        Map.of(new TopicPartition("shop-remote", 0), OffsetSpec.latest());
    assertThat(ops.listOffsets(end).all().get().values())
        .singleElement()
        .satisfies(it -> assertThat(it.offset()).isEqualTo(1));
  }

  @Test
  void theAuthorizerStoresTheAcls() throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "t", PatternType.LITERAL),
            new AccessControlEntry("Team:shop", "*", AclOperation.READ, AclPermissionType.DENY));
    ops.createAcls(List.of(acl)).all().get();
    assertThat(TestPlugins.TeamAuthorizer.ACLS).containsExactly(acl);
    assertThat(ops.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(acl);
    assertThat(ops.deleteAcls(List.of(AclBindingFilter.ANY)).all().get()).containsExactly(acl);
    assertThat(TestPlugins.TeamAuthorizer.ACLS).isEmpty();
  }

  @Test
  void theTopicPolicyAppliesToEveryWayOfCreatingATopic() throws Exception {
    int id = first.node().nodeId();
    List<NewTopic> topics =
        List.of(
            new NewTopic("forbidden-default", Optional.empty(), Optional.empty()),
            new NewTopic("allowed", 1, (short) 1),
            new NewTopic("forbidden-manual", Map.of(0, List.of(id))),
            new NewTopic("forbidden-invalid", 1, (short) 9));
    for (boolean validateOnly : List.of(true, false)) {
      var results =
          ops.createTopics(topics, new CreateTopicsOptions().validateOnly(validateOnly)).values();
      results.get("allowed").get();
      assertThatThrownBy(results.get("forbidden-default")::get)
          .cause()
          .isInstanceOf(PolicyViolationException.class)
          .hasMessage("2 null");
      assertThatThrownBy(results.get("forbidden-manual")::get)
          .cause()
          .hasMessage("null {0=[%d]}", id);
      assertThatThrownBy(results.get("forbidden-invalid")::get)
          .hasCauseInstanceOf(InvalidReplicationFactorException.class);
    }
    String v3 = "/v3/clusters/%s/topics".formatted(ops.describeCluster().clusterId().get());
    assertThat(status("root@ops", "POST", v3, "{\"topic_name\":\"forbidden-http\"}"))
        .isBetween(400, 499);
    assertThat(status("root@ops", "POST", v3, "{\"topic_name\":\"allowed-http\"}")).isEqualTo(201);
    // The producer reports the error only after it has retried for max.block.ms.
    Map<String, String> settings = new HashMap<>(client("root@ops", "root@ops!"));
    settings.put("max.block.ms", "500");
    try (var producer = first.producer(settings)) {
      Await.await("automatic creation is rejected")
          .untilAsserted(() ->
              assertThatThrownBy(() -> producer.partitionsFor("forbidden-auto"))
                  .hasStackTraceContaining("PolicyViolation"));
    }
    // The policy rejects names with two underscores, but groups need the internal topic.
    ops.listConsumerGroupOffsets("group").all().get();

    Await.until(() -> ops.listTopics().names().get().contains("allowed"), "the topic exists");
    assertThat(ops.listTopics().names().get()).noneMatch(name -> name.contains("forbidden"));
  }

  @Test
  void theConfigPolicySeesTheResultOfEachChange() throws Exception {
    create(ops, new NewTopic("limited", 1, (short) 1));
    Await.until(() -> first.knows("limited"), "the first node knows the topic");
    alter("limited", AlterConfigOp.OpType.SET, "retention.ms", "1000");

    assertThatThrownBy(() -> alter("limited", AlterConfigOp.OpType.SET, "retention.ms", "-1"))
        .hasCauseInstanceOf(PolicyViolationException.class);
    assertThatThrownBy(() -> alter("limited", AlterConfigOp.OpType.DELETE, "retention.ms", ""))
        .hasMessageContaining("must be limited");
    assertThatThrownBy(
            () -> alter("limited", AlterConfigOp.OpType.APPEND, "cleanup.policy", "compact"))
        .hasMessageContaining("one cleanup policy");
    String config =
        "/v3/clusters/%s/topics/limited/configs/retention.ms"
            .formatted(ops.describeCluster().clusterId().get());
    assertThat(status("root@ops", "PUT", config, "{\"value\":\"-1\"}")).isBetween(400, 499);
    assertThat(status("root@ops", "PUT", config, "{\"value\":\"2000\"}")).isEqualTo(204);
  }

  @Test
  void aNodeWithoutThePolicyCannotBypassIt() throws Exception {
    Map<String, String> settings = settings();
    settings.remove("create.topic.policy.class.name");
    settings.put("milena.cluster.join", internal(first));
    settings.put("cordoned.log.dirs", "*");
    String v3 = "/v3/clusters/%s/topics".formatted(ops.describeCluster().clusterId().get());
    try (TestNode third = TestNode.start(directory.resolve("third"), settings);
        HttpClients its = new HttpClients(third.http())) {
      HttpRequest.Builder request =
          its.request(v3)
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString("{\"topic_name\":\"forbidden-bypass\"}"));
      assertThat(
              new String(
                  its.bytes(HttpClients.as("root@ops", "root@ops!", request)).body(),
                  StandardCharsets.UTF_8))
          .contains("configure the policy on every node");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "create.topic.policy.class.name, example.Missing, was not found",
    "authorizer.class.name, java.lang.String, does not implement",
    "client.quota.callback.class, example.Quotas, cannot be enforced",
    "listener.name.PLAINTEXT.principal.builder.class, example.Builder, lower case"
  })
  void aPluginThatCannotBeUsedStopsTheStartup(String setting, String value, String message) {
    Path data = directory.resolve("rejected");
    assertThatThrownBy(() -> TestNode.start(data, Map.of(setting, value)))
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(setting, message);
    assertThat(data).doesNotExist();
  }
}
