package io.milena.share.relay;

import io.milena.share.SharePartitionKey;
import java.util.Comparator;
import org.apache.kafka.common.Uuid;

/** A topic as it is consumed by one share group. */
public record GroupTopic(String groupId, Uuid topicId) implements Comparable<GroupTopic> {
  private static final Comparator<GroupTopic> ORDER =
      Comparator.comparing(GroupTopic::groupId).thenComparing(GroupTopic::topicId);

  /** Returns the queue that a share-partition belongs to. */
  public static GroupTopic of(SharePartitionKey key) {
    return new GroupTopic(key.groupId(), key.topicId());
  }

  /** Returns one of the queue's share-partitions. */
  public SharePartitionKey partition(int index) {
    return new SharePartitionKey(groupId, topicId, index);
  }

  @Override
  public int compareTo(GroupTopic other) {
    return ORDER.compare(this, other);
  }
}
