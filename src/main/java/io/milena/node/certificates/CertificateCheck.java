package io.milena.node.certificates;

import io.milena.broker.configs.ConfigCheck;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataReplay;
import io.milena.node.settings.NodeSecurity;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Rejects dynamic configuration changes that would leave a listener of this node unable to load its
 * certificates (KIP-226). Clients send per-node changes to that node, which is the only one that
 * has the files.
 *
 * @param staticConfig this node's static configuration under Kafka's names, including {@code
 *     node.id}
 * @param io the executor that reads the files
 */
public record CertificateCheck(
    NodeSecurity security, MetadataService metadata, Map<String, String> staticConfig, Executor io)
    implements ConfigCheck {

  @Override
  public CompletionStage<Optional<String>> rejectionReason(ConfigChanges changes) {
    ConfigResource resource = changes.resource();
    if (resource.type() != ConfigResource.Type.BROKER
        || !resource.name().equals(staticConfig.get("node.id"))) {
      return NONE.rejectionReason(changes);
    }
    MetadataImage image = metadata.image();
    Map<String, Optional<String>> difference = differenceOfTls(image, changes);
    if (difference.isEmpty()) {
      return NONE.rejectionReason(changes);
    }
    MetadataImage after =
        MetadataReplay.replay(image, new MetadataRecord.ConfigsChanged(resource, difference));
    return CompletableFuture.supplyAsync(
        () -> security.validate(EffectiveConfigs.explicitNodeConfig(after, staticConfig)), io);
  }

  /** Returns the new value of each changed TLS setting, or empty for one that is removed. */
  private static Map<String, Optional<String>> differenceOfTls(
      MetadataImage image, ConfigChanges changes) {
    Map<String, Optional<String>> difference = new HashMap<>();
    if (changes.replaceAll()) {
      image
          .overrides(changes.resource())
          .keySet()
          .forEach(name -> difference.put(name, Optional.empty()));
    }
    for (ConfigChange change : changes.changes()) {
      switch (change.operation()) {
        case SET -> difference.put(change.name(), change.value());
        case DELETE -> difference.put(change.name(), Optional.empty());
        case APPEND, SUBTRACT -> {
          // No list-valued setting refers to a certificate.
        }
      }
    }
    difference.keySet().removeIf(name -> !name.contains("ssl."));
    return difference;
  }
}
