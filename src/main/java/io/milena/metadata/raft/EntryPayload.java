package io.milena.metadata.raft;

import java.util.Arrays;

/** The content of a log entry. */
public sealed interface EntryPayload {

  /** The fixed part of an entry's size, which makes empty payloads count against limits too. */
  int OVERHEAD_BYTES = 24;

  /** Returns the approximate size of the payload in memory and on the wire. */
  default int sizeBytes() {
    return switch (this) {
      case EpochStart _ -> OVERHEAD_BYTES;
      case Command command -> OVERHEAD_BYTES + command.data().length;
      case MembershipChanged changed ->
          OVERHEAD_BYTES
              + Integer.BYTES
                  * (changed.membership().voters().size() + changed.membership().learners().size());
    };
  }

  /**
   * The first entry that a leader appends, unless it has to append the initial membership.
   * Committing it commits all earlier entries (Raft, section 8).
   */
  record EpochStart() implements EntryPayload {}

  /**
   * A command for the state machine. It is opaque to Raft.
   *
   * @param data the serialized command, which must not be modified afterwards
   */
  @SuppressWarnings("ArrayRecordComponent") // bulk data, never modified
  record Command(byte[] data) implements EntryPayload {
    @Override
    public boolean equals(Object other) {
      return other instanceof Command command && Arrays.equals(data, command.data);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(data);
    }

    @Override
    public String toString() {
      return "Command[" + data.length + " bytes]";
    }
  }

  /**
   * The membership that is in effect from this entry on, whether or not the entry is committed
   * (Ongaro's Raft thesis, section 4.1).
   */
  record MembershipChanged(Membership membership) implements EntryPayload {}
}
