package io.milena.metadata.image;

/** Whether the winner of a comparison of logs is known to have all committed records. */
public enum Completeness {
  /** The other replicas have confirmed the winner's log. */
  CONFIRMED,

  /**
   * The log shows no corruption, but a replica was absent or has a diverging log. If a witness has
   * restarted on an old copy, that replica may have committed records that the winner lacks.
   */
  UNCONFIRMED,

  /** The winner may lack committed records, and the other replicas may discard them. */
  LOSS_ACCEPTED
}
