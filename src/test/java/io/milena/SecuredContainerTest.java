package io.milena;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.kafka.KafkaTools;
import io.milena.network.TestCertificates;
import io.milena.node.Node;
import io.milena.node.settings.DataLocation;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import io.milena.node.settings.UnknownSettings;
import io.milena.testing.process.FreePorts;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that are configured by the variables of secured compose files for Kafka's images. */
@Timeout(180)
@Tag("extended")
class SecuredContainerTest {

  private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";
  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";

  @TempDir Path root;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(Node::stop);
  }

  @Test
  void apacheStyleTlsAndScramWithSetupScripts() throws Exception {
    Path secrets = Files.createDirectories(root.resolve("etc/kafka/secrets"));
    TestCertificates certificates = new TestCertificates(secrets, "ca");
    Files.writeString(secrets.resolve("password"), TestCertificates.PASSWORD + "\n");
    ContainerScripts.configure(
        0,
        root,
        Map.ofEntries(
            entry("CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw"),
            entry("KAFKA_LISTENERS", "USERS://127.0.0.1:0,TLS-EXT://127.0.0.1:0"),
            entry("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "USERS:SASL_PLAINTEXT,TLS-EXT:SSL"),
            entry("KAFKA_INTER_BROKER_LISTENER_NAME", "USERS"),
            entry("KAFKA_LISTENER_NAME_TLS-EXT_SSL_CLIENT_AUTH", "required"),
            entry("KAFKA_SASL_ENABLED_MECHANISMS", "SCRAM-SHA-256,SCRAM-SHA-512"),
            entry("KAFKA_LISTENER_NAME_USERS_SCRAM-SHA-512_SASL_JAAS_CONFIG", SCRAM + " required;"),
            entry(
                "KAFKA_SSL_KEYSTORE_FILENAME",
                certificates.keyStore("node").getFileName().toString()),
            entry(
                "KAFKA_SSL_TRUSTSTORE_FILENAME",
                certificates.trustStore().getFileName().toString()),
            entry("KAFKA_SSL_KEYSTORE_CREDENTIALS", "password"),
            entry("KAFKA_SSL_KEY_CREDENTIALS", "password"),
            entry("KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "password"),
            entry(
                "KAFKA_AUTHORIZER_CLASS_NAME",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            entry("KAFKA_SUPER_USERS", "User:admin")));
    String format =
        "kafka-storage format -t id --standalone -c " + root.resolve("kafka.properties");
    tool(0, format + " --add-scram SCRAM-SHA-512=[name=admin,password=\"a,b\",iterations=8192]");
    NodeConfig config = config(root);
    assertThat(UnknownSettings.describe(config, List.of())).isEmpty();
    Node node = start(config);
    String users = node.kafkaAddresses().getLast().toString();
    String tls = node.kafkaAddresses().getFirst().toString();

    assertThat(admits(tls, with(certificates.of("client"), "SSL"))).isTrue();
    assertThat(admits(tls, with(certificates.trusting(), "SSL"))).isFalse();
    assertThat(admits(users, login("SCRAM-SHA-256", "admin", "a,b"))).isFalse();
    String late = format + " -S SCRAM-SHA-512=[name=late,password=pw]";
    assertThat(tool(5, late)).contains("already formatted");
    assertThat(tool(0, late + " --ignore-formatted")).contains("no users were added");

    Path file = root.resolve("admin.properties");
    try (Writer writer = Files.newBufferedWriter(file)) {
      Utils.mkProperties(login("SCRAM-SHA-512", "admin", "a,b")).store(writer, null);
    }
    String connection = " --bootstrap-server=" + users + " --command-config " + file;
    managesUsers("kafka-configs" + connection, users);
    managesAcls("kafka-acls" + connection);
  }

  private static void managesUsers(String configs, String address) {
    String ana = configs + " --entity-type users --entity-name ana";
    tool(
        0,
        ana
            + " --alter --add-config"
            + " SCRAM-SHA-256=[iterations=5000,password=x,y],SCRAM-SHA-512=[password=z]");
    assertThat(admits(address, login("SCRAM-SHA-256", "ana", "x,y"))).isTrue();
    tool(0, ana + " --alter --delete-config SCRAM-SHA-512");
    assertThat(admits(address, login("SCRAM-SHA-512", "ana", "z"))).isFalse();
    tool(0, ana + " --alter --add-config producer_byte_rate=1024");
    assertThat(tool(0, configs + " --describe --entity-type users").lines())
        .containsExactly(
            "Quota configs for user-principal 'ana' are producer_byte_rate=1024.0",
            "SCRAM credential configs for user-principal 'admin' are SCRAM-SHA-512=iterations=8192",
            "SCRAM credential configs for user-principal 'ana' are SCRAM-SHA-256=iterations=5000");
    String pair = configs + " --user-defaults --client app";
    tool(0, pair + " --alter --add-config request_percentage=5");
    assertThat(tool(0, pair + " --describe"))
        .contains("the default user-principal, client-id 'app' are request_percentage=5.0");
    assertThat(tool(2, ana + " --alter --add-config SCRAM-SHA-1=[password=hidden]"))
        .doesNotContain("hidden");
    tool(0, configs + " --describe --entity-type brokers --entity-default");
    tool(2, configs + " --describe --entity-type client-metrics");
  }

  private static void managesAcls(String acls) {
    tool(0, acls + " --add --allow-principal User:ana --consumer --topic t --group g");
    tool(
        0,
        acls
            + " --add --allow-principal User:* --deny-principal User:bo --deny-host 10.0.0.1"
            + " --operation DescribeConfigs --topic shop. --resource-pattern-type prefixed");
    assertThat(
            tool(0, acls + " --list --principal User:ana").lines().filter(line -> !line.isEmpty()))
        .containsExactly(
            "Current ACLs for resource `ResourcePattern(resourceType=GROUP, name=g,"
                + " patternType=LITERAL)`:",
            "\t(principal=User:ana, host=*, operation=READ, permissionType=ALLOW)",
            "Current ACLs for resource `ResourcePattern(resourceType=TOPIC, name=t,"
                + " patternType=LITERAL)`:",
            "\t(principal=User:ana, host=*, operation=DESCRIBE, permissionType=ALLOW)",
            "\t(principal=User:ana, host=*, operation=READ, permissionType=ALLOW)");
    assertThat(tool(0, acls + " --list --topic shop.orders --resource-pattern-type match"))
        .contains("User:bo, host=10.0.0.1, operation=DESCRIBE_CONFIGS, permissionType=DENY")
        .contains("User:*, host=*, operation=DESCRIBE_CONFIGS, permissionType=ALLOW");
    tool(2, acls + " --add --allow-principal User:ana --operation Write --topic t --group g");
    tool(2, acls + " --remove --topic t");
    tool(2, acls + " --remove --force --topic t --operation Read");
    tool(0, acls + " --remove --force --topic t --allow-principal User:ana --operation Read");
    assertThat(tool(0, acls + " --list --topic t")).contains("DESCRIBE").doesNotContain("READ");
    tool(0, acls + " --remove --force --topic t");
    assertThat(tool(0, acls + " --list")).contains("name=g,").doesNotContain("name=t,");
  }

  @Test
  void bitnamiStyleUsersAndPemCertificates() throws Exception {
    Path certs = Files.createDirectories(root.resolve("bitnami/kafka/config/certs"));
    Files.createDirectories(root.resolve("opt/kafka/config"));
    TestCertificates certificates = new TestCertificates(root, "ca");
    Map<String, String> pem = certificates.pem("node");
    Files.writeString(certs.resolve("kafka.keystore.key"), pem.get("ssl.keystore.key"));
    Files.writeString(
        certs.resolve("kafka.keystore.pem"), pem.get("ssl.keystore.certificate.chain"));
    Files.writeString(
        certs.resolve("kafka.truststore.pem"), pem.get("ssl.truststore.certificates"));
    ContainerScripts.configure(
        0,
        root,
        Map.of(
            "KAFKA_CFG_LISTENERS", "CLIENT://127.0.0.1:0,SSL://127.0.0.1:0",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "CLIENT:SASL_PLAINTEXT,SSL:SSL",
            "KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "CLIENT",
            "KAFKA_INTER_BROKER_USER", "broker",
            "KAFKA_INTER_BROKER_PASSWORD", "between",
            "KAFKA_CLIENT_USERS", "ana,bo@example.com",
            "KAFKA_CLIENT_PASSWORDS", "first,se\"c\\ond",
            "KAFKA_TLS_TYPE", "PEM"));
    Node node = start(config(root));
    String client = node.kafkaAddresses().getLast().toString();
    String tls = node.kafkaAddresses().getFirst().toString();

    for (String mechanism : List.of("PLAIN", "SCRAM-SHA-512")) {
      assertThat(admits(client, login(mechanism, "bo@example.com", "se\\\"c\\\\ond"))).isTrue();
      assertThat(admits(client, login(mechanism, "user", "bitnami"))).isFalse();
    }
    Path generated = root.resolve("opt/kafka/config/producer.properties");
    tool(0, "kafka-topics --list --bootstrap-server " + client + " --command-config " + generated);
    assertThat(admits(tls, with(certificates.of("client"), "SSL"))).isTrue();
    assertThat(admits(tls, with(certificates.trusting(), "SSL"))).isFalse();
  }

  @Test
  void bitnamisDefaultPasswordIsNeverUsed() throws Exception {
    Map<String, String> variables =
        new HashMap<>(
            Map.of(
                "KAFKA_CFG_LISTENERS", "INTERNAL://127.0.0.1:0",
                "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "INTERNAL:SASL_PLAINTEXT",
                "KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL"));
    assertThat(ContainerScripts.configure(2, root, variables))
        .contains("Set KAFKA_INTER_BROKER_PASSWORD");

    variables.put("KAFKA_INTER_BROKER_PASSWORD", "between");
    ContainerScripts.configure(0, root, variables);
    String address = start(config(root)).kafkaAddresses().getFirst().toString();

    for (String mechanism : List.of("PLAIN", "SCRAM-SHA-512")) {
      assertThat(admits(address, login(mechanism, "user", "bitnami"))).isFalse();
    }
  }

  @Test
  void newNodesAuthenticateEachOtherByScramAtTheirControllerListeners() throws Exception {
    int[] ports = {FreePorts.next(), FreePorts.next()};
    List<CompletableFuture<Node>> starting = new ArrayList<>();
    for (int i = 0; i < ports.length; i++) {
      Path container = Files.createDirectory(root.resolve("container" + i));
      ContainerScripts.configure(
          0,
          container,
          Map.of(
              "KAFKA_CFG_NODE_ID", Integer.toString(i),
              "KAFKA_CFG_LISTENERS", "INTERNAL://127.0.0.1:0,CONTROLLER://127.0.0.1:" + ports[i],
              "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
                  "INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
              "KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "CONTROLLER",
              "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS",
                  "0@127.0.0.1:%d,1@127.0.0.1:%d".formatted(ports[0], ports[1]),
              "KAFKA_CFG_INTER_BROKER_LISTENER_NAME", "INTERNAL",
              "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL", "SCRAM-SHA-512",
              "KAFKA_CFG_LISTENER_NAME_CONTROLLER_SASL_ENABLED_MECHANISMS", "PLAIN",
              "KAFKA_INTER_BROKER_USER", "broker",
              "KAFKA_INTER_BROKER_PASSWORD", "between"));
      NodeConfig config = config(container);
      starting.add(
          CompletableFuture.supplyAsync(
              () -> start(config), task -> Thread.ofPlatform().daemon().start(task)));
    }
    for (CompletableFuture<Node> node : starting) {
      assertThat(
              admits(
                  node.get().kafkaAddresses().getFirst().toString(),
                  login("SCRAM-SHA-512", "broker", "between")))
          .isTrue();
    }
  }

  @Test
  void bitnamiStyleBrokerJoinsADedicatedControllerWithItsCredentials() throws Exception {
    String address = "127.0.0.1:" + FreePorts.next();
    Map<String, String> variables =
        Map.of(
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP",
            "CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT",
            "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL",
            "PLAIN",
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL",
            "SCRAM-SHA-512",
            "KAFKA_CFG_AUTHORIZER_CLASS_NAME",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "KAFKA_CFG_SUPER_USERS",
            "User:controller_user",
            "KAFKA_CONTROLLER_PASSWORD",
            "quorum",
            "KAFKA_CLIENT_PASSWORDS",
            "secret");

    Node broker = startControllerAndBroker(address, variables);

    assertThat(
            admits(
                broker.kafkaAddresses().getFirst().toString(),
                login("SCRAM-SHA-512", "user", "secret")))
        .isTrue();
    assertThat(admits(address, login("PLAIN", "user", "secret"))).isFalse();
  }

  @Test
  void secureModeWorksWithADedicatedController() throws Exception {
    Path authority = root.resolve("ca");
    Commands.run(0, "certs", "init", "--export", authority.toString());

    Node broker =
        startControllerAndBroker(
            "127.0.0.1:" + FreePorts.next(),
            Map.of(
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
                "CONTROLLER:SASL_SSL,INTERNAL:SASL_SSL",
                "KAFKA_MILENA_SECURE",
                "true",
                "KAFKA_MILENA_CLUSTER_CA___DIRECTORY",
                authority.toString()));

    assertThat(
            Commands.run(
                0,
                "cluster",
                "--bootstrap",
                broker.kafkaAddresses().getFirst().toString(),
                "--command-config",
                authority.resolve("client.properties").toString()))
        .contains("controller-only nodes: 1");
  }

  /** Starts a controller at an address and then a broker, which is returned. */
  private Node startControllerAndBroker(String address, Map<String, String> common)
      throws Exception {
    for (String role : List.of("controller", "broker")) {
      Path container = Files.createDirectories(root.resolve(role));
      Map<String, String> variables = new HashMap<>(common);
      variables.put("KAFKA_PROCESS_ROLES", role);
      variables.put("KAFKA_NODE_ID", Integer.toString(nodes.size() + 1));
      variables.put("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER");
      variables.put("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@" + address);
      variables.put(
          "KAFKA_LISTENERS",
          nodes.isEmpty() ? "CONTROLLER://" + address : "INTERNAL://127.0.0.1:0");
      ContainerScripts.configure(0, container, variables);
      nodes.addFirst(Node.start(config(container))); // The broker must stop first.
    }
    return nodes.getFirst();
  }

  private static NodeConfig config(Path container) {
    Path file = container.resolve("kafka.properties");
    Path data = DataLocation.checked(List.of(file), container);
    return NodeConfig.load(
        StartOptions.parse(new String[] {"--data", data.toString(), "--config", file.toString()}));
  }

  private Node start(NodeConfig config) {
    Node node = Node.start(config);
    nodes.add(node);
    return node;
  }

  private static String tool(int exitCode, String line) {
    return Commands.run(
        exitCode, KafkaTools.translate(List.of(line.split(" "))).toArray(String[]::new));
  }

  private static Map<String, String> login(String mechanism, String user, String password) {
    String jaas =
        "%s required username=\"%s\" password=\"%s\";"
            .formatted(mechanism.equals("PLAIN") ? PLAIN : SCRAM, user, password);
    return with(Map.of("sasl.mechanism", mechanism, "sasl.jaas.config", jaas), "SASL_PLAINTEXT");
  }

  private static Map<String, String> with(Map<String, String> settings, String protocol) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("security.protocol", protocol);
    return all;
  }

  /** Returns false only if the authentication fails; any other failure is thrown. */
  private static boolean admits(String address, Map<String, String> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", address);
    try (Admin admin = Admin.create(all)) {
      admin.describeCluster().clusterId().toCompletionStage().toCompletableFuture().join();
      return true;
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof AuthenticationException) {
        return false;
      }
      throw failure;
    }
  }
}
