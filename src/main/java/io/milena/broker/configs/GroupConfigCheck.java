package io.milena.broker.configs;

import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_CONFIGURED_BY;
import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_COPY_RECORD;
import static io.milena.metadata.config.GroupConfigDefinitions.DLQ_TOPIC;
import static io.milena.metadata.config.GroupConfigDefinitions.SHARE_FILTER;

import io.milena.common.notation.InputException;
import io.milena.common.notation.RoutingFilter;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.resource.ResourceType;

/** Checks the aspects of a group's configuration that the metadata quorum cannot check. */
final class GroupConfigCheck {

  private GroupConfigCheck() {}

  /** Returns the error with which the changes to a group must be rejected, if any. */
  static ApiError check(Caller caller, MetadataImage image, ConfigChanges changes) {
    if (changes.changes().stream().anyMatch(change -> change.name().equals(DLQ_CONFIGURED_BY))) {
      return new ApiError(
          Errors.INVALID_CONFIG,
          "The node maintains " + DLQ_CONFIGURED_BY + ". Remove it from the request.");
    }
    try {
      RoutingFilter.parse(valueAfter(image, changes, SHARE_FILTER));
    } catch (InputException invalid) {
      return new ApiError(
          Errors.INVALID_CONFIG, "Invalid " + SHARE_FILTER + ": " + invalid.getMessage());
    }
    String topic = valueAfter(image, changes, DLQ_TOPIC);
    if (setsDeadLetters(changes)
        && GroupConfigDefinitions.namesTopic(topic)
        && caller.check(AclOperation.WRITE, ResourceType.TOPIC, topic) != Errors.NONE) {
      return new ApiError(
          Errors.TOPIC_AUTHORIZATION_FAILED,
          "%s needs the WRITE permission on topic %s to configure it as a dead-letter topic."
              .formatted(caller.principal(), topic));
    }
    return ApiError.NONE;
  }

  /** Adds the caller's identity to changes that set a group's dead-letter configuration. */
  static ConfigChanges withIdentity(Caller caller, ConfigChanges changes) {
    if (changes.resource().type() != ConfigResource.Type.GROUP || !setsDeadLetters(changes)) {
      return changes;
    }
    List<ConfigChange> all = new ArrayList<>(changes.changes());
    all.add(
        new ConfigChange(
            DLQ_CONFIGURED_BY,
            ConfigChange.Operation.SET,
            Optional.of(DeadLetterPermissions.identityOf(caller))));
    return new ConfigChanges(changes.resource(), all, changes.replaceAll());
  }

  private static boolean setsDeadLetters(ConfigChanges changes) {
    return changes.changes().stream()
        .filter(change -> change.operation() == ConfigChange.Operation.SET)
        .anyMatch(
            change -> change.name().equals(DLQ_TOPIC) || change.name().equals(DLQ_COPY_RECORD));
  }

  /** Returns the override that a string configuration has after the changes, or an empty string. */
  private static String valueAfter(MetadataImage image, ConfigChanges changes, String name) {
    for (ConfigChange change : changes.changes()) {
      if (change.name().equals(name)) {
        return change.operation() == ConfigChange.Operation.SET
            ? change.value().orElse("").trim()
            : "";
      }
    }
    return changes.replaceAll()
        ? ""
        : image.overrides(changes.resource()).getOrDefault(name, "").trim();
  }
}
