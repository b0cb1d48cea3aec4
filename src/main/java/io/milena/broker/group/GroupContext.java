package io.milena.broker.group;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/**
 * The services that a {@link Group} provides to its {@link GroupProtocol}.
 *
 * <p>A protocol changes its durable state with {@link #write} and {@link #delete}. These replay the
 * record immediately, so that the next request builds on it without waiting for the log. The
 * records of one request or timer are appended atomically, and {@link #reply} holds a response
 * until everything written so far is replicated. If an append fails, the protocol is replaced by
 * one that is loaded from the records in the log.
 */
public interface GroupContext {

  /** Receives the outcome of a write. */
  @FunctionalInterface
  interface Completion {
    /**
     * @param error NONE if the records are replicated, and otherwise the log's error
     */
    void completed(Errors error, Moment now, Effects out);
  }

  String groupId();

  /** Returns whether the group has any records, offsets or members. */
  boolean exists();

  /** Returns the coordinator's settings. */
  GroupConfig coordinatorConfig();

  /** Returns the group's current configuration. */
  EffectiveGroupConfig config();

  /**
   * Returns the latest cluster metadata. To detect a change of any topic, compare {@link
   * MetadataImage#topics} by identity with the value from an earlier request.
   */
  MetadataImage metadata();

  /** Returns an immutable map of the committed offsets by topic and partition. */
  Map<String, ? extends Map<Integer, CommittedOffset>> offsets();

  /** Returns the serialized size of the group's membership records, which bounds its memory. */
  long storedBytes();

  /** Writes a record and passes it to {@link GroupProtocol#replay}. */
  void write(RecordKey key, RecordValue value);

  /** Writes and replays a tombstone, unless the key has no record. */
  void delete(RecordKey key);

  /** Commits an offset atomically with the other records of this request. */
  void writeOffset(TopicPartition partition, CommittedOffset offset);

  /**
   * Sends a response once all records written so far are replicated, or the request's error
   * response if that fails.
   */
  <R extends Message> void reply(long requestId, GroupRequest<R> request, R response);

  /** Calls the completion once all records written so far are replicated, or that has failed. */
  void afterWrites(Completion completion);

  /**
   * Appends a record without replaying it or rolling anything back. The classic protocol uses this,
   * because its live state is ahead of its stored generation by design. A protocol must not combine
   * this method with {@link #write}.
   */
  void writeSnapshot(RecordKey key, RecordValue value, Completion completion, Effects out);

  /**
   * Changes the group's type by replacing all its membership records. The current protocol is
   * stopped and must not be used afterwards; a new one is loaded from the given records.
   */
  void convert(GroupType type, Map<RecordKey, RecordValue> records, Moment now, Effects out);

  /** Logs the start of a rebalance. */
  void logRebalance(String cause);

  /** Returns the error message for a request that expects another type of group. */
  String wrongTypeMessage(GroupType expected);
}
