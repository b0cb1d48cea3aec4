package io.milena.share.relay;

import io.milena.share.SharePartitionKey;
import org.apache.kafka.common.Uuid;

/** A topic as it is consumed by one share group. */
public record GroupTopic(String groupId, Uuid topicId) {

  /** Returns the queue that a share-partition belongs to. */
  public static GroupTopic of(SharePartitionKey key) {
    return new GroupTopic(key.groupId(), key.topicId());
  }

  /** Returns one of the queue's share-partitions. */
  public SharePartitionKey partition(int index) {
    return new SharePartitionKey(groupId, topicId, index);
  }
}
