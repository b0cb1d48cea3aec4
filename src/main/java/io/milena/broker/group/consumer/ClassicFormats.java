package io.milena.broker.group.consumer;

import io.milena.broker.group.assignor.EmbeddedProtocol;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Converts to and from the classic protocol, which identifies topics by name. */
final class ClassicFormats {

  private ClassicFormats() {}

  /** Returns the partitions whose topics exist. */
  static Set<PartitionId> toIds(Collection<TopicPartition> partitions, MetadataImage image) {
    Set<PartitionId> ids = new HashSet<>();
    for (TopicPartition partition : partitions) {
      TopicImage topic = image.topic(partition.topic());
      if (topic != null && topic.has(partition.partition())) {
        ids.add(new PartitionId(topic.id(), partition.partition()));
      }
    }
    return ids;
  }

  /** Returns the partitions whose topics exist. */
  static List<TopicPartition> toNames(Set<PartitionId> partitions, MetadataImage image) {
    List<TopicPartition> named = new ArrayList<>(partitions.size());
    PartitionId.byTopic(partitions)
        .forEach((topicId, indexes) -> {
          TopicImage topic = image.topic(topicId);
          if (topic != null) {
            indexes.forEach(index -> named.add(new TopicPartition(topic.name(), index)));
          }
        });
    return named;
  }

  /**
   * Serializes an assignment in the version of the member's subscription.
   *
   * @param classic the member's protocols, or null if it uses the consumer protocol
   */
  static byte[] serialize(
      Set<PartitionId> partitions, MemberMetadata.@Nullable Classic classic, MetadataImage image) {
    short version =
        classic == null
            ? 0
            : ConsumerProtocol.deserializeVersion(
                classic.protocols().getFirst().getValue().duplicate());
    return Utils.toArray(
        ConsumerProtocol.serializeAssignment(new Assignment(toNames(partitions, image)), version));
  }

  /** Returns the subscription for the member's preferred protocol, or null if it is malformed. */
  static @Nullable Subscription subscription(MemberMetadata.Classic classic) {
    try {
      return classic.protocols().isEmpty()
          ? null
          : EmbeddedProtocol.deserializeSubscription(
              classic.protocols().getFirst().getValue().duplicate());
    } catch (SchemaException _) {
      return null;
    }
  }

  /** Returns the assignment that a group leader wrote, or null if it is malformed. */
  static @Nullable Assignment assignment(byte[] bytes) {
    try {
      return bytes.length == 0
          ? new Assignment(List.of())
          : EmbeddedProtocol.deserializeAssignment(ByteBuffer.wrap(bytes));
    } catch (SchemaException _) {
      return null;
    }
  }
}
