package io.milena.cluster;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * The node ID and incarnation of an Akka cluster member. Both are encoded in the member's roles, so
 * that other members know them without a request.
 *
 * @param nodeId the node ID in the cluster metadata
 * @param incarnation the incarnation with which the process registers
 */
public record MemberIdentity(int nodeId, Uuid incarnation) {

  private static final String NODE_ROLE = "node-";
  private static final String INCARNATION_ROLE = "incarnation-";

  /** Returns the value for {@code akka.cluster.roles}. */
  public List<String> roles() {
    return List.of(NODE_ROLE + nodeId, INCARNATION_ROLE + incarnation);
  }

  /** Parses a member's roles, or returns empty if they are not those of a Milena node. */
  public static Optional<MemberIdentity> of(Set<String> roles) {
    Optional<String> nodeId = suffix(roles, NODE_ROLE);
    Optional<String> incarnation = suffix(roles, INCARNATION_ROLE);
    try {
      return nodeId.isPresent() && incarnation.isPresent()
          ? Optional.of(
              new MemberIdentity(
                  Integer.parseInt(nodeId.get()), Uuid.fromString(incarnation.get())))
          : Optional.empty();
    } catch (IllegalArgumentException notOurs) {
      return Optional.empty();
    }
  }

  private static Optional<String> suffix(Set<String> roles, String prefix) {
    return roles.stream()
        .filter(role -> role.startsWith(prefix))
        .map(role -> role.substring(prefix.length()))
        .findFirst();
  }
}
