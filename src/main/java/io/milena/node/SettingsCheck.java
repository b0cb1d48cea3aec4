package io.milena.node;

import io.milena.common.Clock;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.files.FileBudget;
import io.milena.metadata.config.ConfigDefinitions;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.TierConfigs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.ReplicaCapacity;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.HttpPortSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.StaticConfig;
import io.milena.node.settings.UnknownSettings;
import io.milena.node.settings.component.AuthorizerSettings;
import io.milena.node.settings.component.GroupSettings;
import io.milena.node.settings.component.NetworkSettings;
import io.milena.node.settings.component.PluginSettings;
import io.milena.node.settings.component.ReplicaSettings;
import io.milena.node.settings.component.ScrubbingSettings;
import io.milena.tier.TierSettings;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates a node's configuration before any component starts. */
final class SettingsCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsCheck.class);

  private SettingsCheck() {}

  /**
   * Checks for invalid settings, which the components would otherwise detect later, when there is
   * more to undo.
   *
   * @throws StartupException for the first invalid setting
   */
  static void check(NodeConfig config) {
    long heapBytes = MemoryPlan.ofProcess().heapBytes();
    if (ReplicaCapacity.capacityOf(heapBytes) == 0) {
      throw StartupException.wrongConfiguration(
          "a heap of %d MiB is too small for a node with even one partition: increase it, for example with MILENA_HEAP=64m (java -Xmx64m)"
              .formatted(heapBytes >> 20));
    }
    FileBudget files = FileBudget.ofProcess();
    if (files.isTooLow()) {
      LOG.warn(
          "The file descriptor limit is only {}, which leaves few for connections and logs: raise"
              + " the limit of open files (ulimit -n, LimitNOFILE), preferably to 65536 or more",
          files.limit());
    }
    try {
      ConfigDefinitions.WithoutEffect without = ConfigDefinitions.validateFile(config.kafka());
      without
          .ignored()
          .forEach((reason, names) ->
              LOG.info("Ignoring {}, because {}", String.join(", ", names), reason));
      UnknownSettings.describe(config, without.unknown()).forEach(LOG::warn);
      PluginSettings.check(config);
      if (TierSettings.of(config.akka()).isEmpty()
          && Boolean.parseBoolean(config.kafka(TierConfigs.SYSTEM_ENABLE, "").trim())) {
        throw new ConfigException(
            TierConfigs.SYSTEM_ENABLE
                + " requires a bucket: set milena.tier=s3://BUCKET/PREFIX. The plugins of Kafka and"
                + " their objects cannot be used");
      }
    } catch (ConfigException wrong) {
      throw StartupException.wrongConfiguration(String.valueOf(wrong.getMessage()), wrong);
    }
    NetworkExposure.warning(config).ifPresent(LOG::warn);
    Map<String, String> values =
        EffectiveConfigs.effectiveNodeConfig(MetadataImage.EMPTY, config.kafka());
    var _ = config.controllerListenerToJoin();
    var _ = StaticConfig.cordoned(config);
    var _ = NetworkSettings.of(config, values);
    var _ = GroupSettings.of(values);
    var _ = NodeSettings.cleaner(values);
    var _ = AuthorizerSettings.builtIn(values, Clock.system());
    var _ = ScrubbingSettings.of(config);
    var _ = ReplicaSettings.absentReplicaWait(config);
    var _ =
        ClusterSettings.readBytes(config.akka(), "milena.journal.segment-bytes", Integer.MAX_VALUE);
    var _ = Replication.settings(config);
    var _ = HttpPortSettings.of(config);
    var _ = HttpPortSettings.advertised(config);
  }
}
