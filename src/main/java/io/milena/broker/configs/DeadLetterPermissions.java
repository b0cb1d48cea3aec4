package io.milena.broker.configs;

import io.milena.metadata.config.group.DeadLetterConfig;
import io.milena.network.handler.Caller;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.util.Base64;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Prevents a dead-letter topic from disclosing records. A client that may alter a group's
 * configuration could otherwise direct the group's failed records to a topic that it can read.
 *
 * <p>The topics that the group will consume are not known when it is configured. The client's
 * identity is therefore stored with the configuration, and is authorized whenever a dead letter is
 * written.
 */
public final class DeadLetterPermissions {

  private DeadLetterPermissions() {}

  /** Returns the stored form of a client: its address, serialized principal, type and name. */
  static String identityOf(Caller caller) {
    KafkaPrincipal principal = caller.principal();
    return String.join(
        " ",
        caller.clientAddress().getAddress().getHostAddress().split("%", -1)[0],
        Base64.getEncoder().encodeToString(caller.authorizer().serialize(principal)),
        principal.getPrincipalType(),
        principal.getName());
  }

  /**
   * Returns whether the key, value and headers of a record may be copied to a group's dead-letter
   * topic. They may if the client that configured that topic currently has permission to read the
   * record's topic.
   */
  public static boolean mayCopy(
      Authorizer authorizer, DeadLetterConfig config, String sourceTopic) {
    return allows(authorizer, config, AclOperation.READ, sourceTopic);
  }

  /** Returns whether the client that configured a dead-letter topic may still write to it. */
  public static boolean mayWrite(Authorizer authorizer, DeadLetterConfig config) {
    return allows(authorizer, config, AclOperation.WRITE, config.topic());
  }

  private static boolean allows(
      Authorizer authorizer, DeadLetterConfig config, AclOperation operation, String topic) {
    String[] parts = config.configuredBy().split(" ", 4);
    if (parts.length < 4) {
      return false;
    }
    try {
      KafkaPrincipal principal =
          authorizer.deserialize(
              new KafkaPrincipal(parts[2], parts[3]), Base64.getDecoder().decode(parts[1]));
      return authorizer.allows(
          principal, InetAddress.ofLiteral(parts[0]), operation, ResourceType.TOPIC, topic);
    } catch (KafkaException | IllegalArgumentException _) {
      return false; // The principal builder has changed, so the client cannot be identified.
    }
  }
}
