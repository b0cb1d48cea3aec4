package io.milena.broker.group.assignor;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.protocol.types.Struct;

/**
 * Decodes the subscriptions and assignments of classic consumers in linear time. {@link
 * ConsumerProtocol} returns the same results, but takes cubic time if a topic is repeated.
 */
public final class EmbeddedProtocol {

  private static final int NO_GENERATION = -1;

  private EmbeddedProtocol() {}

  /**
   * Decodes the metadata of a member.
   *
   * @throws SchemaException if the bytes are malformed
   */
  public static Subscription deserializeSubscription(ByteBuffer bytes) {
    Struct fields = read(ConsumerProtocolSubscription.SCHEMAS, bytes);
    return new Subscription(
        list(fields, "topics", String.class),
        (ByteBuffer) fields.get("user_data"),
        fields.hasField("owned_partitions") ? partitions(fields, "owned_partitions") : List.of(),
        fields.hasField("generation_id") ? (Integer) fields.get("generation_id") : NO_GENERATION,
        Optional.ofNullable(fields.hasField("rack_id") ? (String) fields.get("rack_id") : null)
            .filter(rack -> !rack.isEmpty()));
  }

  /**
   * Decodes the assignment that a group leader wrote for a member.
   *
   * @throws SchemaException if the bytes are malformed
   */
  public static Assignment deserializeAssignment(ByteBuffer bytes) {
    Struct fields = read(ConsumerProtocolAssignment.SCHEMAS, bytes);
    return new Assignment(
        partitions(fields, "assigned_partitions"), (ByteBuffer) fields.get("user_data"));
  }

  private static Struct read(Schema[] versions, ByteBuffer bytes) {
    short version = ConsumerProtocol.deserializeVersion(bytes);
    if (version < 0) {
      throw new SchemaException("The consumer protocol has no version " + version);
    }
    // A newer version only appends fields.
    return versions[Math.min(version, versions.length - 1)].read(bytes);
  }

  private static List<TopicPartition> partitions(Struct fields, String name) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (Struct topic : list(fields, name, Struct.class)) {
      for (int index : list(topic, "partitions", Integer.class)) {
        partitions.add(new TopicPartition((String) topic.get("topic"), index));
      }
    }
    return partitions;
  }

  private static <T> List<T> list(Struct fields, String name, Class<T> type) {
    List<T> entries = new ArrayList<>();
    for (Object entry : (Object[]) fields.get(name)) {
      entries.add(type.cast(entry));
    }
    return entries;
  }
}
