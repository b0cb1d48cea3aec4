package io.milena.api.share.jobs;

import io.milena.broker.group.share.SharePartitionKey;
import org.apache.kafka.common.Uuid;

/** A topic as it is consumed by one share group. */
public record QueueId(String groupId, Uuid topicId) {

  /** Returns the queue that a share-partition belongs to. */
  public static QueueId of(SharePartitionKey key) {
    return new QueueId(key.groupId(), key.topicId());
  }

  /** Returns one of the queue's share-partitions. */
  public SharePartitionKey partition(int index) {
    return new SharePartitionKey(groupId, topicId, index);
  }
}
