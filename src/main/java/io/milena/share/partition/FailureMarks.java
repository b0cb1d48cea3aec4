package io.milena.share.partition;

import io.milena.share.FailureCause;
import java.util.List;

/**
 * The values that a failed record has in the due time field of its stored range. A failed record is
 * never due, so the field records for the next leader how the record failed.
 */
final class FailureMarks {

  /** The mark of a record whose dead letter is written, and that blocks its key. */
  static final long HELD = Long.MAX_VALUE;

  /** The position of a cause is its mark. Marks are stored, so new causes must be appended. */
  private static final List<FailureCause> CAUSES =
      List.of(
          FailureCause.UNKNOWN,
          FailureCause.REJECTED,
          FailureCause.RELEASED,
          FailureCause.TIMED_OUT,
          FailureCause.DISCONNECTED,
          FailureCause.EXPIRED,
          FailureCause.INVALID_HEADER,
          FailureCause.TOO_LARGE,
          FailureCause.FILTER_ERROR);

  private FailureMarks() {}

  /** Returns the mark of a record that waits for its dead letter. */
  static long of(FailureCause cause) {
    return CAUSES.indexOf(cause);
  }

  static FailureCause causeOf(long mark) {
    return mark >= 0 && mark < CAUSES.size() ? CAUSES.get((int) mark) : FailureCause.UNKNOWN;
  }
}
