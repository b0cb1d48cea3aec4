package io.milena.replication.session;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.jspecify.annotations.Nullable;

/** The partitions of one session, indexed by the handles that the follower chose. */
final class ServedPartitions {

  private final ArrayList<@Nullable ServedPartition> byHandle = new ArrayList<>();

  List<ServedPartition> all() {
    return byHandle.stream().filter(Objects::nonNull).toList();
  }

  ServedPartition get(int handle) {
    ServedPartition partition = handle < byHandle.size() ? byHandle.get(handle) : null;
    if (partition == null) {
      throw new InvalidRequestException("unknown handle " + handle);
    }
    return partition;
  }

  void add(ServedPartition added) {
    int handle = added.handle;
    // Handles must be dense, or a tiny frame could force a large allocation.
    if (handle > byHandle.size()) {
      throw new InvalidRequestException(
          "handle " + handle + " was added, but the next free handle is " + byHandle.size());
    }
    if (handle == byHandle.size()) {
      byHandle.add(added);
    } else if (byHandle.get(handle) == null) {
      byHandle.set(handle, added);
    } else {
      throw new InvalidRequestException("handle " + handle + " was added a second time");
    }
  }

  ServedPartition remove(int handle) {
    ServedPartition removed = get(handle);
    byHandle.set(handle, null);
    return removed;
  }

  void clear() {
    byHandle.clear();
  }
}
