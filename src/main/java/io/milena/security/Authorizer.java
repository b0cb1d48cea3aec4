package io.milena.security;

import java.net.InetAddress;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Says who may do what, by Kafka's model (KIP-11, KIP-290). Thread-safe, and quick enough to be
 * asked for every topic of every request: it answers from memory.
 */
public interface Authorizer {

  /** For a node without an authorizer: everybody may do everything. */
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
   * Whether an operation is allowed on one resource.
   *
   * @param host that the request comes from
   * @param type of one resource, not {@code ANY}
   * @param name of the resource; {@code kafka-cluster} for the cluster
   */
  boolean allows(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name);

  /** Whether there may be a resource of this type on which the operation is allowed (KIP-679). */
  boolean allowsAny(
      KafkaPrincipal principal, InetAddress host, AclOperation operation, ResourceType type);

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

  /** As {@link #allows}, with the reason. */
  default Decision explain(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {
    return new Decision.WithoutRule(allows(principal, host, operation, type, name));
  }

  /**
   * To be told when a client gets an error for want of a right, for the log of refusals; not when
   * something is only left out of a list.
   */
  default void refused(
      KafkaPrincipal principal,
      InetAddress host,
      AclOperation operation,
      ResourceType type,
      String name) {}
}
