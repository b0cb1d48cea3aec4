package io.milena.metadata.config.group;

/** The directions in which a group with members may change between the consumer protocols. */
public enum MigrationPolicy {
  BIDIRECTIONAL,
  UPGRADE,
  DOWNGRADE,
  DISABLED;

  /** Returns whether a classic group may become a consumer group (KIP-848). */
  public boolean allowsUpgrade() {
    return this == BIDIRECTIONAL || this == UPGRADE;
  }

  /** Returns whether a consumer group may become a classic group. */
  public boolean allowsDowngrade() {
    return this == BIDIRECTIONAL || this == DOWNGRADE;
  }
}
