package io.milena;

import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Provides the seeds of fuzzers, property tests and simulations. A test that uses them must be
 * {@link Seeded}.
 *
 * <p>The seeds start at 1, so every build runs the same inputs. {@code .ci/search} tries new ones
 * with these system properties:
 *
 * <ul>
 *   <li>{@code milena.seed} sets the first seed. Without another property, only that seed runs.
 *   <li>{@code milena.seeds} sets the number of seeds.
 *   <li>{@code milena.seeds.factor} multiplies the default number of seeds of each test.
 * </ul>
 */
public final class Seeds {

  private static final Long CHOSEN = Long.getLong("milena.seed");
  private static final long FIRST = Objects.requireNonNullElse(CHOSEN, 1L);
  private static final Set<Long> USED = ConcurrentHashMap.newKeySet();
  private static volatile long latest = FIRST;

  private Seeds() {}

  /** Returns the seed for a test that needs only one. */
  public static long single() {
    return use(FIRST);
  }

  /**
   * Returns consecutive seeds for a test that runs many. The test must take each seed from the list
   * only when it runs it, because a failure is attributed to the seed that was taken last.
   *
   * @param defaultCount the number of seeds unless a system property overrides it
   */
  public static List<Long> range(int defaultCount) {
    Integer factor = Integer.getInteger("milena.seeds.factor");
    int count =
        Integer.getInteger(
            "milena.seeds", factor != null ? defaultCount * factor : isReplay() ? 1 : defaultCount);
    return new AbstractList<>() {
      @Override
      public Long get(int index) {
        return use(FIRST + Objects.checkIndex(index, count));
      }

      @Override
      public int size() {
        return count;
      }
    };
  }

  /**
   * Returns whether the seeds were chosen with a system property. Statistical assertions then do
   * not apply, because the seeds may be too few or unlucky.
   */
  public static boolean isReplay() {
    return CHOSEN != null;
  }

  /** Returns the seed that a test in this JVM took last. */
  public static long latest() {
    return latest;
  }

  /** Returns the number of different seeds that the tests in this JVM have taken. */
  public static int usedCount() {
    return USED.size();
  }

  private static long use(long seed) {
    USED.add(seed);
    latest = seed;
    return seed;
  }
}
