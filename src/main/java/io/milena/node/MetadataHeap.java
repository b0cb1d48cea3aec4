package io.milena.node;

import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.command.MetadataService.MetadataListener;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.ReplicaCapacity;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;

/** Counts the heap of a node's replicas and of the metadata. It is confined to the image thread. */
final class MetadataHeap implements MetadataListener {

  /** The heap of a resource or of one of its settings, without the text. */
  private static final long SETTING_BYTES = 200;

  private final int nodeId;
  private final StateAccount partitions;
  private final StateAccount settings;
  private MetadataImage counted = MetadataImage.EMPTY;

  MetadataHeap(int nodeId, NodeMemory memory) {
    this.nodeId = nodeId;
    this.partitions = memory.openState("partitions");
    this.settings = memory.openState("configurations");
  }

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    // Release 0.4.0 admitted more replicas, which must leave room to load the coordinators.
    partitions.set(
        Math.min(
            new ReplicaCapacity(image).heapBytes(nodeId),
            partitions.memory().plan().admittedStateBytes()));
    for (ConfigResource resource : delta.configs()) {
      settings.add(bytesOf(image, resource) - bytesOf(counted, resource));
    }
    counted = image;
  }

  private static long bytesOf(MetadataImage image, ConfigResource resource) {
    Map<String, String> overrides = image.overrides(resource);
    long bytes = overrides.isEmpty() ? 0 : SETTING_BYTES + resource.name().length();
    for (String value : overrides.values()) {
      bytes += SETTING_BYTES + value.length();
    }
    return bytes;
  }
}
