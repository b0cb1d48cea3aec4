package io.milena.network.handler;

import io.milena.common.Principals;
import io.milena.common.notation.Excerpts;
import io.milena.security.Authorizer;
import java.net.InetSocketAddress;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The identity and permissions of the client that sent a request. */
public interface Caller {

  /**
   * Returns the authenticated principal, or {@link KafkaPrincipal#ANONYMOUS} if the listener does
   * not require authentication.
   */
  KafkaPrincipal principal();

  /** Returns the authorizer that decides the caller's permissions. */
  Authorizer authorizer();

  /** Returns the caller's address. */
  InetSocketAddress clientAddress();

  /** Returns whether the caller is a node of this cluster that acts for itself. */
  default boolean isNode() {
    return false;
  }

  /** Returns the name under which the caller uses shared budgets; see {@link Principals#tenant}. */
  default String tenant() {
    return Principals.tenant(principal().getName(), clientAddress().getAddress());
  }

  /**
   * Returns whether the caller may perform an operation, without logging a denial. Use {@link
   * #check} if a denial rejects the request.
   *
   * @param name the resource name; see {@link Authorizer#allows}
   */
  default boolean allows(AclOperation operation, ResourceType type, String name) {
    return authorizer().allows(principal(), clientAddress().getAddress(), operation, type, name);
  }

  /**
   * Returns whether the caller may perform an operation on at least one possible resource of a
   * type.
   */
  default boolean allowsAny(AclOperation operation, ResourceType type) {
    return authorizer().allowsAny(principal(), clientAddress().getAddress(), operation, type);
  }

  /** Returns whether the caller may perform an operation on the cluster. */
  default boolean allowsOnCluster(AclOperation operation) {
    return allows(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  /**
   * Returns NONE if the caller may perform an operation. Otherwise, reports the denial to the
   * authorizer and returns the authorization error for the resource type.
   */
  default Errors check(AclOperation operation, ResourceType type, String name) {
    if (allows(operation, type, name)) {
      return Errors.NONE;
    }
    authorizer().logDenied(principal(), clientAddress().getAddress(), operation, type, name);
    return switch (type) {
      case TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
      case CLUSTER -> Errors.CLUSTER_AUTHORIZATION_FAILED;
      case TRANSACTIONAL_ID -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      case DELEGATION_TOKEN, USER -> Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
      case ANY, UNKNOWN ->
          throw new IllegalArgumentException(
              "Cannot authorize operations on resource type " + type);
    };
  }

  /**
   * Checks a permission that the entire request depends on.
   *
   * @throws org.apache.kafka.common.errors.AuthorizationException if the operation is denied; it is
   *     converted to the API's error response
   */
  default void require(AclOperation operation, ResourceType type, String name) {
    Errors error = check(operation, type, name);
    if (error != Errors.NONE) {
      throw error.exception(
          "%s is not authorized to %s on %s %s"
              .formatted(principal(), operation, type, Excerpts.of(name)));
    }
  }

  /** Calls {@link #require} for the cluster resource. */
  default void requireOnCluster(AclOperation operation) {
    require(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }
}
