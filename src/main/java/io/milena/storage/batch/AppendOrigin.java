package io.milena.storage.batch;

import org.jspecify.annotations.Nullable;

/**
 * The source of an append to a leader, which determines the producer state checks that apply.
 *
 * @param isClient true for a client, which is fully validated; false for a group or transaction
 *     coordinator of this cluster, whose sequence numbers are not checked
 * @param verification the verification ID that lets a client, or a coordinator on its behalf, start
 *     a transaction in this partition, or 0 for none; see {@link AppendOutcome.Unverified}
 * @param hasEpochPerTransaction whether the producer's epoch is bumped with each transaction
 *     (KIP-890). If so, an unknown producer must start at sequence 0. A marker then ends a
 *     transaction of the previous epoch, and a late marker must not end the next transaction, which
 *     has the marker's own epoch (KIP-1228).
 * @param rejection the rejection to return instead of appending the batches, or null. The log's own
 *     checks take precedence, because the batches may be duplicates.
 * @param memory decides whether the batches may add producer state, or null if they always may
 * @param prevalidation the validation that the sender has done for a client's batch, or null
 */
public record AppendOrigin(
    boolean isClient,
    long verification,
    boolean hasEpochPerTransaction,
    AppendOutcome.@Nullable Rejected rejection,
    @Nullable ProducerMemory memory,
    @Nullable Prevalidation prevalidation) {

  /** Limits the producer state that a client can add to a partition. */
  @FunctionalInterface
  public interface ProducerMemory {
    /**
     * Returns whether a batch may add to the producer state.
     *
     * @param bytes the heap that it adds
     * @param producers the number of producers that the partition already has
     */
    boolean tryAdd(int bytes, int producers);
  }

  public static final AppendOrigin CLIENT = new AppendOrigin(true, 0, false);

  public static final AppendOrigin COORDINATOR = new AppendOrigin(false, 0, false);

  /** A coordinator whose producers get a new epoch with each transaction (KIP-890). */
  public static final AppendOrigin COORDINATOR_OF_EPOCHS = new AppendOrigin(false, 0, true);

  private AppendOrigin(boolean isClient, long verification, boolean hasEpochPerTransaction) {
    this(isClient, verification, hasEpochPerTransaction, null, null, null);
  }

  /** Returns a copy of this origin whose batches are rejected instead of appended. */
  public AppendOrigin withRejection(AppendOutcome.Rejected rejection) {
    return new AppendOrigin(
        isClient, verification, hasEpochPerTransaction, rejection, memory, prevalidation);
  }

  /** Returns a copy of this origin whose producer state is limited. */
  public AppendOrigin withMemory(ProducerMemory memory) {
    return new AppendOrigin(
        isClient, verification, hasEpochPerTransaction, rejection, memory, prevalidation);
  }

  /** Returns a copy of this origin whose batch need not be validated again, unless it is null. */
  public AppendOrigin withPrevalidation(@Nullable Prevalidation prevalidation) {
    return new AppendOrigin(
        isClient, verification, hasEpochPerTransaction, rejection, memory, prevalidation);
  }

  /**
   * Returns the origin for a coordinator that writes as part of a client's transaction.
   *
   * @param verification the verification ID, or 0 if the client's epoch identifies the transaction
   */
  public static AppendOrigin within(long verification) {
    return new AppendOrigin(false, verification, false);
  }

  /** Returns the origin for a client whose transaction is verified to include this partition. */
  public static AppendOrigin verified(long verification, boolean hasEpochPerTransaction) {
    return new AppendOrigin(true, verification, hasEpochPerTransaction);
  }
}
