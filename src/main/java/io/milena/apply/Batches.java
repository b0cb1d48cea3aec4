package io.milena.apply;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.ToIntFunction;

/** Divides the resources of a large cluster among requests, each of which has its own timeout. */
final class Batches {

  /** The total weight of a batch, which is the limit on the new partitions of one request. */
  private static final int WEIGHT_MAX = 10_000;

  /** The least weight of an item, which limits a batch to 500. */
  static final int WEIGHT_MIN = 20;

  private Batches() {}

  static <T> List<List<T>> of(Collection<T> items) {
    return of(items, _ -> WEIGHT_MIN);
  }

  static <T> List<List<T>> of(Collection<T> items, ToIntFunction<T> weight) {
    List<List<T>> batches = new ArrayList<>();
    long total = 0;
    for (T item : items) {
      int more = Math.max(WEIGHT_MIN, weight.applyAsInt(item));
      if (batches.isEmpty() || total + more > WEIGHT_MAX) {
        batches.add(new ArrayList<>());
        total = 0;
      }
      batches.getLast().add(item);
      total += more;
    }
    return batches;
  }
}
