package io.milena.http.produce;

import akka.NotUsed;
import akka.stream.javadsl.Flow;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** Batches the records that arrive while the previous batch is being produced. */
public final class PendingRecords {

  /** The maximum pending size. Beyond it, reading from the client pauses. */
  private static final long BYTES_MAX = 1024 * 1024;

  private PendingRecords() {}

  /**
   * Returns a flow that batches pending elements in order. An element above the size limit forms
   * its own batch.
   *
   * @param sizeBytes returns the size of an element
   */
  public static <T> Flow<T, List<T>, NotUsed> batching(ToLongFunction<T> sizeBytes) {
    return Flow.<T>create()
        .batchWeighted(
            BYTES_MAX,
            sizeBytes::applyAsLong,
            first -> {
              List<T> batch = new ArrayList<>();
              batch.add(first);
              return batch;
            },
            (batch, next) -> {
              batch.add(next);
              return batch;
            });
  }
}
