package io.milena.share;

import java.util.List;

/**
 * An atomic step in the record of what has been sent back from one partition. A sender claims
 * offsets before it appends their copies, so that no two senders append the same one.
 *
 * <p>The offsets are those of the failed records, because a record can have several letters, and
 * letters can be moved. A copy that fails again has a new offset.
 *
 * @param group the share group that alone receives the copies, or an empty string
 * @param isOfLetters whether the partition and the offsets are instead those of the letters, which
 *     do not state where their records are
 */
public record ResendStep(
    Action action,
    String group,
    String topic,
    int partition,
    boolean isOfLetters,
    List<Long> offsets) {

  /** The change to the offsets. */
  public enum Action {
    /** Changes nothing. */
    READ,
    /** Claims those that are new. */
    CLAIM,
    /** Claims those that are new or unconfirmed. */
    RECLAIM,
    /** Records that claimed offsets have been sent. */
    CONFIRM,
    /** Makes claimed offsets new again, because they have certainly not been sent. */
    RELEASE;

    /** Returns whether this action changes an offset that is in a state. */
    public boolean changes(ResendState state) {
      return switch (this) {
        case READ -> false;
        case CLAIM -> state == ResendState.NEW;
        case RECLAIM -> state == ResendState.NEW || state == ResendState.UNCONFIRMED;
        case CONFIRM -> state != ResendState.SENT;
        case RELEASE -> state == ResendState.SENDING || state == ResendState.UNCONFIRMED;
      };
    }
  }
}
