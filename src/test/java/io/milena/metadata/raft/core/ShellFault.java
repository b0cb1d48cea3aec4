package io.milena.metadata.raft.core;

/** Bugs that can be injected into the simulated shell to verify that the checkers detect them. */
enum ShellFault {
  NONE,
  /** Votes and epochs are not written to disk. */
  FORGETS_VOTES,
  /** Messages are sent before the state that they depend on is durable. */
  SENDS_BEFORE_PERSISTING(2_799),
  /** Every vote request is granted. */
  GRANTS_EVERY_VOTE,
  /** Followers acknowledge entries that they rejected. */
  ACKNOWLEDGES_WHAT_IT_REJECTED,
  /** A leader serves reads from its local state without confirming that it is still the leader. */
  READS_WITHOUT_QUORUM_CHECK(6_673),
  /** The server that bootstrapped the quorum does so again whenever its journal is empty. */
  BOOTSTRAPS_ON_EMPTY_JOURNAL,
  /** A server whose journal is damaged starts as if it had merely crashed. */
  TRUSTS_DAMAGED_JOURNAL(253),
  /** A restarted server never waits for absent voters, although its disk may be an old copy. */
  TRUSTS_OLD_COPY(1_008);

  /** The seed at which the search starts, which is the last one known to reveal a rare bug. */
  final long firstSeed;

  ShellFault() {
    this(1);
  }

  ShellFault(long firstSeed) {
    this.firstSeed = firstSeed;
  }
}
