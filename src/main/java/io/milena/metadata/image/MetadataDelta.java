package io.milena.metadata.image;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.pcollections.TreePSet;

/**
 * The keys that changed between two images. The values must be looked up in the images.
 *
 * @param topics the IDs of topics that were created or deleted, or whose partitions were added or
 *     moved
 * @param replicaSets the IDs of replica sets that were created, changed or removed
 * @param nodes the IDs of nodes whose registration changed
 * @param configs the resources whose overrides changed, and the topics whose {@link Mirror} changed
 */
public record MetadataDelta(
    Set<Uuid> topics, Set<Integer> replicaSets, Set<Integer> nodes, Set<ConfigResource> configs) {

  public MetadataDelta {
    topics = copy(topics);
    replicaSets = copy(replicaSets);
    nodes = copy(nodes);
    configs = TreePSet.from(MetadataImage.RESOURCE_ORDER, configs);
  }

  /** The order of {@link Set#copyOf} differs between JVMs, which breaks simulation replay. */
  private static <T> Set<T> copy(Set<T> keys) {
    return keys.isEmpty() ? Set.of() : Collections.unmodifiableSet(new LinkedHashSet<>(keys));
  }
}
