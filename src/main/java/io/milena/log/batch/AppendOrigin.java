package io.milena.log.batch;

import org.jspecify.annotations.Nullable;

/**
 * Who writes to a log as its leader; decides which checks of producer state apply.
 *
 * @param isClient a client, of whom everything is checked. Else a group or transaction coordinator
 *     of this cluster, whose sequences are not
 * @param verification by which a client may begin a transaction here, or a coordinator for it: see
 *     {@link AppendOutcome.Unverified}; 0 for none
 * @param hasEpochPerTransaction whether the producer gets a new epoch with each transaction
 *     (KIP-890). Then one that is not known begins with sequence 0. And a marker ends a transaction
 *     of the epoch before its own: in its own there is the next one, which a marker that comes late
 *     must leave alone (KIP-1228)
 * @param refusal what the batches are answered with in place of being written, or null. The log has
 *     the first word: they may be in it already
 */
public record AppendOrigin(
    boolean isClient,
    long verification,
    boolean hasEpochPerTransaction,
    AppendOutcome.@Nullable Rejected refusal) {

  public static final AppendOrigin CLIENT = new AppendOrigin(true, 0, false);

  public static final AppendOrigin COORDINATOR = new AppendOrigin(false, 0, false);

  /** A coordinator whose producers get a new epoch with each transaction (KIP-890). */
  public static final AppendOrigin COORDINATOR_OF_EPOCHS = new AppendOrigin(false, 0, true);

  private AppendOrigin(boolean isClient, long verification, boolean hasEpochPerTransaction) {
    this(isClient, verification, hasEpochPerTransaction, null);
  }

  /** The same, with batches that are not to be written. */
  public AppendOrigin refused(AppendOutcome.Rejected why) {
    return new AppendOrigin(isClient, verification, hasEpochPerTransaction, why);
  }

  /**
   * A coordinator that writes within a client's transaction.
   *
   * @param verification 0 where the client's epoch says which of its transactions that is
   */
  public static AppendOrigin within(long verification) {
    return new AppendOrigin(false, verification, false);
  }

  /** A client whose transaction this partition is known to be part of. */
  public static AppendOrigin verified(long verification, boolean hasEpochPerTransaction) {
    return new AppendOrigin(true, verification, hasEpochPerTransaction);
  }
}
