package io.milena.metadata.image;

import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.Uuid;

/**
 * The state of a topic that a {@link Link} copies, or has copied until its promotion.
 *
 * @param link the name of the link, or empty if that was deleted after the promotion
 * @param sourceTopicId the ID of the topic in the source, or zero if the source has no topic IDs
 * @param reason why the copy has stopped, or empty
 * @param sinceMs when the copy started or, afterwards, when the topic was promoted
 * @param generation how often two Milena clusters have exchanged their roles for this topic
 * @param switchOffsets for each partition, the offset at which the writes switched from one cluster
 *     to the other; empty until that is known
 * @param foreignProducerIds the ascending IDs of the source's producers that a producer of this
 *     cluster may also have. The log would discard its batches as duplicates, so they are rejected.
 */
public record Mirror(
    String link,
    Uuid sourceTopicId,
    State state,
    String reason,
    long sinceMs,
    int generation,
    List<Long> switchOffsets,
    List<Long> foreignProducerIds) {

  /** The states, which are stored by name. docs/internals/cluster-link.md shows the transitions. */
  public enum State {
    /** Records are copied from the source. */
    MIRRORING,
    /** An operator has suspended the copy. */
    PAUSED,
    /** The mirror cannot stay identical to the source. */
    STOPPED,
    /** The last records are copied, and writes to the source may be blocked. */
    PROMOTING,
    /** Nothing is copied anymore, and the open transactions are aborted. */
    FAILING_OVER,
    /** The topic accepts writes. */
    PROMOTED,
    /** The topic accepts writes, and its committed records are written back to the source. */
    RETURNING,
    /** Producers are rejected, and the last records are written back. */
    FINISHING,
    /** The applications have returned to the source. */
    RETURNED,
    /** A former source removes the records from the switch offsets on, to become a mirror. */
    TRUNCATING;

    /** Returns whether records are copied from the source. */
    public boolean fetches() {
      return this == MIRRORING || this == PROMOTING;
    }

    /** Returns whether records are copied from the source, or will be if the link is resumed. */
    public boolean followsSource() {
      return fetches() || this == PAUSED || this == STOPPED;
    }

    /** Returns whether records are written back to the source. */
    public boolean returns() {
      return this == RETURNING || this == FINISHING;
    }

    /** Returns whether producers may write to the topic. */
    public boolean acceptsWrites() {
      return this == PROMOTED || this == RETURNING;
    }

    /** Returns the name that operators see. */
    public String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  public Mirror {
    switchOffsets = List.copyOf(switchOffsets);
    foreignProducerIds = List.copyOf(foreignProducerIds);
  }

  /** Returns a mirror whose copy starts now. */
  public static Mirror starting(String link, Uuid sourceTopicId, long nowMs, int generation) {
    return new Mirror(
        link, sourceTopicId, State.MIRRORING, "", nowMs, generation, List.of(), List.of());
  }

  /** Returns a copy in another state, without a reason. */
  public Mirror in(State next) {
    return in(next, "");
  }

  /** Returns a copy in another state. */
  public Mirror in(State next, String newReason) {
    return new Mirror(
        link,
        sourceTopicId,
        next,
        newReason,
        sinceMs,
        generation,
        switchOffsets,
        foreignProducerIds);
  }

  /** Returns a copy with other switch offsets. */
  public Mirror switchedAt(List<Long> offsets) {
    return new Mirror(
        link, sourceTopicId, state, reason, sinceMs, generation, offsets, foreignProducerIds);
  }

  /** Returns a copy that accepts writes, except from some producer IDs. */
  public Mirror promoted(long nowMs, List<Long> producerIds) {
    return new Mirror(
        link, sourceTopicId, State.PROMOTED, "", nowMs, generation, switchOffsets, producerIds);
  }

  /** Returns a copy that belongs to no link. */
  public Mirror unlinked() {
    return new Mirror(
        "", sourceTopicId, state, "", sinceMs, generation, List.of(), foreignProducerIds);
  }

  /**
   * Returns the switch offset of a partition, which is 0 for one that was added afterwards, and
   * {@code Long.MAX_VALUE} if the writes have not switched.
   */
  public long switchOffset(int partition) {
    if (switchOffsets.isEmpty()) {
      return Long.MAX_VALUE;
    }
    return partition < switchOffsets.size() ? switchOffsets.get(partition) : 0;
  }

  /** Explains to a client why it cannot change the topic. */
  public String whyReadOnly(String topic) {
    return state == State.FINISHING || state == State.RETURNED
        ? "the topic %s has moved back to the source of the link '%s': write to that cluster"
            .formatted(topic, link)
        : "the topic %s is a read-only mirror: write to the source cluster, or run 'bin/milena link promote %s'"
            .formatted(topic, link);
  }
}
