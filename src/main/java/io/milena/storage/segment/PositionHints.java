package io.milena.storage.segment;

import org.jspecify.annotations.Nullable;

/**
 * Caches the results of recent offset lookups in a segment. The hints supplement the sparse index,
 * so that the position of a sequential reader or of the high watermark is found without a scan. Any
 * thread may read and add hints. A hint lost to a race only costs a scan.
 */
public final class PositionHints {

  /** A batch starts at {@code position}, and all earlier batches end before {@code offset}. */
  public record Hint(long offset, int position) {}

  /** Enough for the writer and a few readers at different offsets. Lookups are linear. */
  private static final int HINTS_MAX = 8;

  private final @Nullable Hint[] hints = new @Nullable Hint[HINTS_MAX];
  private int next;

  /** Returns the closest hint at or below both an offset and a position limit, or null. */
  public @Nullable Hint floor(long offset, int limit) {
    Hint best = null;
    for (Hint hint : hints) {
      if (hint != null
          && hint.offset <= offset
          && hint.position <= limit
          && (best == null || hint.position > best.position)) {
        best = hint;
      }
    }
    return best;
  }

  public void add(long offset, int position) {
    for (Hint hint : hints) {
      if (hint != null && hint.offset == offset) {
        return;
      }
    }
    int slot = next;
    next = (slot + 1) & (HINTS_MAX - 1);
    hints[slot] = new Hint(offset, position);
  }
}
