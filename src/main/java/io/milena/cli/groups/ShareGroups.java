package io.milena.cli.groups;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/** Looks up share groups, which the consumer group APIs report as not found. */
final class ShareGroups {

  private ShareGroups() {}

  /** Returns the group with this ID if it is a share group. */
  static Optional<ShareGroupDescription> find(Admin admin, String id) {
    return ifFound(admin.describeShareGroups(List.of(id)).describedGroups().get(id), id);
  }

  /** Waits for the description of a group, which is empty if the group has another type. */
  static <D> Optional<D> ifFound(@Nullable KafkaFuture<D> description, String id) {
    try {
      return Optional.of(Failures.await(description, "describe group '" + id + "'"));
    } catch (CliException e) {
      if (e.exitCode() == ExitCode.NOT_FOUND
          || e.getCause() instanceof UnsupportedVersionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Returns the share group with this ID, or fails. */
  static ShareGroupDescription require(Admin admin, String id) {
    return find(admin, id)
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "there is no share group '" + id + "': see 'bin/milena groups list'"));
  }

  /**
   * Returns whether a {@code share.*} setting has been set for a group ID, whose group need not
   * exist. It returns false if the caller may not describe the settings.
   */
  static boolean hasShareSettings(Admin admin, String id) {
    ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, id);
    try {
      return Failures.await(
              admin.describeConfigs(List.of(group)).values().get(group),
              "describe the settings of group '" + id + "'")
          .entries()
          .stream()
          .anyMatch(entry ->
              entry.source() == ConfigSource.DYNAMIC_GROUP_CONFIG
                  && entry.name().startsWith("share."));
    } catch (CliException e) {
      // A broker before Kafka 4.0 has no settings for groups, and rejects the resource type.
      if (e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof InvalidRequestException) {
        return false;
      }
      throw e;
    }
  }

  /** Returns the start offset of each partition for which the group has state. */
  static Map<TopicPartition, OffsetAndMetadata> startOffsets(Admin admin, String id) {
    Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
    Failures.await(
            admin
                .listShareGroupOffsets(Map.of(id, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(id),
            "read the offsets of group '" + id + "'")
        .forEach((partition, info) -> {
          if (info != null) {
            starts.put(partition, new OffsetAndMetadata(info.startOffset()));
          }
        });
    return starts;
  }
}
