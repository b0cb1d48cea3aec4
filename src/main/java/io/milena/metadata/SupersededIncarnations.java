package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.pcollections.HashTreePMap;

/**
 * Remembers the last incarnations of each node. The registration of a process that has died can
 * arrive after that of its successor. It would look like a node that starts on an old copy of its
 * files, so a healthy node would be fenced and its replicas distrusted.
 */
final class SupersededIncarnations {
  private static final String SETTING = "milena.superseded-incarnations";
  private static final int REMEMBERED_MAX = 8;

  private SupersededIncarnations() {}

  /** Rejects the registration of an incarnation whose successor has already registered. */
  static void check(MetadataImage image, MetadataCommand.RegisterNode command) {
    if (of(image, command.nodeId()).anyMatch(command.incarnation().toString()::equals)) {
      throw new Rejection(
          Errors.STALE_BROKER_EPOCH,
          "A later process has already registered as node " + command.nodeId());
    }
  }

  /** Returns the settings to store for a registration, which include its predecessors. */
  static Map<String, String> addTo(
      Map<String, String> settings, MetadataImage image, MetadataCommand.RegisterNode command) {
    MetadataCommand.RegistrationHistory history = command.history();
    if (history == null) {
      return settings;
    }
    Stream<Uuid> predecessors =
        Stream.concat(
            history.attempts().reversed().stream(),
            Stream.ofNullable(image.members().get(command.nodeId())).map(NodeImage::incarnation));
    String superseded =
        Stream.concat(predecessors.map(Uuid::toString), of(image, command.nodeId()))
            .filter(each -> !each.equals(command.incarnation().toString()))
            .distinct()
            .limit(REMEMBERED_MAX)
            .collect(Collectors.joining(","));
    return superseded.isEmpty() ? settings : HashTreePMap.from(settings).plus(SETTING, superseded);
  }

  private static Stream<String> of(MetadataImage image, int nodeId) {
    return Stream.ofNullable(RegisteredSettings.of(image, nodeId).get(SETTING))
        .flatMap(list -> Stream.of(list.split(",")));
  }
}
