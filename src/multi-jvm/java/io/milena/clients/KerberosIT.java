package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.link.LinkedCluster;
import io.milena.node.TestNode;
import io.milena.node.settings.StartupException;
import io.milena.testing.process.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies SASL/GSSAPI against a real KDC, with the Java client, librdkafka and kafka-python. */
@Timeout(240)
@Tag("clients")
class KerberosIT {

  private static final String SERVICE = "kafka/localhost";
  private static final String ANA = "Ana/laptop";
  private static final String JAAS = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config";
  private static final String RULES = "sasl.kerberos.principal.to.local.rules";
  private static final Map<String, Path> KEYTABS = new HashMap<>();

  @TempDir static Path directory;
  @TempDir Path data;
  private static Kdc kdc;
  private static Path staleKeytab;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    kdc = new Kdc(directory);
    kdc.start();
    System.setProperty("java.security.krb5.conf", kdc.configuration().toString());
    staleKeytab = kdc.newKeytab(SERVICE);
    for (String principal : List.of(SERVICE, ANA, "unmapped")) {
      KEYTABS.put(principal, kdc.newKeytab(principal));
    }
    node = startNode(directory.resolve("node"), Map.of());
    try (Admin admin = client(node, SERVICE).admin()) {
      admin
          .createTopics(
              Stream.of("ana-java", "ana-kcat", "ana-python", "secret")
                  .map(name -> new NewTopic(name, 1, (short) 1))
                  .toList())
          .all()
          .get();
      admin
          .createAcls(
              List.of(
                  new AclBinding(
                      new ResourcePattern(ResourceType.TOPIC, "ana-", PatternType.PREFIXED),
                      new AccessControlEntry(
                          "User:ana", "*", AclOperation.ALL, AclPermissionType.ALLOW))))
          .all()
          .get();
    }
    ForeignClient.run(kdc.environment(), "", "kinit", "-kt", KEYTABS.get(ANA).toString(), ANA);
  }

  @AfterAll
  static void stop() {
    Utils.closeQuietly(node, "the node");
    Utils.closeQuietly(kdc, "the KDC");
    System.clearProperty("java.security.krb5.conf");
  }

  private static String jaas(String principal, Path keytab, String options) {
    return "com.sun.security.auth.module.Krb5LoginModule required refreshKrb5Config=true useKeyTab=true storeKey=true keyTab=\"%s\" principal=\"%s@%s\" %s;"
        .formatted(keytab, principal, Kdc.REALM, options);
  }

  /** Starts a node that relies on Kafka's defaults, in which GSSAPI is the only mechanism. */
  private static TestNode startNode(Path data, Map<String, String> overrides) {
    Map<String, String> settings = new HashMap<>();
    settings.put("listeners", "SASL_PLAINTEXT://localhost:0");
    settings.put("sasl.kerberos.service.name", "kafka");
    settings.put(JAAS, jaas(SERVICE, KEYTABS.get(SERVICE), ""));
    settings.put(RULES, "RULE:[2:$1](kafka), RULE:[2:$1@$2](.*@laptop)s/@.*//L");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:kafka");
    settings.putAll(overrides);
    return TestNode.start(data, settings);
  }

  private static ClientAccess client(TestNode target, String principal) {
    return new ClientAccess(
        Map.of(
            "bootstrap.servers",
            target.bootstrap(),
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.kerberos.service.name",
            "kafka",
            "sasl.jaas.config",
            jaas(principal, KEYTABS.get(principal), "")));
  }

  private static Set<String> topics(TestNode target, String principal) throws Exception {
    try (Admin admin = client(target, principal).admin()) {
      return admin.listTopics().names().get();
    }
  }

  private static String kcat(String input, String arguments) throws Exception {
    String command =
        "kcat -b %s -X security.protocol=SASL_PLAINTEXT -X sasl.kerberos.min.time.before.relogin=0 %s"
            .formatted(node.bootstrap(), arguments);
    return ForeignClient.run(kdc.environment(), input, command.split(" "));
  }

  @Test
  void aclsApplyToTheMappedUserName() throws Exception {
    try (var producer = node.producer(client(node, ANA).settings())) {
      assertThat(producer.send(new ProducerRecord<>("ana-java", "allowed")).get().offset())
          .isZero();
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("secret", "denied")).get())
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
  }

  @Test
  void librdkafkaAuthenticatesWithItsTicketWhileTheKdcIsDown() throws Exception {
    kcat("hello\n", "-P -t ana-kcat");
    kdc.close();
    try {
      assertThat(kcat("", "-C -e -t ana-kcat")).contains("hello");
      assertThat(kcat("", "-L -t secret")).contains("Topic authorization failed");
    } finally {
      kdc.start();
    }
  }

  /** kafka-python sends raw tokens, and would misread a response to its last one. */
  @Test
  void kafkaPythonAuthenticatesWithRawTokens() throws Exception {
    String script =
        """
        import kafka, sys
        producer = kafka.KafkaProducer(bootstrap_servers=sys.argv[1], api_version=(2, 5, 0),
            security_protocol='SASL_PLAINTEXT', sasl_mechanism='GSSAPI')
        print('offset', producer.send('ana-python', b'hello').get(60).offset)
        """;
    assertThat(
            ForeignClient.run(kdc.environment(), script, "/usr/bin/python3", "-", node.bootstrap()))
        .contains("offset 0");
  }

  @Test
  void commandsAuthenticateForMilenasOwnApis() throws Exception {
    Path file = client(node, SERVICE).write(data.resolve("client.properties"));
    Commands.run(
        0,
        "cluster",
        "rebalance",
        "--status",
        "--bootstrap",
        node.bootstrap(),
        "--command-config",
        file.toString());
  }

  @Test
  void rejectsAnUnmappedPrincipal() {
    assertThatThrownBy(() -> topics(node, "unmapped"))
        .hasCauseInstanceOf(SaslAuthenticationException.class)
        .hasMessageContainingAll(RULES, "unmapped@" + Kdc.REALM);
  }

  @Test
  void doesNotStartWithInvalidCredentialsOrRules() {
    Map.of(
            Map.of(JAAS, jaas(SERVICE, staleKeytab, "")),
            "the Kerberos login failed",
            Map.of(JAAS, jaas(SERVICE, KEYTABS.get(ANA), "isInitiator=false")),
            "provides no service key",
            Map.of(RULES, "RULE:invalid"),
            RULES)
        .forEach((settings, message) ->
            assertThatThrownBy(() -> startNode(data, settings).close())
                .isInstanceOf(StartupException.class)
                .hasMessageContaining(message));
  }

  @Test
  void rejectsATicketThatTheKeytabCannotDecrypt() {
    try (TestNode stale =
        startNode(data, Map.of(JAAS, jaas(SERVICE, staleKeytab, "isInitiator=false")))) {
      assertThatThrownBy(() -> topics(stale, ANA))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  void nodesBootstrapAClusterWithKerberos() throws Exception {
    List<String> addresses =
        List.of("localhost:" + FreePorts.next(), "localhost:" + FreePorts.next());
    List<CompletableFuture<TestNode>> starting =
        addresses.stream()
            .map(address ->
                CompletableFuture.supplyAsync(
                    () ->
                        startNode(
                            data.resolve("node" + addresses.indexOf(address)),
                            Map.of(
                                "listeners",
                                "SASL_PLAINTEXT://" + address,
                                "milena.cluster.join",
                                String.join(",", addresses),
                                RULES,
                                "DEFAULT")),
                    task -> Thread.ofPlatform().daemon().start(task)))
            .toList();
    try (TestNode first = starting.getFirst().get();
        TestNode second = starting.getLast().get()) {
      assertThat(second.image().clusterId()).isEqualTo(first.image().clusterId());
      assertThat(topics(second, "unmapped"))
          .as("DEFAULT maps every principal of the realm")
          .isEmpty();
    }
  }

  @Test
  void aLinkAuthenticatesWithAKeytab() throws Exception {
    Map<String, String> settings = client(node, SERVICE).settings();
    Path file =
        Files.writeString(
            data.resolve("source.properties"), Utils.mkString(settings, "", "", "=", "\n"));
    try (TestNode secured = startNode(data.resolve("source"), Map.of());
        TestNode target = TestNode.start(data.resolve("target"));
        LinkedCluster source = new LinkedCluster(secured.bootstrap(), settings);
        LinkedCluster mirror = new LinkedCluster(target.bootstrap())) {
      mirror.assertRoundTrip(source, "linked", "--source-config " + file, "--producers-stopped");
    }
  }
}
