package io.milena.broker.group.consumer;

import io.milena.broker.group.heartbeat.TopicsHash;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.TopicsImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** The existing topics that a group subscribes to. They are looked up only after a change. */
final class SubscribedTopics {

  private final StoredState state;
  private @Nullable TopicsImage image;
  private long subscriptionChanges;
  private Map<String, Uuid> ids = Map.of();
  private SortedMap<Uuid, Integer> partitionCounts = new TreeMap<>();
  private long hash;

  SubscribedTopics(StoredState state) {
    this.state = state;
  }

  /**
   * Returns whether neither the subscriptions nor the topics have changed since the last update.
   */
  @SuppressWarnings("ReferenceEquality") // Images are immutable and share their unchanged parts.
  boolean isCurrent(MetadataImage metadata) {
    return image == metadata.topics() && subscriptionChanges == state.subscriptionChanges();
  }

  /** Catches up with the subscriptions and the cluster metadata. */
  void update(MetadataImage metadata) {
    if (isCurrent(metadata)) {
      return;
    }
    image = metadata.topics();
    subscriptionChanges = state.subscriptionChanges();
    ids = new HashMap<>();
    partitionCounts = new TreeMap<>();
    for (String name : state.subscribedTopics()) {
      TopicImage topic = metadata.topic(name);
      if (topic != null) {
        ids.put(name, topic.id());
        partitionCounts.put(topic.id(), topic.partitions().size());
      }
    }
    hash = TopicsHash.of(partitionCounts);
  }

  /** Returns a hash of {@link #partitionCounts}, which is 0 if there are no topics. */
  long hash() {
    return hash;
  }

  /** Returns the number of partitions by topic ID. Later updates do not change this instance. */
  SortedMap<Uuid, Integer> partitionCounts() {
    return partitionCounts;
  }

  /** Returns the IDs of the topics that a member subscribes to by name or by pattern. */
  Set<Uuid> of(MemberMetadata member) {
    return Stream.concat(member.topics().stream(), state.topicsMatching(member.regex()).stream())
        .flatMap(name -> Stream.ofNullable(ids.get(name)))
        .collect(Collectors.toSet());
  }
}
