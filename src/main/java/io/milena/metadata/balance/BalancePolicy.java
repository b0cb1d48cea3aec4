package io.milena.metadata.balance;

import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.MetadataImage;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * The settings of replica balancing.
 *
 * @param isAutomatic whether replicas move to a new node and off a filling disk without a request
 * @param bytesPerSecond the throttle of each node, in each direction
 * @param diskMaxPercent the disk usage above which replicas move off a node
 * @param nodeDownMs how long a node may be down before its replicas are rebuilt; -1 for no limit
 */
public record BalancePolicy(
    boolean isAutomatic, long bytesPerSecond, int diskMaxPercent, long nodeDownMs) {

  public static final String AUTOMATIC = "auto.replica.rebalance.enable";
  public static final String THROTTLE = "replica.rebalance.throttled.rate";
  public static final String DISK_MAX = "replica.rebalance.disk.max.percentage";
  public static final String NODE_DOWN = "replica.rebalance.node.down.ms";

  /** Reads the effective settings of the node with the given static configuration. */
  public static BalancePolicy of(MetadataImage image, Map<String, String> nodeConfig) {
    UnaryOperator<String> value =
        name ->
            Objects.requireNonNull(EffectiveConfigs.effectiveNodeValue(image, nodeConfig, name))
                .strip();
    return new BalancePolicy(
        Boolean.parseBoolean(value.apply(AUTOMATIC)),
        Long.parseLong(value.apply(THROTTLE)),
        Integer.parseInt(value.apply(DISK_MAX)),
        Long.parseLong(value.apply(NODE_DOWN)));
  }

  /** Returns whether the replicas of a node that has been down for this long are rebuilt. */
  public boolean isGivenUp(long downMs) {
    return nodeDownMs >= 0 && downMs >= nodeDownMs;
  }
}
