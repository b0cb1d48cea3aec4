package io.milena.broker.configs;

import io.milena.network.handler.RequestContext;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Authorizes access to configurations. Topic and group configurations use the ACLs of that
 * resource, and all others use the cluster's.
 */
final class ConfigPermissions {

  private ConfigPermissions() {}

  /**
   * Returns NONE if the client may perform the operation. Unknown resource types are not checked.
   */
  static Errors check(
      RequestContext context, AclOperation operation, ConfigResource.Type type, String name) {
    return switch (type) {
      case TOPIC -> context.check(operation, ResourceType.TOPIC, name);
      case GROUP -> context.check(operation, ResourceType.GROUP, name);
      case BROKER, BROKER_LOGGER, CLIENT_METRICS ->
          context.check(operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
      case UNKNOWN -> Errors.NONE;
    };
  }
}
