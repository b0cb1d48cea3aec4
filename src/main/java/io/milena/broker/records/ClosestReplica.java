package io.milena.broker.records;

import io.milena.broker.PartitionDescription;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Selects a consumer's preferred read replica if {@code replica.selector.class} enables it
 * (KIP-392). If the leader is in another rack, an in-sync replica in the consumer's rack is
 * preferred.
 */
public final class ClosestReplica {

  /**
   * The class name of the rack-aware selector. With any other value, consumers fetch from the
   * leader.
   */
  public static final String RACK_AWARE =
      "org.apache.kafka.common.replica.RackAwareReplicaSelector";

  private final boolean isRackAware;

  /**
   * Creates a selector.
   *
   * @param selectorClass the node's {@code replica.selector.class}, or null if it is not set
   */
  public ClosestReplica(@Nullable String selectorClass) {
    this.isRackAware = RACK_AWARE.equals(selectorClass);
  }

  /**
   * Returns the preferred read replica, or empty if the consumer should fetch from the leader.
   *
   * @param rack the consumer's rack, or an empty string if it sent none
   * @param listener the listener that the consumer connected to, which the replica must also have
   */
  OptionalInt choose(MetadataImage image, ReplicaSetImage set, String rack, String listener) {
    if (!isRackAware || rack.isEmpty() || isIn(rack, image.nodes().get(set.leader()))) {
      return OptionalInt.empty();
    }
    return set.replicas().stream()
        .filter(set.isr()::contains)
        .map(image.nodes()::get)
        .filter(Objects::nonNull)
        .filter(node -> isIn(rack, node) && !node.controlledShutdown())
        .filter(node -> PartitionDescription.endpoint(node, listener) != null)
        .mapToInt(NodeImage::id)
        .findFirst();
  }

  private static boolean isIn(String rack, @Nullable NodeImage node) {
    return node != null && node.rack().filter(rack::equals).isPresent();
  }
}
