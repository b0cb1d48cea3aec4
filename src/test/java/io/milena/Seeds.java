package io.milena;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Provides the seeds of fuzzers, property tests and simulations.
 *
 * <p>Seeds are derived from the commit that is checked out. Each commit therefore explores new
 * inputs, and running a test again repeats its failure instead of hiding it. System properties
 * override the default: {@code milena.seed} replays one seed, {@code milena.seeds} sets how many
 * seeds a simulation runs, and {@code milena.seeds.factor} multiplies each simulation's own number.
 * Together, the first two select a fixed range. Tests include the seed in their failure messages.
 */
public final class Seeds {

  private static final Long REPLAYED = Long.getLong("milena.seed");
  private static final long COMMIT = readCommit();

  private Seeds() {}

  /** Returns the seed for a test that needs only one. */
  public static long single() {
    return REPLAYED != null ? REPLAYED : COMMIT;
  }

  /**
   * Returns consecutive seeds for a test that runs many.
   *
   * @param defaultCount the number of seeds unless a system property overrides it
   */
  public static List<Long> range(int defaultCount) {
    int scaledCount = defaultCount * Integer.getInteger("milena.seeds.factor", 1);
    int count = Integer.getInteger("milena.seeds", isReplay() ? 1 : scaledCount);
    return LongStream.range(single(), single() + count).boxed().toList();
  }

  /**
   * Returns whether chosen seeds are being replayed, which may be too few for statistical
   * assertions.
   */
  public static boolean isReplay() {
    return REPLAYED != null;
  }

  /** Returns the first 48 bits of the commit ID, or 0 outside a Git checkout. */
  private static long readCommit() {
    try {
      Process git =
          new ProcessBuilder("git", "rev-parse", "HEAD")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String id = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      return id.matches("[0-9a-f]{40,}\\s*") ? Long.parseLong(id, 0, 12, 16) : 0;
    } catch (IOException gitIsNotInstalled) {
      return 0;
    }
  }
}
