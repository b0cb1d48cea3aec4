package io.milena.share.state;

/** The stored state of a record in a share-partition. Locks are not stored. */
public enum DeliveryState {
  /** The record can be delivered once it is due. */
  AVAILABLE(0),
  /** A consumer has accepted the record. */
  ACKNOWLEDGED(2),
  /** The record is waiting to be written to the dead-letter topic. */
  ARCHIVING(3),
  /** The record will not be delivered again. */
  ARCHIVED(4);

  private final int id;

  DeliveryState(int id) {
    this.id = id;
  }

  /** Returns Kafka's number for this state. */
  public int id() {
    return id;
  }

  /** Returns the state with Kafka's number. An acquired record (1) is available after a load. */
  public static DeliveryState forId(int id) {
    return switch (id) {
      case 0, 1 -> AVAILABLE;
      case 2 -> ACKNOWLEDGED;
      case 3 -> ARCHIVING;
      case 4 -> ARCHIVED;
      default -> throw new IllegalArgumentException("Unknown delivery state " + id);
    };
  }

  /** Returns whether nothing more happens to a record in this state. */
  public boolean isComplete() {
    return this == ACKNOWLEDGED || this == ARCHIVED;
  }
}
