package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.nodes.DivergedNodesApi;
import io.milena.broker.topics.ElectionPreviewApi;
import io.milena.cli.schemas.Decoding;
import io.milena.network.peer.PrivateClient;
import io.milena.node.TestNode;
import io.milena.node.certificates.NodeCertificates;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.CertificateAuthority;
import io.milena.security.CertificateAuthority.Identity;
import io.milena.security.JoinToken;
import io.milena.security.Pem;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests {@code certs}, {@code token} and the commands that query nodes, against a secured node. */
@Timeout(120)
class SecuredNodeCommandsTest {

  @TempDir static Path directory;

  private static Path data;
  private static TestNode node;

  @BeforeAll
  static void start() {
    data = directory.resolve("data");
    node =
        TestNode.start(
            data, Map.of("milena.secure", "true", "listeners", "SASL_SSL://127.0.0.1:0"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static String run(int exitCode, String arguments) {
    return Commands.run(exitCode, arguments.split(" ", -1));
  }

  private static String ofNode() {
    return " --bootstrap %s --command-config %s"
        .formatted(node.bootstrap(), data.resolve(ImplicitClientSettings.FILE_NAME));
  }

  @Test
  void tokenContainsFingerprintOfClusterCa() throws Exception {
    JoinToken token = JoinToken.parse(run(ExitCode.OK, "token" + ofNode()));

    assertThat(token.fingerprint())
        .isEqualTo(JoinToken.fingerprint(new NodeCertificates(data).authority().certificate()));
  }

  @Test
  void commandsAuthenticateForMilenaSpecificApis() {
    assertThat(run(ExitCode.OK, "cluster" + ofNode()))
        .containsPattern("1  127.0.0.1:[0-9]+ +- +live +leader +0 +[0-9.]+ ");
  }

  @Test
  void schemaAccessUsesCallersCredentialsAndPermissions() throws Exception {
    Files.writeString(
        directory.resolve("item.proto"), "syntax = \"proto3\"; message Item { string name = 1; }");
    Path schema =
        Files.writeString(
            directory.resolve("order.proto"),
            "syntax = \"proto3\"; import \"item.proto\"; message Other {} message Order { Item item"
                + " = 1; }");
    Path key = Files.writeString(directory.resolve("key.avsc"), "\"long\"");
    Path lines =
        Files.writeString(
            directory.resolve("orders"), "7={\"item\":{\"name\":\"tea\"}}\n8={\"itme\":1}\n");
    run(
        ExitCode.OK,
        "topics create orders --partitions 1 --config milena.value.payload.validation=true"
            + ofNode());
    assertThat(run(ExitCode.FAILURE, "produce orders " + lines + ofNode()))
        .contains("has no schema ID");
    assertThat(
            run(
                ExitCode.USAGE,
                "produce orders %s --key-separator== --key-schema %s --schema %s --reference item.proto --message Order"
                        .formatted(lines, key, schema)
                    + ofNode()))
        .contains("line 2: the value does not match schema", "itme", "produced 1 record");

    Connection owner = CommandLine.populateCommand(new Connection(), ofNode().strip().split(" "));
    ConsumerRecord<byte[], byte[]> record;
    try (KafkaConsumer<byte[], byte[]> consumer =
            owner.consumer(Map.of("auto.offset.reset", "earliest"));
        Admin admin = owner.admin()) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      record = consumer.poll(Duration.ofSeconds(60)).iterator().next();
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion(
                      "eve",
                      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096),
                      "secret")))
          .all()
          .get();
    }
    List<String> warnings = new ArrayList<>();
    ConsumerRecord<byte[], byte[]> decoded =
        new Decoding(owner, "orders", warnings::add).apply(record);
    assertThat(decoded.key()).asString().isEqualTo("7");
    assertThat(decoded.value()).asString().isEqualTo("{\"item\":{\"name\":\"tea\"}}");

    Connection eve =
        CommandLine.populateCommand(
            new Connection(),
            "--bootstrap=" + node.bootstrap(),
            "--command-config=" + data.resolve(ImplicitClientSettings.FILE_NAME),
            "-Xsasl.mechanism=SCRAM-SHA-256",
            "-Xsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required"
                + " username=eve password=secret;");
    assertThat(owner.registry().subjects()).isNotEmpty();
    assertThat(eve.registry().subjects()).isEmpty();
    assertThatThrownBy(() -> eve.registry().delete("orders-value", null, false))
        .hasMessageContaining("not authorized");
    for (String subject : List.of("", "orders-value")) {
      assertThatThrownBy(() -> eve.registry().compatibility(subject, "NONE"))
          .hasMessageContaining("not authorized");
    }
    assertThat(new Decoding(eve, "orders", warnings::add).apply(record).value())
        .isEqualTo(record.value());
    assertThat(warnings).hasSize(2).allMatch(each -> each.contains("not authorized to DESCRIBE"));
  }

  @Test
  void previewsAndRemediesNeedTheAlterPermission() throws Exception {
    node.setPassword("watcher", "secret");
    run(ExitCode.OK, "acls add --user watcher --operation Describe --cluster" + ofNode());
    Map<String, String> settings =
        Utils.propsToStringMap(
            Utils.loadProps(data.resolve(ImplicitClientSettings.FILE_NAME).toString()));
    settings.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=watcher"
            + " password=secret;");
    PrivateClient client = Connection.privateClient(settings);
    InetSocketAddress address = Connection.parseAll(node.bootstrap()).getFirst();

    assertThat(
            DivergedNodesApi.RPC.call(client, address, new DivergedNodesApi.Find(), 60_000).nodes())
        .isEmpty();
    for (DivergedNodesApi.Request request :
        List.of(new DivergedNodesApi.Compare(1), new DivergedNodesApi.Discard(1))) {
      assertThatThrownBy(() -> DivergedNodesApi.RPC.call(client, address, request, 60_000))
          .isInstanceOf(ClusterAuthorizationException.class);
    }
    var preview = new ElectionPreviewApi.Request(List.of());
    assertThatThrownBy(() -> ElectionPreviewApi.RPC.call(client, address, preview, 60_000))
        .isInstanceOf(ClusterAuthorizationException.class);
  }

  @Test
  void produceWithoutWritePermissionNamesThePermission() throws Exception {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    Path line = Files.writeString(directory.resolve("line"), "hello\n");
    Path config = directory.resolve("reader.properties");
    Files.writeString(
        config,
        Files.readString(data.resolve(ImplicitClientSettings.FILE_NAME))
            + "\nsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required"
            + " username=reader password=secret;\n");
    run(ExitCode.OK, "topics create guarded" + ofNode());
    run(ExitCode.OK, "users create reader --password-file " + password + ofNode());
    run(ExitCode.OK, "acls add --user reader --operation Read --topic guarded" + ofNode());
    String produce =
        "produce guarded %s --bootstrap %s --command-config %s"
            .formatted(line, node.bootstrap(), config);

    // With acks=all, InitProducerId is denied. With acks=1, the Produce request is.
    for (String acks : List.of("all", "1")) {
      assertThat(run(ExitCode.FAILURE, produce + " --acks " + acks))
          .contains("needs the Write permission on the topic");
    }
  }

  @Test
  void listsRenewsAndReplacesCertificates() throws Exception {
    NodeCertificates copy = new NodeCertificates(directory.resolve("copy"));
    Path security = SecuredDefaults.directory(directory.resolve("copy"));
    Files.createDirectories(security);
    for (String name :
        List.of("ca.key", "ca.pem", "node.pem", "listener.pem", "trusted.pem", "advertised")) {
      Files.copy(SecuredDefaults.directory(data).resolve(name), security.resolve(name));
    }
    String ofCopy = " --data " + directory.resolve("copy");
    assertThat(run(ExitCode.OK, "certs" + ofCopy).lines()).hasSize(4);
    assertThat(run(ExitCode.OK, "certs renew" + ofCopy).lines()).hasSize(2);

    Instant now = Instant.now();
    CertificateAuthority companyCa =
        CertificateAuthority.create("Company", now, Duration.ofDays(9));
    Identity other = companyCa.issue("broker", Set.of("localhost"), now, Duration.ofDays(9));
    Identity own = companyCa.issue("broker", Set.of("127.0.0.1"), now, Duration.ofDays(9));
    Path authority =
        Files.writeString(directory.resolve("company.pem"), Pem.of(own.chain().subList(1, 2)));
    Path key = Files.writeString(directory.resolve("own.key"), Pem.of(own.key()));
    Path certificate =
        Files.writeString(directory.resolve("own.pem"), Pem.of(own.chain().reversed()));
    String use = "certs use --key %s --certificate %s".formatted(key, certificate) + ofCopy;
    assertThat(run(ExitCode.USAGE, use)).contains("--ca").doesNotContain("ssl.");
    Path wrong = Files.writeString(directory.resolve("other.pem"), Pem.of(other.chain()));
    String useWrong = use.replace(certificate.toString(), wrong.toString());
    assertThat(run(ExitCode.USAGE, useWrong)).contains("was issued for the key in");
    Path otherKey = Files.writeString(directory.resolve("other.key"), Pem.of(other.key()));
    assertThat(run(ExitCode.USAGE, useWrong.replace(key.toString(), otherKey.toString())))
        .contains("is not valid for 127.0.0.1");
    run(ExitCode.OK, "certs use --ca " + authority + ofCopy);
    Files.setLastModifiedTime(
        copy.file(SecuredDefaults.TRUSTED), FileTime.from(now.minusSeconds(60)));
    run(ExitCode.OK, use);

    assertThat(copy.certificates(SecuredDefaults.LISTENER)).isEqualTo(own.chain());
    assertThat(run(ExitCode.OK, "certs" + ofCopy)).contains("CN=broker", "manual");
  }
}
