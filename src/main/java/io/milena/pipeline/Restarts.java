package io.milena.pipeline;

/**
 * When something that has failed is tried again: after pauses that double from a second to a
 * minute, and never once the same record has failed twice in a row.
 *
 * @param failures in a row
 * @param record which one the last failure was at; empty if none is to blame
 * @param dueMs when to try again, on the caller's clock; {@link Long#MAX_VALUE} for never
 */
public record Restarts(int failures, String record, long dueMs) {

  /** Before the first failure. */
  public static final Restarts NONE = new Restarts(0, "", Long.MIN_VALUE);

  private static final long FIRST_PAUSE_MS = 1_000;
  private static final long PAUSE_MS_MAX = 60_000;

  /** What ran for so long was well: its next failure is a first one. */
  private static final long WELL_MS = 300_000;

  /** After one more failure, at a record or (empty) at none. */
  public Restarts failed(String at, long nowMs) {
    if (!at.isEmpty() && at.equals(record)) {
      return new Restarts(failures + 1, at, Long.MAX_VALUE);
    }
    int before = isGivenUp() || nowMs - WELL_MS > dueMs ? 0 : failures;
    return new Restarts(
        before + 1, at, nowMs + Math.min(PAUSE_MS_MAX, FIRST_PAUSE_MS << Math.min(before, 16)));
  }

  /** Whether it is left to a person. */
  public boolean isGivenUp() {
    return dueMs == Long.MAX_VALUE;
  }
}
