package io.milena.broker.configs;

import io.milena.common.budget.HeapBudget;
import io.milena.common.budget.NodeMemory;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.image.MetadataImage;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Limits the growth of group configurations. They need no group, never expire, and are in the
 * metadata of every node and in its snapshots. Their budget therefore applies not only when the
 * heap is nearly full, but as soon as they take a sixteenth of it. This class is thread-safe.
 */
public final class GroupConfigBudget {

  /** The heap of a group or of one of its settings in the metadata, without the text. */
  private static final long ENTRY_BYTES = 200;

  private final HeapBudget budget;

  /** The configurations that were last counted. */
  private Object counted = new Object();

  /** Their heap, and that of the changes that have been admitted since. */
  private long bytes;

  public GroupConfigBudget(NodeMemory memory) {
    long freeBytes = memory.plan().groupConfigBytes();
    budget =
        new HeapBudget(
            "group configurations while they are short of heap", memory, () -> bytes > freeBytes);
  }

  /** Returns whether a tenant may make these changes to a group. */
  @SuppressWarnings("ReferenceEquality") // The map is the same instance until a setting changes.
  synchronized boolean tryAdd(String tenant, MetadataImage image, ConfigChanges changes) {
    long growth = growthBytes(image.overrides(changes.resource()), changes);
    if (growth > 0 && counted != image.configs()) {
      counted = image.configs();
      bytes = 0;
      image.configs().forEach(this::count);
    }
    boolean isAdded = budget.tryAdd(this, tenant, growth);
    bytes += isAdded ? growth : 0;
    return isAdded;
  }

  private void count(ConfigResource resource, Map<String, String> settings) {
    if (resource.type() == ConfigResource.Type.GROUP) {
      bytes += entryBytes(resource.name());
      settings.values().forEach(value -> bytes += entryBytes(value));
    }
  }

  private static long growthBytes(Map<String, String> settings, ConfigChanges changes) {
    long growth = 0;
    for (ConfigChange change : changes.changes()) {
      long added = change.value().map(GroupConfigBudget::entryBytes).orElse(0L);
      String previous = settings.get(change.name());
      growth +=
          switch (change.operation()) {
            case SET -> previous == null ? added : Math.max(0, added - entryBytes(previous));
            case APPEND -> added;
            case DELETE, SUBTRACT -> 0;
          };
    }
    return growth > 0 && settings.isEmpty()
        ? growth + entryBytes(changes.resource().name())
        : growth;
  }

  private static long entryBytes(String text) {
    return ENTRY_BYTES + 2L * text.length();
  }
}
