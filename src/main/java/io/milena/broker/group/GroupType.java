package io.milena.broker.group;

import java.util.Locale;

/** The type of a group, which determines the protocol that its members use. */
public enum GroupType {
  /** Members use JoinGroup and SyncGroup. A group that only stores offsets is also classic. */
  CLASSIC,
  /** Members use ConsumerGroupHeartbeat (KIP-848). */
  CONSUMER,
  /** Members use ShareGroupHeartbeat (KIP-932). */
  SHARE,
  /** Members use StreamsGroupHeartbeat (KIP-1071). */
  STREAMS;

  /** Returns the name that ListGroups reports. */
  public String protocolName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns whether an existing group without members may change to another type and keep its
   * offsets. As in Kafka, one of the two types must be classic, and neither may be share.
   */
  boolean mayBecome(GroupType other) {
    return this != SHARE && other != SHARE && (this == CLASSIC || other == CLASSIC);
  }
}
