package io.milena.broker.transaction;

import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * The tagged field (KIP-482) that marks a {@linkplain Transaction durable transaction} in the
 * AddPartitionsToTxn responses and WriteTxnMarkers requests that nodes exchange. The field has no
 * content.
 */
public final class DurabilityTag {

  /** Kafka numbers its own tagged fields from 0, so this tag does not collide with them. */
  private static final int TAG = 10_000;

  private DurabilityTag() {}

  /** Adds the field to a message, and returns the same message. */
  public static <M extends Message> M set(M message) {
    message.unknownTaggedFields().add(new RawTaggedField(TAG, new byte[0]));
    return message;
  }

  /** Returns whether a message has the field. */
  public static boolean isSet(Message message) {
    return message.unknownTaggedFields().stream().anyMatch(field -> field.tag() == TAG);
  }
}
