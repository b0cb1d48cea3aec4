package io.milena.broker.transaction;

/** The state of a transactional ID, with the same names and IDs as in Kafka. */
public enum TransactionState {
  /** No transaction has started in this epoch. */
  EMPTY(0, "Empty"),
  /** A transaction is open, and partitions have been added to it. */
  ONGOING(1, "Ongoing"),
  /** The transaction will commit, and its markers are being written. */
  PREPARE_COMMIT(2, "PrepareCommit"),
  /** The transaction will abort, and its markers are being written. */
  PREPARE_ABORT(3, "PrepareAbort"),
  /** The commit markers of the last transaction have been written to all its partitions. */
  COMPLETE_COMMIT(4, "CompleteCommit"),
  /** The abort markers of the last transaction have been written to all its partitions. */
  COMPLETE_ABORT(5, "CompleteAbort");

  private static final TransactionState[] BY_ID = values();

  private final byte id;
  private final String protocolName;

  TransactionState(int id, String protocolName) {
    this.id = (byte) id;
    this.protocolName = protocolName;
  }

  /** Returns the ID that is stored in the log. */
  public byte id() {
    return id;
  }

  /** Returns the name that ListTransactions and DescribeTransactions report. */
  public String protocolName() {
    return protocolName;
  }

  /** Returns whether the outcome is decided and the markers are being written. */
  public boolean isPrepared() {
    return this == PREPARE_COMMIT || this == PREPARE_ABORT;
  }

  /**
   * Returns whether no transaction is in progress, so that a new transaction or producer can start.
   */
  boolean isIdle() {
    return !isPrepared() && this != ONGOING;
  }

  /**
   * Returns the state with the given ID.
   *
   * @throws IllegalArgumentException if no stored state has this ID
   */
  static TransactionState ofId(byte id) {
    if (id < 0 || id >= BY_ID.length) {
      throw new IllegalArgumentException("transaction state " + id + " is not known");
    }
    return BY_ID[id];
  }
}
