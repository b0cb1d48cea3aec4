package io.milena.replication;

import io.milena.metadata.image.tier.TierPointer;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.scrub.VerifiedBatches;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.util.concurrent.CompletionStage;

/** The operations on the bucket that replicas need. Implementations are thread-safe. */
public interface RemoteLogs {
  /**
   * Returns a view that continues a local one with the older records in the bucket. It never blocks
   * on the store.
   */
  LogView extend(Replica replica, LogView local, TierPointer pointer);

  /**
   * Replaces the content of a log with a seed. The caller must not use the log until the stage
   * completes.
   *
   * @param acceptsLoss whether the log starts after any records that the bucket has lost. Otherwise
   *     such a loss fails the stage.
   */
  CompletionStage<Void> download(TierPointer.Seed seed, ReplicatedLog log, boolean acceptsLoss);

  /** Like {@link #download}, but appends to a log that ends at the start of the records. */
  CompletionStage<Void> append(TierPointer.Seed records, ReplicatedLog log);

  /**
   * Returns a replica's pointer, extended by the later records in the newest restore point. Uploads
   * end at an open transaction, but restore points do not. The pointer is unchanged if there are no
   * such records, or if their object is missing or corrupt.
   */
  CompletionStage<TierPointer> withUnstableRecords(Replica replica, TierPointer pointer);

  /** Returns the uploaded batches from an offset on, for a repair. This blocks on the store. */
  VerifiedBatches read(TierPointer pointer, long offset) throws IOException;

  /**
   * Returns the end of the oldest chunks whose records all have timestamps before a time, or the
   * pointer's start offset if there are none. This may block on the store.
   *
   * @param bound the highest result that is wanted
   */
  long datedBefore(TierPointer pointer, long timeMs, long bound) throws IOException;

  /**
   * Returns an offset below which all records were uploaded before a time. This blocks on the
   * store, and examines a limited number of objects.
   *
   * @param from an offset for which that is known already, and the lowest result
   * @param bound the offset at which the search ends
   */
  long uploadedBefore(TierPointer pointer, long timeMs, long from, long bound) throws IOException;

  /** Deletes the records below an offset from the bucket, if the leader's topic is tiered. */
  CompletionStage<Void> deleteRecords(Replica replica, int leaderEpoch, long offset);
}
