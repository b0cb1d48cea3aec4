package io.milena.link;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.security.Acl;
import io.milena.node.TestNode;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/**
 * A node that keeps its addresses across restarts. Applications are anonymous, and links
 * authenticate.
 */
final class ModelNode implements AutoCloseable {

  final LinkedCluster clients;

  private final Path directory;
  private final Map<String, String> settings = new HashMap<>();
  private final String linkAddress = "127.0.0.1:" + FreePorts.next();
  private TestNode node;

  /**
   * Starts a node without ACLs, which has the user {@code link} and the super user {@code root}.
   */
  ModelNode(Path directory) throws IOException {
    this.directory = directory;
    String address = "127.0.0.1:" + FreePorts.next();
    settings.put("listeners", "PLAINTEXT://%s,SASL_PLAINTEXT://%s".formatted(address, linkAddress));
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        PlainLoginModule.class.getName() + " required user_link=\"secret\" user_root=\"secret\";");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:root");

    start();
    clients = new LinkedCluster(address);
  }

  void allowEverything(String user) throws Exception {
    for (ResourceType type :
        List.of(
            ResourceType.CLUSTER,
            ResourceType.TOPIC,
            ResourceType.GROUP,
            ResourceType.TRANSACTIONAL_ID)) {
      add(
          new Acl(
              type,
              type == ResourceType.CLUSTER ? "kafka-cluster" : "*",
              PatternType.LITERAL,
              "User:" + user,
              "*",
              AclOperation.ALL,
              AclPermissionType.ALLOW));
    }
  }

  void add(Acl acl) throws Exception {
    node.submit(new MetadataCommand.CreateAcls(List.of(acl)));
  }

  /** Returns the options with which a link uses this node as its source. */
  String asSource(String user) throws IOException {
    Path file =
        Files.write(
            directory.resolve(user + ".properties"),
            List.of(
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config=%s required username='%s' password='secret';"
                    .formatted(PlainLoginModule.class.getName(), user)));
    return " --from %s --source-config %s ".formatted(linkAddress, file);
  }

  MetadataImage image() {
    return node.image();
  }

  void start() {
    node = TestNode.start(directory.resolve("data"), settings);
  }

  void stop() {
    node.close();
  }

  @Override
  public void close() {
    clients.close();
    stop();
  }
}
