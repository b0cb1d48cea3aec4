package io.milena.broker.configs;

import io.milena.broker.NodeIdentity;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/**
 * Applies Kafka's rules for broker settings that depend on the node which receives the change.
 *
 * @param next checks the changes that these rules accept
 */
public record NodeConfigCheck(MetadataService metadata, NodeIdentity node, ConfigCheck next)
    implements ConfigCheck {

  private static final String CLEANER_THREADS = "log.cleaner.threads";
  private static final String CLEANER_BUFFER = "log.cleaner.dedupe.buffer.size";
  private static final long MIB = 1 << 20;

  @Override
  public CompletionStage<Optional<String>> rejectionReason(ConfigChanges changes) {
    if (changes.resource().type() != ConfigResource.Type.BROKER) {
      return next.rejectionReason(changes);
    }
    Map<String, String> values = new HashMap<>();
    for (ConfigChange change : changes.changes()) {
      if (change.operation() == ConfigChange.Operation.SET
          || change.operation() == ConfigChange.Operation.APPEND) {
        change.value().ifPresent(value -> values.put(change.name(), value));
      }
    }
    if (node.isControllerOnly() && cordonsMore(changes.resource(), values)) {
      return CompletableFuture.failedStage(
          new InvalidConfigurationException(
              "A controller can only uncordon log directories. Send this request to the broker."));
    }
    if (!node.isControllerOnly() && isCleanerBufferTooSmall(values)) {
      return CompletableFuture.completedStage(
          Optional.of(
              "%s must be greater than 1 MiB for each of the %s."
                  .formatted(CLEANER_BUFFER, CLEANER_THREADS)));
    }
    return next.rejectionReason(changes);
  }

  private boolean cordonsMore(ConfigResource broker, Map<String, String> values) {
    var present = CordonedDirs.parse(metadata.image().overrides(broker).get(CordonedDirs.CONFIG));
    return !CordonedDirs.parse(values.get(CordonedDirs.CONFIG)).entries().stream()
        .allMatch(present::contains);
  }

  private boolean isCleanerBufferTooSmall(Map<String, String> values) {
    try {
      return (values.containsKey(CLEANER_THREADS) || values.containsKey(CLEANER_BUFFER))
          && number(values, CLEANER_BUFFER) / Math.max(1, number(values, CLEANER_THREADS)) <= MIB;
    } catch (NumberFormatException _) {
      return false; // The metadata quorum rejects the value with a better message.
    }
  }

  private long number(Map<String, String> values, String name) {
    return Long.parseLong(values.getOrDefault(name, node.config(metadata.image(), name)).strip());
  }
}
