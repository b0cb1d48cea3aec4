package io.milena.security;

import java.net.InetAddress;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Authorizes operations according to Kafka's ACL model (KIP-11, KIP-290). Implementations are
 * thread-safe and decide from memory, because they are called for every topic of every request.
 */
public interface Authorizer {

  /** Allows everything. Used on a node without an authorizer. */
  Authorizer NONE =
      new Authorizer() {
        @Override
        public boolean allows(
            KafkaPrincipal principal,
            InetAddress host,
            AclOperation operation,
            ResourceType type,
            String name) {
          return true;
        }

        @Override
        public boolean allowsAny(
            KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type) {
          return true;
        }
      };

  /**
   * Returns whether an operation is allowed on a resource.
   *
   * @param host the address of the client
   * @param type a specific resource type, not {@code ANY}
   * @param name the resource name; {@code kafka-cluster} for the cluster
   */
  boolean allows(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name);

  /**
   * Returns whether the operation is allowed on at least one possible resource of this type
   * (KIP-679).
   */
  boolean allowsAny(
      KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type);

  /**
   * Returns whether a principal may have permissions at one address that it lacks at another. Only
   * the built-in authorizer can determine this, so a plugin returns false.
   */
  default boolean mayAllowMore(KafkaPrincipal principal, InetAddress at, InetAddress than) {
    return false;
  }

  /** Returns an authorizer for connections to a listener. Only plugins distinguish listeners. */
  default Authorizer forListener(String name) {
    return this;
  }

  /** Returns an authorizer for one request. Only plugins distinguish requests. */
  default Authorizer forRequest(RequestHeader request) {
    return this;
  }

  /**
   * Serializes a principal for a request that is forwarded to another node.
   *
   * @return no bytes if the principal's type and name are all that decisions depend on
   */
  default byte[] serialize(KafkaPrincipal principal) {
    return new byte[0];
  }

  /**
   * Restores the principal of a forwarded request.
   *
   * @param name a principal with its type and name only
   * @param serialized the result of {@link #serialize} on the forwarding node
   * @throws org.apache.kafka.common.KafkaException if the bytes cannot be deserialized
   */
  default KafkaPrincipal deserialize(KafkaPrincipal name, byte[] serialized) {
    return name;
  }

  /** Decides like {@link #allows}, and returns the reason too. */
  default Decision explain(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    return new Decision.WithoutRule(allows(principal, host, operation, type, name));
  }

  /**
   * Logs that a client received an authorization error. It is not called when a resource is merely
   * filtered from a listing.
   */
  default void logDenied(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {}
}
